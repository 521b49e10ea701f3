// A roll-up serves all but its open windows, where the table itself would take several requests.
#include "net/admin/readings/chart_read.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/features/rollup/rollup_definition.h"

namespace ringlet::http {
namespace {

constexpr size_t kChartReadingsMax = 1000, kChartRowsMax = 50'000;
constexpr int64_t kChartWindowsMax = 1500, kChartMeansMax = 600, kChartBlockWindowsMax = 64, kChartBlockGrowth = 4;
constexpr int64_t kChartRollupLagMillis = 180'000;
constexpr double kChartRowsPerRequest = 200'000;
constexpr Duration kChartRequestTime = millis(300), kChartQuickBlock = millis(50);

int64_t range_of_chart(const ChartQuestion& question) { return question.times.last - question.times.first; }

struct ChartWindows {
  series::WindowRule rule;
  series::Window times;  // of whole windows
  bool follows_pace = false;
};

Result<ChartWindows> windows_of_chart(const ChartQuestion& question, const Clock& clock) {
  const int64_t range = range_of_chart(question);
  const int64_t usual = series::chart_window_ms(range, question.window_ms, kChartWindowsMax);
  const int64_t paced = question.window_ms == 0 ? series::round_window_ms(std::min(question.pace_ms, range), 1) : 0;
  const series::WindowRule rule{
      .tick = series::Tick::millisecond, .length = std::max(usual, paced), .zone = question.zone};
  TRY(series::Windows windows, series::Windows::make(rule));
  const int64_t present = std::max(question.times.last, clock.wall().raw / 1000);
  return ChartWindows{rule,
                      {windows.at(question.times.first).first, std::min(present, windows.at(question.times.last).last)},
                      paced > usual};
}

series::Selection selection_of_chart(const TableReader& reader, const ChartQuestion& question, series::Window times) {
  series::Selection selection = reader.selection_of(question.key.value_or(KeyValues()), times);
  if (!question.groups.empty()) selection.conditions.push_back({question.group, question.groups});
  return selection;
}

std::vector<std::string> value_terms(const ChartQuestion& question) {
  std::vector<std::string> terms;
  for (const series::Field* field : question.fields) terms.push_back(series::value_term(*field));
  return terms;
}

// The questions for the means of the chart's fields, as a roll-up stores them. None if it lacks one.
std::vector<series::WindowQuestion> rollup_questions(const series::Description& rollup,
                                                     const series::Description& source, const ChartQuestion& question,
                                                     const series::WindowRule& rule) {
  const auto every_ms = int64_t{1000} * rollup_seconds(*rollup.table);
  const auto is_same = [](const Column* a, const Column* b) { return a->name == b->name; };
  if (every_ms == 0 || rule.length % every_ms != 0 || !is_same(rollup.time, source.time) ||
      !std::ranges::equal(rollup.key, source.key, is_same))
    return {};
  std::vector<series::WindowQuestion> questions;
  for (const series::Field* field : question.fields) {
    const auto kept = [&](const char* suffix) {
      const series::Field* const found = rollup.field(field->numbers[0]->name + suffix);
      return found != nullptr && !found->numbers.empty() ? found : nullptr;
    };
    const series::WindowQuestion one{kept("_avg"), "avg", rule, nullptr, kept("_min"), kept("_max")};
    if (one.field == nullptr || one.low == nullptr || one.high == nullptr) return {};
    questions.push_back(one);
  }
  return questions;
}

class ChartRead {
 public:
  ChartRead(TableReader& reader, const ChartQuestion& question, const Clock& clock)
      : own_{&reader}, question_(question), clock_(clock) {}

  Task<Result<ChartLines>> read() {
    Task<Status> reading = question_.aggregate.empty() ? read_plain() : read_aggregates();
    CO_TRY_STATUS(co_await std::move(reading));
    for (const auto& [line, points] : points_) {
      ChartLines::OfFields& fields = lines_.by_group.try_emplace(line.first, question_.fields.size()).first->second;
      for (const auto& [time, point] : points) fields[line.second].push_back(point);
    }
    co_return std::move(lines_);
  }

 private:
  struct Source {
    TableReader* reader = nullptr;
    std::vector<series::WindowQuestion> questions{};  // one for each field
  };

  Task<Status> read_windows(const Source& source, series::Window times) {
    std::optional<series::Selection> selection = selection_of_chart(*source.reader, question_, times);
    if (question_.key) {
      CO_TRY(selection, co_await source.reader->narrow_selection(*question_.key, times));
    }
    for (size_t field = 0; selection && field < source.questions.size(); ++field) {
      const series::WindowQuestion& asked = source.questions[field];
      CO_TRY(const SelectedRows rows,
             co_await source.reader->select(series::windows_statement(source.reader->description(), *selection, asked),
                                            kChartRowsMax));
      if (rows.all.size() == kChartRowsMax)
        co_return invalid("the chart has too many windows: choose a longer window or a shorter range");
      const size_t start = asked.group != nullptr ? 1 : 0, band = asked.low != nullptr ? 1 : 0;
      for (const SelectedRows::Row& row : rows.all) {
        const ChartPoint point{SelectedRows::time_in(row, start), rows.number_in(row, start + 1),
                               rows.number_in(row, start + 1 + band), rows.number_in(row, start + 1 + (2 * band))};
        if (std::isfinite(point.value) && std::isfinite(point.high - point.low) &&
            (asked.aggregate != "count" || point.value > 0))
          points_[{asked.group != nullptr ? row[0] : std::nullopt, field}][point.time_ms] = point;
      }
    }
    co_return Status{};
  }

  Task<Status> read_aggregates() {
    CO_TRY(const ChartWindows windows, windows_of_chart(question_, clock_));
    lines_.window_ms = windows.rule.length;
    lines_.follows_pace = windows.follows_pace;
    for (const series::Field* field : question_.fields)
      own_.questions.push_back({field, question_.aggregate, windows.rule, question_.group});
    co_return co_await read_windows(own_, windows.times);
  }

  Task<Status> read_plain() {
    const int64_t range = range_of_chart(question_);
    if (question_.window_ms != 0) {
      lines_.window_ms = std::max(question_.window_ms, series::round_window_ms(range, 2 * kChartWindowsMax));
      co_return co_await read_means(true, 1);
    }
    CO_TRY(const SelectedRows rows,
           co_await own_.reader->read_rows(*question_.key, question_.times, value_terms(question_), kChartReadingsMax,
                                           series::TimeEnd::newest));
    if (rows.all.size() < kChartReadingsMax) {
      ChartLines::OfFields& fields = lines_.by_group[std::nullopt] = ChartLines::OfFields(question_.fields.size());
      for (const SelectedRows::Row& row : rows.all)
        for (size_t i = 0; i < fields.size(); ++i)
          if (const double value = rows.number_in(row, 1 + i); std::isfinite(value))
            fields[i].push_back({SelectedRows::time_in(row), value, value, value});
      co_return Status{};
    }
    lines_.window_ms = series::round_window_ms(range, kChartMeansMax);
    const int64_t covered_ms = SelectedRows::time_in(rows.all.back()) - SelectedRows::time_in(rows.all.front()) + 1;
    const double request_ms = kChartRowsPerRequest / kChartReadingsMax * static_cast<double>(covered_ms);
    const double windows =
        std::clamp<double>(request_ms / static_cast<double>(lines_.window_ms), 1, kChartBlockWindowsMax);
    co_return co_await read_means(request_ms < static_cast<double>(range), static_cast<int64_t>(windows));
  }

  Source longest_rollup(const series::WindowRule& rule) const {
    Source best;
    for (TableReader* rollup : question_.rollups) {
      auto questions = rollup_questions(rollup->description(), own_.reader->description(), question_, rule);
      if (!questions.empty() && (best.reader == nullptr || seconds_of(*rollup) > seconds_of(*best.reader)))
        best = {rollup, std::move(questions)};
    }
    return best;
  }

  static int64_t seconds_of(const TableReader& rollup) { return rollup_seconds(*rollup.description().table); }

  Task<Status> read_means(bool may_use_rollup, int64_t block_windows) {
    const series::WindowRule rule{.tick = series::Tick::millisecond, .length = lines_.window_ms};
    CO_TRY(series::Windows windows, series::Windows::make(rule));
    for (const series::Field* field : question_.fields)
      own_.questions.push_back({field, "avg", rule, nullptr, field, field});
    const Source rollup = may_use_rollup ? longest_rollup(rule) : Source{};
    const int64_t first = windows.at(question_.times.first).first, now_ms = clock_.wall().raw / 1000;
    int64_t border = first;  // the roll-up has the windows before it
    if (rollup.reader != nullptr) {
      const int64_t closed = now_ms - (seconds_of(*rollup.reader) * 1000) - kChartRollupLagMillis;
      border = std::max(first, windows.at(std::min(question_.times.last + 1, closed)).first);
      if (border > first) lines_.rollup = rollup.reader->description().table->name;
    }
    const Instant began = clock_.now();
    for (int64_t last = question_.times.last; last >= first;) {
      const Instant block_began = clock_.now();
      if (last < question_.times.last && block_began > began + kChartRequestTime) {
        lines_.rest_until_ms = last + 1;
        break;
      }
      const bool is_own = last >= border;
      const int64_t from =
          std::max(is_own ? border : first, windows.at(last).first - ((block_windows - 1) * rule.length));
      CO_TRY_STATUS(co_await read_windows(is_own ? own_ : rollup, {from, last}));
      last = from - 1;
      if (clock_.now() < block_began + kChartQuickBlock)
        block_windows = std::min(block_windows * kChartBlockGrowth, kChartBlockWindowsMax);
    }
    co_return Status{};
  }

  Source own_;
  const ChartQuestion& question_;
  const Clock& clock_;
  std::map<std::pair<std::optional<Bytes>, size_t>, std::map<int64_t, ChartPoint>> points_;  // by group and field
  ChartLines lines_;
};

}  // namespace

Task<Result<ChartLines>> read_chart(TableReader& reader, const ChartQuestion& question, const Clock& clock) {
  ChartRead chart(reader, question, clock);
  co_return co_await chart.read();
}

Result<std::string> chart_statements(const TableReader& reader, const ChartQuestion& question, const Clock& clock) {
  series::Selection selection = selection_of_chart(reader, question, question.times);
  selection.is_for_people = true;
  if (question.aggregate.empty())
    return series::rows_statement(reader.description(), selection, value_terms(question), std::nullopt).text + ';';
  TRY(const ChartWindows windows, windows_of_chart(question, clock));
  selection.times = windows.times;
  std::string text;
  for (const series::Field* field : question.fields) {
    const series::WindowQuestion asked{field, question.aggregate, windows.rule, question.group};
    text += (text.empty() ? "" : "\n") + series::windows_statement(reader.description(), selection, asked).text + ';';
  }
  return text;
}

}  // namespace ringlet::http
