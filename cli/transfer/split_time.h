// SplitTime: a time that a file has in several fields, which --join-time makes one. They are a date and a time of day, or a year, a month
// and a day with up to three parts of the time of day. Pure.
//
// Always holds
//   - the joined text is in the last of these fields, and the others are left empty and without a name
//   - a row with only some of them is rejected, and never gets midnight
#pragma once

#include <span>
#include <string>
#include <vector>

#include "cli/transfer/import_columns.h"

namespace ringlet::cli {

class SplitTime {
 public:
  static constexpr size_t kFieldsMax = 6;

  // `names` are those of the fields. Renames them in `header`: the joined one is `time` in a new table, and otherwise the column of
  // `table` that has that name or one of theirs, or that sorts the rows.
  static Result<SplitTime> find(std::span<const std::string> names, std::span<const TableColumn> table, bool is_new,
                                CsvRecord& header);
  Status join(CsvRecord& row) const;

 private:
  std::vector<size_t> places_;  // of the fields in a row
};

bool is_day_text(
    std::string_view text);  // such as 2026-01-05, 5/1/26 or 20260105, perhaps with a spreadsheet's 00:00:00
bool is_clock_text(std::string_view text);  // such as 8:00, 08:00:30 or 8:00 PM
bool is_hour_text(std::string_view text);   // 0 to 24, or such as 0830

}  // namespace ringlet::cli
