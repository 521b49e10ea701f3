// SplitTime: a time that a file has in two fields, a date and a time of day, which --join-time makes one. Pure.
//
// Always holds
//   - the joined text stands in the field of the time of day, and the date's field is left empty and without a name
//   - a row with only one of the two is rejected, and never gets midnight
#pragma once

#include <span>
#include <string>

#include "cli/transfer/import_columns.h"

namespace ringlet::cli {

class SplitTime {
 public:
  // `names` are those of the two fields. Renames them in `header`: the joined one is `time` in a new table, and otherwise the column of
  // `table` that has one of these three names, or that sorts the rows.
  static Result<SplitTime> find(std::span<const std::string> names, std::span<const TableColumn> table, bool is_new,
                                CsvRecord& header);
  Status join(CsvRecord& row) const;

 private:
  size_t date_ = 0, clock_ = 0;
};

bool is_day_text(std::string_view text);    // such as 2026-01-05 or 5/1/26, perhaps with a spreadsheet's 00:00:00
bool is_clock_text(std::string_view text);  // such as 8:00, 08:00:30 or 8:00 PM
bool is_hour_text(std::string_view text);   // 0 to 24, or such as 0830

}  // namespace ringlet::cli
