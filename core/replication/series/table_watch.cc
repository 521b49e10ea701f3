// Watches and replacements meet in one list, so that a read of one partition visits no other shard and waits for no table lock.
#include "core/replication/series/table_watch.h"

namespace ringlet {
namespace {

struct LockedWatches {
  explicit LockedWatches(Shards& shards) : lists(shards.table_watches) {
    while (lists.busy.test_and_set(std::memory_order_acquire)) {
    }
  }
  LockedWatches(const LockedWatches&) = delete;
  ~LockedWatches() { lists.busy.clear(std::memory_order_release); }
  TableWatches& lists;
};

TableRef definition_in(const Schema& schema, const Table& table) {
  const TableRef named = schema.table(table.keyspace, table.name);
  return named && named->id == table.id ? named : schema.table(table.id);
}

Status changed_during_read(const Table& table, const std::string& how) {
  return fail(Errc::schema_conflict,
              "the table " + table.keyspace + "." + table.name + how + " during the query: run the query again");
}

}  // namespace

TableReplacement::TableReplacement(Shards& shards, TableId table) : shards_(shards), table_(table) {
  const LockedWatches locked(shards_);
  locked.lists.replacements.push_back(this);
  for (TableWatch* watch : locked.lists.watches)
    if (watch->table_->id == table) watch->is_replaced_ = true;
}

TableReplacement::~TableReplacement() {
  const LockedWatches locked(shards_);
  std::erase(locked.lists.replacements, this);
}

TableWatch::TableWatch(Shards& shards, TableRef table) : shards_(shards), table_(std::move(table)) {
  while (!shards[home_].executor.is_current()) {
    ++home_.raw;
    MUST(home_.raw < shards.count());
  }
  was_in_schema_ = definition_in(*shards[home_].schema, *table_) != nullptr;
  const LockedWatches locked(shards_);
  locked.lists.watches.push_back(this);
  for (const TableReplacement* replacement : locked.lists.replacements)
    if (replacement->table_ == table_->id) is_replaced_ = true;
}

TableWatch::~TableWatch() {
  const LockedWatches locked(shards_);
  std::erase(locked.lists.watches, this);
}

Status TableWatch::check() {
  if (const SchemaRef& schema = shards_[home_].schema; was_in_schema_ && schema != checked_) {
    TRY_STATUS(check_no_column_dropped(*table_, *schema));
    if (!definition_in(*schema, *table_)) is_replaced_ = true;
    checked_ = schema;
  }
  return is_replaced_ ? changed_during_read(*table_, " was truncated, restored, altered or dropped") : Status{};
}

Status check_no_column_dropped(const Table& table, const Schema& schema) {
  if (const TableRef current = definition_in(schema, table))
    for (const DroppedColumn& column : current->dropped)
      if (column.dropped_at > table.dropped_at(column.id))
        return changed_during_read(table, " lost its column " + column.name);
  return {};
}

}  // namespace ringlet
