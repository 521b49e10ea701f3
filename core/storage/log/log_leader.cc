// How the leader serves a batch of requests:
//   fill           encodes records into the tail's buffer, until the batch or the segment is full, or nothing waits
//   sync           writes and syncs the buffer once; in mode periodic only starts that, and goes on
//   answer         resumes the callers
//   look           at the files, where that is wanted: somebody may have deleted some
//   next_segment   where the segment is full, or a write or sync of it failed: the buffer moves on to a new file
// Nothing is retried on a file after a failed write or sync. Where there is no new segment either, the appends fail.
#include "core/storage/log/log_leader.h"

#include <algorithm>
#include <set>

#include "core/base/limits.h"
#include "core/storage/metadata/store_timer.h"

namespace ringlet {
namespace {

log_format::RecordHeader closing_mark() {
  log_format::RecordHeader mark;
  mark.kind = log_format::RecordKind::closed;
  return mark;
}

constexpr uint64_t kSmallSegmentBytes = 256u << 10;  // on a full disk
constexpr Duration kFlushPatience = seconds(3);      // a stop waits behind it, and has eight
constexpr Duration kLookEvery = millis(5);

void count(std::atomic<uint64_t>& counter, uint64_t n) { counter.fetch_add(n, std::memory_order_relaxed); }

// The size of all pages that these bytes touch: the medium writes whole pages, however little of one is synced.
uint64_t page_bytes(uint64_t offset, uint64_t bytes) {
  return (offset + bytes + kLogPageBytes - 1) / kLogPageBytes * kLogPageBytes - offset / kLogPageBytes * kLogPageBytes;
}

}  // namespace

LogLeader::LogLeader(Env& env, LocalStore& local, const LogOptions& options)
    : env_(env),
      reserve_(local.reserve()),
      options_(options),
      files_(options.segment_bytes, options.bytes_max),
      tail_(&disk_timer_of(local)),
      maker_(env, local) {}

LogLeader::~LogLeader() { count_release(); }

void LogLeader::continue_after(LogPosition end) {
  tail_.continue_after(end.segment, end.offset);
  publish();
}

Task<void> LogLeader::serve(LogRequestList& waiting) {
  LogRequestList batch;
  while (!waiting.empty()) {
    count_release();
    if (tail_.sync_has_ended())
      (void)co_await end_background_sync();  // where it failed for good, no segment is open, and whoever needs one is told
    if (waiting.front()->kind == LogRequest::Kind::stop && !stopped_) co_await drop_flushed();
    const uint64_t start = tail_.end();
    bool must_sync = false;
    const Stop stop = fill(waiting, batch, must_sync);
    Status status;
    if (must_sync || (stop == Stop::segment_full && tail_.open()) || (stop == Stop::batch_full && !periodic())) {
      status = co_await sync();
    } else if (stop == Stop::batch_full) {
      status = co_await start_sync();
    }
    if (!status) {
      tail_.cut(std::max(start, tail_.synced()));  // a sync of some of it may have succeeded before another one failed
      if (!waiting.empty() && waiting.front()->put != 0)
        batch.push_back(waiting.pop_front());  // its beginning is cut off
    }
    if (stopped_ && maker_.started()) (void)co_await finish_making();
    answer(batch, status);
    if (!waiting.empty()) count_uses(*waiting.front());
    if (look_wanted_) co_await look_after_files();
    if (stop != Stop::segment_full) continue;
    if (waiting.empty()) continue;
    const uint64_t next_bytes = log_format::record_bytes_max(waiting.front()->next_bytes());
    if (tail_.fits(next_bytes)) continue;
    status = co_await next_segment(next_bytes);
    if (!status) answer(waiting, status);
  }
}

LogLeader::Stop LogLeader::fill(LogRequestList& waiting, LogRequestList& batch, bool& must_sync) {
  const Stop stop = fill_group(waiting, batch, must_sync);
  write_group();
  if (std::exchange(has_block_, false) && must_sync && !stopped_) tail_.fill_page();
  return stop;
}

LogLeader::Stop LogLeader::fill_group(LogRequestList& waiting, LogRequestList& batch, bool& must_sync) {
  while (!waiting.empty()) {
    LogRequest& request = *waiting.front();
    if (request.put == 0) request.status = refusal(request);
    if (request.status) {
      if (const Stop stop = fill_with(request, must_sync); stop != Stop::nothing_left) return stop;
    }
    batch.push_back(waiting.pop_front());
  }
  return Stop::nothing_left;
}

Status LogLeader::refusal(const LogRequest& request) const {
  if (stopped_ && request.kind != LogRequest::Kind::stop)
    return fail(Errc::cancelled, "the commit log has been stopped: the node is shutting down");
  if (request.context != nullptr) return request.context->check();
  return {};
}

LogLeader::Stop LogLeader::fill_with(LogRequest& request, bool& must_sync) {
  if (request.kind == LogRequest::Kind::append) return put_all(request, must_sync);
  if (request.kind == LogRequest::Kind::look) {
    look_wanted_ = true;
    return Stop::nothing_left;
  }
  write_group();
  const bool tries_again = request.kind == LogRequest::Kind::sync && in_trouble_;
  if (!tail_.open() && !tries_again) return tail_.unsynced_bytes() == 0 ? Stop::nothing_left : Stop::segment_full;
  if (request.kind == LogRequest::Kind::start_sync) {
    begin_background_sync();
    return Stop::nothing_left;
  }
  must_sync = true;
  if (request.kind == LogRequest::Kind::sync) return Stop::nothing_left;
  stopped_ = true;
  // Proves on the next start that everything before it was synced: then no damage can pass for a torn tail.
  if (tail_.fits(log_format::record_bytes_max(0))) tail_.append(closing_mark(), {});
  return Stop::nothing_left;
}

LogLeader::Stop LogLeader::put_all(LogRequest& request, bool& must_sync) {
  for (; request.put < request.records.size(); ++request.put) {
    LogAppend& append = request.records[request.put];
    if (const Stop stop = put(append, request.shard); stop != Stop::nothing_left) return stop;
    must_sync |= append.durable && options_.mode == LogMode::group;
  }
  return Stop::nothing_left;
}

LogLeader::Stop LogLeader::put(LogAppend& append, ShardId shard) {
  const uint64_t bytes = log_format::record_bytes_max(append.record.size());
  if (append.stands_alone || !group_.takes(append) || !tail_.fits(group_.bytes_max() + bytes)) write_group();
  if (!tail_.fits(group_.bytes_max() + bytes)) return Stop::segment_full;
  const uint64_t waiting = tail_.waiting_bytes() + group_.bytes_max();
  if (waiting != 0 && waiting + bytes > kLogBatchBytesMax) return Stop::batch_full;
  group_.add(append, shard);
  if (append.stands_alone) write_group();
  has_block_ |= append.stands_alone;
  return Stop::nothing_left;
}

void LogLeader::write_group() {
  if (group_.write(tail_, static_cast<uint16_t>(env_.shards.size()))) count(counters.groups, 1);
}

// Mode periodic: the sync goes on beside whoever leads, and appends with it.
void LogLeader::begin_background_sync() {
  if (!tail_.open() || tail_.sync_in_flight() || tail_.waiting_bytes() == 0) return;
  count(counters.syncs, 1);
  tail_.begin_background_sync();
}

Task<Status> LogLeader::start_sync() {
  CO_TRY_STATUS(co_await end_background_sync());
  begin_background_sync();
  co_return Status{};
}

Task<Status> LogLeader::end_background_sync() {
  if (!tail_.sync_in_flight()) co_return Status{};
  const uint64_t before = tail_.synced();
  Status status = co_await tail_.end_background_sync();
  if (status) {
    note(status);
    count(counters.bytes_written, tail_.synced() - before);
    count(counters.page_bytes_written, page_bytes(before, tail_.synced() - before));
    co_return status;
  }
  files_.abandon(tail_.segment());
  co_return co_await next_segment(0);
}

Task<Status> LogLeader::sync() {
  CO_TRY_STATUS(co_await end_background_sync());
  const uint64_t bytes = tail_.unsynced_bytes();
  // After a failure a new segment shows whether anything can be stored now.
  if (in_trouble_ && (bytes == 0 || !tail_.open())) co_return co_await next_segment(0);
  if (bytes == 0) co_return Status{};
  count(counters.syncs, 1);
  Status status = co_await tail_.sync();
  if (status) {
    note(status);
    count(counters.bytes_written, bytes);
    count(counters.page_bytes_written, page_bytes(tail_.end() - bytes, bytes));
    co_return status;
  }
  // Nothing is retried on that file. What memory holds goes to a new segment, once; then the writers are told.
  files_.abandon(tail_.segment());
  co_return co_await next_segment(0);
}

Task<Status> LogLeader::next_segment(uint64_t record_bytes) {
  files_.free_unused(tail_.segment());
  if (past_hard_bound()) CO_TRY_STATUS(co_await wait_for_flushes());
  const uint64_t needed = log_format::kSegmentHeaderBytes + tail_.unsynced_bytes() + record_bytes;
  Result<LogSegmentFile> segment = co_await obtain(needed);
  Status status;
  if (segment) {
    status = co_await go_on_in(*std::move(segment));
  } else {
    status = fail(segment.error());
  }
  note(status);
  press();
  co_return status;
}

void LogLeader::note(const Status& stored) {
  if (stored && !in_trouble_) return;
  if (!stored && stored.error().code == Errc::no_space) return;
  while (trouble_busy_.test_and_set(std::memory_order_acquire)) continue;
  trouble_ = stored ? "" : stored.error().detail;
  trouble_busy_.clear(std::memory_order_release);
  in_trouble_ = !stored;
}

std::string LogLeader::trouble() const {
  if (!in_trouble_) return {};
  while (trouble_busy_.test_and_set(std::memory_order_acquire)) continue;
  std::string words = trouble_;
  trouble_busy_.clear(std::memory_order_release);
  return words;
}

// Writers wait here, all of them: the log is theirs together. Releases come from any thread without a word, so it looks.
Task<Status> LogLeader::wait_for_flushes() {
  press();
  const Instant deadline = env_.clock.now() + kFlushPatience;
  // No flush frees the newest segment. It exceeds the limit by itself if the node has restarted with a much smaller log.
  while (past_hard_bound() && files_.count() > 1) {
    if (env_.clock.now() >= deadline)
      co_return fail(Errc::overloaded, "the commit log holds " + std::to_string(files_.live_bytes()) +
                                           " bytes that have not been flushed yet and is full: try again later");
    co_await Executor::current()->sleep_until(env_.clock.now() + kLookEvery);
    count_release();
    files_.free_unused(tail_.segment());
  }
  co_return Status{};
}

Task<Result<LogSegmentFile>> LogLeader::obtain(uint64_t needed) {
  const uint64_t enough = std::max(std::min(options_.segment_bytes, kSmallSegmentBytes), needed);
  // On a full disk the released reserve is for flushes and compactions, so a new file is small.
  const bool is_small = reserve_.full() && !files_.has_spare() && !maker_.started();
  const uint64_t bytes = is_small ? enough : std::max(options_.segment_bytes, needed);
  const bool ordinary = bytes == options_.segment_bytes;
  if (maker_.started()) {
    Result<LogSegmentFile> ahead = co_await finish_making();  // an error may be old: what it met may be over
    if (ahead && ordinary) co_return ahead;
    if (ahead) files_.set_aside(ahead->id);  // ids rise: the larger one's comes after it
  }
  maker_.start(order(bytes, enough));
  Result<LogSegmentFile> made = co_await finish_making();
  if (made || (made.error().code != Errc::io && made.error().code != Errc::not_found)) co_return made;
  if (made.error().code == Errc::not_found) files_.lose({});  // the file that was to be used again
  maker_.start(order(bytes, enough));                         // another file, once
  co_return co_await finish_making();
}

LogSegmentOrder LogLeader::order(uint64_t bytes, uint64_t enough_bytes) {
  files_.note_synced(tail_.segment(), tail_.synced());
  LogSegmentOrder order = files_.order(bytes);
  order.enough_bytes = enough_bytes;
  return order;
}

Task<Result<LogSegmentFile>> LogLeader::finish_making() {
  Result<LogSegmentFile> made = co_await maker_.finish();
  files_.order_ended(made.has_value());
  co_return made;
}

Task<Status> LogLeader::go_on_in(LogSegmentFile segment) {
  const SegmentId id = segment.id;
  files_.note_synced(tail_.segment(), tail_.synced());
  files_.add(id, segment.bytes, tail_.open() ? std::nullopt : std::optional(tail_.segment()));
  Status status = co_await tail_.go_on_in(std::move(segment));
  if (!status) files_.give_up(id);
  counters.segments.store(files_.count(), std::memory_order_relaxed);
  counters.live_bytes.store(files_.live_bytes(), std::memory_order_relaxed);
  co_return status;
}

void LogLeader::answer(LogRequestList& batch, const Status& status) {
  publish();
  while (!batch.empty()) {
    LogRequest& request = *batch.pop_front();
    if (request.status && !status) request.status = status;
    if (request.status)
      count_uses(request);
    else
      forget_uses(request);
    request.executor->post(request.waiter);
  }
  if (periodic() && tail_.waiting_bytes() > kLogBatchBytesMax / 4) begin_background_sync();
  if (tail_.open() && tail_.past_half() && !maker_.started() && !stopped_ && !reserve_.full()) {
    files_.free_unused(tail_.segment());
    maker_.start(order(options_.segment_bytes));
  }
}

void LogLeader::count_uses(LogRequest& request) {
  count(counters.records, request.put - request.counted);
  for (; request.counted < request.put; ++request.counted) {
    const LogAppend& append = request.records[request.counted];
    files_.uses.add(append.end.segment, append.table, request.shard, append.record.size());
  }
}

void LogLeader::forget_uses(LogRequest& request) {
  for (; request.counted > 0; --request.counted) {
    const LogAppend& append = request.records[request.counted - 1];
    files_.uses.take_away(append.end.segment, append.table, request.shard, append.record.size());
  }
}

void LogLeader::push_release(LogRelease* release) {
  release->next = releases_.load(std::memory_order_relaxed);
  while (
      !releases_.compare_exchange_weak(release->next, release, std::memory_order_release, std::memory_order_relaxed)) {
  }
}

void LogLeader::count_release() {
  LogRelease* release = releases_.exchange(nullptr, std::memory_order_acquire);
  while (release != nullptr) {
    for (const LogUse& use : release->uses) {
      if (release->outlive) files_.outlive(use.segment, *release->outlive);
      files_.uses.take_away(use.segment, release->table, release->shard, use.bytes);
    }
    LogRelease* next = release->next;
    delete release;
    release = next;
  }
}

// What the lost files held is in memtables: flushes save it. As long as one of them counts, each look asks again.
Task<void> LogLeader::look_after_files() {
  look_wanted_ = false;
  if (stopped_) co_return;  // nothing comes behind the closing mark
  files_.free_unused(tail_.segment());
  const std::vector<SegmentId> news = co_await gone();
  if (!news.empty()) co_await leave_behind(news);
  const std::vector<SegmentId> lost = files_.lost();
  ask_for_flushes(lost);
  counters.lost_segments.store(lost.size(), std::memory_order_relaxed);
  if (lost.empty() && std::exchange(lists_lost_, false)) {
    co_await set_aside_made();
    if (!stopped_) maker_.start(order(options_.segment_bytes));  // stores the list without them, too
  }
  if (reserve_.full()) co_await give_space_back();
  publish();
}

// One spare segment stays, so that deletions can be logged even if other programs take all the free space.
Task<void> LogLeader::give_space_back() {
  co_await set_aside_made();
  count_release();
  files_.free_unused(tail_.segment());
  files_.keep_spares(1);
  files_.note_synced(tail_.segment(), tail_.synced());
  co_await unlink_released();
}

// A start reads every listed segment. So before it stops, a log of some size moves on to a small segment and unlinks those that are flushed.
// A failure only leaves more to read.
Task<void> LogLeader::drop_flushed() {
  constexpr uint64_t kQuickBytes = 1u << 20;
  if (counters.bytes_written.load() < kQuickBytes || !tail_.open() || reserve_.full()) co_return;
  if (!co_await sync()) co_return;
  co_await set_aside_made();
  if (!files_.uses.used(tail_.segment())) {
    maker_.start(order(std::min(options_.segment_bytes, kSmallSegmentBytes)));
    Result<LogSegmentFile> last = co_await finish_making();
    if (!last || !co_await go_on_in(*std::move(last)) || !co_await sync()) co_return;
  }
  files_.note_synced(tail_.segment(), tail_.synced());
  files_.free_unused(tail_.segment());
  files_.keep_spares(0);
  co_await unlink_released();
}

Task<void> LogLeader::unlink_replayed(SegmentId end) {
  count_release();
  files_.free_unused_below(end);
  files_.keep_spares(0);
  co_await unlink_released();
}

// After a failure the next order unlinks the files.
Task<void> LogLeader::unlink_released() {
  if (!files_.has_files_to_unlink()) co_return;
  const Status unlinked = co_await maker_.unlink_only(files_.order(0));
  files_.order_ended(unlinked.has_value());
  counters.segments.store(files_.count(), std::memory_order_relaxed);
  counters.live_bytes.store(files_.live_bytes(), std::memory_order_relaxed);
}

// Those that are not known to be lost.
Task<std::vector<SegmentId>> LogLeader::gone() {
  const std::vector<SegmentId> known = files_.lost();
  std::vector<SegmentId> gone;
  Executor& home = *Executor::current();
  co_await env_.local.hop();
  for (const auto& [id, segment] : files_.needed()) {
    if (std::ranges::find(known, id) != known.end()) continue;
    const bool is_open = tail_.open() && id == tail_.segment();
    if (is_open ? tail_.lost_now() : !env_.disk.exists(log_segment_path(id)).value_or(true)) gone.push_back(id);
  }
  co_await home.hop();
  co_return gone;
}

Task<void> LogLeader::leave_behind(const std::vector<SegmentId>& gone) {
  if (tail_.open())
    (void)co_await sync();  // memory lets go of what is synced: the file is still there for who has it open
  co_await set_aside_made();
  files_.lose(gone);
  lists_lost_ = true;
  env_.log.error("log",
                 "commit log files were deleted while the node was running: it continues in new files and flushes the "
                 "data of the deleted ones");
  if (!tail_.open() || std::ranges::find(gone, tail_.segment()) == gone.end()) co_return;
  tail_.leave();
  (void)co_await next_segment(0);  // what goes wrong is noted, and whoever writes next is told
}

// A segment that was made ahead may be gone, or its list be an old one.
Task<void> LogLeader::set_aside_made() {
  if (!maker_.started()) co_return;
  if (const auto made = co_await finish_making()) files_.set_aside(made->id);
}

void LogLeader::press() {
  if (files_.past_bound()) ask_for_flushes(files_.oldest_past_bound());
}

void LogLeader::ask_for_flushes(const std::vector<SegmentId>& segments) {
  if (!on_pressure) return;
  std::set<LogUses::Owner> asked;  // each flushes everything it has, once
  for (const SegmentId segment : segments)
    for (const auto& owner : files_.uses.owners(segment))
      if (asked.insert(owner).second) on_pressure(owner.first, owner.second);
}

void LogLeader::publish() {
  MUST(tail_.segment().raw < uint64_t{1} << 32);
  end_.store(tail_.segment().raw << 32 | tail_.end(), std::memory_order_release);
  if (tail_.open() && tail_.synced() > 0)
    synced_.store(tail_.segment().raw << 32 | tail_.synced(), std::memory_order_release);
  has_unsynced_.store(tail_.unsynced_bytes() != 0, std::memory_order_relaxed);
}

LogPosition LogLeader::synced() const {
  const uint64_t packed = synced_.load(std::memory_order_acquire);
  return {SegmentId{packed >> 32}, packed & UINT32_MAX};
}

LogPosition LogLeader::end() const {
  const uint64_t packed = end_.load(std::memory_order_acquire);
  return {SegmentId{packed >> 32}, packed & UINT32_MAX};
}

}  // namespace ringlet
