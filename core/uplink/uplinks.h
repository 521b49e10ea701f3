// Uplinks: tables whose writes flow on to another Cassandra, ScyllaDB or Ringlet, for as long as the node lives. This is their master: what
// a person asked for is in metadata.db, and each shard has a sender of its own for each uplink (core/uplink).
//
// Everything on shard 0's executor, but for what the shards' engines tell their feeds. A node of a ring sends what it holds itself: who
// wants all of a ring's rows asks each of its nodes.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/env/task_group.h"
#include "core/query/system/system_tables.h"
#include "core/shard/shard.h"
#include "core/storage/change_feed.h"
#include "core/uplink/sender.h"

namespace ringlet {

inline constexpr size_t kUplinksMax = 8, kUplinkTablesMax = 64;  // Invalid

class Uplinks {
 public:
  Uplinks(Env& env, LocalStore& local, Shards& shards, size_t memory_bytes);
  ~Uplinks();

  // Before the log is replayed: what it holds and nobody has acknowledged belongs to the uplinks, too.
  Task<Status> open(SchemaRef schema);
  Task<void> begin(UplinkDialer dialer);                // there is a network now
  Task<void> stop();                                    // sending; what is written from now on waits in files
  Task<Status> store();                                 // how far they are; once nothing is written any more
  Task<void> table_made(Shard& shard, TableRef table);  // on that shard, before the first write

  // Errc::invalid or already_exists: says what is wrong. From then on every write is for it.
  Task<Status> add(UplinkSettings settings, SchemaRef schema);
  Task<Status> pause(std::string name, bool paused);
  Task<Status> copy(std::string name);           // sends what the tables hold by now, too, beside new writes
  Task<Status> remove(std::string name);         // with all that waits for it
  Task<Status> forget_losses(std::string name);  // a person has taken note of them, and of refused rows
  Task<Result<Bytes>> refused(std::string name);

  struct Line {
    std::shared_ptr<const UplinkSettings> settings;
    UplinkReport report;
    const char* state() const;  // in a word or two
  };
  Task<Result<std::vector<Line>>> report();
  Task<Result<std::vector<UplinkOfNode>>> for_views();  // from any shard's executor

 private:
  using SettingsRef = std::shared_ptr<const UplinkSettings>;
  class OfShard;
  SettingsRef find(const std::string& name) const;
  Task<Status> remember(std::vector<SettingsRef> all);
  Task<Status> add_here(UplinkSettings settings, SchemaRef schema);
  Task<Status> remove_here(std::string name);
  Task<Status> copy_table(Shard& shard, UplinkSender& sender, TableRef table);
  Task<Status> change(std::string name, std::function<void(UplinkSettings&)> how);
  Task<Result<std::vector<std::unique_ptr<UplinkSender>>>> make_senders(SettingsRef settings);
  Task<Status> give_to_shard(Shard& shard, std::unique_ptr<UplinkSender> sender, const Schema& schema);

  Env& env_;
  LocalStore& local_;
  Shards& shards_;
  const size_t near_bytes_;
  UplinkDialer dialer_;                              // empty: there is no network yet
  std::vector<SettingsRef> all_;                     // in the order in which they were made
  std::vector<std::unique_ptr<OfShard>> of_shards_;  // each used on its shard alone
  Semaphore one_at_a_time_{1};                       // changes
};

}  // namespace ringlet
