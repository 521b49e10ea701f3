// Formats are found by trying them on the sample. Where a reading could have the same values, the column's name decides.
#include "cli/transfer/time_advice.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string_view>
#include <vector>

#include "cli/transfer/column_types.h"
#include "cli/transfer/split_time.h"
#include "cli/transfer/value_advice.h"

namespace ringlet::cli {
namespace {

constexpr std::string_view kDecimalDigits = "0123456789";

bool is_all_digits(std::string_view text) { return text.find_first_not_of(kDecimalDigits) == std::string_view::npos; }

// Whether the column has values, and all of them have the form.
bool holds_only(const SurveyedColumn& column, const auto& form) {
  return column.all(form) && !column.all([](std::string_view) { return false; });
}

std::string example_in(const SurveyedColumn& column) {
  const auto first = std::ranges::find_if(column.values, [](const auto& value) { return value.has_value(); });
  return first == column.values.end() ? "" : std::string(without_blanks(first->value_or("")));
}

bool has_any_word(const std::string& name, std::string_view words) {
  for (size_t at = 0; at < name.size();) {
    const size_t end = std::min(name.find_first_of("_.(/", at), name.size());
    if (end > at && words.contains(' ' + name.substr(at, end - at) + ' ')) return true;
    at = end + 1;
  }
  return false;
}

bool may_name_hour(const std::string& name) {
  return has_any_word(name,
                      " hour hr hh hhmm hhmmss time hora heure ora uur uhr uhrzeit stunde zeit tijd tid kl klo godz "
                      "godzina czas saat час время 時刻 時間 时间 ");
}

bool may_name_time(const std::string& name) {
  return names_time(name) || may_name_hour(name) ||
         has_any_word(name,
                      " day datum zeitstempel zeitpunkt fecha dato horodatage pvm aika tarih дата 日付 日時 日期 ");
}

bool is_read_with_format(const std::string& format, const SurveyedColumn& column, FileOptions options) {
  options.forms.dates = format;
  const auto is_read = [&](std::string_view text) { return fits(std::string(text), TypeKind::timestamp, options); };
  return holds_only(column, is_read);
}

// Such as 8h30, whose mark is h.
bool is_marked_clock(std::string_view text, char mark) {
  const size_t at = text.find(mark);
  return at <= 2 && text.size() == at + 3 && is_hour_text(text.substr(0, at)) && is_all_digits(text.substr(at + 1)) &&
         text[at + 1] < '6';
}

// That of the times of day once they are joined, or empty.
std::string clock_format_of(const SurveyedColumn& column) {
  constexpr size_t kWithSeconds = 6;
  if (holds_only(column, is_hour_text)) return "%H:%M";
  if (holds_only(column, is_clock_text)) {
    const std::string text = example_in(column);
    const std::string rest = std::ranges::count(text, ':') > 1 ? ":%M:%S" : ":%M";
    return text.contains(' ') ? "%I" + rest + " %p" : "%H" + rest;
  }
  for (const char mark : {'h', 'H', '.', ','})
    if (holds_only(column, [mark](std::string_view text) { return is_marked_clock(text, mark); }))
      return std::string("%H") + mark + "%M";
  const auto has_seconds = [](std::string_view text) { return text.size() == kWithSeconds && is_all_digits(text); };
  return holds_only(column, has_seconds) ? "%H%M%S" : "";
}

// Prices and counts can look like hours. By chance, they do not do so with many different values, or with leading zeros.
bool is_likely_clock(const SurveyedColumn& column, bool is_beside_date) {
  constexpr size_t kTellingValues = 20;
  const std::string format = clock_format_of(column);
  if (format.empty() || column.is_chosen || names_identifier(column.name)) return false;
  if (!is_beside_date) return may_name_hour(column.name) && !column.name.contains('_');  // but not time_of_maximum
  if (may_name_hour(column.name)) return true;
  if (format.contains('h') || format.contains("HH") || holds_only(column, is_clock_text)) return true;
  if (column.type == TypeKind::bigint) return false;
  if (column.type == TypeKind::text && example_in(column).size() > 2 && is_all_digits(example_in(column))) return true;
  return std::set(column.values.begin(), column.values.end()).size() >= kTellingValues;
}

std::string flags_for_whole_time(const SurveyedColumn& column, const FileOptions& options) {
  struct Form {
    size_t digits;
    const char* format;
  };
  constexpr Form kForms[] = {{8, "%Y%m%d"}, {10, "%Y%m%d%H"}, {12, "%Y%m%d%H%M"}, {14, "%Y%m%d%H%M%S"},
                             {10, "%s"},    {13, "%s%f"},     {16, "%s%f"},       {19, "%s%f"}};
  for (const auto& [digits, format] : kForms) {
    const bool is_epoch = std::string_view(format).starts_with("%s");
    const auto is_recent = [is_epoch](std::string_view text) {
      return is_epoch ? text.starts_with('1') : text.starts_with("19") || text.starts_with("20");
    };
    if (has_digits(column, digits) && holds_only(column, is_recent) && is_read_with_format(format, column, options))
      return "--type " + shell_word(column.name + "=timestamp") + " --date-format " + shell_word(format);
  }
  return {};
}

// Why a column that seems to be the time cannot be read as one, or empty.
std::string defect_of_time(const SurveyedColumn& column) {
  const std::string example = example_in(column);
  const bool is_named = may_name_time(column.name);
  if (example.empty()) return is_named ? "is empty; export the data again with its times" : "";
  const std::string has = "has values such as " + quoted_excerpt(example);
  const auto is_rounded = [](std::string_view text) { return text.contains("E+") || text.contains("e+"); };
  if (is_named && column.all(is_rounded))
    return has +
           ", which a spreadsheet has rounded; use the original file, or format the column as a number and save it "
           "again";
  if (is_named && column.all(is_day_count))
    return has + ", which may be a spreadsheet's day numbers; format it as a date and save the file again";
  const auto has_clock = [](std::string_view text) {
    const size_t colon = text.find(':');
    return colon != std::string_view::npos && colon > 0 && is_clock_text(text.substr(colon - 1));
  };
  const auto has_digit = [](std::string_view text) {
    return text.find_first_of(kDecimalDigits) != std::string_view::npos;
  };
  if (!(is_named && column.all(has_digit)) && !column.all(has_clock)) return {};
  return has + "; if these are times, write them as 2026-12-31 23:59:00, or, if they have a year, add --type " +
         shell_word(column.name + "=timestamp") + " and describe them with --date-format";
}

}  // namespace

std::string flags_to_join(const SurveyedColumn& date, const SurveyedColumn& clock, const FileOptions& options) {
  const std::string clock_format = clock_format_of(clock);
  if (&date == &clock || clock_format.empty() || !options.joined_time.empty() || !holds_only(date, is_day_text))
    return {};
  const std::vector<std::string> names{date.name, clock.name};
  CsvRecord header;
  header.fields = {date.name, clock.name};
  const Result<SplitTime> split = SplitTime::find(names, {}, true, header);
  SurveyedColumn joined;
  for (size_t i = 0; split && i < date.values.size(); ++i) {
    CsvRecord row;
    row.fields = {date.values[i], clock.values[i]};
    if (split->join(row)) joined.values.push_back(row.fields.back());
  }
  const std::string flag = "--join-time " + quoted_excerpt(date.name + ',' + clock.name);
  if (options.forms.dates.empty() && clock_format.contains(':') && is_read_with_format("", joined, options))
    return flag;
  for (const std::string& day :
       {options.forms.dates, std::string("%Y-%m-%d"), std::string("%Y/%m/%d"), std::string("%Y%m%d")})
    if (const std::string format = std::string(day).append(" ").append(clock_format);
        is_read_with_format(format, joined, options))
      return flag + " --date-format " + shell_word(format);
  return clock_format.contains(':') ? flag : "";
}

std::string advice_on_time_of_day(std::span<const SurveyedColumn> columns, const SurveyedColumn& date,
                                  const FileOptions& options) {
  if (!holds_only(date, is_day_text)) return {};
  for (const SurveyedColumn& clock : columns) {
    if (!is_likely_clock(clock, &clock + 1 == &date || &date + 1 == &clock)) continue;
    if (const std::string flags = flags_to_join(date, clock, options); !flags.empty())
      return "if column " + clock.name + " is the time of day for " + date.name + ", use " + flags;
  }
  return {};
}

std::string advice_on_missing_time(const Survey& survey, const FileOptions& options) {
  const std::vector<SurveyedColumn>& columns = survey.columns;
  for (const SurveyedColumn& date : columns)
    if (std::string advice = advice_on_time_of_day(columns, date, options); !advice.empty()) return advice;
  const auto is_open = [](const SurveyedColumn& column) { return !column.is_chosen && !names_identifier(column.name); };
  for (const SurveyedColumn& column : columns)
    if (const std::string flags = is_open(column) ? flags_for_whole_time(column, options) : ""; !flags.empty())
      return "if column " + column.name + " is the time, use " + flags;
  for (const SurveyedColumn& column : columns)
    if (const std::string defect = is_open(column) ? defect_of_time(column) : ""; !defect.empty())
      return "column " + column.name + ' ' + defect;
  return {};
}

std::string note_on_fine_time(const Columns& columns, const FileOptions& options) {
  constexpr size_t kMicrosecondsDigits = 16, kNanosecondsDigits = 19;
  if (!options.forms.dates.empty() || has_timestamp(columns)) return {};
  for (const SurveyedColumn& column : columns)
    if (column.type == TypeKind::bigint && !column.is_chosen && names_time(column.name) &&
        (has_digits(column, kMicrosecondsDigits) || has_digits(column, kNanosecondsDigits)))
      return "column " + column.name +
             " is a number, which charts and InfluxQL cannot read as a time; add --date-format %s%f to make it a "
             "timestamp";
  return {};
}

std::string note_on_time(const Survey& survey, const KeyParts& key, const FileOptions& options, bool is_named_key) {
  const Columns& columns = survey.columns;
  if (const auto time = time_of(columns, key); time && !is_named_key) {
    const std::string advice = advice_on_time_of_day(columns, columns[*time], options);
    return advice.empty() ? "" : "the table's times are whole days; " + advice + " with a new table";
  }
  const std::string none = "the table has no time";
  const auto timestamp = std::ranges::find(columns, TypeKind::timestamp, &SurveyedColumn::type);
  if (timestamp != columns.end())
    return timestamp->is_complete() || is_named_key
               ? ""
               : none + " in its key, so it cannot be charted: column " + timestamp->name + " is empty in some rows";
  std::string advice = note_on_fine_time(columns, options);
  if (advice.empty()) advice = advice_on_missing_time(survey, options);
  if (advice.empty())
    return none +
           ", so it cannot be charted; if the file has one, name it with --type COLUMN=timestamp or --join-time, and a "
           "new table";
  return none + ", so it cannot be charted. For a new table: " + advice;
}

}  // namespace ringlet::cli
