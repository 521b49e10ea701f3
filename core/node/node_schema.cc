// A committed change of the catalog, carried out on this node: engines first, then what statements see, and last a snapshot of each table that
// goes, and its files. Nothing here can refuse the change: what is left over is told in the log.
#include <algorithm>

#include "core/backup/ring_snapshots.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/env/run_on.h"
#include "core/membership/peers.h"
#include "core/meta/schema_difference.h"
#include "core/node/node.h"
#include "core/node/schema_events.h"
#include "core/uplink/uplinks.h"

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

}  // namespace

Task<Result<std::string>> Node::before_loss(bool drop, TableScope scope) {
  const auto keep = [&]() -> Task<Result<std::string>> {
    if (const auto tables = snapshots_->tables_in(scope); tables && peers_)
      for (const TableRef& table : *tables) kept_[table->id] = env_.clock.now();
    if (drop) co_return co_await auto_snapshots_->before_drop(std::move(scope));
    co_return co_await auto_snapshots_->before_truncate(std::move(scope));
  };
  co_return co_await run_on(*env_.shards.front(), keep);
}

// Each node of a ring keeps what it held of a table, whoever was told to drop or truncate it. Any node keeps an ordinary table that a
// data set had replaced, when that table goes for good.
Task<void> Node::keep_lost(SchemaRef before, SchemaRef after, std::vector<TableId> lost) {
  const auto keep = [&]() -> Task<void> {
    constexpr Duration kSoon = seconds(3600);  // later it is another loss than the one that the snapshot was taken for
    std::vector<TableRef> tables;
    for (const TableId& id : lost) {
      const TableRef table = before->table(id);
      if (is_change_log(id) || is_data_set(id)) continue;
      if (!peers_ && !is_set_aside(table->name)) continue;  // before_loss() has kept the table
      const auto kept = kept_.extract(id);
      if (!kept.empty() && env_.clock.now() < kept.mapped() + kSoon) continue;
      tables.push_back(table);
    }
    if (peers_ && auto_snapshots_->hours() > 0)
      tables = co_await ring_snapshots_->keep_as_others(std::move(tables), before);
    for (const TableRef& table : tables) {
      const char* const what = after->table(table->keyspace, table->name) ? "truncated" : "dropped";
      co_await auto_snapshots_->after_loss(what, table, before);
    }
  };
  co_await run_on(*env_.shards.front(), keep);
}

void Node::note_left_over(const Status& done) {
  if (!done)
    env_.log.warning("schema",
                     "a schema change took effect, but some of the data that it drops could not be removed yet: " +
                         done.error().detail);
}

Task<void> Node::tell_backups(SchemaRef after) { note_left_over(co_await backups_->schema_changes(std::move(after))); }

Task<void> Node::take_over(CatalogState before, CatalogState after) {
  co_await carry_out(before.schema, after.schema);
  // Whoever made the change here tells of it, and knows nothing of the change logs that follow.
  for (const SchemaChange& change : schema_events(*before.schema, *after.schema)) {
    const TableRef table = (change.change == "DROPPED" ? before : after).schema->table(change.keyspace, change.name);
    if (!catalog_->proposes() || (table && is_change_log(table->id))) announce(change);
  }
  if (before.ring == after.ring) co_return;
  const Status met = co_await meet(after.ring);
  if (!met) env_.log.warning("ring", "this node cannot participate in its ring: " + met.error().detail);
}

// Carries out a change of the schema on every shard. The change is durable, so neither a full mailbox nor a disk that
// fails may keep a shard from it.
Task<void> Node::carry_out(SchemaRef before, SchemaRef after) {
  spawn_here(tell_backups(after));
  const SchemaDifference difference = schema_difference(*before, *after);
  auto change = [&](Shard& shard) -> Task<void> {
    for (const TableRef& table : difference.made) {
      shard.engine.create_table(table);
      co_await uplinks_->table_made(shard, table);
    }
    for (const TableRef& table : difference.changed) {
      shard.engine.alter_table(table);
      // A column that is added again hides what was written up to its drop. New writes must have later timestamps, so
      // the node's stamps go on from the drop's time.
      const Timestamp drop = newest_return(*before->table(table->id), *table), newest = shard.stamps.newest();
      const int64_t now = std::max(env_.clock.wall().raw, newest.raw);
      if (drop != kNoTimestamp && drop.raw <= now + kClocksApartMicros)
        shard.order.begin(std::max(drop, shard.stamps.newest_ahead()));
    }
  };
  co_await shards_->visit_all(change);
  auto show = [&](Shard& shard)
      -> Task<void> {  // only now: what one shard plans by the new schema goes to the engines of others
    shard.schema = after;
    coordinators_[shard.id.raw]->schema_changed();
    co_return;
  };
  co_await shards_->visit_all(show);
  if (Repairs* const shared = repairs()) co_await shared->tell_engines();
  if (difference.dropped.empty()) co_return;
  co_await keep_lost(before, after, difference.dropped);
  std::vector<Status> dropped;
  auto drop = [&](Shard& shard) -> Task<void> {
    for (const TableId& id : difference.dropped) dropped.push_back(co_await shard.engine.drop_table(id));
  };
  co_await shards_->visit_all(drop);
  for (const Status& done : dropped) note_left_over(done);
}

}  // namespace ringlet
