// Engine: the data of one shard: writes into log and memtable, reads over memtables and sstables, flush and compaction
// behind. Start here to read the storage layer.
//
//   write   enter() -> WriteGroup -> CommitLog::append (durable) -> Memtable::apply (visible): engine_write.cc
//   read    read()  -> merge_streams over Memtable::stream and SstableReader::stream, as of one moment
//   behind  a full memtable is frozen, written as an sstable on the background executor, committed in the manifest, and
//           only then given back to the log; compaction merges sstables the same way
//
// Always holds
//   - everything here runs on the shard's executor; only the writing of files is done on Env::background
//   - a mutation is visible only once it is durable (by its table's rules), and whole
//   - an EngineRead pins what it saw: neither later writes nor flush nor compaction change what it yields
//   - memtables stay within their budget: past it writers wait, and past their deadline they get Overloaded
//   - files that wait for merges stay near their bound: writers wait, and get Overloaded (merge_backlog.h says when not)
//   - a failed flush loses nothing: the frozen memtable stays, readable and logged, and is tried again
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/must.h"
#include "core/data/mutation.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/task_group.h"
#include "core/local/local_store.h"
#include "core/storage/compaction/compaction_budget.h"
#include "core/storage/compaction/purge_clock.h"
#include "core/storage/compaction/storage_task.h"
#include "core/storage/log/batch_record.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/memtable/memtable.h"
#include "core/storage/read_turns.h"
#include "core/storage/sstable/block_cache.h"
#include "core/storage/sstable/sstable.h"
#include "core/storage/stream/fragment.h"
#include "core/storage/write_group.h"

namespace ringlet {

// Gives the files that flushes make a second name, for incremental backups (core/backup/backups.h).
class FlushedFileKeeper {
 public:
  virtual ~FlushedFileKeeper() = default;
  // The file is on the medium, and not committed yet. What this returns is committed with it. On the background executor.
  virtual std::vector<std::pair<std::string, Bytes>> keep(const ManifestFile& file) = 0;
  // Called once the manifest has noted that the table was truncated in the shard that `note` names. No flush of the
  // table runs in that shard meanwhile.
  virtual Task<Status> truncated(FlushedThrough note) = 0;
};

struct EngineOptions {
  size_t memtable_bytes = 16u << 20;  // all of this shard's memtables, frozen ones included
  size_t cache_bytes = 16u << 20;
  size_t read_bytes = 16u << 20;    // memory for reads under way, beside the cache
  size_t row_bytes_max = SIZE_MAX;  // what clients' writes may make of one row; 4/3 of the largest write at least
  bool compaction = true;
  std::shared_ptr<CompactionBudget> budget;  // the node's; null: one of its own, without a bound
  LargeBlocks* large_blocks = nullptr;       // the node's, which outlives the engine; null: no bound
  FlushedFileKeeper* keeper = nullptr;       // outlives the engine; null: there is none
  const PurgeClock* purge_clock = nullptr;   // outlives the engine; null: the wall clock, whatever it does
  std::function<std::pair<std::string, Bytes>()> with_flush;  // a setting, committed with each flush; null: none
  std::function<PartitionWatch(const TableRef&)> watch;  // for each file of a user's table, on any thread; null: none
};

struct TableCounts {
  uint64_t memtable_bytes = 0, memtable_partitions = 0, sstables = 0, sstable_bytes = 0, rows = 0, tombstones = 0;
  uint64_t damaged_sstables = 0;    // files that somebody could not read
  uint64_t sstable_partitions = 0;  // a partition counts in each file that has it
  uint64_t largest_sstable_bytes = 0;
  uint64_t flushes = 0, compactions = 0, bytes_flushed = 0;
  uint64_t bytes_compacted_in = 0, bytes_compacted = 0;  // read and written by compactions

  // Bytes written to sstables for each that a flush wrote.
  double write_amplification() const {
    return bytes_flushed == 0 ? 1 : 1 + static_cast<double>(bytes_compacted) / static_cast<double>(bytes_flushed);
  }
};
struct EngineCounts {
  uint64_t row_cache_hits = 0, row_cache_misses = 0;
  uint64_t writes = 0, reads = 0, memtable_bytes = 0, flushes = 0, compactions = 0;
  uint64_t user_bytes = 0;  // of the mutations behind `writes`, encoded
  uint64_t flush_bytes = 0, compaction_read_bytes = 0, compaction_written_bytes = 0;
  uint64_t merged_for_reads_bytes = 0;  // by merges that only reads asked for (compaction_reads.h)
  uint64_t pending_flushes = 0, pending_compactions = 0;
  uint64_t damaged_sstables = 0;  // files that somebody could not read
  uint64_t lost_sstables = 0;     // that somebody has deleted under the node, and that are not there again yet
  uint64_t future_sstables = 0;   // with timestamps that the clock has not reached; memtables count as files
  // Tables with a merge that waits for the daily budget of flash; merges that did not, for too many files had piled up.
  uint64_t compactions_held = 0, compactions_pressed = 0;
  uint64_t writes_slowed = 0, writes_refused_behind = 0;  // for merges that do not keep up
  uint64_t reads_refused = 0;                             // for want of memory for them
  uint64_t left_batches = 0;  // logged batches that were applied in part only, and are tried again
  std::string flush_error;    // why a table could not be flushed the last time; empty: each could
  BlockCache::Counts cache;
};
// Of several shards, as one (engine_counts.cc).
void add_up(TableCounts& sum, const TableCounts& one);
void add_up(EngineCounts& sum, const EngineCounts& one);

ManifestFile manifest_file(const TableId& table, const SstableReader& file);  // its entry, as the file itself tells it

class CompactionPause;
struct CompactionProgress;
class MergeBacklog;
struct TableStore;  // engine_state.h
struct CompactionJob;
struct CompactionWork;
struct JobEntry;  // engine_jobs.h
struct JobRequest;
struct PlanContext;
struct PlanFile;
struct CompactionContext {  // bounds of what a merge may purge, as of its beginning
  Seconds now, gc_before;
  Timestamp memtable_min;  // the oldest write that is in no file yet
};
class Engine;

// One read, pinned. The range must outlive it; destroy it on the shard's executor.
class EngineRead : public Pooled {
 public:
  ~EngineRead();
  EngineRead(const EngineRead&) = delete;
  FragmentStream& stream() { return *stream_; }

 private:
  friend class Engine;
  EngineRead(Engine& engine, Sequence at) : engine_(engine), at_(at) {}
  ReadTurns* turns_ = nullptr;  // where this read has reserved its memory: given back by the destructor
  size_t turn_bytes_ = 0;
  Engine& engine_;
  const Sequence at_;
  std::shared_ptr<const Memtable> active_;
  std::vector<std::shared_ptr<const Memtable>> frozen_;
  std::shared_ptr<const std::vector<std::shared_ptr<SstableReader>>> files_;
  std::unique_ptr<FragmentStream> stream_;
};

class Engine {
 public:
  Engine(Env& env, ShardId shard, uint16_t shard_count, LocalStore& local, EngineOptions options);
  ~Engine();
  Engine(const Engine&) = delete;

  // --- start-up: on any one thread, before run() --------------------------------------------------------------------
  Status open_table(TableRef table, const ManifestState& manifest);  // reads footers: blocks
  // An earlier run found the file damaged. False: it is this shard's no more, or known as such.
  bool remember_damage(TableId table, FileId file);
  // A record found in the log, kept in the memtable. Once replay_full(), flush before there is more.
  Status replay(Mutation mutation, LogPosition end, uint64_t bytes);
  bool replay_full() const { return memtable_bytes() >= replay_bound_; }
  // Flushes what was replayed. Where the disk takes no flush, replay may go on into the memory meant for the cache; an
  // error once that is full, too.
  Task<Status> flush_replayed(CommitLog& log, Uuid manifest);
  void run(CommitLog& log, Uuid manifest);  // on the shard's executor from here on
  Task<Status> stop(Instant deadline);      // flushes what fits until then, and ends what runs behind

  // --- tables ---------------------------------------------------------------------------------------------------------
  void create_table(TableRef table);
  void alter_table(TableRef table);  // new definition, same id
  // The table is gone for good, whatever this returns. After an error metadata.db still lists its files as live, until
  // it takes a change again or until the next start.
  Task<Status> drop_table(TableId table);
  Task<Status> truncate(TableId table);  // on return, all rows that were visible are gone for good
  Task<Status> flush(TableId table);
  Task<Status> compact(TableId table);  // major: all files into one level
  // `owned`: the token spans of this node, for cleanup; nullopt: all of the ring.
  Task<Result<FileWorkReport>> work_on_files(TableId table, FileWork what, std::optional<std::vector<TokenSpan>> owned);
  // Puts back what somebody has deleted under the node (engine_lost_files.cc), until `stopping`, which outlives it.
  Task<void> look_after_files(const std::atomic<bool>& stopping);
  void cancel_work(TableId table);  // compact() and work_on_files() end at their next step: Errc::cancelled

  // --- files written under another number of shards (core/node/foreign_files) ---------------------------------------------
  // Keeps compactions, DROP and TRUNCATE of the table waiting until end_split(). Errc::busy: one of them runs, ask again later;
  // Errc::not_found: the file is not this table's any more.
  using SplitHold = std::shared_ptr<TableStore>;
  Result<SplitHold> begin_split(TableId table, FileId foreign);
  void take_part(const SplitHold& hold, FileId foreign, std::shared_ptr<SstableReader> mine);  // null: there is none
  void end_split(const SplitHold& hold);
  Result<std::shared_ptr<SstableReader>> open_file(const TableId& table, FileId id);  // blocks; from any thread

  // --- snapshots and restores (engine_snapshot.cc) -------------------------------------------------------------------------
  // Until let_names_go(), sstables that are removed from the manifest are not unlinked, so that a snapshot can link
  // them. Calls nest.
  void keep_names() {
    must_be_home();
    ++names_kept_;
  }
  void let_names_go();
  // Flushed first: everything that was visible when this was called is in them. Errc::not_found: there is no such table.
  Task<Result<std::vector<ManifestFile>>> flushed_files(TableId table);
  // Keeps DROP and TRUNCATE of the table waiting until end_adding(). Errc::not_found: it is gone.
  Task<Result<SplitHold>> begin_adding(TableId table);
  // REQUIRES: the manifest has committed the files.
  void add_files(const SplitHold& hold, const std::vector<std::shared_ptr<SstableReader>>& files);
  void end_adding(const SplitHold& hold);
  // Empties the table in this shard, in steps, so that one commit can say so for all shards and bring files instead: begin,
  // commit `edit`, show, clear, end; after a commit that failed: end. Other work on the table's files waits meanwhile; what is
  // written since begin_emptying() stays. Errc::not_found: the table is gone.
  struct Emptying {
    SplitHold store;
    ManifestEdit edit;
    std::vector<std::shared_ptr<Memtable>> memtables;  // those that go
    LogPosition flushed_through, log_end;
  };
  Task<Result<Emptying>> begin_emptying(TableId table);
  void show_emptied(const Emptying& emptying, const std::vector<std::shared_ptr<SstableReader>>& instead);
  Task<Status> clear_emptied(const Emptying& emptying);  // unlinks what went, and tells the backups
  void end_emptying(const Emptying& emptying);
  void forget_files(const TableId& table, const std::vector<FileId>& dead);  // unlinks what the manifest knows as dead

  // --- data -----------------------------------------------------------------------------------------------------------
  // Everything in `mutation` becomes durable and visible, or (error) perhaps not: timeouts and failed logs are unknowns.
  // `promised`: the mutation belongs to a logged batch whose record is durable, so a full disk does not refuse it.
  Task<Status> apply(Mutation mutation, const RequestContext& context, bool promised = false);
  // Like apply(), but never suspends: `waiter` is told what came of it, possibly before this returns. An error returned means that
  // nothing was done and `waiter` is not told: Errc::would_block where apply() would wait for room, merges or space.
  Status enter(const Mutation& mutation, WriteWaiter& waiter);
  // Errc::invalid: the mutation would make a row larger than row_bytes_max. To be asked before a client's write, where
  // may_have_large_rows(), which any thread may call. Writes that are under way together do not see each other.
  Task<Status> check_growth(const Mutation& mutation, const RequestContext& context);
  bool may_have_large_rows(const TableId& table) const {
    return (large_rows_bits_.load(std::memory_order_relaxed) & large_rows_bit(table)) != 0;
  }
  // A logged batch (batch_record.h): its record is durable when this returns; finish it once every mutation is applied.
  Task<Result<LoggedBatch>> log_batch(const std::vector<Mutation>& mutations, const Uuid& id,
                                      const RequestContext& context);
  void finish_batch(LoggedBatch batch);
  // Takes a batch that could not be applied whole. It is kept here until take_left_batches(), and its record in the
  // log. While kLeftBatchBytesMax bytes are kept here, log_batch() refuses new batches.
  void leave_batch(LoggedBatch batch);
  std::vector<LoggedBatch> take_left_batches();
  // Applies one mutation of a batch again. Does nothing, successfully, where its table was dropped, or truncated after
  // the batch was logged at `begun`.
  Task<Status> apply_again(Mutation mutation, LogPosition begun, const RequestContext& context);
  // Errc::invalid: there is no such table (any more). Reserves no memory: for callers that take only what they get
  // without waiting.
  Result<std::unique_ptr<EngineRead>> read(TableId table, const ReadRange& range);

  // Like read(), but first waits until there is memory for the read (read_turns.h). Errc::overloaded: there was none in
  // time. The range must outlive the read.
  Task<Result<std::unique_ptr<EngineRead>>> read_in_turn(TableId table, const ReadRange& range,
                                                         const RequestContext& context);

  // --- tables that other nodes hold, too (core/membership/repairs.h) -------------------------------------------------------------
  // How far each of them is repaired: younger deletions stay. A table that is not in it is this node's alone.
  using RepairedThrough = std::map<TableId, Seconds>;
  void set_repaired(std::shared_ptr<const RepairedThrough> repaired) {
    must_be_home();
    repaired_ = std::move(repaired);
  }
  void show_repair(std::optional<StorageTask> task) {  // among tasks()
    must_be_home();
    repair_ = std::move(task);
  }

  EngineCounts counts() const;
  std::vector<StorageTask> tasks() const;                                       // long work on files that runs now
  const std::deque<FinishedTask>& finished_tasks() const { return finished_; }  // merges, oldest first
  std::map<TableId, TableCounts> table_counts() const;
  std::map<TableId, std::set<FileId>> damaged_files() const;  // that somebody could not read, of tables with some
  size_t memtable_bytes() const;
  size_t sstables(const TableId& table) const;
  // Whether each memtable and file of the table has the entries that `index` would make of its rows.
  bool is_built(TableId table, const ValueIndex& index) const;
  uint64_t foreign_files() const;       // of all tables: written under another number of shards
  void on_log_pressure(TableId table);  // the log asks for this table's oldest records

 private:
  friend class EngineRead;
  using StoreRef = std::shared_ptr<TableStore>;
  // Before run() there is no home: the thread that starts the node has the engine to itself.
  void must_be_home() const { MUST(home_ == nullptr || home_->is_current()); }
  StoreRef find(TableId table) const;
  void freeze(TableStore& store);
  void want_flush(TableStore& store);
  void relieve_memory();  // freezes the largest memtables while half the budget is in active ones
  bool has_room() const { return active_bytes_ + frozen_bytes_ < options_.memtable_bytes; }
  bool admits_at_once(const Mutation& mutation) const;
  Task<Status> wait_for_admission(const Mutation& mutation, const RequestContext& context, bool promised);
  Status join_group(const Mutation& mutation, WriteWaiter& waiter);
  Status refuse_when_full(const Mutation& mutation);  // the disk: deletions alone are taken
  Task<Status> wait_for_room(const RequestContext& context);
  Task<void> write_loop();
  void finish(WriteGroup& group, const Status& status);
  void make_visible(TableStore& store, BytesView encoded, Token token);
  void note_large_rows(const TableStore& store);
  static uint64_t large_rows_bit(const TableId& table) { return uint64_t{1} << ((table.raw[3] ^ table.raw[15]) & 63); }
  Task<void> flush_loop();
  Task<void> pin_loop();
  std::shared_ptr<SstableReader> next_to_pin();
  Instant flush_periodically();  // by memtable_flush_period_in_ms; returns when to look again
  Task<Status> flush_oldest(StoreRef store);
  Task<Status> wait_until_flushed(StoreRef store);
  void release_memtables(TableStore& store);
  static std::vector<FileId> files_of(const TableStore& store);
  StoreRef next_for(bool (*due)(const TableStore&), TableId& after) const;  // each table in its turn
  Task<void> quiesce(StoreRef store);  // holds the table's jobs and waits for those under way
  PartitionWatch watch_partitions(const TableRef& table) const;
  Result<std::shared_ptr<SstableReader>> write_sstable(const Memtable& memtable, TableRef table, FileId id,
                                                       std::vector<FileId> made_of = {});  // blocks
  Result<std::vector<std::shared_ptr<SstableReader>>> open_written(const TableId& table,
                                                                   const std::vector<FileId>& ids);  // blocks
  Task<Result<FileId>> next_file_id();
  enum class BacklogChange : uint8_t { found, merged, brought };
  void note_backlog(TableStore& store, BacklogChange change);
  void count_backlog(const MergeBacklog& backlog, int times);
  bool merges_can_help(const TableStore& store) const;
  bool held_back(TableId table) const;
  Task<Status> keep_pace(const Mutation& mutation, const RequestContext& context, bool promised);
  void want_compaction(TableStore& store);
  Task<void> compaction_loop(bool small);
  Task<void> take_turn(bool small);
  Task<void> end_turn(bool small);
  Task<Result<bool>> compact_in_turn(StoreRef store, bool small);
  Task<Result<bool>> compact_once(StoreRef store, bool small);  // false: nothing was due
  void want_plan_for_reads(TableStore& store);
  Task<Result<bool>> compact_for_reads(StoreRef store);  // false: nothing was merged
  static void hold_back(TableStore& store, std::vector<CompactionJob>& jobs, const FlashAllowance& allowance);
  Task<Result<StoreRef>> begin_alone(TableId table);
  Task<void> end_alone(StoreRef store);
  Task<Status> compact_all(StoreRef store);
  CompactionContext compaction_context(const TableStore& store) const;
  Seconds deletions_end(const Table& table, Seconds now) const;
  std::vector<PlanFile> plan_files(const TableStore& store) const;
  PlanContext plan_context(const TableStore& store, const CompactionContext& context) const;
  uint64_t usual_flush_bytes(const TableStore& store) const;
  uint64_t small_bytes_max() const;
  bool is_small(const CompactionJob& job) const;
  Task<Status> run_job(StoreRef store, const CompactionJob& job, const CompactionContext& context, JobRequest request);
  void leave_out(TableStore& store, const std::vector<FileId>& damaged, const Error& error);
  Task<Result<CompactionWork>> work_of(const TableStore& store, const CompactionJob& job,
                                       const CompactionContext& context);
  void show(JobEntry& entry, const char* kind);
  Task<Result<FileWorkReport>> verify_files(StoreRef store);
  Task<Result<FileWorkReport>> rewrite_files(StoreRef store, FileWork what,
                                             std::optional<std::vector<TokenSpan>> owned);
  Task<Result<FileWorkReport>> bring_timestamps_down(StoreRef store);
  Task<Status> open_again(StoreRef store, std::set<FileId> ids);
  void tell_of_lost(TableStore& store, std::set<FileId> lost);
  Task<bool> put_back(StoreRef store, std::shared_ptr<SstableReader> file, const std::atomic<bool>& stopping);
  Task<Status> set_aside(TableId table, FileId damaged);
  Task<Status> clear_uncommitted();
  Task<Status> commit_compaction(StoreRef store, std::vector<FileId> removed,
                                 std::vector<std::shared_ptr<SstableReader>> added);
  void open_value_files(TableStore& store, const ManifestState& manifest);
  static void inherit_values(TableStore& store, const std::vector<FileId>& inputs, const std::vector<FileId>& outputs);
  static void take_value_files(TableStore& store, FileId origin, const TableRef& entries,
                               const std::vector<std::shared_ptr<SstableReader>>& files);
  std::unique_ptr<FragmentStream> find_by_values(EngineRead& read, const TableStore& store, const ReadRange& range);
  Task<void> value_loop();
  std::pair<StoreRef, std::shared_ptr<SstableReader>> next_to_index() const;
  Task<Status> index_file(StoreRef store, std::shared_ptr<SstableReader> file);
  Task<Result<bool>> sort_values(FragmentStream& rows, const ValueIndex& index, Memtable& sorted,
                                 CompactionPause& pause, CompactionProgress& progress);
  StoreRef next_to_clear() const;
  Task<Status> clear_values(StoreRef store);
  Task<void> unlink_files(TableId table, std::vector<FileId> dead);
  Task<void> free_memtable(std::shared_ptr<Memtable> memtable);
  using Files = std::vector<std::shared_ptr<SstableReader>>;
  uint32_t find_in_files(const Files& files, const ReadRange& range);
  uint32_t scan_files(const Files& files, const ReadRange& range);
  void unpin(Sequence at);
  Sequence newest_pin() const;

  Env& env_;
  const ShardId shard_;
  const uint16_t shard_count_;
  LocalStore& local_;
  CommitLog* log_ = nullptr;
  Executor* home_ = nullptr;  // from run() on
  const EngineOptions options_;
  Uuid manifest_{};
  BlockCache cache_;
  std::map<TableId, StoreRef> tables_;
  size_t active_bytes_ = 0, frozen_bytes_ = 0;
  Sequence last_{0};
  std::vector<Sequence> pins_;
  ReadTurns scan_turns_, partition_turns_;
  std::vector<std::unique_ptr<FragmentStream>> sources_;  // scratch of read()
  std::vector<FilterLook> looks_;                         // scratch of read(), too
  size_t replay_bound_ = 0;
  std::vector<LoggedBatch> left_batches_;
  size_t left_batch_bytes_ = 0;
  uint64_t next_file_id_ = 0, file_ids_end_ = 0;
  uint64_t failed_flushes_ = 0;
  int tables_behind_ = 0;  // with merges
  std::set<TableId> with_large_rows_;
  std::atomic<uint64_t> large_rows_bits_{0};  // of with_large_rows_, for other threads; tables may share a bit
  Instant space_look_at_{};                   // while the disk is full
  TableId flushed_last_{}, compacted_last_{}, compacted_small_{};
  std::vector<std::pair<TableId, FileId>>
      uncommitted_;  // outputs that were not committed: unlinked once a commit succeeds
  const std::shared_ptr<CompactionBudget> budget_;
  int names_kept_ = 0;                                      // how many keep_names() are open
  std::vector<std::pair<TableId, FileId>> unlinked_later_;  // removed while names_kept_ > 0
  std::vector<JobEntry*> jobs_;
  std::deque<FinishedTask> finished_;
  std::shared_ptr<const RepairedThrough> repaired_;  // null: this node is alone
  std::optional<StorageTask> repair_;
  uint64_t last_task_ticks_ = 0;
  bool stopping_ = false;
  WriteGroup filling_, at_log_;
  Bytes prefix_;  // scratch of make_visible()
  Event write_wanted_, flush_wanted_, flush_done_, compaction_wanted_;
  Event job_ended_;  // a flush or a compaction, well or badly
  TaskGroup behind_;
  EngineCounts counts_;
};

}  // namespace ringlet
