// Rows are written at ONE, which needs no majority, and read from as many replicas as respond.
#include "core/features/alerts/history.h"

#include <tuple>

#include "core/catalog/catalog.h"
#include "core/features/alerts/edits.h"
#include "core/node/own_tables.h"
#include "core/replication/series/level_fallback.h"

namespace ringlet::alerts {
namespace {

constexpr size_t kRowsAtOnce = 64, kSelectedColumns = 7;
constexpr const char* kKeyspace = "ringlet_alerts";
constexpr const char* kCreate =
    "CREATE TABLE IF NOT EXISTS ringlet_alerts.history (rule text, time timestamp, key text, series text, state text, "
    "value double, text text, muted boolean, PRIMARY KEY (rule, time, key)) WITH CLUSTERING ORDER BY (time DESC, key "
    "ASC) "
    "AND comment = 'Changes of the state of alerts' AND retention = {'max_bytes': '16M'}";

bool has_table(const Node& node) { return node.catalog().schema()->table(kKeyspace, "history") != nullptr; }

Bytes word_bytes(uint64_t word) {
  Bytes bytes;
  ByteWriter(bytes).big(word);
  return bytes;
}

int64_t history_start_ms(const Rule& rule) { return rule.on_table_since_ms.value_or(rule.created_ms); }

// A change that is written after its rule's name has passed to another table is dated back, so that it does not count for that table.
std::optional<int64_t> former_rules_write_ms(const Node& node, const Change& change, uint64_t stamp) {
  const auto rule = find_rule(*node.catalog().entries(), change.rule);
  if (!rule) return std::nullopt;
  const bool ends_former = !rule->on_table_since_ms && change.text.ends_with(kRuleEndedReason);
  if (!ends_former && static_cast<int64_t>(stamp / 1000) >= history_start_ms(*rule)) return std::nullopt;
  return history_start_ms(*rule) - 1;
}

Task<Result<std::vector<Bytes>>> start_insert(Node& node, const Change& change, uint64_t stamp) {
  std::vector<Bytes> values{change.rule,
                            word_bytes(static_cast<uint64_t>(change.time_ms)),
                            change.key,
                            change.series,
                            name_of(change.state),
                            change.text,
                            Bytes(1, change.is_muted ? 1 : 0)};
  if (change.value) values.push_back(word_bytes(std::bit_cast<uint64_t>(*change.value)));
  const std::optional<int64_t> write_ms = former_rules_write_ms(node, change, stamp);
  if (write_ms) values.push_back(word_bytes(static_cast<uint64_t>(*write_ms) * 1000));
  return run_as_node(node,
                     std::string("INSERT INTO ringlet_alerts.history (rule, time, key, series, state, text, muted") +
                         (change.value ? ", value) VALUES (?, " : ") VALUES (") + "?, ?, ?, ?, ?, ?, ?)" +
                         (write_ms ? " USING TIMESTAMP ?" : ""),
                     std::move(values), Consistency::one);
}

Task<void> insert(Node& node, ChangeRef change, uint64_t stamp, Status& outcome) {
  if (const auto done = co_await start_insert(node, *change, stamp); !done) outcome = fail(done.error());
}

Task<Result<std::vector<Bytes>>> select(Node& node, std::string text, std::vector<Bytes> values,
                                        LevelFallback& fallback) {
  while (true) {
    auto cells = co_await run_as_node(node, text, values, fallback.level);
    if (cells || !LevelFallback::lacks_replicas(cells.error()) || !fallback.lower()) co_return cells;
  }
}

// Users can write to the table too, so any cell may be empty.
Change change_in(const std::string& rule, std::span<const Bytes> row) {
  Change change{.key = row[1], .rule = rule, .series = row[2], .text = row[4], .is_muted = row[5] == "\1"};
  if (row[0].size() == sizeof(int64_t)) change.time_ms = load_big<int64_t>(row[0].data());
  if (row[6].size() == sizeof(double)) change.value = std::bit_cast<double>(load_big<uint64_t>(row[6].data()));
  for (const State state : {State::resolved, State::dismissed})
    if (row[3] == name_of(state)) change.state = state;
  change.is_past =
      change.text.ends_with(kPastRemark) || change.text.ends_with(std::string(kPastRemark).append(kUnconfirmedRemark));
  change.is_unconfirmed = change.text.ends_with(kUnconfirmedRemark) || change.text.ends_with(kDelayedRemark);
  return change;
}

}  // namespace

bool NewestChanges::IsListedBefore::operator()(const Change& a, const Change& b) const {
  return std::tie(b.time_ms, a.rule, a.series) < std::tie(a.time_ms, b.rule, b.series);
}

void NewestChanges::add(Change change) {
  if (change.time_ms > needed_after_ms()) changes_.insert(std::move(change));
  if (changes_.size() > limit_) changes_.erase(std::prev(changes_.end()));
}

std::vector<Change> NewestChanges::take() {
  std::vector<Change> all;
  while (!changes_.empty()) all.push_back(std::move(changes_.extract(changes_.begin()).value()));
  return all;
}

Task<Status> write_history(Node& node, Ledger& ledger) {
  if (!has_table(node)) {
    CO_TRY_STATUS(co_await ensure_own_keyspace(node, kKeyspace));
    CO_TRY_STATUS(co_await run_as_node(node, kCreate));
  }
  Status outcome;
  while (outcome && !ledger.queue(kHistoryQueue).waiting.empty()) {
    std::vector<Queue::Place> places;
    TaskGroup writes;
    for (const auto& [place, entry] : ledger.queue(kHistoryQueue).waiting) {
      places.push_back(place);
      writes.spawn(insert(node, entry.change, place.first, outcome));
      if (places.size() == kRowsAtOnce) break;
    }
    co_await writes.join();
    if (outcome) ledger.mark_delivered(kHistoryQueue, places);
    co_await Executor::current()->yield_if_due();
  }
  CO_TRY_STATUS(co_await ensure_own_keyspace(node, kKeyspace));
  co_return outcome;
}

Task<Result<std::vector<Change>>> read_history(Node& node, std::string rule, size_t limit) {
  NewestChanges newest(limit);
  if (!has_table(node)) co_return newest.take();
  LevelFallback fallback;
  std::vector<Bytes> rules{rule};
  if (rule.empty()) {
    CO_TRY(rules, co_await select(node, "SELECT DISTINCT rule FROM ringlet_alerts.history LIMIT 5000", {}, fallback));
  }
  const std::string text =
      "SELECT time, key, series, state, text, muted, value FROM ringlet_alerts.history WHERE rule = ? AND time > ? "
      "LIMIT " +
      std::to_string(limit);
  for (const Bytes& name : rules) {
    std::vector<Bytes> values{name, word_bytes(static_cast<uint64_t>(newest.needed_after_ms()))};
    CO_TRY(const std::vector<Bytes> cells, co_await select(node, text, std::move(values), fallback));
    for (size_t at = 0; at + kSelectedColumns <= cells.size(); at += kSelectedColumns)
      newest.add(change_in(name, std::span(cells).subspan(at)));
  }
  co_return newest.take();
}

// Many changes can have one time, so after each page the rest of its last time is read by key.
Task<Result<std::vector<Change>>> read_history_where(Node& node, std::vector<Rule> rules, size_t limit,
                                                     std::function<bool(const Change&)> is_wanted) {
  constexpr size_t kPageRows = 256, kColumns = kSelectedColumns + 1;
  NewestChanges newest(limit);
  if (!has_table(node)) co_return newest.take();
  LevelFallback fallback;
  for (const Rule& rule : rules) {
    Change last{.time_ms = INT64_MAX};
    for (bool is_within_time = false, has_more = true; has_more;) {
      const int64_t after_ms = newest.needed_after_ms();
      std::vector<Bytes> values{rule.name, word_bytes(static_cast<uint64_t>(last.time_ms)),
                                is_within_time ? last.key : word_bytes(static_cast<uint64_t>(after_ms))};
      std::string text =
          std::string(
              "SELECT time, key, series, state, text, muted, value, WRITETIME(series) FROM ringlet_alerts.history "
              "WHERE rule = ? AND ") +
          (is_within_time ? "time = ? AND key > ?" : "time < ? AND time > ?") + " LIMIT " + std::to_string(kPageRows);
      CO_TRY(const std::vector<Bytes> cells, co_await select(node, std::move(text), std::move(values), fallback));
      for (size_t at = 0; at + kColumns <= cells.size(); at += kColumns) {
        last = change_in(rule.name, std::span(cells).subspan(at));
        const Bytes& written = cells[at + kSelectedColumns];
        if (written.size() != sizeof(int64_t) || load_big<int64_t>(written.data()) / 1000 < history_start_ms(rule))
          continue;
        if (is_wanted(last)) newest.add(last);
      }
      const bool is_full = cells.size() == kPageRows * kColumns;
      has_more = is_full || is_within_time;
      is_within_time = is_full;
      co_await Executor::current()->yield_if_due();
    }
  }
  co_return newest.take();
}

}  // namespace ringlet::alerts
