// Passes a shard's writes and flushes to the backlog of each uplink.
#include "core/features/uplink/uplinks_shard.h"

#include <algorithm>

namespace ringlet {

static Task<void> run_sender(std::shared_ptr<UplinkSender> sender) { co_await sender->run(); }

Uplinks::OfShard::One* Uplinks::OfShard::find(const Running& uplink) {
  for (One& one : all)
    if (&one.backlog->shared() == uplink.shared.get()) return &one;
  return nullptr;
}

void Uplinks::OfShard::replace_sender(One& one, const UplinkDialer& dialer) {
  if (one.sender) one.sender->stop();
  one.sender = nullptr;
  if (!dialer) return;
  one.sender = std::make_shared<UplinkSender>(one.backlog, dialer(one.backlog->settings(), here.shard.id));
  one.had_sender = true;
  senders.spawn(run_sender(one.sender));
}

bool Uplinks::OfShard::wants(const Table& table) const {
  return std::ranges::any_of(all, [&](const One& one) { return one.backlog->find(table) != nullptr; });
}

// A table that is dropped meanwhile needs no feed.
Task<void> Uplinks::OfShard::update_feeds(const UplinkSettings& settings) {
  const std::vector<UplinkTable> tables = forwarded_tables(settings, *here.shard.schema);
  for (const UplinkTable& wanted : tables) {
    const TableRef table = here.shard.schema->table(wanted.keyspace, wanted.table);
    if (!table) continue;
    for (const One& one : all) one.backlog->adopt(*table);
    (void)co_await set_change_feed(here.shard.engine, table->id, wants(*table) ? this : nullptr);
  }
}

void Uplinks::OfShard::written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end) {
  for (const One& one : all) one.backlog->written(table, memtable, mutation, end);
}

std::vector<std::string> Uplinks::OfShard::begin_flush(const TableRef& table, const Memtable* memtable) {
  std::vector<std::string> folders;
  for (const One& one : all)
    if (UplinkBacklog::OfTable* of = one.backlog->find(*table); of != nullptr && of->lane.begin_flush(memtable))
      folders.push_back(uplink_table_folder(one.backlog->shared().store, table->id));
  return folders;
}

void Uplinks::OfShard::flushed(const TableRef& table, const Memtable* memtable, const SstableReader& file) {
  for (const One& one : all) one.backlog->flushed(table, memtable, file);
}

void Uplinks::OfShard::unlinked() {
  for (const One& one : all) one.backlog->check_limits_now();
}

void Uplinks::OfShard::restored(const Table& table, Bytes mark) {
  MUST(on_restore != nullptr);
  on_restore(table.keyspace + "." + table.name, std::move(mark));
}

}  // namespace ringlet
