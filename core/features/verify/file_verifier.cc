// A pass lists its files in batches, and reads each in steps on the thread of compactions, which has the lowest priority.
#include "core/features/verify/file_verifier.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/catalog/catalog.h"
#include "core/data/value_index.h"
#include "core/env/run_on.h"
#include "core/features/verify/stored_files.h"
#include "core/node/node.h"
#include "core/node/startup/known_damage.h"
#include "core/storage/compaction/compaction_pause.h"
#include "core/storage/corrupt_files.h"
#include "core/storage/metadata/sqlite_file.h"
#include "core/storage/metadata/sqlite_vfs.h"
#include "core/storage/series_index/series_index.h"
#include "core/storage/sstable/checksum_walk.h"

namespace ringlet {
namespace {

constexpr const char* kProgressSetting = "verify-progress";
constexpr int64_t kLookEverySeconds = 30;  // also the wait after a start, when the node has other work
constexpr Duration kLookAtCopiesEvery = seconds(5), kReadAgainAfter = seconds(1);
constexpr Duration kFirstStoreAfter = seconds(600);  // of a node whose first pass was so short that it may be repeated
constexpr uint64_t kVerifyStepBytes = 128U << 10, kOpenCostBytes = 16U << 10;
constexpr size_t kBatchFilesMax = 1024;
constexpr int kReadAttempts = 3;

Duration look_every(uint64_t every_seconds) {
  return seconds(every_seconds == 0 ? kLookEverySeconds
                                    : static_cast<int64_t>(std::min<uint64_t>(every_seconds, kLookEverySeconds)));
}

bool is_unreadable(const Status& status) {
  return !status && (status.error().code == Errc::corrupt || status.error().code == Errc::io);
}

// On SQLite's thread, so that no page is being written. It bypasses SQLite's cache, which hides a corrupt page and keeps the node working.
Task<Status> check_metadata_pages(Disk& disk) {
  const std::string path(LocalStore::kFile);
  CO_TRY(auto file, disk.open(path, OpenMode::read));
  file->drop_cached_now();
  SqliteFile database(disk, path, SqliteFileKind::database, std::move(file), false);
  Bytes page(kSqlitePageBytes, '\0');
  for (uint64_t at = 0;; at += page.size()) {
    CO_TRY(const uint64_t size, database.size());
    if (at + page.size() > size) co_return Status{};
    CO_TRY_STATUS(database.read(at, page));
    co_await Executor::current()->yield_if_due();
  }
}

// Index files are stored under an ID that is derived from their table's.
TableId owner_of_files(const Schema& schema, const TableId& id) {
  for (const auto& [keyspace_name, keyspace] : schema.keyspaces)
    for (const auto& [name, table] : keyspace->tables)
      if (entries_of(table->id) == id || series_index_of(table->id) == id) return table->id;
  return id;
}

}  // namespace

FileVerifier::FileVerifier(Node& node, uint64_t every_seconds)
    : PeriodicService(node.env().clock, look_every(every_seconds), PeriodicTask::FirstRun::after_pause),
      node_(node),
      every_seconds_(every_seconds),
      started_at_(node.env().clock.now()),
      counted_at_(started_at_),
      stored_at_(started_at_) {}

// A record that cannot be read costs one extra pass.
Task<Status> FileVerifier::start() {
  const auto stored = co_await node_.local().setting(kProgressSetting);
  if (auto progress = decode_verify_progress(stored.value_or(std::nullopt).value_or(""))) {
    progress_ = *std::move(progress);
    is_stored_ = true;
    is_stored_in_pass_ = progress_.is_in_pass;
  }
  co_return co_await PeriodicService::start();
}

Task<Status> FileVerifier::join() {
  co_await task().join();
  if (progress_.has_finished || progress_.is_in_pass) co_await store();
  co_return Status{};
}

VerifyProgress FileVerifier::progress() const {
  VerifyProgress progress = progress_;
  progress.running_seconds += static_cast<uint64_t>((node_.env().clock.now() - counted_at_).nanos / seconds(1).nanos);
  return progress;
}

void FileVerifier::count_running_time() {
  const int64_t passed = (node_.env().clock.now() - counted_at_).nanos / seconds(1).nanos;
  counted_at_ = counted_at_ + seconds(passed);
  progress_.running_seconds += static_cast<uint64_t>(passed);
}

Instant FileVerifier::next_store() const {
  if (!is_stored_ && !progress_.is_in_pass) return stored_at_ + kFirstStoreAfter;
  return stored_at_ + pause_between_stores(stored_at_ - started_at_, progress_.is_in_pass);
}

// After a failure the node only repeats some work.
Task<void> FileVerifier::store() {
  count_running_time();
  stored_at_ = node_.env().clock.now();
  is_stored_ = true;
  is_stored_in_pass_ = progress_.is_in_pass;
  std::ignore = co_await node_.local().set_setting(kProgressSetting, encode_verify_progress(progress_));
}

Task<void> FileVerifier::run() {
  const Clock& clock = node_.env().clock;
  count_running_time();
  co_await forget_deleted_copies();
  if (is_metadata_corrupt_) co_await check_metadata();  // a checkpoint may have rewritten the page
  if (is_pass_due(progress_, every_seconds_, clock.wall())) co_await continue_pass();
  if ((progress_.has_finished || progress_.is_in_pass) && clock.now() >= next_store()) co_await store();
  if (!progress_.corrupt_copies.empty()) task().run_by(clock.now() + kLookAtCopiesEvery);
}

Task<void> FileVerifier::continue_pass() {
  for (bool has_more = true; has_more;) {
    const auto batch = co_await next_batch();
    if (!batch) co_return co_await check_metadata();
    has_more = batch->size() == kBatchFilesMax;
    for (const auto& [key, file] : *batch) {
      if (std::exchange(progress_.next, key) != key) progress_.position = 0;
      Status checked = co_await check_file(file.path, key.first);
      for (int attempt = 1; attempt < kReadAttempts && is_unreadable(checked); ++attempt) {
        if (!co_await task().sleep_until(node_.env().clock.now() + kReadAgainAfter)) co_return;
        checked = co_await check_file(file.path, key.first);
      }
      if (task().is_stopping()) co_return;
      if (is_unreadable(checked)) co_await report(key, file, checked.error());
      if (checked) progress_.corrupt_copies.erase(file.path);
    }
  }
  co_await check_metadata();
  count_running_time();
  finish_pass(progress_, node_.time().now(), node_.time().is_trusted());
  if (is_stored_in_pass_) co_await store();
}

// Begins a pass if none is running. A copy that has the name of a live file is a link to it, and is not read a second time.
Task<Result<FileVerifier::Batch>> FileVerifier::next_batch() {
  CO_TRY(const ManifestState manifest, co_await node_.local().manifest());
  const FileKey first = progress_.next;
  const FileId last = progress_.is_in_pass ? progress_.last : FileId{UINT64_MAX};
  Batch batch;
  FileId highest{};
  uint64_t total_bytes = 0;
  const auto add = [&](const FileKey& key, std::string path, bool is_live) {
    if (key < first || key.first > last) return;
    highest = std::max(highest, key.first);
    batch.try_emplace(key, Listed{std::move(path), is_live});
    if (batch.size() > kBatchFilesMax) batch.erase(std::prev(batch.end()));
  };
  const auto list = [&] {
    for (const ManifestFile& file : manifest.live) {
      total_bytes += file.bytes;
      add({file.id, file.table}, sstable_path(file.table, file.id), true);
    }
    visit_local_copies(node_.env().disk,
                       [&](const FileKey& key, std::string path) { add(key, std::move(path), false); });
  };
  co_await run_on(node_.env().background, list);
  total_bytes_ = total_bytes;
  if (!std::exchange(progress_.is_in_pass, true)) progress_.last = highest;
  co_return batch;
}

// Errc::not_found means that a compaction has removed the file. FileWatch and the start report a live file that is missing.
Task<Status> FileVerifier::check_file(std::string path, FileId id) {
  Env& env = node_.env();
  const MergeThreads threads{.idle = &env.merges, .busy = &env.background};
  std::unique_ptr<ChecksumWalk> walk;
  const auto step = [&, resume_at = progress_.position]() -> Result<bool> {
    if (!walk) {
      TRY(walk, ChecksumWalk::open(env.disk, path, id, resume_at));
    }
    return walk->step(kVerifyStepBytes);
  };
  Result<bool> more = true;
  while (more && *more && !task().is_stopping()) {
    const Instant began = env.clock.now();
    more = co_await run_on(threads.choose(node_.compaction_budget(), began), step);
    if (!more) break;
    const Instant now = env.clock.now();
    const uint64_t bytes = walk->position() - std::exchange(progress_.position, walk->position());
    if (now >= next_store()) co_await store();
    co_await task().sleep_until(
        now + pause_after_step(std::max(bytes, kOpenCostBytes), now - began, total_bytes_, every_seconds_));
  }
  const auto close = [&walk] { walk.reset(); };  // which frees the blocks of a removed file, and so may take long
  co_await run_on(env.background, close);
  co_return more ? Status{} : fail(more.error());
}

Task<void> FileVerifier::report_corrupt_copy(std::string path, Error error) {
  if (progress_.corrupt_copies.size() >= kCorruptCopiesKept || !progress_.corrupt_copies.insert(std::move(path)).second)
    co_return;
  node_.env().log.error("storage", "a snapshot or an incremental backup is corrupt: " + without_advice(error));
  co_await store();
}

Task<void> FileVerifier::report(FileKey key, Listed file, Error error) {
  if (!file.is_live) co_return co_await report_corrupt_copy(std::move(file.path), std::move(error));
  const TableId table = owner_of_files(*node_.catalog().schema(), key.second);
  auto tell = [&](Shard& shard) { return report_corrupt_file(shard.engine, table, key.first, error); };
  co_await node_.shards().visit_all(tell);
  node_.known_damage().look_soon();
}

Task<void> FileVerifier::check_metadata() {
  const auto check = [this] { return check_metadata_pages(node_.env().disk); };
  const Status checked = co_await run_on(node_.env().local, check);
  if (checked) is_metadata_corrupt_ = false;
  if (!checked && checked.error().code == Errc::corrupt && !std::exchange(is_metadata_corrupt_, true))
    node_.env().log.error("storage", "the background verification failed: " + without_advice(checked.error()));
}

Task<void> FileVerifier::forget_deleted_copies() {
  if (progress_.corrupt_copies.empty()) co_return;
  std::set<std::string> paths = progress_.corrupt_copies;
  const auto look = [&] {
    std::erase_if(paths, [this](const std::string& path) { return node_.env().disk.exists(path).value_or(true); });
  };
  co_await run_on(node_.env().background, look);
  if (paths.empty()) co_return;
  for (const std::string& path : paths) progress_.corrupt_copies.erase(path);
  co_await store();
}

}  // namespace ringlet
