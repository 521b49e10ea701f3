// Makes segment files on the local executor: unlinks released ones, renames a spare one or creates a new one, syncs its
// header and the folder, and only then lists the segment in metadata.db. A file that an error leaves behind is not on
// the list, and the next start removes it.
#include "core/storage/log/log_segments.h"

#include <charconv>

#include "core/base/limits.h"
#include "core/base/planted.h"
#include "core/env/run_on.h"
#include "core/storage/log/commit_log_format.h"
#include "core/storage/metadata/store_timer.h"

namespace ringlet {
namespace {

constexpr size_t kIdDigits = 16;
constexpr uint64_t kSegmentIdMax = uint64_t{1} << 31;  // no node writes so many, and the log counts them in 32 bits
constexpr std::string_view kSuffix = ".log";

}  // namespace

std::string log_segment_path(SegmentId id) {
  const std::string digits = std::to_string(id.raw);
  std::string path(kLogFolder);
  path += '/';
  if (digits.size() < kIdDigits) path.append(kIdDigits - digits.size(), '0');
  return path.append(digits).append(kSuffix);
}

std::optional<SegmentId> log_segment_of(std::string_view file_name) {
  if (!file_name.ends_with(kSuffix) || file_name.size() < kIdDigits + kSuffix.size()) return {};
  const char* end = file_name.data() + file_name.size() - kSuffix.size();
  uint64_t id = 0;
  const auto [stop, error] = std::from_chars(file_name.data(), end, id);
  if (error != std::errc{} || stop != end || id == 0 || id > kSegmentIdMax) return {};
  return SegmentId{id};
}

void LogSegmentMaker::start(LogSegmentOrder order) {
  result_.reset();
  errand_.start(make(std::move(order)));  // its first step is the hop to the local executor
}

Task<void> LogSegmentMaker::make(LogSegmentOrder order) {
  co_await env_.local.yield();  // never inside the leader's own turn, not even when it leads there
  result_.emplace(co_await made(order));
}

Task<Result<LogSegmentFile>> LogSegmentMaker::made(LogSegmentOrder& order) {
  if (order.recycle || !order.unlink.empty()) CO_TRY_STATUS(co_await store_log_list(local_, order.needed));
  CO_TRY_STATUS(make_folder());
  CO_TRY_STATUS(unlink(order.unlink));
  CO_TRY(const SegmentId id, co_await next_id());
  LogSegmentFile segment{id, order.bytes, nullptr};
  if (order.recycle) {
    CO_TRY(segment.file, recycle(*order.recycle, id));
  } else {
    CO_TRY(segment, create(id, order));
  }
  if (!PLANTED(log_has_no_name)) CO_TRY_STATUS(env_.disk.sync_directory(std::string(kLogFolder)));
  order.needed[id] = {segment.bytes, 0};
  CO_TRY_STATUS(co_await store_log_list(local_, std::move(order.needed)));
  co_return segment;
}

Task<Status> LogSegmentMaker::unlink_only(LogSegmentOrder order) {
  MUST(!started() && !order.recycle);
  CO_TRY_STATUS(co_await store_log_list(local_, std::move(order.needed)));
  const auto remove = [&]() -> Status {
    TRY_STATUS(unlink(order.unlink));
    return env_.disk.sync_directory(std::string(kLogFolder));
  };
  co_return co_await run_on(env_.local, remove);
}

// Somebody may have deleted it under the node.
Status LogSegmentMaker::make_folder() {
  const std::string folder(kLogFolder);
  TRY(const bool there, env_.disk.exists(folder));
  if (there) return {};
  TRY_STATUS(env_.disk.make_directory(folder));
  return env_.disk.sync_directory("");
}

Status LogSegmentMaker::unlink(const std::vector<SegmentId>& released) {
  for (const SegmentId id : released) {
    const Status removed = env_.disk.remove(log_segment_path(id));
    if (!removed && removed.error().code != Errc::not_found) return removed;
  }
  return {};
}

Task<Result<SegmentId>> LogSegmentMaker::next_id() {
  if (next_id_ == ids_end_) {
    CO_TRY(next_id_, co_await local_.take_ids("commit log segments", kLogSegmentIdsAtOnce));
    ids_end_ = next_id_ + kLogSegmentIdsAtOnce;
  }
  co_return SegmentId{next_id_++};
}

Result<std::unique_ptr<File>> LogSegmentMaker::recycle(SegmentId from, SegmentId to) {
  TRY_STATUS(env_.disk.rename(log_segment_path(from), log_segment_path(to)));
  auto file = env_.disk.open(log_segment_path(to), OpenMode::write);
  const Status begun = file ? begin(**file, to) : fail(file.error());
  if (begun) return file;
  file = fail(begun.error());
  (void)env_.disk.remove(log_segment_path(to));  // not on the list yet
  return file;
}

// Syncs the header before metadata.db lists the segment. Replay can then take a listed segment without its header for one that lost data,
// not for one that was never begun.
Status LogSegmentMaker::begin(File& file, SegmentId id) {
  TRY_STATUS(file.write_now(0, log_format::encode_made_segment(id)));
  return file.sync_now();
}

// Creates a segment of order.bytes. On a full disk, where only deletions are still written, falls back to
// order.enough_bytes and to the space that is kept back.
Result<LogSegmentFile> LogSegmentMaker::create(SegmentId id, const LogSegmentOrder& order) {
  LogSegmentFile made{id, order.bytes, nullptr};
  const auto is_full = [](const auto& file) { return !file && file.error().code == Errc::no_space; };
  auto file = try_to_create(id, made.bytes);
  if (is_full(file) && local_.reserve().release()) file = try_to_create(id, made.bytes);
  if (is_full(file) && order.enough_bytes != 0) {
    made.bytes = order.enough_bytes;
    file = try_to_create(id, made.bytes);
    if (is_full(file) && local_.reserve().release_last()) {
      constexpr uint64_t kMetadataBytes = 192u << 10;  // stay for a start, and for TRUNCATE and DROP
      const auto space = env_.disk.space();
      if (!space || space->free_bytes >= made.bytes + kMetadataBytes) file = try_to_create(id, made.bytes);
      local_.reserve().look();  // takes the rest back
    }
  }
  TRY(made.file, std::move(file));
  return made;
}

Result<std::unique_ptr<File>> LogSegmentMaker::try_to_create(SegmentId id, uint64_t bytes) {
  const std::string path = log_segment_path(id);
  TRY(auto file, env_.disk.open(path, OpenMode::create));
  Status reserved = file->reserve_now(bytes);
  if (reserved) reserved = begin(*file, id);  // syncs the size, too: a shorter file is damaged
  if (!reserved) {
    file.reset();
    // Best effort: what stays behind is not on the list, and the next start unlinks it.
    (void)env_.disk.remove(path);
    return fail(reserved.error());
  }
  return file;
}

// Writes wait here without reaching an fsync, as the first one of a node that has just joined does.
Task<Result<LogSegmentFile>> LogSegmentMaker::finish() {
  DiskTimer& timer = disk_timer_of(local_);
  timer.begin(DiskTimer::Work::metadata);
  co_await errand_.finish();
  timer.end_metadata();
  co_return std::move(*result_);
}

}  // namespace ringlet
