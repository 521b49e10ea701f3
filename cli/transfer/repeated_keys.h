// RepeatedKeys: counts, during an import, the rows that have the key of an earlier row. It is for a table that was not checked against
// all rows beforehand.
#pragma once

#include "cli/transfer/import_values.h"
#include "cli/transfer/repeat_counter.h"

namespace ringlet::cli {

std::string repeats_text(uint64_t repeats, uint64_t rows);  // what happened, and what to do

class RepeatedKeys {
 public:
  struct Counts {
    uint64_t rows = 0, repeats = 0;
    uint64_t differing = 0;  // of the repeats, those that are no copy of an earlier row
  };

  void add(const CqlValues& values, std::span<const TableColumn> columns);  // the columns may come in any order
  Result<Counts> finish();

 private:
  RepeatCounter keys_, whole_rows_;
  uint64_t rows_ = 0;
};

}  // namespace ringlet::cli
