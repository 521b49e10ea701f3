// How rows are shown: as a table for people, one column a line where that is asked for or a table would be wider than the terminal, as
// CSV or as JSON for programs. What DESCRIBE answers is text that can be run again, or names.
#pragma once

#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>

#include "net/client/cql_codec.h"

namespace ringlet::cli {

using namespace client;  // the protocol's words

enum class ResultFormat : uint8_t { table, csv, json };
std::optional<ResultFormat> result_format_named(std::string_view name);  // any case

class ResultPrinter {
 public:
  ResultFormat format = ResultFormat::table;
  bool expand = false;
  size_t width_max = 0;  // a wider table is shown one column a line; 0: never
  std::FILE* out = stdout;

  void begin();                     // of another result
  void print(const CqlRows& page);  // one after the other
  void end() const;                 // how many rows there were

 private:
  void print_table(const CqlRows& rows);
  void print_expanded(const CqlRows& rows) const;
  void print_csv(const CqlRows& rows) const;
  void print_json(const CqlRows& rows) const;
  void print_statements(const CqlRows& rows) const;
  void print_names(const CqlRows& rows) const;

  uint64_t count_ = 0;  // rows before this page
  bool first_ = true, expanded_ = false, as_text_ = false;
  bool to_terminal_ = false;  // then CSV and JSON escape control characters too
};

}  // namespace ringlet::cli
