// NodeDriver: a whole node on a simulated world, with as many of the world's shards as asked, and the few calls that tests
// make of it: tables, writes, reads, flushes. It can be started again on the same disk, with another number of shards.
#pragma once

#include <memory>
#include <vector>

#include "core/catalog/logins/logins.h"
#include "core/features/features.h"
#include "core/membership/membership.h"
#include "core/node/client_events.h"
#include "core/node/memory_plan.h"
#include "core/node/node.h"
#include "core/node/node_options.h"
#include "core/node/startup/clock_mark.h"
#include "core/node/startup/known_damage.h"
#include "core/node/startup/rebuild.h"
#include "core/node/upkeep/flash_meter.h"
#include "core/query/processor.h"
#include "core/query/trouble_log.h"
#include "core/replication/coordinator.h"
#include "core/snapshot/auto_snapshots.h"
#include "core/snapshot/snapshots.h"
#include "core/storage/sstable/stray_files.h"
#include "tests/sim/data_model.h"
#include "tests/sim/sim_world.h"

namespace ringlet::sim {

// A test cannot go on without it: says what went wrong and ends the process, with the seed and the command (an exception would
// not leave a coroutine).
void require_ok(const Status& status);

class NodeDriver {
 public:
  explicit NodeDriver(SimWorld& world) : world_(world) {}
  ~NodeDriver();

  Task<Status> start(size_t shards);
  Task<Status> stop(Instant deadline = kNever);
  // From the next start on, the node also runs the services of core/features, as in `ringlet serve`. Returns their options.
  ServiceOptions& enable_services();
  // start() calls this itself, except on a node that has yet to be admitted to a ring.
  Task<Status> start_services();
  bool running() const { return node_ != nullptr; }
  Node& node() { return *node_; }
  Env& env() { return *env_; }  // of the last start, even if it failed
  NodeOptions& options() { return options_; }
  void set_log_segment_bytes(uint64_t bytes) { log_segment_bytes_ = bytes; }  // small, so that tests see many

  // Otherwise stop() fails after a mismatch (sstable.h), because the retry would hide an encoder's bug from the test.
  void allow_mismatches() { allows_mismatches_ = true; }

  // What writes and reads ask for from now on, and how long they wait for it; `factor`: of the keyspaces that are made, too.
  struct Wishes {
    uint32_t factor = 1;
    Consistency level = Consistency::one;
    std::optional<Duration> patience = {};
  };
  void wish(Wishes wishes) { wishes_ = wishes; }
  const Wishes& wishes() const { return wishes_; }
  RequestContext context() const;

  // Keyspace and tables by catalog commands; those that are there already stay.
  Task<Status> make(const std::vector<Table>& tables);
  Task<Status> drop(const Table& table);

  // From the shard `home`, as a client's request that arrived there.
  Task<Status> write(Mutation mutation, ShardId home = ShardId{0});
  Task<Status> write_batch(std::vector<Mutation> mutations, ShardId home = ShardId{0});
  Task<Result<Seen>> read(const Table& table, const ReadRange& range, Seconds now, ShardId home = ShardId{0});
  // In pages of so many rows, each resumed from where the last one ended; what a driver would do.
  Task<Result<Seen>> read_paged(const Table& table, ReadRange range, Seconds now, size_t rows,
                                ShardId home = ShardId{0});

  Task<Status> flush(const Table& table);
  Task<Status> compact(const Table& table);
  Task<Status> truncate(const Table& table);
  Task<Result<FileWorkReport>> work_on_files(const Table& table, FileWork what,
                                             std::optional<std::vector<TokenSpan>> owned = {});
  uint64_t foreign_files();               // written under another number of shards, and not split yet
  uint64_t sstables(const Table& table);  // that some shard reads
  EngineCounts counts();
  Seconds now() const { return to_seconds(world_.clock.wall()); }

 private:
  template <class Work>
  Task<Status> on_all(Work& work) {
    return node_->shards().run_on_all(work);
  }
  Task<Result<Seen>> read_here(const Table& table, const ReadRange& range, Coordinator& coordinator, Seconds now,
                               size_t rows_max, Bytes& last_prefix, Bytes& last_position);
  SimWorld& world_;
  Wishes wishes_;
  NodeOptions options_{};
  uint64_t log_segment_bytes_ = 64u << 10;
  bool allows_mismatches_ = false;
  std::optional<ServiceOptions> services_;
  std::unique_ptr<Env> env_;
  std::unique_ptr<Node> node_;
};

}  // namespace ringlet::sim
