// The uplinks in one shard, as the feed of its tables. Only for the files of Uplinks; used on that shard's executor.
#pragma once

#include "core/features/uplink/sender.h"
#include "core/features/uplink/uplinks.h"
#include "core/storage/change_feed.h"

namespace ringlet {

using ShardVisit = std::function<Task<void>(Shard&)>;  // one type for all: each would bring its own code

class Uplinks::OfShard final : public ChangeFeed {
 public:
  struct One {
    std::shared_ptr<UplinkBacklog> backlog;
    std::shared_ptr<UplinkSender> sender;  // null: there is no network
    bool had_sender = false;
  };

  explicit OfShard(UplinkShard shard) : here(std::move(shard)) {}

  One* find(const Running& uplink);
  void replace_sender(One& one, const UplinkDialer& dialer);  // with none if the dialer is empty
  Task<void> update_feeds(
      const UplinkSettings& settings);  // after its tables were added to an uplink or removed from it
  bool wants(const Table& table) const;

  void written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end) override;
  std::vector<std::string> begin_flush(const TableRef& table, const Memtable* memtable) override;
  void flushed(const TableRef& table, const Memtable* memtable, const SstableReader& file) override;
  void unlinked() override;
  void restored(const Table& table, Bytes mark) override;

  UplinkShard here;
  std::vector<One> all;
  std::function<void(std::string table, Bytes mark)> on_restore;  // of shard 0
  TaskGroup senders;  // also those that were replaced and have not ended yet
};

}  // namespace ringlet
