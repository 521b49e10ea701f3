// UplinkFeed: passes one shard's writes and flushes to the backlog of each uplink. It is used on that shard's executor.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/features/uplink/backlog/backlog.h"
#include "core/storage/change_feed.h"

namespace ringlet {

class UplinkFeed final : public ChangeFeed {
 public:
  explicit UplinkFeed(UplinkShard shard) : here(std::move(shard)) {}

  bool adopt(const Table& table);                        // returns whether an uplink forwards it
  Task<void> subscribe(const UplinkSettings& settings);  // after its tables were added to an uplink or removed from it

  void written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end) override;
  std::vector<std::string> begin_flush(const TableRef& table, const Memtable* memtable) override;
  void flushed(const TableRef& table, const Memtable* memtable, const SstableReader& file) override;
  void unlinked() override;
  void restored(const Table& table, Bytes mark) override;

  UplinkShard here;
  std::vector<std::shared_ptr<UplinkBacklog>> backlogs;
  std::function<void(std::string table, Bytes mark)> on_restore;  // of shard 0
  TaskGroup senders;  // also those that were replaced and have not ended yet
};

}  // namespace ringlet
