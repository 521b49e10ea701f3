// Which type a column of a surveyed file gets. Pure.
//
// Always holds
//   - a type cannot be changed later, so numbers or dates never become text in silence: there is an error or a note
#pragma once

#include "cli/transfer/file_survey.h"

namespace ringlet::cli {

bool names_time(const std::string& name);
bool names_identifier(const std::string& name);
bool is_day_count(std::string_view text);  // as a spreadsheet writes a date that is formatted as a number
bool has_digits(const SurveyedColumn& sample, size_t count);  // every sampled value is a number of that length

// These read only the sample. Their errors name a value that makes numbers or dates text.
TypeKind type_of(const SurveyedColumn& sample, const FileOptions& options);
Status check_notation(const SurveyedColumn& sample, const FileOptions& options);
// For a file without any time: fails if this column is meant to be one.
Status check_is_no_time(const SurveyedColumn& sample, const Survey& survey, const FileOptions& options);
// With advice. Empty unless the column is text although its name and its values suggest a time.
std::string why_no_time(const SurveyedColumn& sample, const Survey& survey);
bool holds_odd_readings(const SurveyedColumn& sample, const FileOptions& options);  // text that is mostly measurements

// The first value that is no number or date, in a text column whose sample has many that are.
std::optional<OddValue> odd_value_of(const SurveyedColumn& sample, const Survey& survey, const FileOptions& options);

// For a column with misfits after the sample: whether it may become text without being asked.
Status check_misfits(const SurveyedColumn& column, uint64_t rows, const FileOptions& options);

}  // namespace ringlet::cli
