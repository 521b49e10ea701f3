// Node: the parts put together, started and stopped in order. cli/ builds one from the machine, tests/sim from a simulated one.
//
//   start   lock the directory -> metadata.db -> schema -> shards and their sstables -> replay of the log -> clock mark
//   stop    nothing new -> flush what fits -> log synced -> metadata.db closed
// Everything here runs on shard 0's executor; each shard's parts belong to that shard.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/backup/auto_snapshots.h"
#include "core/backup/snapshots.h"
#include "core/cluster/coordinator.h"
#include "core/local/local_store.h"
#include "core/membership/ring_entry.h"
#include "core/membership/ring_event.h"
#include "core/membership/version_options.h"
#include "core/meta/catalog.h"
#include "core/meta/ring.h"
#include "core/node/flash_meter.h"
#include "core/node/memory_plan.h"
#include "core/query/processor.h"
#include "core/query/trouble_log.h"
#include "core/recovery/clock_mark.h"
#include "core/recovery/known_damage.h"
#include "core/recovery/rebuild.h"
#include "core/recovery/start_story.h"
#include "core/ring/node_info.h"
#include "core/shard/shard.h"
#include "core/storage/log/batch_record.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {

struct Admission;
class FileWatch;
class ForeignFiles;
class Invitations;
class LeftBatches;
class MissedNode;
class Peers;
class PreparedTexts;
class Repairs;
class Replicas;
class RingKeeper;
class RingSnapshots;
class Uplinks;
class VersionGate;

struct NodeOptions {
  NodeInfo info;  // host_id, tokens, started and shards are filled in by the start
  size_t memory_bytes = 256u << 20;
  LogOptions log;  // bytes_max comes from the memory plan
  bool compaction = true;
  uint64_t compaction_bytes_per_second = kCompactionBytesPerSecond;  // read and written by all merges; 0: no bound
  uint64_t flash_write_budget = 0;          // bytes a day that compaction keeps to; 0: no bound
  std::optional<bool> incremental_backups;  // nullopt: as they were switched last (backups.h)
  Duration slow_request = millis(500);      // one that takes longer is told in the log; 0: none is
  bool login_required = false;        // others can reach the node: nobody is let in before it has an administrator
  std::string admin_password;         // of the role `admin`, which is made where there is no role yet; empty: it is not
  uint32_t auto_snapshot_hours = 24;  // for which dropped and truncated data is kept; 0: not at all
  RingEntry join = {};  // `through` and `token` of a node that shall join a ring; a later start needs neither
  VersionOptions versions = {};
};

class Node {
 public:
  // On Env::shards[0]. The error says what is wrong and what to do; nothing runs then.
  static Task<Result<std::unique_ptr<Node>>> start(Env& env, NodeOptions options);
  ~Node();
  // Within the deadline: what is not flushed by then is in the log. Await it before the node goes.
  Task<Status> stop(Instant deadline);

  const NodeInfo& info() const { return info_; }
  Env& env() const { return env_; }
  Shards& shards() { return *shards_; }
  Catalog& catalog() { return *catalog_; }
  LocalStore& local() { return *local_; }
  CommitLog& log() { return *log_; }
  Repairs* repairs();  // null: this node is alone
  Coordinator& coordinator(ShardId shard) { return *coordinators_[shard.raw]; }
  Logins& logins() { return *logins_; }
  TroubleLog& troubles() { return *troubles_; }
  // The first administrator, made by who has the claim code.
  Task<Status> claim(std::string code, LoginRequest administrator);
  QueryProcessor& processor(ShardId shard) { return *processors_[shard.raw]; }
  const LogReplayReport& replay_report() const { return replay_report_; }
  const StrayReport& strays() const { return strays_; }
  const RebuildReport& rebuild_report() const { return rebuild_report_; }
  const MemoryPlan& memory_plan() const { return memory_; }
  KnownDamage& known_damage() { return *known_damage_; }
  const KnownDamage& known_damage() const { return *known_damage_; }
  Snapshots& snapshots() { return *snapshots_; }
  RingSnapshots& ring_snapshots() { return *ring_snapshots_; }  // of all nodes, this one's too
  Backups& backups() { return *backups_; }
  Uplinks& uplinks() { return *uplinks_; }
  ClockMark& clock_mark() { return *clock_mark_; }
  const ClockMark& clock_mark() const { return *clock_mark_; }
  AutoSnapshots& auto_snapshots() { return *auto_snapshots_; }
  CompactionBudget& compaction_budget() { return *compaction_budget_; }  // its bound may be changed while the node runs
  FlashMeter& flash() { return *flash_; }                                // so may its budget
  const FlashMeter& flash() const { return *flash_; }

  // This node belongs to a ring of several, or to a newer version of it, and answers its peers from now on. REQUIRES: it is in it.
  Task<Status> take_part(RingRef ring);

  const RingEntry& ring_entry() const { return ring_entry_; }  // has_to_ask(): enter() comes before all other work
  RingNode ring_node() const;                                  // this one, as others see it; without tokens
  Task<Status> enter(Admission admission);                     // the ring that has let this node in
  Task<Status> wait_for_schema(Instant deadline);              // of that ring; Errc::timeout
  bool is_alone() const { return peers_ == nullptr; }
  Invitations& invitations() { return *invitations_; }
  MissedNode& missed_node() { return *missed_node_; }
  RingKeeper& ring_keeper() { return *ring_keeper_; }
  VersionGate& version_gate() { return *version_gate_; }

  // Called on `shard`'s executor for every schema change; set before the node serves.
  using SchemaListener = std::function<void(const SchemaChange&)>;
  // The same for changes of the ring.
  void on_ring_change(ShardId shard, RingListener listener) { ring_listeners_[shard.raw] = std::move(listener); }
  // Who is connected, for system_views.clients: asked on that shard's executor; set before the node serves.
  using ClientLister = std::function<std::vector<ConnectedClient>(ShardId)>;
  void on_list_clients(ClientLister lister) { list_clients_ = std::move(lister); }
  void on_schema_change(ShardId shard, SchemaListener listener) { listeners_[shard.raw] = std::move(listener); }
  // Called on `shard`'s executor when logins may no longer hold; set before the node serves.
  void on_access_change(ShardId shard, std::function<void()> listener) {
    ended_logins_[shard.raw] = std::move(listener);
  }

 private:
  Node(Env& env, NodeOptions options);
  Task<Status> open();
  Task<Status> load_identity();
  Task<Status> begin_counter_epoch();
  std::vector<ConnectedClient> clients_of(ShardId shard);
  Task<Result<std::vector<SnapshotOfTable>>> snapshots_by_table();
  Task<Result<ManifestState>> settled_manifest();
  Status open_tables(const ManifestState& manifest);
  Task<Status> open_log(const ManifestState& manifest);
  Result<std::optional<ShardId>> replay_batch(const LogRecord& record);
  void settle_batches();
  Task<Status> flush_replayed(CommitLog& log, Uuid manifest);
  Task<Status> run_shards(const ManifestState& manifest);
  Task<Status> meet(RingRef ring);
  Task<Status> meet_ring_of_entry();
  Task<void> take_over(CatalogState before, CatalogState after);  // what is committed, on this node
  Task<void> carry_out(SchemaRef before, SchemaRef after);
  Task<void> tell_backups(SchemaRef after);
  Task<void> remember_damage();
  void note_left_over(const Status& done);
  void make_snapshots(Uuid manifest);
  void make_ring_snapshots();
  Task<Status> measure_flash();
  Task<Status> make_administrator();
  Task<Result<std::string>> before_loss(bool drop, TableScope scope);
  Task<void> keep_lost(SchemaRef before, SchemaRef after, std::vector<TableId> lost);
  void announce(const SchemaChange& change);  // from any shard's executor
  void announce(const RingEvent& event);      // the same
  Task<void> spread_news();
  void access_changed();  // the same
  void on_each_shard(std::function<void(ShardId)> tell);
  void flush_for_log(TableId table, ShardId shard);  // from any shard's executor
  void spawn_here(Task<void> task);

  Env& env_;
  NodeOptions options_;
  NodeInfo info_;
  MemoryPlan memory_;
  std::unique_ptr<DirectoryLock> lock_;
  std::unique_ptr<LocalStore> local_;
  std::unique_ptr<Catalog> catalog_;
  std::unique_ptr<VersionGate> version_gate_;
  std::unique_ptr<Logins> logins_;
  std::unique_ptr<CommitLog> log_;
  std::unique_ptr<ClockMark> clock_mark_;
  std::shared_ptr<CompactionBudget> compaction_budget_;
  std::unique_ptr<LargeBlocks> large_blocks_;
  std::unique_ptr<Backups> backups_;
  std::unique_ptr<Shards> shards_;
  std::unique_ptr<KnownDamage> known_damage_;
  std::unique_ptr<FileWatch> file_watch_;
  std::unique_ptr<ForeignFiles> foreign_files_;
  std::unique_ptr<Snapshots> snapshots_;
  std::unique_ptr<AutoSnapshots> auto_snapshots_;
  std::unique_ptr<RingSnapshots> ring_snapshots_;
  std::map<TableId, Instant>
      kept_;  // since when a snapshot has what a table holds that the ring's log is about to take away
  std::unique_ptr<FlashMeter> flash_;
  std::vector<std::unique_ptr<Coordinator>> coordinators_;
  std::unique_ptr<TroubleLog> troubles_;
  std::unique_ptr<Peers> peers_;  // null: the node is alone
  RingEntry ring_entry_;
  std::unique_ptr<RingKeeper> ring_keeper_;
  std::unique_ptr<MissedNode> missed_node_;
  std::unique_ptr<Invitations> invitations_;
  std::vector<std::unique_ptr<QueryProcessor>> processors_;
  std::vector<SchemaListener> listeners_;
  std::vector<RingListener> ring_listeners_;
  std::vector<std::function<void()>> ended_logins_;
  ClientLister list_clients_;
  std::unique_ptr<PreparedTexts> prepared_;
  LogReplayReport replay_report_;
  // While the log is replayed: batches without an end so far, and what the others hold of the log.
  std::map<Uuid, std::pair<ShardId, LoggedBatch>> open_batches_;
  std::map<std::pair<ShardId, SegmentId>, uint64_t> ended_batch_bytes_;
  std::set<std::pair<SegmentId, SegmentId>> batch_ends_;  // of an end, and of its beginning
  std::unique_ptr<LeftBatches> left_batches_;
  StrayReport strays_;
  RebuildReport rebuild_report_;
  StartFacts start_facts_;
  bool has_started_ =
      false;  // a start that fails does not end in order: what the run before has left undone is owed still
  // Background tasks, by the shard that they were spawned on: events on their way, flushes that the log asked for.
  std::vector<std::unique_ptr<TaskGroup>> behind_;
  std::unique_ptr<Uplinks> uplinks_;
};

}  // namespace ringlet
