// The two fields are joined as text, so that --date-format and --time-zone read them like any other time.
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

}  // namespace

bool is_day_text(std::string_view text) {
  text = without_midnight(text);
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
  for (const std::string& name : names)
    if (place_of(name) == fields.size())
      return fail(Errc::invalid, "--join-time names " + quoted_excerpt(name) + ", which the file does not have");
  SplitTime split;
  split.date_ = place_of(names[0]);
  split.clock_ = place_of(names[1]);
  fields[split.date_] = fields[split.clock_] = std::nullopt;
  std::vector<std::string> choices{"time", names[1], names[0]};
  for (const TableColumn& column : table)
    if (column.role == ColumnRole::clustering && column.position == 0) choices.push_back(column.name);
  const auto chosen = std::ranges::find_if(choices, [&](const std::string& name) {
    return place_of(name) == fields.size() && (is_new || find_column(name, table));
  });
  if (chosen == choices.end())
    return fail(Errc::invalid, "the table has no column for the time that --join-time makes; leave out that flag");
  fields[split.clock_] = *chosen;
  return split;
}

Status SplitTime::join(CsvRecord& row) const {
  if (std::max(date_, clock_) >= row.fields.size()) return {};  // such a row is rejected for its length
  const std::string date = row.fields[date_].value_or(""), clock = row.fields[clock_].value_or("");
  const std::string_view day = without_midnight(without_blanks(date, " \t")), time = without_blanks(clock, " \t");
  if (day.empty() != time.empty())
    return fail(Errc::invalid, day.empty() ? "the row has a time of day, but no date; add it to the file"
                                           : "the row has a date, but no time of day; add it to the file");
  row.fields[date_] = row.fields[clock_] = std::nullopt;
  if (!day.empty()) row.fields[clock_] = std::string(day) + ' ' + as_clock(time);
  return {};
}

}  // namespace ringlet::cli
