// Chooses the files that are evicted or dropped.
#include "core/features/uplink/backlog/file_limits.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/env/run_on.h"

namespace ringlet {
namespace {

constexpr Duration kStaysFull = seconds(10);  // the engine has not freed space by itself
constexpr Duration kShortLookEvery = seconds(1);
constexpr Duration kStaysShort = seconds(60);   // a shortage that returns so soon after an eviction is the same one
constexpr uint64_t kBrieflyPinnedSeconds = 60;  // for so long, a file whose rows are all buffered does not count

// The table no longer uses the file, or it is a copy because the file system has no hard links. Blocks.
bool takes_space(Disk& disk, const std::string& store, const WaitingFile& file) {
  if (!disk.exists(sstable_path(file.table, file.id)).value_or(true)) return true;
  const auto opened = disk.open(uplink_file_path(store, file), OpenMode::read);
  return opened && (*opened)->links_now().value_or(0) == 1;
}

}  // namespace

std::vector<FileLimits::QueuedFile> FileLimits::files() const {
  std::map<std::pair<bool, FileId>, QueuedFile> ordered;
  for (const TableBacklogRef& table : tables_)
    for (const auto& [number, segment] : table->queue.segments())
      if (segment.is_file())
        ordered.insert({{segment.file.is_copy, segment.file.id}, {table, number, segment.file, segment.has_spilled}});
  std::vector<QueuedFile> all;
  all.reserve(ordered.size());
  for (auto& [key, one] : ordered) all.push_back(std::move(one));
  return all;
}

// Compaction and reclaiming fill a disk for a second or two, so only a shortage that lasts costs files. A link to a file that its table still
// has takes no space, and evicting it would gain nothing. But a full disk does not rewrite a linked file, so those go, too, that
// may hold deleted or expired rows.
Task<bool> FileLimits::make_room() {
  Disk& disk = here_.env.disk;
  if (files().empty()) {
    full_since_ = short_since_ = kNever;
    co_return false;
  }
  if (!account_.discarded.empty()) co_return true;
  const auto measure = [&disk] { return disk.space(); };
  const auto space = co_await run_on(here_.env.background, measure);
  const Instant now = account_.now();
  const bool is_full = here_.local.reserve().full(), is_short = is_full || (space && lacks_space_for_backlog(*space));
  full_since_ = is_full ? std::min(full_since_, now) : kNever;
  short_since_ = is_short ? std::min(short_since_, now) : kNever;
  if (!is_short) co_return false;
  // The files that the table still uses will take space, too, once it rewrites them. A backlog that is too large with them does not wait.
  uint64_t bytes = 0;
  for (const QueuedFile& one : files()) bytes += one.file.is_copy ? 0 : one.file.bytes;
  const bool is_large = account_.can_backfill() && bytes > account_.shared->keep_bytes / here_.shard_count;
  const bool has_lasted = now - short_since_ >= kStaysFull || now < gives_way_until_ || is_large;
  if (!has_lasted || is_full) account_.maintenance.run_by(now + kShortLookEvery);
  if (!has_lasted) co_return false;

  const std::vector<QueuedFile> all = files();
  const QueuedFile* with_garbage = nullptr;
  if (is_full && now - full_since_ >= kStaysFull) {
    auto counts = here_.shard.engine.table_counts();
    const auto found = std::ranges::find_if(all, [&](const QueuedFile& one) {
      return counts[one.file.table].tombstones > 0 || one.file.first_expiry <= to_seconds(here_.env.clock.wall());
    });
    if (found != all.end()) with_garbage = &*found;
    full_since_ = now;
  }
  const auto choose = [&]() -> const QueuedFile* {
    for (const QueuedFile& one : all)
      if (takes_space(disk, account_.shared->store, one.file)) return &one;
    return with_garbage;
  };
  const QueuedFile* const chosen = co_await run_on(here_.env.background, choose);
  if (chosen == nullptr || chosen->table->queue.segment(chosen->number) == nullptr) co_return false;
  co_await chosen->table->evict(chosen->number, "the disk is nearly full");
  gives_way_until_ = now + kStaysShort;
  co_return true;
}

Task<void> FileLimits::find_files_that_take_space() {
  std::vector<QueuedFile> found = files();
  std::erase_if(found, [](const QueuedFile& one) { return one.table->queue.segments().at(one.number).takes_space; });
  if (found.empty()) co_return;
  const auto test = [&] {
    std::erase_if(
        found, [&](const QueuedFile& one) { return !takes_space(here_.env.disk, account_.shared->store, one.file); });
  };
  co_await run_on(here_.env.background, test);
  for (const QueuedFile& one : found)
    if (WriteQueue::Segment* segment = one.table->queue.segment(one.number)) segment->takes_space = true;
}

Task<void> FileLimits::enforce() {
  co_await find_files_that_take_space();
  std::vector<QueuedFile> limited;
  uint64_t bytes = 0;
  for (const QueuedFile& one : files()) {
    const uint64_t waited = one.file.waited_seconds;
    if (one.file.is_copy || (!one.has_spilled && waited < kBrieflyPinnedSeconds)) continue;
    if (waited > account_.keep_seconds()) {
      one.table->drop(one.number, "the maximum age was exceeded");
    } else if (one.table->queue.segments().at(one.number).takes_space) {
      limited.push_back(one);
      bytes += one.file.bytes;
    }
  }
  account_.shared->file_bytes += bytes - std::exchange(file_bytes_, bytes);
  const uint64_t most = account_.shared->keep_bytes;
  for (const QueuedFile& one : limited) {
    // One shard may use what the others leave free.
    if (account_.shared->file_bytes <= most || file_bytes_ <= most / here_.shard_count) break;
    file_bytes_ -= one.file.bytes;
    account_.shared->file_bytes -= one.file.bytes;
    co_await one.table->evict(one.number, "the queue exceeded its size limit");
  }
}

}  // namespace ringlet
