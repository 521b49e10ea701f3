// Settings of the clock: read at the start, completed by the log, written with flushes.
#include "core/node/startup/clock_mark.h"

#include <algorithm>
#include <array>

#include "core/base/fields.h"
#include "core/base/planted.h"
#include "core/data/time_text.h"
#include "core/env/run_on.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {
namespace {

constexpr std::string_view kNewest = "clock-mark", kPurge = "purge-clock";
constexpr std::string_view kComponent = "clock";
constexpr Duration kLookEvery = seconds(30), kStoreEvery = seconds(600);

std::string time_text_of(Timestamp at) { return timestamp_text(at.raw / 1000); }

uint64_t pack(LogPosition position) { return position.segment.raw << 32 | position.offset; }

// Both settings are three big-endian numbers.
using ClockNumbers = std::array<int64_t, 3>;
void clock_numbers_fields(Fields& f, ClockNumbers& numbers) {
  for (int64_t& number : numbers) f.big_endian(number);
}
Result<ClockNumbers> decode_numbers(BytesView bytes, std::string_view name) {
  return decode_record<ClockNumbers>(bytes, clock_numbers_fields, "metadata.db: the setting " + std::string(name));
}

// The engine reports a file that does not open.
std::vector<Timestamp> read_newest_timestamps(Disk& disk, const std::vector<ManifestFile>& files) {
  std::vector<Timestamp> newest;
  for (const ManifestFile& file : files)
    if (const auto reader = SstableReader::open(disk, file.table, file.id, SstableAccess::background, nullptr))
      newest.push_back((*reader)->statistics().max_timestamp);
  return newest;
}

}  // namespace

ClockMark::ClockMark(Env& env, LocalStore& local, Timestamp built)
    : PeriodicService(env.clock, kLookEvery, PeriodicTask::FirstRun::after_pause),
      env_(env),
      local_(local),
      built_(built),
      time_(env.clock, [this] { return newest(); }) {}

Task<Status> ClockMark::load(const std::vector<ManifestFile>& live) {
  const bool has_files = !live.empty();
  CO_TRY(const auto newest, co_await local_.setting(std::string(kNewest)));
  if (newest) {
    CO_TRY(const auto numbers, decode_numbers(*newest, kNewest));
    found_ = numbers[0];
    log_counts_from_ = static_cast<uint64_t>(numbers[1]);
    found_ahead_ = numbers[2];
  } else if (has_files) {  // metadata.db was rebuilt
    const auto read = [&] { return read_newest_timestamps(env_.disk, live); };
    const TimeInFiles in_files = judge_files(co_await run_on(env_.background, read), Timestamp{0});
    found_ = in_files.newest.raw;
    found_ahead_ = in_files.newest_ahead.raw;
  }
  // Without a stored time there may be files of any age: purging starts from 0, and follows the clock once it has held.
  PurgeTime purge{has_files ? 0 : env_.clock.wall().raw, 0, 0};
  CO_TRY(const auto stored, co_await local_.setting(std::string(kPurge)));
  if (stored) {
    CO_TRY(const auto numbers, decode_numbers(*stored, kPurge));
    purge = {numbers[0], numbers[1], numbers[2]};
  }
  time_.resume_purge_time(purge);
  // Otherwise a power cut before the first periodic store would leave files and no stored time.
  if (!stored && !has_files) (void)co_await store_purge_time();
  co_return Status{};
}

void ClockMark::replayed(StampMarks marks, Timestamp newest, LogPosition end) {
  if (!marks.orders_later_writes() || pack(end) <= log_counts_from_) return;
  std::atomic<int64_t>& found = marks.by_clock ? found_ : found_ahead_;
  found = std::max(found.load(), newest.raw);
}

Task<Status> ClockMark::begin(Shards& shards, CommitLog& log) {
  shards_ = &shards;
  log_ = &log;
  // The data shows how long the node ran after it last stored the purge time.
  PurgeTime purge = time_.advance_purge_time();
  purge.now = std::clamp(found_.load(), purge.now, purge.now + (kStoreEvery.nanos + kLookEvery.nanos) / 1000);
  time_.resume_purge_time(purge);
  // A clock that stands before the release is as wrong as one that stands before the data.
  if (env_.clock.wall() < built_) found_ = std::max(found_.load(), built_.raw);
  auto begin = [newest = Timestamp{PLANTED(time_begins_anew) ? 0 : found_.load()},
                ahead = Timestamp{found_ahead_}](Shard& shard) -> Task<Status> {
    shard.timestamps.begin(newest, ahead);
    co_return Status{};
  };
  CO_TRY_STATUS(co_await shards.run_on_all(begin));
  found_ = found_ahead_ = 0;
  store_at_ = env_.clock.now() + kStoreEvery;
  (void)co_await settle();  // the disk may be full: tried again at the next look
  warn_if_behind();
  co_return Status{};
}

TimeInFiles ClockMark::judge_files(std::span<const Timestamp> newest_by_file, Timestamp saved_at) const {
  const ClockTrust trust = time_.trust();
  const Timestamp now = trust == ClockTrust::trusted ? time_.now() : std::max({time_.now(), built_, newest()});
  return time_in_files(newest_by_file, saved_at, now, trust);
}

Task<Status> ClockMark::cover_files(std::vector<Timestamp> newest_by_file, Timestamp saved_at) {
  const TimeInFiles in_files = judge_files(newest_by_file, saved_at);
  MUST(shards_ != nullptr && in_files.newest <= in_files.newest_ahead);
  if (in_files.newest_ahead == Timestamp{0}) co_return Status{};
  auto raise = [&in_files](Shard& shard) -> Task<void> {
    shard.timestamps.raise(in_files.newest, in_files.newest_ahead);
    co_return;
  };
  co_await shards_->visit_all(raise);
  warn_if_behind();
  auto [name, value] = with_flush();
  co_return co_await local_.set_setting(std::move(name), std::move(value));
}

Timestamp ClockMark::newest() const {
  Timestamp newest{found_.load()};
  if (shards_ == nullptr) return newest;
  for (uint16_t s = 0; s < shards_->count(); ++s) newest = std::max(newest, (*shards_)[ShardId{s}].stamps.newest());
  return newest;
}

std::pair<std::string, Bytes> ClockMark::with_flush() const {
  int64_t ahead = found_ahead_;
  if (shards_ != nullptr)
    for (uint16_t s = 0; s < shards_->count(); ++s)
      ahead = std::max(ahead, (*shards_)[ShardId{s}].stamps.newest_ahead().raw);
  const ClockNumbers numbers = {newest().raw, static_cast<int64_t>(log_counts_from_.load()), ahead};
  return {std::string(kNewest), encode_record(numbers, clock_numbers_fields)};
}

Task<Status> ClockMark::store_purge_time() {
  const PurgeTime time = time_.advance_purge_time();
  const ClockNumbers numbers = {time.now, time.ahead, time.held};
  co_return co_await local_.set_setting(std::string(kPurge), encode_record(numbers, clock_numbers_fields));
}

Task<Status> ClockMark::settle() {
  const Timestamp now = env_.clock.wall();
  if (!is_in_future(newest(), now) || !time_.is_trusted()) co_return Status{};
  // In a ring such data is of a peer whose clock is fast, and more of it comes: later writes go on above.
  CO_TRY(const auto in_ring, co_await local_.setting("in-ring"));
  if (in_ring && newest().raw <= now.raw + kClocksApartMicros) co_return Status{};
  env_.log.warning(kComponent, "the clock is now trusted, but there is data with a timestamp of " +
                                   time_text_of(newest()) +
                                   ", which new writes cannot overwrite. Run `ringlet clock repair` to lower such "
                                   "timestamps to the current time");
  shards_->future_data.note_here(env_.clock.now());
  co_return co_await forget_future();
}

Task<Status> ClockMark::forget_future() {
  auto forget = [now = env_.clock.wall()](Shard& shard) -> Task<Status> {
    shard.timestamps.forget_future(now);
    co_return Status{};
  };
  CO_TRY_STATUS(co_await shards_->run_on_all(forget));
  log_counts_from_ = pack(log_->end());
  auto [name, value] = with_flush();
  co_return co_await local_.set_setting(std::move(name), std::move(value));
}

void ClockMark::warn_if_behind() {
  const bool behind = time_.is_behind_data();
  if (behind && !warned_)
    env_.log.warning(kComponent, "the clock reads " + time_text_of(env_.clock.wall()) +
                                     ", but there is data with a timestamp of " + time_text_of(newest()) +
                                     ": one of them is wrong. Write timestamps continue from the data's time until the "
                                     "clock is set or becomes trusted, through NTP or `ringlet clock trust`");
  if (!behind && warned_) env_.log.info(kComponent, "the clock has caught up with the data, or is now trusted");
  warned_ = behind;
}

void ClockMark::warn_of_slow_drivers() {
  for (uint16_t s = 0; s < shards_->count() && !warned_of_drivers_; ++s) {
    if (!(*shards_)[ShardId{s}].timestamps.slow_drivers()) continue;
    warned_of_drivers_ = true;
    env_.log.warning(
        kComponent,
        "a driver's clock is over an hour behind this node's, so the first writes on each of its connections can lose "
        "to earlier writes. Set the wrong clock, or turn off the driver's timestamps");
  }
}

Task<void> ClockMark::run() {
  if (shards_ != nullptr) warn_of_slow_drivers();
  (void)time_.advance_purge_time();
  (void)co_await settle();  // a failure is tried again at the next look
  warn_if_behind();
  if (env_.clock.now() < store_at_) co_return;
  store_at_ = env_.clock.now() + kStoreEvery;
  (void)co_await store_purge_time();
}

Task<Status> ClockMark::store() {
  if (shards_ == nullptr) co_return Status{};  // never begun: what is stored stays
  auto [name, value] = with_flush();
  CO_TRY_STATUS(co_await local_.set_setting(std::move(name), std::move(value)));
  co_return co_await store_purge_time();
}

}  // namespace ringlet
