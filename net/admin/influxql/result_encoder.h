// ResultEncoder: the results of InfluxQL statements as InfluxDB's JSON or CSV, written as the rows arrive. Pure.
//
// Always holds
//   - the text does not depend on how the rows are divided among calls
//   - a failed statement shows no rows, unless some were taken already. Then the error follows them
#pragma once

#include "core/features/influxql/run.h"

namespace ringlet::http {

struct ResultStyle {
  bool is_csv = false, is_pretty = false;
  int64_t epoch_ns = 0;           // the unit of times; 0: RFC 3339, or nanoseconds in CSV
  size_t chunk_rows = 0;          // 0: the response is one JSON document
  bool escapes_formulas = false;  // in CSV
};

class ResultEncoder {
 public:
  using Rows = std::span<const influxql::Value>;
  static constexpr size_t kPieceBytes = 60U << 10;

  explicit ResultEncoder(ResultStyle style) : style_(style) {}

  void begin_series(const influxql::SeriesHead& head);
  Rows add_rows(const influxql::SeriesHead& head, Rows rows);  // stops once it is full, and returns the rest
  bool discard_statement();                                    // false: a part of it was taken
  void end_statement(std::string_view error = {}, std::string_view warning = {});
  void end_response();

  bool is_full() const { return text_.size() >= kPieceBytes; }
  void take(std::string& out);  // replaces `out` with the text since the last call, and reuses its buffer

 private:
  void append_text(std::string& out, std::string_view text) const;
  void begin_csv_series(const influxql::SeriesHead& head);
  void open_result();
  void open_series();
  void close_series(bool is_partial);
  void begin_row();
  char* put_scalar(char* out, const influxql::Value& value, series::Windows* zone) const;
  void indent_into(std::string& out);

  const ResultStyle style_;
  std::string text_;
  std::string series_text_;  // what each chunk of the series begins with, or each row in CSV
  std::vector<std::string> csv_columns_;
  std::optional<size_t> statement_begin_ = 0;  // in text_
  size_t statement_ = 0, rows_ = 0;
  bool has_series_ = false, was_taken_ = false, lists_databases_ = false;

  struct Indentation {
    size_t depth = 0;
    bool in_string = false, is_escaped = false, has_opened = false;
  } indentation_;
};

}  // namespace ringlet::http
