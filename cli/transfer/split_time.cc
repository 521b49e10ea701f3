// The fields are joined as text, so that --date-format and --time-zone read them like any other time.
#include "cli/transfer/split_time.h"

#include <algorithm>

#include "core/base/blanks.h"

namespace ringlet::cli {
namespace {

constexpr std::string_view kTimeDigits = "0123456789";

std::string_view without_midnight(std::string_view text) {
  for (const std::string_view midnight : {" 00:00:00", "T00:00:00", " 00:00", " 0:00"})
    if (text.ends_with(midnight)) return text.substr(0, text.size() - midnight.size());
  return text;
}

std::string as_clock(std::string_view text) {
  std::string clock(text);
  if (is_hour_text(text)) clock = text.size() <= 2 ? clock + ":00" : clock.insert(2, ":");
  return clock.find(':') == 1 ? '0' + clock : clock;
}

std::string time_of_parts(std::span<const std::string> parts) {
  constexpr std::string_view kMarks = "-- ::";
  constexpr size_t kHour = 3;
  std::string text = parts[0];
  for (size_t i = 1; i < parts.size(); ++i) {
    text += kMarks[i - 1];
    text += i == kHour && parts.size() == kHour + 1 ? as_clock(parts[i])
            : parts[i].size() == 1                  ? '0' + parts[i]
                                                    : parts[i];
  }
  return text;
}

}  // namespace

bool is_day_text(std::string_view text) {
  text = without_midnight(text);
  if (text.size() == 8 && text.find_first_not_of(kTimeDigits) == text.npos)
    return text.starts_with("19") || text.starts_with("20");
  const size_t first = text.find_first_of("-/."), last = text.find_last_of("-/.");
  if (first == 0 || first == last || last + 1 == text.size() || text.size() < 6 || text.size() > 11) return false;
  return std::ranges::count(text, text[first]) == 2 && text[first] == text[last] &&
         text.find_first_not_of(kTimeDigits) == first && text.find_last_not_of(kTimeDigits) == last;
}

bool is_clock_text(std::string_view text) {
  const size_t colon = text.find_first_not_of(kTimeDigits);
  if ((colon != 1 && colon != 2) || text[colon] != ':' || !is_hour_text(text.substr(0, colon))) return false;
  text = text.substr(0, text.find(' '));
  return text.size() >= colon + 3 && text.find_first_not_of("0123456789:.,") == text.npos;
}

// Three digits are left out, because 10 could then mean 00:10.
bool is_hour_text(std::string_view text) {
  if (text.empty() || text.size() == 3 || text.size() > 4 || text.find_first_not_of(kTimeDigits) != text.npos)
    return false;
  return text.size() == 1 || text.substr(0, 2) <= "24";
}

Result<SplitTime> SplitTime::find(std::span<const std::string> names, std::span<const TableColumn> table, bool is_new,
                                  CsvRecord& header) {
  auto& fields = header.fields;
  const auto place_of = [&fields](const std::string& name) {
    const auto is_it = [&name](const auto& field) { return field && is_among(*field, {&name, 1}); };
    return static_cast<size_t>(std::ranges::find_if(fields, is_it) - fields.begin());
  };
  SplitTime split;
  for (const std::string& name : names) {
    const size_t place = place_of(name);
    if (place == fields.size())
      return fail(Errc::invalid,
                  "--join-time names " + quoted_excerpt(name) +
                      ", which the file does not have; correct the name, or skip a title with --skip-lines");
    split.places_.push_back(place);
    fields[place].reset();
  }
  std::vector<std::string> choices{"time"};
  choices.insert(choices.end(), names.rbegin(), names.rend());
  for (const TableColumn& column : table)
    if (column.role == ColumnRole::clustering && column.position == 0) choices.push_back(column.name);
  const auto chosen = std::ranges::find_if(choices, [&](const std::string& name) {
    return place_of(name) == fields.size() && (is_new || find_column(name, table));
  });
  if (chosen == choices.end())
    return fail(Errc::invalid, "the table has no column for the time that --join-time makes; leave out that flag");
  fields[split.places_.back()] = *chosen;
  return split;
}

Status SplitTime::join(CsvRecord& row) const {
  if (std::ranges::max(places_) >= row.fields.size()) return {};  // such a row is rejected for its length
  std::vector<std::string> parts;
  for (const size_t place : places_) {
    parts.emplace_back(without_blanks(row.fields[place].value_or("")));
    row.fields[place].reset();
  }
  const auto missing = std::ranges::count(parts, "");
  if (missing == std::ssize(parts)) return {};
  if (missing > 0)
    return fail(Errc::invalid, parts.size() > 2   ? "a part of the row's time is empty; add it to the file"
                               : parts[0].empty() ? "the row has a time of day, but no date; add it to the file"
                                                  : "the row has a date, but no time of day; add it to the file");
  // A format such as %H%M would read 130 as 13:00.
  if (const std::string& clock = parts.back(); (parts.size() == 2 || parts.size() == 4) && clock.size() > 1 &&
                                               clock.size() % 2 == 1 &&
                                               clock.find_first_not_of(kTimeDigits) == clock.npos)
    return fail(Errc::invalid, "the time of day " + quoted_excerpt(clock) +
                                   " lacks a leading zero; write times such as 8:30 as 0830 or 08:30");
  row.fields[places_.back()] =
      parts.size() == 2 ? std::string(without_midnight(parts[0])) + ' ' + as_clock(parts[1]) : time_of_parts(parts);
  return {};
}

}  // namespace ringlet::cli
