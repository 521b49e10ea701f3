// Each cell of a window has a list of values that may have been counted. The stored aggregates must be possible with those lists.
#include "tests/sim/combined_windows.h"

#include <algorithm>
#include <cmath>
#include <ranges>

namespace ringlet::sim::combined {
namespace {

constexpr int64_t kTakesEffectWithin = 5 * kSecond;  // a new roll-up, on all nodes

using WindowRows = std::vector<const std::pair<const RowKey, RowHistory>*>;
using Choices = std::vector<const Version*>;  // null: the cell was not counted

bool may_be_uncounted(const Choices& choices) { return std::ranges::count(choices, nullptr) > 0; }
bool is_near(double a, double b) { return std::abs(a - b) <= 1e-6 + (1e-9 * std::abs(b)); }

class Window {
 public:
  Window(const Model& model, const RollupFacts& facts, const Rows& windows, RowKey key, WindowRows rows)
      : model_(model), facts_(facts), windows_(windows), key_(std::move(key)), rows_(std::move(rows)) {}

  void judge(WindowVerdict& verdict) {
    note_deletions();
    verdict.corrected += is_corrected_ ? 1 : 0;
    for (const std::string& column : facts_.columns) {
      note_removals(column);
      bool is_exact = false;
      const std::string problem = problem_of(column, false, is_exact);
      verdict.exact += is_exact && problem.empty() ? 1 : 0;
      if (problem.empty()) continue;
      const std::string unexcused = problem_of(column, true, is_exact);
      std::string& first = unexcused.empty() ? verdict.short_one : verdict.wrong;
      if (first.empty()) first = describe(column, unexcused.empty() ? problem : unexcused);
    }
    note_removals("");
    if (const std::string problem = problem_of_samples(); verdict.wrong.empty() && !problem.empty())
      verdict.wrong = describe("value", problem);
  }

 private:
  struct Removals {
    int64_t uncounted = kEndOfTime, counted = kEndOfTime;  // when the first value may have gone
    std::map<int64_t, int64_t> by_age;                     // the same, by the time of the write
  };

  // By when the roll-up has dealt with the write.
  int64_t turn_of(const Write& write) const {
    const auto turn = std::ranges::find_if(facts_.caught_up, [&](Interval one) { return write.time.to <= one.from; });
    return write.is_sure() && turn != facts_.caught_up.end() ? turn->to : kEndOfTime;
  }

  void note_deletions() {
    int64_t corrected_by = 0, first_loss = kEndOfTime;
    int64_t kept_since = kEndOfTime;  // the first write among the rows so far that were never deleted
    bool is_certain = !facts_.may_drop_changes;
    for (const auto* row : rows_)
      for (const auto& [name, history] : row->second) {
        const auto is_kept = [this](const Version& one) { return one.value && model_.write_of(one).is_sure(); };
        if (std::ranges::all_of(history, is_kept))
          kept_since = std::min(kept_since, model_.write_of(history.front()).time.to);
        for (const Version& version : history) {
          const Write& write = model_.write_of(version);
          is_certain &= !version.is_local && write.is_sure() && !write.is_import;
          first_loss = std::min({first_loss, write.expiry().from, version.retired_at});
          is_certain &= !version.is_single || kept_since <= write.time.from;  // or it may be housekeeping
          if (version.is_single) corrected_by = std::max(corrected_by, turn_of(write));
          if (version.value || version.is_single)
            complete_by_ = std::max(complete_by_, version.is_local ? kEndOfTime : turn_of(write));
          else
            first_loss = std::min(first_loss, write.time.from);
        }
      }
    is_corrected_ = is_certain && corrected_by != 0 && corrected_by < first_loss;
  }

  // "": of any column.
  void note_removals(const std::string& column) {
    removals_ = {};
    for (const auto* row : rows_)
      for (const auto& [name, history] : row->second)
        for (const Version& version : history)
          if (column.empty() || name == column) note_removal(version);
  }

  void note_removal(const Version& version) {
    const Write& write = model_.write_of(version);
    if ((version.is_local && version.value) || (version.is_single && is_corrected_)) return;
    const auto lower = [](int64_t& first, int64_t time) { first = std::min(first, time); };
    lower(removals_.uncounted, version.value ? write.unsynced_at : write.time.from);
    lower(write.time.from < facts_.added_at ? removals_.uncounted : removals_.counted, write.expiry().from);
    if (version.retired_at < facts_.added_at + kTakesEffectWithin)
      lower(removals_.uncounted, version.retired_at);
    else if (version.is_retired_by_size || write.is_import)
      lower(removals_.counted, version.retired_at);
    else
      lower(removals_.by_age.try_emplace(write.time.from, kEndOfTime).first->second, version.retired_at);
  }

  bool is_required(const Version& version, bool may_be_incomplete) const {
    const Write& write = model_.write_of(version);
    const int64_t turn = turn_of(write);
    if (removals_.uncounted <= turn) return false;
    if (!may_be_incomplete) return true;
    const bool is_late = write.time.to >= (key_.time_ms + facts_.window_ms) * 1000;
    const auto went_before = [&](const auto& one) { return one.first < write.time.from && one.second <= turn; };
    return removals_.counted > turn && !(is_late && std::ranges::any_of(removals_.by_age, went_before));
  }

  bool takes_oldest_row(const Version& deletion) const {
    return std::ranges::any_of(rows_.front()->second, [&deletion](const auto& cell) {
      return std::ranges::count(cell.second, deletion.write, &Version::write) > 0;
    });
  }

  Choices choices_of(const History& history, bool may_be_incomplete) const {
    Choices choices;
    for (const Version& version : history | std::views::reverse) {
      const bool is_old_range = !version.value && !version.is_single &&
                                complete_by_ <= model_.write_of(version).time.from && takes_oldest_row(version);
      if (version.is_local || is_old_range) continue;
      choices.push_back(version.value ? &version : nullptr);
      if (is_required(version, may_be_incomplete)) return choices;
    }
    choices.push_back(nullptr);
    return choices;
  }

  const std::string* stored(const std::string& name) const { return value_in(windows_, key_, name); }

  std::string problem_of(const std::string& column, bool may_be_incomplete, bool& is_exact) const {
    std::vector<Choices> cells;  // in the order of their times
    for (const auto* row : rows_)
      if (const auto cell = row->second.find(column); cell != row->second.end())
        cells.push_back(choices_of(cell->second, may_be_incomplete));
    if (is_corrected_) std::erase(cells, Choices{nullptr});
    is_exact = !cells.empty() &&
               std::ranges::all_of(cells, [](const Choices& one) { return one.size() == 1 && one[0] != nullptr; });
    if (!is_possible_last(cells, stored(column + "_last"))) return column + "_last is missing or wrong";
    const ColumnType& type = *model_.columns.at(column).type;
    return type.kind == ColumnType::Kind::number ? problem_of_numbers(column, type.name, cells, is_exact) : "";
  }

  static bool is_possible_last(const std::vector<Choices>& cells, const std::string* last) {
    const auto is_it = [last](const Version* one) { return one != nullptr && last != nullptr && *one->value == *last; };
    for (const Choices& choices : cells | std::views::reverse) {
      if (std::ranges::any_of(choices, is_it)) return true;
      if (!may_be_uncounted(choices)) return false;
    }
    return last == nullptr;
  }

  std::string problem_of_numbers(const std::string& column, const std::string& type, const std::vector<Choices>& cells,
                                 bool is_exact) const {
    const auto number = [&](const char* aggregate, const std::string& as) {
      const std::string* const bytes = stored(column + "_" + aggregate);
      return bytes == nullptr ? NAN : number_of(as, *bytes);
    };
    const double sum = number("sum", type == "float" ? "double" : type), min = number("min", type),
                 max = number("max", type);
    double least = 0, most = 0;
    bool has_min = std::isnan(min), has_max = std::isnan(max);
    for (const Choices& choices : cells) {
      double low = HUGE_VAL, high = -HUGE_VAL;
      for (const Version* one : choices) {
        low = std::min(low, one == nullptr ? 0 : one->number);
        high = std::max(high, one == nullptr ? 0 : one->number);
        has_min |= one != nullptr && is_near(min, one->number);
        has_max |= one != nullptr && is_near(max, one->number);
      }
      least += low;
      most += high;
      const bool is_covered =
          (min <= high || is_near(min, high)) && (max >= low || is_near(max, low)) && !std::isnan(sum);
      if (!may_be_uncounted(choices) && !is_covered) return "the extremes leave out " + std::to_string(low);
    }
    if (!has_min || !has_max) return "an extreme is none of the values";
    if (!std::isnan(sum) && !is_near(sum, std::clamp(sum, least, most)))
      return "the sum is " + std::to_string(sum) + ", not " + std::to_string(least) + " to " + std::to_string(most);
    if (is_exact && !is_near(number("avg", "double"), least / static_cast<double>(cells.size())))
      return "the mean is wrong";
    return "";
  }

  std::string problem_of_samples() const {
    const auto is_counted = [this](const auto& cell) { return !may_be_uncounted(choices_of(cell.second, true)); };
    // A row goes with its last value, and those of a dropped column no longer keep it.
    const auto is_sample = [&](const auto* row) {
      const auto is_deletion = [](const Version& one) { return !one.value && !one.is_local; };
      const auto was_deleted = [&](const auto& cell) { return std::ranges::any_of(cell.second, is_deletion); };
      const bool has_deletion = std::ranges::any_of(row->second, was_deleted);
      return std::ranges::any_of(row->second, [&](const auto& cell) {
        return is_counted(cell) && (!has_deletion || cell.second.back().value);
      });
    };
    const auto least = std::ranges::count_if(rows_, is_sample);
    const int64_t samples = stored("samples") == nullptr ? 0 : integer_of(*stored("samples"));
    if (samples >= least && samples <= std::ssize(rows_)) return "";
    return "samples is " + std::to_string(samples) + ", not " + std::to_string(least) + " to " +
           std::to_string(rows_.size());
  }

  std::string describe(const std::string& column, const std::string& problem) const {
    std::string text = "window " + shown_time(key_.time_ms * 1000) + " with " + std::to_string(rows_.size()) + " rows" +
                       (windows_.contains(key_) ? "" : " (not stored)") + ", " + column + ": " + problem;
    for (const auto* row : {rows_.front(), rows_.back()})
      text += "\n  " + model_.describe(row->first, column, stored(column + "_last"));
    return text;
  }

  const Model& model_;
  const RollupFacts& facts_;
  const Rows& windows_;
  const RowKey key_;
  const WindowRows rows_;
  Removals removals_;
  int64_t complete_by_ = 0;    // when all changes but the deletions of ranges had their turn
  bool is_corrected_ = false;  // it must follow its single deletions
};

}  // namespace

WindowVerdict judge_windows(const Model& model, const RollupFacts& facts, const Rows& windows) {
  std::map<RowKey, WindowRows> written;
  for (const auto& row : model.rows())
    if (const auto& [series, time_ms] = row.first; time_ms != kStaticRow)
      written[{series, time_ms - (time_ms % facts.window_ms)}].push_back(&row);
  WindowVerdict verdict;
  for (const auto& [key, cells] : windows)
    if (key.time_ms != kStaticRow && !written.contains(key)) verdict.wrong = model.describe(key, "the window", nullptr);
  for (auto& [key, rows] : written) Window(model, facts, windows, key, std::move(rows)).judge(verdict);
  return verdict;
}

}  // namespace ringlet::sim::combined
