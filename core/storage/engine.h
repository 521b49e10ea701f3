// Engine: the data of one shard. Start here to read the storage layer. The engine itself writes and reads; its parts flush, compact,
// build indexes and maintain files in the background, and share a ShardStore (shard_store.h).
//
//   write   enter() -> WriteGroup -> CommitLog::append (durable) -> Memtable::apply (visible): engine_write.cc
//   read    read()  -> merge_streams over Memtable::stream and SstableReader::stream, as of one moment: engine_read.cc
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
#include <span>
#include <vector>

#include "core/base/must.h"
#include "core/data/mutation.h"
#include "core/env/byte_semaphore.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/task_group.h"
#include "core/storage/compaction/storage_task.h"
#include "core/storage/engine_counts.h"
#include "core/storage/engine_options.h"
#include "core/storage/log/batch_record.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/memtable/memtable.h"
#include "core/storage/stream/fragment.h"
#include "core/storage/write_group.h"

namespace ringlet {

class Compactor;
class Cutter;
class Engine;
class FileMaintenance;
class FileStore;
class Flusher;
class IndexBuilder;
class JobList;
class SeriesIndexer;
class SeriesLookup;
class SpaceReclaimer;
class TableLock;
class Truncation;
class WriteJournal;
class WriteObserver;
class WriteThrottle;
struct ShardStore;
struct TableStore;

inline constexpr size_t kTablesFlushedTogether = 64;  // at most so many share a commit

ManifestFile manifest_file(const TableId& table, const SstableReader& file);  // its entry, as the file itself tells it

// The table's bit in the set that Engine::may_have_large_rows() tests. Tables may share a bit.
inline uint64_t large_rows_bit(const TableId& table) { return uint64_t{1} << ((table.raw[3] ^ table.raw[15]) & 63); }

// One read, pinned. The range must outlive it; destroy it on the shard's executor.
class EngineRead : public Pooled {
 public:
  ~EngineRead();
  EngineRead(const EngineRead&) = delete;
  FragmentStream& stream() { return *stream_; }

 private:
  friend class Engine;
  EngineRead(Engine& engine, Sequence at) : engine_(engine), at_(at) {}
  ByteSemaphore::Permit memory_;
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
  void replay(const ReadingBlock& block, LogPosition end, uint64_t bytes);
  bool replay_full() const;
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
  Task<Status> flush_together(std::span<const TableRef> tables);  // skips those that are dropped
  Task<Status> compact(TableId table);                            // major: all files into one level
  // `owned`: the token spans of this node, for cleanup; nullopt: all of the ring.
  Task<Result<FileWorkReport>> work_on_files(TableId table, FileWork what, std::optional<std::vector<TokenSpan>> owned);
  // Puts back what somebody has deleted under the node, until `stopping`, which outlives it.
  Task<void> look_after_files(const std::atomic<bool>& stopping);
  Cutter& cutter() { return *cutter_; }  // retention (retention/cutter.h)
  void cancel_work(TableId table);       // compact() and work_on_files() end at their next step: Errc::cancelled

  // --- files that others write or link: snapshots, restores, data sets (engine_files.cc) -------------------------------
  Result<std::shared_ptr<SstableReader>> open_file(const TableId& table, FileId id);  // blocks; from any thread
  SstableOptions output_options(const TableRef& table) const;  // for a new file of this shard; from any thread
  // Flushed first: everything that was visible when this was called is in them. Errc::not_found: there is no such table.
  Task<Result<std::vector<ManifestFile>>> flushed_files(TableId table);
  Result<std::vector<ManifestFile>> live_files(const TableId& table) const;  // the same without the flush
  // Until let_names_go(), sstables that are removed from the manifest are not unlinked, so that a snapshot can link
  // them. Calls nest.
  void keep_names();
  void let_names_go();
  void forget_files(const TableId& table, const std::vector<FileId>& dead);  // unlinks what the manifest knows as dead
  // A shared lock (table_lock.h): DROP and TRUNCATE wait for it. Errc::not_found: the table is gone.
  Task<Result<TableLock>> lock_table(TableId table);
  // An exclusive lock. Errc::busy: another job has the table, try again later. Errc::not_found: the file is gone.
  Result<TableLock> try_lock_to_replace(TableId table, FileId file);
  // Both make files visible that the manifest has committed. `replacement` is null if this shard gets none of the rows.
  void add_files(const TableLock& lock, const std::vector<std::shared_ptr<SstableReader>>& files);
  void replace_file(const TableLock& lock, FileId file, std::shared_ptr<SstableReader> replacement);
  // The first step of truncate(), for a caller that commits for all shards at once (truncation.h).
  Task<Result<Truncation>> prepare_truncation(TableId table);

  // --- data -----------------------------------------------------------------------------------------------------------
  // Everything in `mutation` becomes durable and visible, or (error) perhaps not: timeouts and failed logs are unknowns.
  // `promised`: the mutation belongs to a logged batch whose record is durable, so a full disk does not refuse it.
  Task<Status> apply(Mutation mutation, const RequestContext& context, bool promised = false);
  Task<Status> apply_borrowed(const Mutation& mutation, const RequestContext& context, bool promised);
  // Like apply() for each series, all of which are this shard's. After an error, some of them may have been written. `encoded`, if given,
  // is the block's encoding and is logged as it is. Both are borrowed. Below format version 3 the block is logged as mutations.
  Task<Status> apply_block(const ReadingBlock& block, const RequestContext& context, BytesView encoded = {});
  ReadingCodec& reading_codec() { return *codec_; }  // for use on the shard's executor
  bool admits_at_once(const Mutation& mutation) const { return admits_at_once(mutation.table); }
  bool admits_at_once(const TableId& table) const;  // false: it would wait for room, merges or space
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
  void expect_reads(const TableId& table, std::span<const Token> tokens) const;  // prefetches these partitions

  // The table's index of series, for these tags (series_index/series_lookup.h). Null: the table must be scanned.
  Task<Result<std::unique_ptr<SeriesLookup>>> look_up_series(TableId table, std::vector<ColumnId> tags,
                                                             const RequestContext& context);
  // A slice with all rows of the memtables and files whose bounds pass the test. It is empty if none does.
  Slice positions_where(const TableId& table, const std::function<bool(const ColumnBounds&)>& passes) const;

  // Reserves the memory of read_in_turn() for a read of one partition that is under way. False: there is none now.
  bool try_admit(EngineRead& read, const TableId& table, const ReadRange& range);
  // Like read(), but first waits until there is memory for the read (read_admission.h). Errc::overloaded: there was none in
  // time. The range must outlive the read.
  Task<Result<std::unique_ptr<EngineRead>>> read_in_turn(TableId table, const ReadRange& range,
                                                         const RequestContext& context);

  // --- tables that other nodes hold, too (core/membership/repairs.h) -------------------------------------------------------------
  // How far each of them is repaired: younger deletions stay. A table that is not in it is this node's alone.
  using RepairedThrough = std::map<TableId, Seconds>;
  void set_repaired(std::shared_ptr<const RepairedThrough> repaired);
  // Reads that touch these tokens are refused (gap.h); nullopt ends that. It may be called before run(), too.
  void set_gap(const TableId& table, std::optional<TokenSpan> tokens);
  bool has_gap(const TableId& table) const;
  Timestamp oldest_unflushed(const TableId& table) const;  // the lowest timestamp in its memtables; INT64_MAX: none
  void show_repair(std::optional<StorageTask> task);       // among tasks()
  std::shared_ptr<WriteJournal>& journal() { return journal_; }  // records every write; null except in a witness ring
  std::shared_ptr<WriteObserver>& observer() { return observer_; }  // null unless an alert rule watches a table

  EngineCounts counts() const;
  BlockCache::Counts cache_counts() const;
  std::vector<StorageTask> tasks() const;                  // long work on files that runs now
  const std::deque<FinishedTask>& finished_tasks() const;  // merges, oldest first
  std::map<TableId, TableCounts> table_counts() const;
  std::map<TableId, std::set<FileId>> damaged_files() const;  // that somebody could not read, of tables with some
  std::set<FileId> damaged_files(const TableId& table) const;
  size_t memtable_bytes() const;
  size_t sstables(const TableId& table) const;
  // Whether each memtable and file of the table has the entries that `index` would make of its rows.
  bool is_built(TableId table, const ValueIndex& index) const;
  uint64_t foreign_files() const;       // of all tables: written under another number of shards
  void resize_cache(size_t bytes);      // for a time; at most EngineOptions::cache_bytes
  void on_log_pressure(TableId table);  // the log asks for this table's oldest records

 private:
  friend class EngineRead;
  using Files = std::vector<std::shared_ptr<SstableReader>>;

  // `mutation` is null for a block.
  Task<Status> wait_for_admission(TableId table, size_t bytes, const Mutation* mutation, const RequestContext& context,
                                  bool promised);
  Status refuse_when_full(const TableId& table, const Mutation* mutation);  // the disk: deletions alone are taken
  Status join_group(const Mutation& mutation, WriteWaiter& waiter);
  Status join_group(const ReadingBlock& block, BytesView encoded, WriteWaiter& waiter);
  static Status refuse_when_closed(const TableStore* store);  // the table, or else the engine
  Task<void> write_loop();
  void finish(WriteGroup& group, const Status& status);
  void make_visible(TableStore& store, BytesView encoded, Token token);
  void make_visible(TableStore& store, const ReadingBlock& block, LogPosition end, uint64_t log_bytes);
  struct ReadCost {
    size_t bytes, files;
  };
  ReadCost cost_of(const TableId& table, const ReadRange& range);
  void add_sources(EngineRead& read, TableStore& store, const ReadRange& range);
  void add_split_sources(EngineRead& read, const TableStore& store, const ReadRange& range);
  uint32_t find_in_files(const Files& files, const ReadRange& range);
  uint32_t scan_files(const Files& files, const ReadRange& range);
  void unpin(Sequence at);
  Sequence newest_pin() const;

  // Each part refers only to parts above it.
  const std::unique_ptr<ShardStore> shard_;
  const std::unique_ptr<FileStore> files_;
  const std::unique_ptr<JobList> jobs_;
  const std::unique_ptr<WriteThrottle> throttle_;
  const std::unique_ptr<Flusher> flusher_;
  const std::unique_ptr<Compactor> compactor_;
  const std::unique_ptr<IndexBuilder> index_builder_;
  const std::unique_ptr<SeriesIndexer> series_indexer_;
  const std::unique_ptr<FileMaintenance> maintenance_;
  const std::unique_ptr<SpaceReclaimer> reclaimer_;
  const std::unique_ptr<Cutter> cutter_;
  const std::unique_ptr<ReadingCodec> codec_;

  const std::atomic<uint64_t>& large_rows_bits_;  // in *shard_
  Sequence last_{0};
  WriteGroup filling_, at_log_;
  Event write_wanted_;
  Bytes prefix_;  // scratch of make_visible()
  std::shared_ptr<WriteJournal> journal_;
  std::shared_ptr<WriteObserver> observer_;
  std::vector<LoggedBatch> left_batches_;
  size_t left_batch_bytes_ = 0;
  std::vector<Sequence> pins_;
  ByteSemaphore scan_memory_, partition_memory_;
  std::vector<std::unique_ptr<FragmentStream>> sources_;  // scratch of read()
  std::vector<FilterLook> looks_;                         // scratch of read(), too
};

}  // namespace ringlet
