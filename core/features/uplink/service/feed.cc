// Only the tables that an uplink forwards have the feed.
#include "core/features/uplink/service/feed.h"

#include <algorithm>

namespace ringlet {

bool UplinkFeed::adopt(const Table& table) {
  for (const auto& backlog : backlogs) backlog->adopt(table);
  return std::ranges::any_of(backlogs, [&table](const auto& backlog) { return backlog->find(table) != nullptr; });
}

// A table that is dropped meanwhile needs no feed.
Task<void> UplinkFeed::subscribe(const UplinkSettings& settings) {
  const std::vector<UplinkTable> tables = forwarded_tables(settings, *here.shard.schema);
  for (const UplinkTable& wanted : tables)
    if (const TableRef table = here.shard.schema->table(wanted.keyspace, wanted.table))
      std::ignore = co_await set_change_feed(here.shard.engine, table->id, adopt(*table) ? this : nullptr);
}

void UplinkFeed::written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end) {
  for (const auto& backlog : backlogs) backlog->written(table, memtable, mutation, end);
}

std::vector<std::string> UplinkFeed::begin_flush(const TableRef& table, const Memtable* memtable) {
  std::vector<std::string> folders;
  for (const auto& backlog : backlogs)
    if (TableBacklog* one = backlog->find(*table); one != nullptr && one->queue.begin_flush(memtable))
      folders.push_back(uplink_table_folder(backlog->account().shared->store, table->id));
  return folders;
}

void UplinkFeed::flushed(const TableRef& table, const Memtable* memtable, const SstableReader& file) {
  for (const auto& backlog : backlogs)
    if (TableBacklog* one = backlog->find(*table)) one->flushed(memtable, waiting_file(table->id, file));
}

void UplinkFeed::unlinked() {
  for (const auto& backlog : backlogs) backlog->check_limits_now();
}

void UplinkFeed::restored(const Table& table, Bytes mark) {
  MUST(on_restore != nullptr);
  on_restore(table.keyspace + "." + table.name, std::move(mark));
}

}  // namespace ringlet
