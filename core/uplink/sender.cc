// The rounds of an uplink: what waits is made into batches, these are sent until each has an answer, and then forgotten here.
#include "core/uplink/sender.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/env/run_on.h"

namespace ringlet {
namespace {

constexpr std::string_view kComponent = "uplink";
constexpr Duration kLookEvery = seconds(10);  // at files that are too old, while nothing else happens
constexpr Duration kSpaceEvery = seconds(2);  // the same, while the link is down
constexpr size_t kWindowLeast = 64u << 10, kWindowMost = 1u << 20;  // bytes on their way at a time
// Read at a time, also where nothing of them is wanted: others need the executor.
constexpr size_t kFilePiecesMax = 10'000;
constexpr Duration kPatienceLeast = seconds(1), kPatienceMost = seconds(60);
constexpr Duration kAnswerWithin = seconds(20);
constexpr int64_t kBytesPerSecondLeast = 8u << 10;      // on the worst link that still counts as one
constexpr Duration kBlocked = seconds(60);              // until a table is tried again that the target did not take
constexpr Duration kCoverEvery = seconds(30);           // a table is flushed at most so often for the sake of an uplink
constexpr uint64_t kStoreBytes = 1u << 20;              // what a crash makes us send again at most,
constexpr Duration kStoreEvery = seconds(300);          // or what came in so long
constexpr Duration kStoreWaitingEvery = seconds(3600);  // how long files have waited

enum class Verdict : uint8_t { applied, again, refused, not_this_table };

Verdict judge(const std::optional<Status>& answer) {
  if (!answer) return Verdict::again;
  if (*answer) return Verdict::applied;
  switch (answer->error().code) {
    case Errc::invalid:
      return Verdict::refused;
    case Errc::config:
    case Errc::unauthorized:
      return Verdict::not_this_table;
    default:
      return Verdict::again;
  }
}

}  // namespace

void UplinkReport::add(const UplinkReport& more) {
  waiting_rows += more.waiting_rows;
  waiting_bytes += more.waiting_bytes;
  waiting_files += more.waiting_files;
  oldest = std::min(oldest, more.oldest);
  sent_rows += more.sent_rows;
  sent_bytes += more.sent_bytes;
  refused_rows += more.refused_rows;
  losses.add(more.losses);
  if (!host_id) host_id = more.host_id;
  is_complete = is_complete && more.is_complete;
  if (trouble.empty()) trouble = more.trouble;
  trouble_since = std::min(trouble_since, more.trouble_since);
}

UplinkSender::UplinkSender(const Parts& parts, std::shared_ptr<const UplinkSettings> settings,
                           const UplinkProgress& progress)
    : parts_(parts),
      settings_(std::move(settings)),
      progress_(progress),
      window_bytes_(kWindowLeast),
      patience_(kPatienceLeast),
      dice_(parts.env.rng.stream("uplink " + settings_->name)),
      stored_at_(parts.env.clock.now()),
      counted_at_(stored_at_) {
  for (const UplinkTable& table : settings_->tables) {
    const auto cursor = progress.cursors.find(table.name());
    tables_.push_back(std::make_unique<OfTable>(
        table, UplinkLane(parts.near_bytes / settings_->tables.size(),
                          cursor == progress.cursors.end() ? LogPosition{} : cursor->second)));
  }
}

void UplinkSender::change(std::shared_ptr<const UplinkSettings> settings) {
  settings_ = std::move(settings);
  for (const auto& of : tables_) of->blocked_until = {};  // somebody may have made there what was missing
  stopped_.notify_all();                                  // whoever waits for better times looks again
  wake();
}

void UplinkSender::add(const LeftFile& left) {
  for (const auto& of : tables_)
    if (of->wanted.keyspace == left.keyspace && of->wanted.table == left.table) of->lane.add(left.file);
}

UplinkLane* UplinkSender::lane_of(const Table& table) {
  for (const auto& of : tables_) {
    if (of->wanted.table != table.name || of->wanted.keyspace != table.keyspace) continue;
    of->table = table.id;
    return &of->lane;
  }
  return nullptr;
}

// --- rounds -----------------------------------------------------------------------------------------------------------

bool UplinkSender::Round::is_empty() const {
  return batches.empty() && !ends_file && std::ranges::all_of(near, [](size_t writes) { return writes == 0; });
}

bool UplinkSender::has_work() const {
  return !settings_->paused && std::ranges::any_of(tables_, [this](const auto& of) {
    return can_send(*of) && (!of->lane.near().empty() || of->lane.next_file() != nullptr);
  });
}

Task<void> UplinkSender::run(std::unique_ptr<UplinkTarget> target) {
  target_ = std::move(target);
  while (!stopping_) {
    co_await look_after_files();
    complete_near();
    if (stopping_) break;
    if (!has_work()) {
      note_success();
      co_await wanted_.wait_until(parts_.env.clock.now() + kLookEvery);
      continue;
    }
    const Instant began = parts_.env.clock.now();
    Round round = co_await next_round();
    const size_t bytes = round.bytes;
    if (!co_await deliver(round)) {
      file_.reset();  // it is read again from its beginning
      continue;
    }
    co_await finish(round);
    co_await store_when_due();
    if (const uint64_t rate = settings_->bytes_per_second; rate > 0 && !stopping_)
      co_await stopped_.wait_until(began +
                                   millis(static_cast<int64_t>(uint64_t{1000} * parts_.shard_count * bytes / rate)));
  }
  co_await behind_.join();
  target_.reset();
}

void UplinkSender::stop() {
  stopping_ = true;
  if (target_) target_->stop();
  stopped_.notify_all();
  wanted_.notify_all();
}

// The newest writes come first, and leave room for old ones, so that neither waits for all of the other.
Task<UplinkSender::Round> UplinkSender::next_round() {
  Round round;
  round.near.resize(tables_.size());
  first_ = (first_ + 1) % tables_.size();
  BatchBuilder builder;
  const bool has_file = file_ != nullptr || co_await open_next_file();
  co_await add_near(round, builder, has_file ? window_bytes_ / 4 : window_bytes_);
  if (has_file) co_await add_from_file(round, builder, window_bytes_);
  round.bytes = builder.bytes();
  round.batches = builder.take();
  co_return round;
}

Task<void> UplinkSender::add_near(Round& round, BatchBuilder& builder, size_t bytes) {
  Executor& home = *Executor::current();
  for (size_t turn = 0; turn < tables_.size(); ++turn) {
    const size_t lane = (first_ + turn) % tables_.size();
    OfTable& of = *tables_[lane];
    size_t& taken = round.near[lane];
    while (can_send(of) && taken < of.lane.near().size() && builder.bytes() < bytes) {
      const UplinkLane::Change& change = of.lane.near()[taken++];
      std::vector<cassandra::Statement> statements;
      if (const Status told = tell(of, change, to_seconds(parts_.env.clock.wall()), statements); !told) {
        block(lane, told.error().detail, round);
        break;
      }
      builder.add(lane, *of.teller, std::move(statements));
      co_await home.yield_if_due();
    }
  }
}

// An error: the table was made anew, and as one of which nothing can be told.
Status UplinkSender::tell(OfTable& of, const UplinkLane::Change& change, Seconds now,
                          std::vector<cassandra::Statement>& out) {
  if (!of.teller || of.teller->table() != change.table) {
    TRY(RouteTeller teller, RouteTeller::make(change.table, of.wanted.route));
    of.teller.emplace(std::move(teller));
  }
  return of.teller->add_mutation(change.mutation, now, out);
}

Task<bool> UplinkSender::open_next_file() {
  for (size_t turn = 0; turn < tables_.size(); ++turn) {
    file_lane_ = (first_ + turn) % tables_.size();
    OfTable& of = *tables_[file_lane_];
    while (can_send(of) && of.lane.next_file() != nullptr) {
      reading_ = *of.lane.next_file();
      const auto open = [&] {
        return UplinkFile::open(parts_.env.disk, uplink_file_path(settings_->name, reading_), reading_.id,
                                of.wanted.route);
      };
      auto opened = co_await run_on(parts_.env.background, open);
      if (opened) {
        file_ = *std::move(opened);
        co_return true;
      }
      if (opened.error().code == Errc::io) {  // the disk may answer later
        of.blocked_until = parts_.env.clock.now() + kBlocked;
        of.trouble = opened.error().detail;
        break;
      }
      lose(reading_, opened.error().detail);
      of.lane.sent(reading_);
      co_await remove_files({reading_});
    }
  }
  co_return false;
}

Task<void> UplinkSender::add_from_file(Round& round, BatchBuilder& builder, size_t bytes) {
  const Seconds now = to_seconds(parts_.env.clock.wall());
  Status read;
  const auto read_pieces = [&] {
    for (size_t pieces = 0; !round.ends_file && builder.bytes() < bytes && pieces < kFilePiecesMax; ++pieces) {
      std::vector<cassandra::Statement> statements;
      const Result<bool> more = file_->next(now, statements);
      if (!more) read = fail(more.error());
      round.ends_file = !more || !*more;
      builder.add(file_lane_, file_->teller(), std::move(statements));
    }
  };
  co_await run_on(parts_.env.background, read_pieces);
  if (!read) lose(reading_, read.error().detail);
}

// Sends until each batch is applied or refused, whatever the link does.
Task<bool> UplinkSender::deliver(Round& round) {
  std::vector<UplinkBatch> left = std::move(round.batches);
  while (!left.empty()) {
    if (stopping_ || settings_->paused) co_return false;
    int64_t bytes = 0;
    for (UplinkBatch& batch : left) {
      bytes += static_cast<int64_t>(batch.bytes);
      batch.answer.reset();
      for (cassandra::Statement& statement : batch.statements) statement.renew(to_seconds(parts_.env.clock.wall()));
    }
    const Instant deadline = parts_.env.clock.now() + kAnswerWithin + seconds(bytes / kBytesPerSecondLeast);
    const Status link = co_await target_->send(left, deadline);
    std::string trouble = link ? "" : link.error().detail;
    left = co_await settle(std::move(left), round, trouble);
    if (trouble.empty() || stopping_) continue;
    co_await wait_for_better(std::move(trouble));
  }
  window_bytes_ = std::min(kWindowMost, window_bytes_ * 2);
  note_success();
  co_return true;
}

// Or there is nothing to send, and so nothing in the way.
void UplinkSender::note_success() {
  patience_ = kPatienceLeast;
  trouble_.clear();
  trouble_since_ = Timestamp{INT64_MAX};
}

// Returns what has to be sent again.
Task<std::vector<UplinkBatch>> UplinkSender::settle(std::vector<UplinkBatch> sent, Round& round, std::string& trouble) {
  std::vector<UplinkBatch> left;
  for (UplinkBatch& batch : sent) {
    switch (judge(batch.answer)) {
      case Verdict::applied:
        sent_rows_ += batch.statements.size();
        sent_bytes_ += batch.bytes;
        unstored_bytes_ += batch.bytes;
        if (can_send(*tables_[batch.lane])) tables_[batch.lane]->trouble.clear();
        break;
      case Verdict::again:
        if (batch.answer && trouble.empty()) trouble = batch.answer->error().detail;
        left.push_back(std::move(batch));
        break;
      case Verdict::refused:
        if (batch.statements.size() == 1) {
          co_await refuse(std::move(batch));
        } else {
          auto [first, second] = halves(std::move(batch));
          left.push_back(std::move(first));
          left.push_back(std::move(second));
        }
        break;
      case Verdict::not_this_table:
        block(batch.lane, batch.answer->error().detail, round);
        break;
    }
  }
  std::erase_if(left, [this](const UplinkBatch& batch) { return !can_send(*tables_[batch.lane]); });
  co_return left;
}

// What near holds of the table is told by files, once the target takes it.
void UplinkSender::block(size_t lane, const std::string& why, Round& round) {
  OfTable& of = *tables_[lane];
  if (!can_send(of)) return;
  if (of.trouble != why)
    parts_.env.log.warning(
        kComponent, settings_->name + " cannot send " + of.wanted.name() + ": " + why + ". It is retried every minute");
  of.trouble = why;
  of.blocked_until = parts_.env.clock.now() + kBlocked;
  of.lane.give_up_near();
  round.near[lane] = 0;
  if (file_ && file_lane_ == lane) {
    file_.reset();
    round.ends_file = false;
  }
}

// A row that nobody will take: kept for people to look at, as a statement that can be run again.
Task<void> UplinkSender::refuse(UplinkBatch batch) {
  const std::string& why = batch.answer->error().detail;
  const Bytes line = to_text(batch.statements.front(), batch.table) + ";  -- " + why + "\n";
  if (progress_.refused_rows++ == 0)
    parts_.env.log.warning(kComponent, settings_->name + ": the target rejected a row, and may reject others: " + why +
                                           ". `ringlet uplink refused " + settings_->name + "` shows them");
  const auto keep = [&] { (void)keep_refused(parts_.env.disk, settings_->name, parts_.shard, line); };
  co_await run_on(parts_.env.background, keep);
}

Task<void> UplinkSender::wait_for_better(std::string trouble) {
  const Clock& clock = parts_.env.clock;
  if (trouble_.empty()) trouble_since_ = clock.wall();
  trouble_ = std::move(trouble);
  window_bytes_ = std::max(kWindowLeast, window_bytes_ / 2);
  const auto jitter = static_cast<int64_t>(dice_->below(static_cast<uint64_t>(patience_.nanos / 2)));
  const Instant until = clock.now() + patience_ + Duration{jitter};
  patience_ = std::min(kPatienceMost, Duration{patience_.nanos * 2});
  // What waits has its bounds, however long this lasts, and on a full disk writers need its space.
  for (bool woken = false; !woken && !stopping_ && clock.now() < until;) {
    woken = co_await stopped_.wait_until(std::min(until, clock.now() + kSpaceEvery));
    co_await look_after_files();
  }
}

Task<void> UplinkSender::finish(const Round& round) {
  for (size_t lane = 0; lane < tables_.size(); ++lane) tables_[lane]->lane.acknowledge(round.near[lane]);
  if (!round.ends_file) co_return;
  file_.reset();
  tables_[file_lane_]->lane.sent(reading_);
  co_await remove_files({reading_});
}

// --- what near could not hold -----------------------------------------------------------------------------------------

// Where near had to give up, it takes new writes again once there is room; and once what it missed is in files, it is all that counts.
void UplinkSender::complete_near() {
  const Instant now = parts_.env.clock.now();
  for (size_t lane = 0; lane < tables_.size(); ++lane) {
    OfTable& of = *tables_[lane];
    if (of.lane.is_complete() || !can_send(of) || settings_->paused || !trouble_.empty()) continue;
    if (!of.lane.is_open() && of.lane.near().empty()) of.lane.open();
    if (!of.lane.is_open() || now < of.cover_at) continue;
    of.cover_at = now + kCoverEvery;
    behind_.spawn(cover(lane, of.lane.open()));
  }
}

Task<void> UplinkSender::cover(size_t lane, uint64_t opening) {
  OfTable& of = *tables_[lane];
  const Status flushed = co_await parts_.engine.flush(of.table);
  if (flushed || flushed.error().code == Errc::not_found) of.lane.covered(opening);
  wake();
}

// --- files ------------------------------------------------------------------------------------------------------------

Task<void> UplinkSender::look_after_files() {
  count_waiting_time();
  std::vector<UplinkLane::WaitingFile> gone = take_beyond_bounds();
  for (const auto& of : tables_)
    for (UplinkLane::WaitingFile& file : of->lane.take_unneeded()) gone.push_back(file);
  co_await store_when_due();  // a power cut must not forget what is lost
  if (!gone.empty()) co_await remove_files(std::move(gone));
}

void UplinkSender::count_waiting_time() {
  const int64_t elapsed = (parts_.env.clock.now() - counted_at_).nanos / seconds(1).nanos;
  if (elapsed == 0) return;
  counted_at_ = counted_at_ + seconds(elapsed);
  const auto before = std::exchange(progress_.waited_seconds, {});
  for (const auto& of : tables_)
    for (const UplinkLane::WaitingFile& file : of->lane.files()) {
      const auto known = before.find(file.id);
      if (!file.is_copy)
        progress_.waited_seconds[file.id] = known == before.end() ? 0 : known->second + static_cast<uint64_t>(elapsed);
    }
}

// On a full disk what waits goes bit by bit: writers come first. A file that near tells cannot be given up, so it does not count against
// keep_bytes either: it would push out all newer ones.
std::vector<UplinkLane::WaitingFile> UplinkSender::take_beyond_bounds() {
  const bool is_full = parts_.local.reserve().full();
  const auto counts = [is_full](const UplinkLane::WaitingFile& file) {
    return is_full || (!file.is_copy && file.is_needed());
  };
  uint64_t bytes = 0;
  for (const auto& of : tables_)
    for (const UplinkLane::WaitingFile& file : of->lane.files()) bytes += counts(file) ? file.bytes : 0;
  const uint64_t most = is_full ? bytes / 2 : settings_->keep_bytes / parts_.shard_count;
  std::vector<UplinkLane::WaitingFile> taken;
  while (true) {
    OfTable* with_oldest = nullptr;
    for (const auto& of : tables_) {
      const UplinkLane::WaitingFile* next = of->lane.next_file();
      if (next != nullptr && counts(*next) && (with_oldest == nullptr || next->id < with_oldest->lane.next_file()->id))
        with_oldest = of.get();
    }
    if (with_oldest == nullptr) return taken;
    const UplinkLane::WaitingFile oldest = *with_oldest->lane.next_file();
    const auto waited = progress_.waited_seconds.find(oldest.id);
    const bool is_old = !oldest.is_copy && waited != progress_.waited_seconds.end() &&
                        waited->second > static_cast<uint64_t>(settings_->keep_seconds);
    if (bytes <= most && !is_old) return taken;
    lose(oldest, is_old    ? "the maximum age was exceeded"
                 : is_full ? "the disk is full"
                           : "the queue exceeded its size limit");
    if (file_ && reading_.id == oldest.id && reading_.is_copy == oldest.is_copy) file_.reset();
    with_oldest->lane.sent(oldest);
    bytes -= oldest.bytes;
    taken.push_back(oldest);
  }
}

void UplinkSender::lose(const UplinkLane::WaitingFile& file, const std::string& why) {
  progress_.losses.add(file.rows);
  unstored_bytes_ = kStoreBytes;
  parts_.env.log.warning(kComponent, settings_->name + " dropped " + counted(file.rows.rows, "row") +
                                         " from its queue without sending: " + why);
}

Task<void> UplinkSender::remove_files(std::vector<UplinkLane::WaitingFile> files) {
  const auto unlink = [&] {
    for (const UplinkLane::WaitingFile& file : files)  // what comes back after a power cut is sent again
      (void)parts_.env.disk.remove(uplink_file_path(settings_->name, file));
  };
  co_await run_on(parts_.env.background, unlink);
}

// --- how far it is ----------------------------------------------------------------------------------------------------

Task<void> UplinkSender::store_when_due() {
  const Duration since = parts_.env.clock.now() - stored_at_;
  const bool is_late = (unstored_bytes_ > 0 && since >= kStoreEvery) ||
                       (!progress_.waited_seconds.empty() && since >= kStoreWaitingEvery);
  if (unstored_bytes_ >= kStoreBytes || is_late) (void)co_await store();
}

Task<Status> UplinkSender::store() {
  for (const auto& of : tables_) progress_.cursors[of->wanted.name()] = of->lane.cursor();
  progress_.shard_count = parts_.shard_count;
  unstored_bytes_ = 0;
  stored_at_ = parts_.env.clock.now();
  return parts_.local.set_setting(progress_setting(settings_->name, parts_.shard), encode_progress(progress_));
}

UplinkReport UplinkSender::report() const {
  UplinkReport report{.sent_rows = sent_rows_,
                      .sent_bytes = sent_bytes_,
                      .refused_rows = progress_.refused_rows,
                      .losses = progress_.losses,
                      .trouble = trouble_,
                      .trouble_since = trouble_since_};
  if (target_) report.host_id = target_->host_id();
  for (const auto& of : tables_) {
    report.is_complete = report.is_complete && of->lane.is_complete();
    report.waiting_rows += of->lane.near().size();
    for (const UplinkLane::Change& change : of->lane.near()) report.waiting_bytes += change.mutation.size();
    for (const UplinkLane::WaitingFile& file : of->lane.files()) {
      ++report.waiting_files;
      report.oldest = std::min(report.oldest, file.rows.first);
      if (!file.is_needed()) continue;  // counted with near
      report.waiting_rows += file.rows.rows;
      report.waiting_bytes += file.bytes;
    }
    if (report.trouble.empty() && !of->trouble.empty())
      report.trouble = of->wanted.name() + ": " + of->trouble + " (retried every minute)";
  }
  return report;
}

void UplinkSender::forget_losses() {
  progress_.losses = {};
  progress_.refused_rows = 0;
}

}  // namespace ringlet
