// Rows that run backwards are reversed first, so that every rule is written for rising times.
#include "cli/transfer/repeated_hours.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "core/base/numbers.h"

namespace ringlet::cli {

void RepeatedHours::Order::add(const ZonedTime& time) {
  const bool is_repeated = time.kind == ZonedTime::Kind::repeated;
  if (earliest_ms <= latest_ms && time.first_ms != last_ms) {
    if (is_repeated && was_repeated)
      inner_trend += time.first_ms > last_ms ? 1 : -1;
    else
      ++(time.first_ms > last_ms ? rises : falls);
  }
  last_ms = time.first_ms;
  earliest_ms = std::min(earliest_ms, last_ms);
  latest_ms = std::max(latest_ms, last_ms);
  was_repeated = is_repeated;
}

Status RepeatedHours::add(const Reading& reading) {
  const ZonedTime& time = reading.time;
  file_.add(time);
  if (series_.size() < kSeriesMax || series_.contains(reading.series)) series_[reading.series].add(time);
  if (time.kind != ZonedTime::Kind::repeated) return {};
  if (rows_.size() == kRowsMax)
    return fail(Errc::invalid, "more than " + counted(kRowsMax, "row") +
                                   " are in hours that the clocks repeat; split the file by series");
  rows_.push_back({reading.place, reading.series, reading.content, time.change_ms,
                   ((time.first_ms - time.change_ms) * 1'000'000) + reading.nanos});
  return {};
}

// The index of the row after it, if there is exactly one.
std::optional<size_t> RepeatedHours::only_step_back(std::span<const Row> rows) {
  std::optional<size_t> found;
  for (size_t i = 1; i < rows.size(); ++i)
    if (rows[i].ns < rows[i - 1].ns && std::exchange(found, i)) return std::nullopt;
  return found;
}

void RepeatedHours::follow_file() {
  if ((file_.rises == 0) == (file_.falls == 0)) return;  // it is not known to be sorted by time
  for (auto begin = rows_.begin(); begin != rows_.end();) {
    const auto end =
        std::find_if(begin, rows_.end(), [&](const Row& row) { return row.change_ms != begin->change_ms; });
    const std::span<Row> hour(begin, end);
    if (file_.falls > 0) std::ranges::reverse(hour);
    if (const auto second = only_step_back(hour))
      for (size_t i = 0; i < hour.size(); ++i) hour[i].is_second_in_file = i >= *second;
    begin = end;
  }
}

void RepeatedHours::decide_series(std::span<Row> rows, const Order& order) {
  std::optional<size_t> second = only_step_back(rows);
  const bool follows_file = !second && rows.front().is_second_in_file;
  const bool is_hourly = rows.size() == 2 && rows[0].ns == rows[1].ns;
  const bool is_guess = !second && !follows_file && !is_hourly;
  if (!second && std::ranges::is_sorted(rows, {}, &Row::ns)) {
    const auto twin = std::ranges::adjacent_find(rows, {}, &Row::ns);
    const Row& first = rows.front();
    const bool begins_here = order.earliest_ms >= first.change_ms + (first.ns / 1'000'000) - 1;
    if (twin == rows.end() && begins_here && order.latest_ms >= first.change_ms) second = 0;
    if (twin != rows.end() && std::ranges::adjacent_find(twin + 1, rows.end(), {}, &Row::ns) == rows.end())
      second = static_cast<size_t>(twin + 1 - rows.begin());
  }
  std::map<std::pair<int64_t, bool>, uint64_t> contents;
  for (size_t i = 0; i < rows.size(); ++i) {
    Row& row = rows[i];
    bool is_second = second ? i >= *second : contents.contains({row.ns, false});
    if (follows_file) is_second = row.is_second_in_file.value_or(is_second);
    const uint64_t stored = contents.try_emplace({row.ns, is_second}, row.content).first->second;
    row.choice = {is_second, is_guess, stored != row.content};
  }
}

void RepeatedHours::decide() {
  follow_file();
  Order all;
  for (const auto& [series, order] : series_) {
    all.rises += order.rises;
    all.falls += order.falls;
    all.inner_trend += order.inner_trend;
  }
  const int64_t common_trend = all.trend() != 0 ? all.trend() : file_.trend();
  std::ranges::sort(rows_, {}, [](const Row& row) { return std::tuple(row.series, row.change_ms, row.place); });
  for (auto begin = rows_.begin(); begin != rows_.end();) {
    const auto end = std::find_if(begin, rows_.end(), [&](const Row& row) {
      return row.series != begin->series || row.change_ms != begin->change_ms;
    });
    const auto known = series_.find(begin->series);
    const Order order = known == series_.end() ? Order{} : known->second;
    if ((order.rises != order.falls ? order.trend() : common_trend) < 0) std::reverse(begin, end);
    decide_series({begin, end}, order);
    begin = end;
  }
  std::ranges::sort(rows_, {}, &Row::place);
  series_.clear();
}

std::optional<RepeatedHours::Choice> RepeatedHours::choice_at(uint64_t place) const {
  const auto row = std::ranges::lower_bound(rows_, place, {}, &Row::place);
  return row != rows_.end() && row->place == place ? std::optional(row->choice) : std::nullopt;
}

}  // namespace ringlet::cli
