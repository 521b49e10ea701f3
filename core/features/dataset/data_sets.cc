// Files are fetched one after the other. What goes wrong costs the file at hand: it is removed, or else the next start does it.
#include "core/features/dataset/data_sets.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/numbers.h"
#include "core/catalog/catalog_retry.h"
#include "core/catalog/logins/sha256.h"
#include "core/data/data_set.h"
#include "core/env/run_on.h"
#include "core/features/dataset/data_set_warmup.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"
#include "core/storage/shard/shard.h"
#include "core/storage/sstable/sstable_adopt.h"
#include "core/storage/sstable/stray_files.h"
#include "core/storage/table_lock.h"

namespace ringlet {
namespace {

constexpr Duration kFirstWait = seconds(5), kLongestWait = seconds(600);  // between tries of a fetch that fails
constexpr Duration kLookEvery = seconds(1);                               // at the catalog
constexpr Duration kLookUpAfter = millis(100);                            // is the node stopping?
constexpr int kTriesOfFile = 3;                                           // of one whose bytes are wrong
constexpr int kResumptionsMax = 6;     // in a row without a byte, after 0, 1, 2, 4, ... seconds
constexpr int kSilentSecondsMax = 15;  // of a server

std::string full_name(const Table& table) { return table.keyspace + "." + std::string(name_in_use(table.name)); }

// To replace a file, no other work on the set's files may run.
Task<Result<TableLock>> hold_files(Shard& shard, const Clock& clock, TableId set, std::optional<FileId> replaced,
                                   const std::atomic<bool>& stopping) {
  if (!replaced) co_return co_await shard.engine.lock_table(set);
  while (true) {
    auto held = shard.engine.try_lock_to_replace(set, *replaced);
    if (held || held.error().code != Errc::busy || stopping) co_return held;
    co_await shard.executor.sleep_until(clock.now() + kLookUpAfter);
  }
}

}  // namespace

// --- what people ask for ------------------------------------------------------------------------------------------------

Task<Status> DataSets::propose(Plan plan) { return propose_with_retry(node_.catalog(), std::move(plan)); }

Task<Result<std::string>> DataSets::load(DataSetWish wish) {
  const StoreAddress source = wish.address();
  if (!source.is_only_url() || source.is_s3())
    CO_TRY_STATUS(require_format(node_.catalog().format(), kCatalogEntriesFormat,
                                 "a data set in S3, or with credentials, a query or a CA"));
  CO_TRY_STATUS(check_source_format(source, node_.catalog().format()));
  CO_TRY(const Opened opened, co_await open(source, wish.sha256));
  const auto plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    TRY(CatalogCommand command, plan_load(schema, wish, opened.manifest));
    const TableId set = data_set_id(wish.sha256);
    const TableRef known = schema.table(set);  // one that is in use keeps its source
    if (!known) TRY_STATUS(check_can_start(node_, JobKind::load));
    if (!known || is_waiting(*known) || note_of(*known).value_or(DataSetNote{}).source == source.url)
      plan_source(*node_.catalog().entries(), set, source, command.changes);
    return command;
  };
  CO_TRY_STATUS(co_await propose(plan));
  if (const auto fetch = fetches_.find(data_set_id(wish.sha256)); fetch != fetches_.end()) {
    fetch->second->next_try = {};  // whoever asks again does not wait for it, nor hears of the last one
    fetch->second->problem.clear();
  }
  changed_.notify_all();
  co_return set_name(data_set_id(wish.sha256));
}

Task<void> DataSets::warm_up(TableId set) {
  constexpr Duration kWarmUpWithin = seconds(2);
  const Clock& clock = node_.env().clock;
  const Duration for_shard{kWarmUpWithin.nanos / node_.shards().count()};
  auto warm = [&](Shard& shard) -> Task<void> {
    (void)co_await warm_index(shard, set, {clock, clock.now() + for_shard, &stopping_});
  };
  co_await node_.shards().visit_all(warm);
  warmed_.insert(set);
}

Task<Result<std::string>> DataSets::use(std::string keyspace, std::string table, TableRef next,
                                        DataSetNote::Stage before, std::vector<std::string> without) {
  if (is_data_set(next->id) && !warmed_.contains(next->id)) co_await warm_up(next->id);
  const RingRef ring = co_await node_.catalog().ring();
  const auto plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    const TableRef now = schema.table(next->id);
    if (!now) return fail(Errc::not_found, "the data set " + set_name(next->id) + " was removed in the meantime");
    TRY(const auto left_out, nodes_to_leave_out(schema, *now, ring, node_.info().host_id, without));
    return plan_switch(schema, *now, before, left_out);
  };
  CO_TRY_STATUS(co_await propose(plan));
  node_.env().log.info("data set", keyspace + "." + table + " now uses the data set " + set_name(next->id));
  co_return set_name(next->id);
}

Task<Result<std::string>> DataSets::switch_to(std::string keyspace, std::string table, std::string set,
                                              std::vector<std::string> without) {
  CO_TRY(TableRef next, set_to_use(*node_.catalog().schema(), keyspace, table, set));
  co_return co_await use(std::move(keyspace), std::move(table), std::move(next), DataSetNote::Stage::kept,
                         std::move(without));
}

Task<Result<std::string>> DataSets::roll_back(std::string keyspace, std::string table) {
  CO_TRY(TableRef next, set_to_go_back_to(*node_.catalog().schema(), keyspace, table));
  co_return co_await use(std::move(keyspace), std::move(table), std::move(next), DataSetNote::Stage::refused, {});
}

Task<Status> DataSets::remove(std::string keyspace, std::string table, std::string set) {
  const auto plan = [&](const Schema& schema) { return plan_remove(schema, keyspace, table, set); };
  co_return co_await propose(plan);
}

Task<std::vector<DataSetStatus>> DataSets::status() {
  std::vector<DataSetStatus> all;
  const RingRef ring = co_await node_.catalog().ring();
  const SchemaRef schema = node_.catalog().schema();
  const auto add = [&](const Table& table, const char* state) {
    DataSetStatus one{table.keyspace, std::string(name_in_use(table.name)), set_name(table.id), state};
    if (const auto note = note_of(table)) one.source = note->source;
    one.behind = nodes_behind(table, ring, node_.info().host_id);
    if (const auto found = fetches_.find(table.id); found != fetches_.end()) {
      const Fetch& fetch = *found->second;
      one.files = fetch.files;
      one.files_done = fetch.files_done;
      one.bytes = fetch.bytes;
      one.bytes_done = fetch.bytes_done;
      one.problem = fetch.problem;
    }
    all.push_back(std::move(one));
  };
  for (const auto& [keyspace_name, keyspace] : schema->keyspaces)
    for (const auto& [name, table] : keyspace->tables) {
      if (is_set_aside(name)) continue;
      const auto beside = sets_beside(*schema, keyspace_name, name);
      if (is_data_set(table->id) || !beside.empty()) add(*table, "in use");
      for (const TableRef& set : beside) {
        const auto stage = note_of(*set).value_or(DataSetNote{}).stage;
        add(*set, stage == DataSetNote::Stage::kept      ? "kept"
                  : stage == DataSetNote::Stage::refused ? "refused"
                                                         : "ready");
        if (is_waiting(*set) && !all.back().behind.empty()) all.back().state = "loading";
      }
    }
  co_return all;
}

void DataSets::add_jobs(const RingRef& ring, std::vector<RingJob>& jobs) const {
  const NodeInfo& self = node_.info();
  const SchemaRef schema = node_.catalog().schema();
  const auto progress = [&](const Table& set, const NodeId& id, const std::string& address) -> JobNode {
    if (!is_behind(set, ring, id)) return {id, address, "done", kJobDone};
    const auto found = fetches_.find(set.id);
    if (id != self.host_id || found == fetches_.end()) return {id, address};
    const Fetch& fetch = *found->second;
    return {id, address, "download", per_mille_of(fetch.bytes_done, fetch.bytes), fetch.problem};
  };
  for (const auto& [keyspace_name, keyspace] : schema->keyspaces)
    for (const auto& [name, set] : keyspace->tables) {
      if (!is_waiting(*set) || nodes_behind(*set, ring, self.host_id).empty()) continue;
      RingJob job{set_name(set->id), JobKind::load, "the load of a data set into " + full_name(*set)};
      if (!ring) job.nodes.push_back(progress(*set, self.host_id, self.address));
      for (const RingNode& node : ring ? ring->nodes() : std::span<const RingNode>())
        if (!node.tokens.empty()) job.nodes.push_back(progress(*set, node.id, node.address));
      jobs.push_back(std::move(job));
    }
}

Task<Status> DataSets::cancel_job(RingJob job) {
  const Plan plan = [&job](const Schema& schema) -> Result<CatalogCommand> {
    for (const auto& [keyspace_name, keyspace] : schema.keyspaces)
      for (const auto& [name, set] : keyspace->tables)
        if (is_waiting(*set) && set_name(set->id) == job.id)
          return plan_remove(schema, keyspace_name, std::string(name_in_use(name)), job.id);
    return fail(Errc::not_found, job.description + " has ended in the meantime");
  };
  co_return co_await propose(plan);
}

// --- fetching -----------------------------------------------------------------------------------------------------------

void DataSets::start() {
  running_.spawn(keep());
  running_.spawn(keep_following());
}

Task<void> DataSets::stop() {
  stopping_ = true;
  changed_.notify_all();
  co_await running_.join();
}

// The set that this node lacks some of, and whose turn it is. `look_at`: when the next one's comes.
std::optional<DataSets::Wanted> DataSets::next_wanted(const RingRef& ring, Instant& look_at) {
  look_at = node_.env().clock.now() + kLookEvery;
  std::optional<Wanted> next;
  const SchemaRef schema = node_.catalog().schema();
  std::erase_if(warmed_, [&](const TableId& set) { return !schema->table(set); });
  std::erase_if(fetches_, [&](const auto& fetch) { return !schema->table(fetch.first); });
  for (const auto& [keyspace_name, keyspace] : schema->keyspaces)
    for (const auto& [name, table] : keyspace->tables) {
      if (!is_behind(*table, ring, node_.info().host_id)) continue;
      auto& fetch = fetches_[table->id];
      if (!fetch) fetch = std::make_unique<Fetch>();
      if (fetch->next_try <= node_.env().clock.now())
        next = Wanted{table, *note_of(*table)};
      else
        look_at = std::min(look_at, fetch->next_try);
    }
  return next;
}

Task<void> DataSets::keep() {
  while (!stopping_) {
    Instant look_at;
    const RingRef ring = co_await node_.catalog().ring();
    const auto wanted = next_wanted(ring, look_at);
    if (!wanted) {
      co_await changed_.wait_until(look_at);
      continue;
    }
    Fetch& fetch = *fetches_[wanted->table->id];
    fetch.is_removed = false;
    const Status brought = co_await bring(*wanted, ring, fetch);
    if (brought || stopping_ || fetch.is_removed) continue;
    fetch.problem = brought.error().detail;
    fetch.wait = std::clamp(Duration{2 * fetch.wait.nanos}, kFirstWait, kLongestWait);
    fetch.next_try = node_.env().clock.now() + fetch.wait;
    node_.env().log.warning("data set", full_name(*wanted->table) + ": the data set " + set_name(wanted->table->id) +
                                            " failed to load and will be retried: " + fetch.problem);
  }
}

Task<Status> DataSets::bring(const Wanted& wanted, const RingRef& ring, Fetch& fetch) {
  const TableId set = wanted.table->id;
  Bytes sha256 = wanted.note.sha256;
  CO_TRY(const Opened opened, co_await open(source_of(*node_.catalog().entries(), set, wanted.note.source), sha256));
  const DataSetManifest& manifest = opened.manifest;
  const KeyspaceRef keyspace = node_.catalog().schema()->keyspace(wanted.table->keyspace);
  if (!keyspace) co_return Status{};  // dropped meanwhile
  const auto mine = files_for(node_.info().host_id, manifest, ring, keyspace->replication);
  CO_TRY(const auto files, co_await missing_files(set, manifest.bits, mine));
  fetch.files = mine.size();
  fetch.files_done = mine.size() - files.size();
  fetch.bytes = fetch.bytes_done = 0;
  for (const DataSetFile& file : mine) fetch.bytes += file.bytes;
  fetch.bytes_done = fetch.bytes.load();
  for (const DataSetFile& file : files) fetch.bytes_done -= file.bytes;
  const auto own = co_await node_.local().manifest();
  CO_TRY_STATUS(own);
  const auto check = [&] { return check_space(files); };
  CO_TRY_STATUS(co_await run_on(node_.env().asked, check));
  for (const DataSetFile& file : files) {
    if (!node_.catalog().schema()->table(set)) co_return Status{};  // removed: nobody wants the rest
    CO_TRY_STATUS(co_await add_file(wanted, *opened.source, file, own->id, fetch));
    ++fetch.files_done;
  }
  fetch.problem.clear();
  co_await warm_up(set);
  const auto plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    return plan_ready(schema, set, node_.info().host_id, ring);
  };
  CO_TRY_STATUS(co_await propose(plan));
  node_.env().log.info("data set", full_name(*wanted.table) + ": the data set " + set_name(set) + " is loaded: " +
                                       counted(manifest.rows, "row") + ", " + byte_size(manifest.bytes()));
  co_return Status{};
}

Task<Status> DataSets::add_file(const Wanted& wanted, ObjectStore& source, const DataSetFile& file, Uuid manifest,
                                Fetch& fetch, std::optional<FileId> replaced) {
  CO_TRY(const uint64_t id, co_await node_.local().take_ids("sstable", 1));
  const auto download = [&] { return fetch_file(wanted, source, file, FileId{id}, manifest, fetch); };
  const StoreThreads::Lease thread = lease_store_thread(threads_, "data set", node_.env().asked);
  CO_TRY_STATUS(co_await run_on(*thread, download));
  co_return co_await commit(wanted.table->id, FileId{id}, replaced);
}

Task<Result<DataSets::Opened>> DataSets::open(StoreAddress address, Bytes& sha256) {
  const auto read = [&]() -> Result<Opened> {
    TRY(auto source, open_(address, {.cancelled = &stopping_, .silent_seconds_max = kSilentSecondsMax}));
    TRY(DataSetManifest manifest, read_manifest(*source, sha256));
    return Opened{std::move(source), std::move(manifest)};
  };
  const StoreThreads::Lease thread = lease_store_thread(threads_, address.endpoint + address.url, node_.env().asked);
  co_return co_await run_on(*thread, read);
}

// `sha256`: what the manifest must have; empty: it gets what it has.
Result<DataSetManifest> DataSets::read_manifest(ObjectStore& source, Bytes& sha256) const {
  TRY(const auto stream, source.get(std::string(kDataSetManifest), 0));
  std::string text;
  while (!stopping_) {
    TRY(const Bytes piece, stream->read());
    text += piece;
    if (text.size() > kDataSetManifestBytesMax) return fail(Errc::invalid, "the manifest of the data set is too large");
    if (piece.empty()) break;
  }
  if (stopping_) return fail(Errc::cancelled, "the node is shutting down");
  Sha256 hash;
  hash.add(text);
  Bytes found;
  MUST(from_hex(hash.finish_as_hex(), found));
  if (!sha256.empty() && sha256 != found)
    return fail(Errc::invalid, "the source now holds a different data set: " + set_name(data_set_id(found)));
  sha256 = found;
  return decode_data_set(text);
}

// Of several shards each has every file of a set.
Task<Result<std::vector<DataSetFile>>> DataSets::missing_files(const TableId& set, uint8_t bits,
                                                               std::vector<DataSetFile> files) {
  auto look = [&](Shard& shard) -> Task<Status> {
    CO_TRY(const auto there, co_await shard.engine.flushed_files(set));
    for (const ManifestFile& file : there) {
      if (file.shard_count != kShardsOfNobody) continue;
      const uint32_t bucket = bucket_of(file.first_token, bits);
      std::erase_if(files, [bucket](const DataSetFile& one) { return one.bucket == bucket; });
    }
    co_return Status{};
  };
  CO_TRY_STATUS(co_await node_.shards().run_on(ShardId{0}, look));
  co_return files;
}

Status DataSets::check_space(const std::vector<DataSetFile>& files) const {
  uint64_t wanted = 0;
  for (const DataSetFile& file : files) wanted += file.bytes;
  TRY(const DiskSpace space, node_.env().disk.space());
  const uint64_t free = space.free_bytes - std::min(space.free_bytes, space.total_bytes / 8);
  if (wanted <= free) return {};
  return fail(Errc::no_space,
              "it needs " + byte_size(wanted) + ", but only " + byte_size(free) +
                  " are available (an eighth of the disk is reserved): free some space, or remove an old data set");
}

Task<Status> DataSets::pace(uint64_t bytes, uint64_t bytes_per_second) {
  const Clock& clock = node_.env().clock;
  Executor& executor = *Executor::current();
  Instant when = node_.compaction_budget().take(bytes, clock.now());
  if (bytes_per_second != 0) {
    free_at_ = std::max(free_at_, clock.now()) +
               Duration{static_cast<int64_t>(1e9 * static_cast<double>(bytes) / static_cast<double>(bytes_per_second))};
    when = std::max(when, free_at_);
  }
  for (Instant now = clock.now(); now + millis(1) < when && !stopping_; now = clock.now())
    co_await executor.sleep_until(std::min(when, now + kLookUpAfter));
  co_await executor.yield_if_due();
  if (stopping_) co_return fail(Errc::cancelled, "the node is shutting down");
  co_return Status{};
}

// --- damage -------------------------------------------------------------------------------------------------------------

// Among those that were fetched: rows that changes of the ring have brought lie in ordinary files.
Task<Result<std::vector<ManifestFile>>> DataSets::damaged_files(TableId set) {
  std::set<FileId> damaged;
  auto look = [&](Shard& shard) -> Task<Status> {
    if (shard.id.raw == 0) CO_TRY_STATUS(co_await shard.engine.work_on_files(set, FileWork::verify, std::nullopt));
    damaged.merge(shard.engine.damaged_files(set));
    co_return Status{};
  };
  for (uint16_t s = 0; s < node_.shards().count(); ++s) CO_TRY_STATUS(co_await node_.shards().run_on(ShardId{s}, look));
  CO_TRY(ManifestState own, co_await node_.local().manifest());
  std::erase_if(own.live, [&](const ManifestFile& file) {
    return file.shard_count != kShardsOfNobody || !damaged.contains(file.id);
  });
  co_return std::move(own.live);
}

Task<Result<uint64_t>> DataSets::mend(TableRef set) {
  CO_TRY(const auto damaged, co_await damaged_files(set->id));
  if (damaged.empty()) co_return uint64_t{0};
  Wanted wanted{set, note_of(*set).value_or(DataSetNote{})};
  const auto opened =
      co_await open(source_of(*node_.catalog().entries(), set->id, wanted.note.source), wanted.note.sha256);
  if (!opened)
    co_return fail(opened.error().code,
                   "the data set is corrupt and cannot be fetched again: " + opened.error().detail +
                       "; publish it to " + wanted.note.source + " again, or load another one");
  CO_TRY(const ManifestState own, co_await node_.local().manifest());
  Fetch fetch;
  for (const ManifestFile& old : damaged)
    for (const DataSetFile& file : opened->manifest.files)
      if (file.bucket == bucket_of(old.first_token, opened->manifest.bits))
        CO_TRY_STATUS(co_await add_file(wanted, *opened->source, file, own.id, fetch, old.id));
  node_.env().log.warning("data set",
                          full_name(*set) + ": fetched " + counted(damaged.size(), "corrupt file") + " again");
  co_return uint64_t{damaged.size()};
}

// --- on a store's thread ---------------------------------------------------------------------------------------------------

Task<Status> DataSets::fetch_file(const Wanted& wanted, ObjectStore& source, const DataSetFile& file, FileId id,
                                  Uuid manifest, Fetch& fetch) {
  Disk& disk = node_.env().disk;
  const TableId set = wanted.table->id;
  CO_TRY_STATUS(make_sstable_folder(disk, set));
  const std::string path = sstable_path(set, id) + std::string(kUnfinishedSuffix);
  const uint64_t done_before = fetch.bytes_done;
  for (int tries = 1;; ++tries) {
    const auto checksum = co_await copy(source, file, path, wanted, fetch);
    Status copied = checksum ? Status{} : fail(checksum.error());
    if (copied) copied = co_await read_back(path, file.bytes, *checksum);
    if (copied) break;
    (void)disk.remove(path);
    fetch.bytes_done = done_before;
    if (copied.error().code != Errc::corrupt || tries == kTriesOfFile) co_return copied;
  }
  const uint32_t format = node_.catalog().format().raw;
  const auto on_mismatch = node_.shards()[ShardId{0}].engine.output_options(wanted.table).on_mismatch;
  CO_TRY(const auto adoption, SstableAdoption::begin(disk, {path, wanted.table, id, manifest, format, on_mismatch}));
  for (bool more = true; more;) {
    CO_TRY(more, adoption->step());
    if (more) CO_TRY_STATUS(co_await pace(0, 0));
  }
  co_return Status{};
}

// The next piece. After a broken connection it asks for the rest of the file, from `offset` on.
Task<Result<Bytes>> DataSets::read_resuming(ObjectStore& source, const std::string& name, uint64_t offset,
                                            std::unique_ptr<ObjectReader>& stream) {
  const Clock& clock = node_.env().clock;
  Result<Bytes> piece = stream->read();
  for (int tries = 0; !piece && is_transient(piece.error()) && tries < kResumptionsMax && !stopping_; ++tries) {
    const Instant again = clock.now() + seconds((int64_t{1} << tries) / 2);
    while (clock.now() < again && !stopping_) co_await Executor::current()->sleep_until(clock.now() + kLookUpAfter);
    auto rest = source.get(name, offset);
    if (rest) stream = *std::move(rest);
    piece = rest ? stream->read() : fail(rest.error());
  }
  co_return piece;
}

// Returns the checksum of what was written: SHA-256 once more would take the processor from readers.
Task<Result<uint32_t>> DataSets::copy(ObjectStore& source, const DataSetFile& file, const std::string& path,
                                      const Wanted& wanted, Fetch& fetch) {
  CO_TRY(auto stream, source.get(file.name(), 0));
  CO_TRY(const auto to, node_.env().disk.open(path, OpenMode::create));
  Sha256 hash;
  RunningChecksum checksum;
  checksum.begin(0);
  const std::string name = file.name();
  uint64_t at = 0;
  while (at < file.bytes) {
    if (fetch.is_removed) co_return fail(Errc::cancelled, "the data set was removed");
    CO_TRY(const Bytes piece, co_await read_resuming(source, name, at, stream));
    if (piece.empty() || at + piece.size() > file.bytes) break;
    CO_TRY_STATUS(to->write_now(at, piece));
    to->drop_cached_now();  // starts writing, too: readers never queue behind a whole file
    hash.add(piece);
    checksum.add(piece);
    at += piece.size();
    fetch.bytes_done += piece.size();
    CO_TRY_STATUS(co_await pace(piece.size(), wanted.note.bytes_per_second));
  }
  if (at != file.bytes || hash.finish_as_hex() != file.sha256)
    co_return fail(Errc::corrupt,
                   file.name() + " at " + wanted.note.source + " does not match the size or hash in the manifest");
  CO_TRY_STATUS(to->sync_now());
  to->drop_cached_now();  // or read_back() would see the page cache
  co_return checksum.value();
}

// What the medium gives back. Equal bytes have whole blocks: looking at each row would take a hundred times as long.
Task<Status> DataSets::read_back(const std::string& path, uint64_t bytes, uint32_t checksum) {
  CO_TRY(const auto written, node_.env().disk.open(path, OpenMode::read));
  RunningChecksum found;
  found.begin(0);
  Bytes piece;
  for (uint64_t at = 0; at < bytes; at += piece.size()) {
    resize_for_overwrite(piece, static_cast<size_t>(std::min<uint64_t>(kObjectPieceBytes, bytes - at)));
    CO_TRY(const size_t read, written->read_now(at, piece));
    if (read != piece.size()) break;
    found.add(piece);
    CO_TRY_STATUS(co_await pace(piece.size()));
  }
  if (found.value() == checksum) co_return Status{};
  co_return fail(Errc::io, path + " does not contain what was written to it: the disk may be faulty");
}

// --- committing ---------------------------------------------------------------------------------------------------------

Task<Status> DataSets::commit(const TableId& set, FileId id, std::optional<FileId> replaced) {
  Executor& home = *Executor::current();
  std::vector<TableLock> holds(node_.shards().count());
  std::vector<std::shared_ptr<SstableReader>> readers(node_.shards().count());
  Status status;
  auto hold = [&](Shard& shard) -> Task<void> {
    auto held = co_await hold_files(shard, node_.env().clock, set, replaced, stopping_);
    if (held) holds[shard.id.raw] = *std::move(held);
    if (!held && status) status = fail(held.error());
  };
  co_await node_.shards().visit_all(hold);
  co_await node_.env().background.hop();
  for (uint16_t s = 0; s < node_.shards().count() && status; ++s) {
    auto opened = node_.shards()[ShardId{s}].engine.open_file(set, id);
    if (opened) readers[s] = *std::move(opened);
    if (!opened) status = fail(opened.error());
  }
  if (!status) (void)node_.env().disk.remove(sstable_path(set, id));  // else the next start does it
  co_await home.hop();
  if (status) {
    ManifestEdit edit;
    edit.added.push_back(manifest_file(set, *readers.front()));
    if (replaced) edit.removed.push_back(*replaced);
    status = co_await node_.local().edit_manifest(std::move(edit));  // after an error a start finds out
  }
  auto show = [&](Shard& shard) -> Task<void> {
    const TableLock held = std::move(holds[shard.id.raw]);
    std::vector<std::shared_ptr<SstableReader>> added = {std::move(readers[shard.id.raw])};
    if (!held) co_return;  // both are destroyed on their shard's thread
    if (replaced) {
      if (status) shard.engine.replace_file(held, *replaced, added.front());
      if (status && shard.id.raw + 1 == node_.shards().count()) shard.engine.forget_files(set, {*replaced});
    } else {
      if (status) shard.engine.add_files(held, added);
    }
  };
  co_await node_.shards().visit_all(show);
  co_return status;
}

}  // namespace ringlet
