// Runs on shard 0, and visits the other shards without their bounded mailboxes.
#include "core/node/catalog_applier.h"

#include <algorithm>
#include <list>
#include <set>

#include "core/catalog/schema_difference.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/env/run_on.h"
#include "core/membership/repairs.h"
#include "core/node/node_parts.h"
#include "core/node/schema_events.h"
#include "core/replication/series/table_watch.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/snapshot/snapshot_turn.h"
#include "core/storage/truncation.h"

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

}  // namespace

void CatalogApplier::note_snapshot(const TableId& table, const std::string& name) {
  forget_stale_notes();
  std::erase_if(noted_, [&](const NotedSnapshot& one) { return one.table == table && one.name == name; });
  noted_.push_back({table, name, node_.env.clock.now()});
}

// A statement removes its tables soon, or has failed. A restore may wait for other nodes for any time.
void CatalogApplier::forget_stale_notes() {
  constexpr Duration kSoon = seconds(3600);
  const Instant now = node_.env.clock.now();
  const std::string of_restore = node_.ring_snapshots->replaced_snapshot();
  std::erase_if(noted_, [&](const NotedSnapshot& one) {
    return one.name.starts_with("replaced-") ? one.name != of_restore : now >= one.at + kSoon;
  });
}

std::vector<std::string> CatalogApplier::take_notes(const TableId& table, bool of_columns) {
  forget_stale_notes();
  const auto is_it = [&](const NotedSnapshot& one) {
    return one.table == table && is_column_snapshot(one.name) == of_columns;
  };
  std::vector<std::string> names;
  for (const NotedSnapshot& one : noted_)
    if (is_it(one)) names.insert(names.begin(), one.name);
  std::erase_if(noted_, is_it);
  return names;
}

Task<Result<std::string>> CatalogApplier::snapshot_before_loss(bool drop, TableScope scope) {
  const auto keep = [&]() -> Task<Result<std::string>> {
    if (const size_t dot = scope.table.find('.'); dot != std::string::npos) {
      scope.table.resize(dot);
      co_return co_await node_.auto_snapshots->before_column_drop(std::move(scope));
    }
    const std::vector<TableRef> tables = node_.snapshots->tables_in(scope).value_or(std::vector<TableRef>{});
    co_await node_.features.before_rows_are_removed(tables);
    const Instant began = node_.env.clock.now();
    CO_TRY(std::string notice, co_await (drop ? node_.auto_snapshots->before_drop(std::move(scope))
                                              : node_.auto_snapshots->before_truncate(std::move(scope))));
    if (node_.auto_snapshots->hours() == 0) co_return notice;
    for (const TableRef& table : tables) {
      if (notice.empty()) note_snapshot(table->id, "");
      const auto is_own = [&](const NotedSnapshot& one) {
        return one.table == table->id && one.at >= began && (one.name.empty() || one.name.starts_with("truncated-"));
      };
      const auto own = std::find_if(noted_.rbegin(), noted_.rend(), is_own);
      if (!drop && own != noted_.rend()) co_await save_late_writes(table, own->name);
    }
    co_return notice;
  };
  co_return co_await run_on(*node_.env.shards.front(), keep);
}

// A TRUNCATE that keeps the table's id changes no schema, so each shard completes the snapshot before it commits its truncation.
Task<void> CatalogApplier::save_late_writes(TableRef table, std::string name) {
  const auto late = std::make_shared<LateWrites>(LateWrites{name, "truncated", {table}, node_.catalog->schema()});
  const auto save = [this, late](std::vector<ManifestFile> files) -> Task<Status> {
    const auto add = [&]() -> Task<Status> {
      const TableId id = late->tables.front()->id;
      std::erase_if(noted_, [&](const NotedSnapshot& one) { return one.table == id && one.name == late->name; });
      if (const SchemaRef now = node_.catalog->schema(); now->table(id)) late->schema = now;
      const auto added = co_await SnapshotTurn::add_files(*node_.snapshots, *late, std::move(files));
      if (added && !added->empty()) late->name = *added;
      if (added || (late->name.empty() && added.error().code == Errc::no_space)) co_return Status{};
      co_return fail(added.error().code, "the automatic snapshot before deleting data (auto-snapshot-hours) failed: " +
                                             added.error().detail);
    };
    co_return co_await run_on(*node_.env.shards.front(), add);
  };
  auto ask = [&](Shard& shard) { return save_next_truncation(shard.engine, table->id, save); };
  co_await node_.shards->visit_all(ask);
}

// Several statements may remove a table at once, and each names its own snapshot. Returns whether one of them is complete.
Task<bool> CatalogApplier::complete_snapshots(std::vector<std::string> names, TableRef table, SchemaRef before) {
  bool is_kept = false;
  for (const std::string& name : names) {
    if (name.empty()) continue;
    LateWrites late{.name = name, .tables = {table}, .schema = before, .may_create = !is_kept};
    const Status done = co_await SnapshotTurn::complete(*node_.snapshots, std::move(late));
    if (!done && !is_kept)
      node_.env.log.warning("backup", "the snapshot " + name + " may lack rows of " + table->keyspace + "." +
                                          table->name + ": " + done.error().detail);
    is_kept = is_kept || done.has_value();
  }
  co_return is_kept;
}

// Completes the snapshots that were taken for this change. Without one, each node of a ring still keeps what it held of a table, and any
// node keeps a table that got its first rows during the statement, or an ordinary table that a data set had replaced.
Task<void> CatalogApplier::snapshot_removed(SchemaRef before, SchemaRef after, std::vector<TableId> lost) {
  const auto keep = [&]() -> Task<void> {
    std::vector<TableRef> removed, tables;
    for (const TableId& id : lost)
      if (!is_change_log(id) && !is_data_set(id)) removed.push_back(before->table(id));
    if (removed.empty()) co_return;
    auto seal = [&removed](Shard& shard) -> Task<void> {
      for (const TableRef& table : removed) co_await seal_table(shard.engine, table->id);
    };
    co_await node_.shards->visit_all(seal);
    co_await node_.features.before_rows_are_removed(removed);
    for (const TableRef& table : removed) {
      std::vector<std::string> names = take_notes(table->id, false);
      if (std::erase(names, kWaivedSnapshot) != 0 && names.empty()) continue;
      if (co_await complete_snapshots(names, table, before)) continue;
      const bool may_be_new = !after->keyspace(table->keyspace);  // created while DROP KEYSPACE took its snapshot
      if (!names.empty() || may_be_new || !node_.membership->is_alone() || is_set_aside(table->name))
        tables.push_back(table);
    }
    if (!node_.membership->is_alone() && node_.auto_snapshots->hours() > 0)
      tables = co_await node_.ring_snapshots->keep_as_others(std::move(tables), before);
    for (const TableRef& table : tables) {
      const char* const what = after->table(table->keyspace, table->name) ? "truncated" : "dropped";
      co_await node_.auto_snapshots->after_loss(what, table, before);
    }
  };
  co_await run_on(*node_.env.shards.front(), keep);
}

// Runs once no statement can name the dropped columns. A flush still writes their values, and only a compaction discards them. The snapshot
// has the columns of `before`, so it could not describe the files of a table that has also gained some.
Task<void> CatalogApplier::complete_column_snapshots(SchemaRef before, std::vector<TableRef> changed) {
  for (const TableRef& after : changed) {
    const TableRef table = before->table(after->id);
    const auto stays = [&after](const Column* column) { return after->find(column->id) != nullptr; };
    if (std::ranges::all_of(table->star(), stays)) continue;
    std::vector<std::string> names = take_notes(table->id, true);
    if (names.empty() || after->next_column_id != table->next_column_id) continue;
    auto wait = [&](Shard& shard) { return wait_for_logged_writes(shard.engine, node_.env.clock, table->id); };
    co_await node_.shards->visit_all(wait);
    co_await complete_snapshots(std::move(names), table, before);
  }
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
  // A role statement announces its own change, after it has renewed the login of its author.
  const AccessRef &was = before.schema->access, &is = after.schema->access;
  if (was != is && (!node_.catalog->proposes() || (was && is && was->sites != is->sites)))
    node_.client_events.announce_access_change();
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
  std::list<TableReplacement> losing_columns;  // the engines hide a column before the shards have the new schema
  for (const TableRef& table : difference.changed)
    if (!check_no_column_dropped(*before->table(table->id), *after))
      losing_columns.emplace_back(*node_.shards, table->id);
  auto change = [&](Shard& shard) -> Task<void> {
    for (const TableRef& table : difference.made) {
      shard.engine.create_table(table);
      co_await node_.features.on_table_created(shard, table);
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
  losing_columns.clear();
  if (Repairs* const shared = node_.membership->repairs()) co_await shared->tell_engines();
  co_await complete_column_snapshots(before, difference.changed);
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
