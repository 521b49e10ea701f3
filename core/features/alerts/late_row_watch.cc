// Each shard's engine owns its observer, and has none while no rule watches a table.
#include "core/features/alerts/late_row_watch.h"

#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/catalog/ring.h"
#include "core/features/alerts/origin_states.h"
#include "core/features/alerts/table_pass.h"
#include "core/features/ingest/service/late_readings.h"
#include "core/features/origins/origin_watch.h"
#include "core/features/rollup/rollup_definition.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"
#include "core/storage/shard/shard.h"

namespace ringlet::alerts {

static constexpr Duration kSkipsShownFor = seconds(3600);

Task<Status> LateRowWatch::start() {
  // The observers must know a mark before its readings, or they count those as skipped.
  if (auto* const late = node_.find_service<ingest::LateReadings>())
    late->on_new_marks = [this]() -> Task<void> {
      const LateRows found = co_await take();
      add_late_rows(found_, found);
    };
  co_return Status{};
}

void LateRowWatch::note_live(const LateRows& found) {
  const Instant now = node_.env().clock.now();
  std::erase_if(skipped_, [this](const auto& one) { return !tables_.contains(one.first); });
  for (const auto& [table, rows] : found) {
    auto& known = skipped_[table];
    std::erase_if(known, [now](const auto& one) { return now > one.second.seen_at + kSkipsShownFor; });
    for (const auto& [series, one] : rows.live)
      if (known.size() < kSkippedSeriesMax || known.contains(series)) known[series] = {one, now};
  }
}

std::vector<std::string> LateRowWatch::skipping(std::span<const Rule> rules) const {
  std::vector<std::string> all;
  const SchemaRef schema = node_.catalog().schema();
  for (const Rule& rule : rules) {
    const TableRef table = schema->table(rule.keyspace, rule.table);
    if (!table || !skipped_.contains(table->id)) continue;
    const auto is_unwanted = [&rule](const auto& tag) {
      return (rule.tags.contains(tag.first) && rule.tags.at(tag.first) != tag.second) ||
             (rule.tag_lists.contains(tag.first) && !rule.tag_lists.at(tag.first).contains(tag.second));
    };
    for (const auto& [series, one] : skipped_.at(table->id)) {
      if (one.lag_ms <= rule.late_ms || node_.env().clock.now() > one.seen_at + kSkipsShownFor ||
          std::ranges::any_of(one.tags, is_unwanted))
        continue;
      all.push_back("The rule " + rule.name + " takes rows up to " + span_text(rule.late_ms) + " old, but those of " +
                    one_line(series_name(one.tags), 100) + " arrive " + span_text(one.lag_ms / 1000 * 1000) +
                    " after their times");
      break;
    }
  }
  return all;
}

void LateRowWatch::choose_tables(std::span<const Rule> rules, const SiteDeliveries& sites) {
  const SchemaRef schema = node_.catalog().schema();
  tables_.clear();
  for (const Rule& rule : rules) {
    if (rule.kind == RuleKind::health || !check_against(rule, *schema)) continue;
    const TableRef table = schema->table(rule.keyspace, rule.table);
    WatchedTable& watched = tables_[table->id];
    watched.late_ms.insert(rule.late_ms);
    if (std::exchange(watched.table, table)) continue;
    uint32_t window_seconds = rollup_seconds(*table);
    if (const auto* origins = window_seconds != 0 ? node_.find_service<OriginWatch>() : nullptr)
      watched.has_late_windows = !origin_states(origins->current()->of(table->id), {}, {}, 0).empty();
    watched.has_sites = !sites.empty() && series::describe(*table).site != nullptr;
    for (const auto& [name, site] : sites) {
      if (watched.has_sites && !site.sends_marks) watched.unmarked_sites.insert(name);
      if (const auto marks = site.tables.find(rule.keyspace + '.' + rule.table); marks != site.tables.end())
        window_seconds = std::max(window_seconds, marks->second.window_seconds);
    }
    watched.window_ms = int64_t{1000} * window_seconds;
  }
}

Task<LateRows> LateRowWatch::take() {
  std::map<TableId, WatchedTable> tables = tables_;
  if (!std::exchange(is_observing_, !tables.empty()) && tables.empty()) co_return std::exchange(found_, {});
  if (auto* const late = node_.find_service<ingest::LateReadings>())
    for (auto& [id, watched] : tables)
      watched.from_mqtt = late->of(watched.table->keyspace + '.' + watched.table->name);
  const size_t series_max = series_limit(node_.info().memory_bytes) / node_.shards().count();
  const Clock& clock = node_.env().clock;
  LateRows found;
  const auto visit = [&](Shard& shard) -> Task<Status> {
    std::shared_ptr<WriteObserver>& slot = shard.engine.observer();
    if (!slot) slot = std::make_shared<LateRowObserver>(clock, series_max);
    auto& observer = static_cast<LateRowObserver&>(*slot);
    add_late_rows(found, observer.take());
    observer.watch(tables);
    if (tables.empty()) slot.reset();
    co_return Status{};
  };
  if (!co_await node_.shards().run_on_all(visit))
    is_observing_ = true;  // a busy shard keeps its rows for the next call
  note_live(found);
  add_late_rows(found, std::exchange(found_, {}));
  std::erase_if(found, [&tables](const auto& one) { return !tables.contains(one.first); });
  co_return found;
}

Task<void> LateRowWatch::send_to(std::string address) {
  const LateRows found = co_await take();
  if (found.empty() || node_.catalog().format() < kPlantRulesFormat) co_return;
  if (const RingRef ring = co_await node_.catalog().ring())
    for (const RingNode& member : ring->nodes()) {
      if (member.address != address || member.id == node_.info().host_id) continue;
      Bytes request = begin_envelope(PeerTag::late_rows) + encode_late_rows(found);
      seal_envelope(request);
      Env& env = node_.env();
      const auto response = co_await env.net.call(member.id, Traffic::data, request, env.clock.now() + seconds(2));
      if (response && open_envelope(*response, PeerTag::late_rows)) co_return;
    }
  add_late_rows(found_, found);
}

Task<Bytes> LateRowWatch::answer(PeerRequest request) {
  if (!open_envelope(request.bytes, PeerTag::late_rows)) co_return Bytes();
  if (const auto rows = decode_late_rows(BytesView(request.bytes).substr(kPeerMessageTagOffset + 1)))
    add_late_rows(found_, *rows);
  Bytes response = begin_envelope(PeerTag::late_rows);
  seal_envelope(response);
  co_return response;
}

}  // namespace ringlet::alerts
