// AnnotatedPoints: turns the rows of InfluxDB's annotated CSV back into line protocol. Pure.
//
// Beside _field and _value, every string is a tag. After a pivot, the group key has the tags, and the other columns are fields.
//
// Always holds
//   - a row becomes exactly one point with its own names and values, or it is reported
//   - a block whose rows could replace those of another series or result ends the input
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/transfer/annotated_csv.h"

namespace ringlet::cli {

class AnnotatedPoints {
 public:
  // `head` is the beginning of the file, which is fed like the rest. It begins in line `line`.
  AnnotatedPoints(BytesView head, uint64_t line);
  void feed(BytesView bytes) { bytes.empty() ? reader_.finish() : reader_.feed(bytes); }  // empty: the end
  Result<CsvReader::Next> next();

  uint64_t line() const { return reader_.record().line; }
  const std::string& text() const { return text_; }        // the point, or after `bad` the row as a comment
  const std::string& problem() const { return problem_; }  // empty for a point
  uint64_t empty_rows() const { return empty_rows_; }      // were skipped, such as windows without readings

 private:
  // Indexes of a block's fields.
  struct Roles {
    std::optional<size_t> measurement, time, field, value, result;
    std::vector<size_t> tags, fields;
  };
  Status begin_block();
  Result<bool> take_record();
  Result<std::string> fields_text() const;
  Result<std::string> point_text() const;
  std::string_view text_at(size_t field) const;

  CsvReader reader_;
  AnnotatedCsv csv_;
  Roles roles_;
  std::optional<std::string> result_;
  std::string text_, problem_;
  uint64_t empty_rows_ = 0;
};

}  // namespace ringlet::cli
