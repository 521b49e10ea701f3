// Runs on shard 0, and visits the other shards without their bounded mailboxes.
#include "core/node/catalog_applier.h"

#include <algorithm>
#include <set>

#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/env/run_on.h"
#include "core/membership/repairs.h"
#include "core/meta/schema_difference.h"
#include "core/node/node_parts.h"
#include "core/node/schema_events.h"

namespace ringlet {
namespace {

// The latest time at which a column was dropped that the change, of one or of several versions, adds again; kNoTimestamp: there is none.
Timestamp newest_return(const Table& before, const Table& after) {
  Timestamp newest = kNoTimestamp;
  for (const DroppedColumn& dropped : after.dropped)
    if (after.find(dropped.id) && !(before.find(dropped.id) && before.dropped_at(dropped.id) == dropped.dropped_at))
      newest = std::max(newest, dropped.dropped_at);
  return newest;
}

// When the change, of one or of several versions, dropped columns that `before` has.
std::set<Timestamp> drop_times(const Table& before, const Table& after) {
  std::set<Timestamp> times;
  for (const DroppedColumn& dropped : after.dropped)
    if (before.find(dropped.id) != nullptr && before.dropped_at(dropped.id) != dropped.dropped_at)
      times.insert(dropped.dropped_at);
  return times;
}

// An uplink holds unsent writes only in memory and in the commit log, which forgets them with their table's rows. A flush gives it a
// file of its own. The rows go even if that fails, because the disk may be full.
Task<void> flush_forwarded(NodeParts& node, std::vector<TableRef> tables) {
  const auto lines = co_await node.uplinks->report();
  if (!lines) co_return;
  for (const TableRef& table : tables) {
    const auto is_it = [&](const UplinkTable& one) {
      return one.keyspace == table->keyspace && one.table == table->name;
    };
    const auto forwards = [&](const Uplinks::Line& line) { return std::ranges::any_of(line.settings->tables, is_it); };
    auto flush = [&table](Shard& shard) -> Task<void> { std::ignore = co_await shard.engine.flush(table->id); };
    if (std::ranges::any_of(*lines, forwards)) co_await node.shards->visit_all(flush);
  }
}

}  // namespace

void CatalogApplier::note_snapshot(const TableId& table) { snapshot_times_[table] = node_.env.clock.now(); }

Task<Result<std::string>> CatalogApplier::snapshot_before_loss(bool drop, TableScope scope) {
  const auto keep = [&]() -> Task<Result<std::string>> {
    if (const size_t dot = scope.table.find('.'); dot != std::string::npos) {
      scope.table.resize(dot);
      co_return co_await node_.auto_snapshots->before_column_drop(std::move(scope));
    }
    const auto tables = node_.snapshots->tables_in(scope);
    if (tables) co_await flush_forwarded(node_, *tables);
    if (tables && !node_.membership->is_alone())
      for (const TableRef& table : *tables) note_snapshot(table->id);
    if (drop) co_return co_await node_.auto_snapshots->before_drop(std::move(scope));
    co_return co_await node_.auto_snapshots->before_truncate(std::move(scope));
  };
  co_return co_await run_on(*node_.env.shards.front(), keep);
}

// Each node of a ring keeps what it held of a table, whoever was told to drop or truncate it. Any node keeps an ordinary table that a
// data set had replaced, when that table goes for good.
Task<void> CatalogApplier::snapshot_removed(SchemaRef before, SchemaRef after, std::vector<TableId> lost) {
  const auto keep = [&]() -> Task<void> {
    constexpr Duration kSoon = seconds(3600);  // later it is another loss than the one that the snapshot was taken for
    std::vector<TableRef> tables;
    for (const TableId& id : lost) {
      const TableRef table = before->table(id);
      if (is_change_log(id) || is_data_set(id)) continue;
      if (node_.membership->is_alone() && !is_set_aside(table->name))
        continue;  // snapshot_before_loss() has kept the table
      const auto kept = snapshot_times_.extract(id);
      if (!kept.empty() && node_.env.clock.now() < kept.mapped() + kSoon) continue;
      tables.push_back(table);
    }
    if (!tables.empty()) co_await flush_forwarded(node_, tables);
    if (!node_.membership->is_alone() && node_.auto_snapshots->hours() > 0)
      tables = co_await node_.ring_snapshots->keep_as_others(std::move(tables), before);
    for (const TableRef& table : tables) {
      const char* const what = after->table(table->keyspace, table->name) ? "truncated" : "dropped";
      co_await node_.auto_snapshots->after_loss(what, table, before);
    }
  };
  co_await run_on(*node_.env.shards.front(), keep);
}

// A node of a ring that missed the coordinator's snapshot takes its own, before its engines begin to discard the column's values.
Task<void> CatalogApplier::snapshot_dropped_columns(SchemaRef before, std::vector<TableRef> changed) {
  if (node_.membership->is_alone() || node_.auto_snapshots->hours() == 0) co_return;
  for (const TableRef& after : changed) {
    const TableRef table = before->table(after->id);
    if (is_change_log(table->id) || is_data_set(table->id) || is_set_aside(table->name)) continue;
    bool is_kept = true;
    for (const Timestamp dropped_at : drop_times(*table, *after))
      if (!co_await node_.ring_snapshots->keep_columns_as_others(table, before, dropped_at)) is_kept = false;
    if (!is_kept) co_await node_.auto_snapshots->after_column_drop(table, before);
  }
}

void CatalogApplier::log_if_failed(const Status& done) {
  if (!done)
    node_.env.log.warning("schema",
                          "a schema change took effect, but some of the data that it drops could not be removed yet: " +
                              done.error().detail);
}

Task<void> CatalogApplier::tell_backups(SchemaRef after) {
  log_if_failed(co_await node_.backups->schema_changes(std::move(after)));
}

Task<void> CatalogApplier::apply(CatalogState before, CatalogState after) {
  co_await apply_schema(before.schema, after.schema);
  // Whoever made the change here tells of it, and knows nothing of the change logs that follow.
  for (const SchemaChange& change : schema_events(*before.schema, *after.schema)) {
    const TableRef table = (change.change == "DROPPED" ? before : after).schema->table(change.keyspace, change.name);
    if (!node_.catalog->proposes() || (table && is_change_log(table->id))) node_.client_events.announce(change);
  }
  co_await node_.membership->catalog_changed(before, after);
  co_await node_.services.catalog_changed(before, after);
}

// Carries out a change of the schema on every shard. The change is durable, so neither a full mailbox nor a disk that
// fails may keep a shard from it.
Task<void> CatalogApplier::apply_schema(SchemaRef before, SchemaRef after) {
  node_.tasks.spawn(tell_backups(after));
  const SchemaDifference difference = schema_difference(*before, *after);
  co_await snapshot_dropped_columns(before, difference.changed);
  auto change = [&](Shard& shard) -> Task<void> {
    for (const TableRef& table : difference.made) {
      shard.engine.create_table(table);
      co_await node_.uplinks->table_made(shard, table);
    }
    for (const TableRef& table : difference.changed) {
      shard.engine.alter_table(table);
      // A column that is added again hides what was written up to its drop. New writes must have later timestamps, so
      // the node's stamps go on from the drop's time.
      const Timestamp drop = newest_return(*before->table(table->id), *table);
      if (drop != kNoTimestamp) shard.timestamps.continue_above(drop);
    }
  };
  co_await node_.shards->visit_all(change);
  auto show = [&](Shard& shard)
      -> Task<void> {  // only now: what one shard plans by the new schema goes to the engines of others
    shard.schema = after;
    node_.coordinators[shard.id.raw]->schema_changed();
    co_return;
  };
  co_await node_.shards->visit_all(show);
  if (Repairs* const shared = node_.membership->repairs()) co_await shared->tell_engines();
  if (difference.dropped.empty()) co_return;
  co_await snapshot_removed(before, after, difference.dropped);
  std::vector<Status> dropped;
  auto drop = [&](Shard& shard) -> Task<void> {
    for (const TableId& id : difference.dropped) dropped.push_back(co_await shard.engine.drop_table(id));
  };
  co_await node_.shards->visit_all(drop);
  for (const Status& done : dropped) log_if_failed(done);
}

}  // namespace ringlet
