// What to tell the user about a surveyed file whose time is missing, unreadable, or spread over a date and a time of day. Pure.
//
// Always holds
//   - the advice is a guess from the sample, so it never changes how a file is read
//   - a suggested --date-format reads every value of the sample
#pragma once

#include <span>
#include <string>

#include "cli/transfer/sample_keys.h"

namespace ringlet::cli {

// For a file without a timestamp: the column that may be its time, and what makes it one. Empty if no column is likely.
std::string advice_on_missing_time(const Survey& survey, const FileOptions& options);

// The flags that join the two columns. Empty unless the first holds days and the second may hold times of day, such as 8, 0830,
// 8h30 or 8.30.
std::string flags_to_join(const SurveyedColumn& date, const SurveyedColumn& clock, const FileOptions& options);

// Empty unless `date` holds days, and another column is likely to hold their times of day.
std::string advice_on_time_of_day(std::span<const SurveyedColumn> columns, const SurveyedColumn& date,
                                  const FileOptions& options);

// The CSV of /query has such a time. Empty if there is none, or if the table has a timestamp.
std::string note_on_fine_time(const Columns& columns, const FileOptions& options);
// Empty unless the table has no time, or the file seems to have a time of day that the table's time lacks.
std::string note_on_time(const Survey& survey, const KeyParts& key, const FileOptions& options, bool is_named_key);

}  // namespace ringlet::cli
