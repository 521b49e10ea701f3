// Batches rows, and moves them between the states that scheduler.h describes.
#include "core/features/uplink/scheduler/scheduler.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/must.h"

namespace ringlet {
namespace {

using State = UplinkRow::Attempts::State;

// Cassandra rejects batches of some tens of kilobytes only if they span partitions. These limits keep the wait for one answer short.
constexpr size_t kBatchBytesMost = 256U << 10, kBatchWritesMost = 500;
constexpr size_t kFailedRowsMax = 256, kFutureRowsMax = 16;
constexpr size_t kRetriedRowsMax = 32;  // while retries are in vain: the link may be metered
constexpr size_t kBatchWritesLeast = 16;
constexpr uint8_t kStrikesMax = 2;
constexpr uint8_t kUnansweredMax = 3;    // connections that broke with only this row on them
constexpr uint8_t kSharedBreaksMax = 2;  // the first one is usually the network's fault
constexpr size_t kEvidenceBytesMax = 64u << 10;
constexpr Duration kEvidenceAge =
    seconds(3600);  // an older row may have been deleted on the target, and its tombstone purged
constexpr Duration kBackoffLeast = seconds(1), kBackoffWhenStuck = seconds(8);
constexpr Duration kResumeAfterLeast = seconds(600), kResumeAfterMost = seconds(int64_t{2} * 86400);
constexpr size_t kRejectedHashesMax = 2048;

bool breaks_connections(const UplinkRow& row) { return row.attempts.unanswered >= kUnansweredMax; }

bool may_be_at_fault(const UplinkRow& row) { return row.has_failed() && row.attempts.blame != Blame::target; }

// The backfill ledger counts the rows that expire in their table.
RowFate fate_of_accepted(const UplinkRow& row, const RowBatch& batch, Seconds wall) {
  if (row.times.expires <= wall) return row.counts && !row.is_table_state() ? RowFate::expired : RowFate::ignored;
  if (batch.is_omitted) return RowFate::ignored;
  const bool is_too_old = row.times.has_values && row.times.newest < batch.acceptance.horizon;
  return is_too_old && row.counts ? RowFate::below_horizon : RowFate::delivered;
}

}  // namespace

UplinkScheduler::UplinkScheduler(Duration backoff_max)
    : window_bytes_(kSmallestWindow.bytes),
      rows_at_once_(kLargeWindowRowsMax),
      batch_writes_(kBatchWritesMost),
      backoff_(kBackoffLeast),
      backoff_max_(backoff_max) {
  share_among(1);
}

void UplinkScheduler::share_among(size_t tables) {
  rows_max_ = std::max(kSmallestWindow.rows, kUsualWindow.rows / tables);
  bytes_max_ = std::max(kSmallestWindow.bytes, kUsualWindow.bytes / tables);
  window_bytes_ = std::min(window_bytes_, bytes_max_);
}

bool UplinkScheduler::is_full_of_failures() const {
  RowQuota failed{kFailedRowsMax, bytes_max_};
  for (const UplinkRow& row : rows_)
    if (row.has_failed()) failed.use(row);
  // A few rows that are larger than the whole window must not stop their table.
  constexpr size_t kAlwaysPassed = 2;
  return !failed.any() && failed.rows + kAlwaysPassed < kFailedRowsMax;
}

RowQuota UplinkScheduler::fresh() const {
  RowQuota fresh;
  for (const UplinkRow& row : rows_)
    if (!row.has_failed()) fresh = fresh + RowQuota{1, row.bytes};
  return fresh;
}

RowQuota UplinkScheduler::room() const {
  if (is_full_of_failures()) return {};
  const RowQuota loan = was_clean_ ? loan_ : RowQuota{};
  return RowQuota{std::max(rows_max_, loan.rows), std::max(window_bytes_, loan.bytes)} - fresh();
}

void UplinkScheduler::add(UplinkRow row) {
  MUST(row.bytes > 0 && row.attempts.state == State::fresh);
  rows_.push_back(std::move(row));
}

UplinkRows UplinkScheduler::remove(const RowIndexes& indexes) {
  const auto is_removed = [](const UplinkRow& row) { return row.attempts.state == State::removed; };
  UplinkRows removed;
  removed.reserve(indexes.size());
  for (const size_t i : indexes) {
    MUST(!is_removed(rows_[i]));
    removed.push_back(std::move(rows_[i]));
    rows_[i].attempts.state = State::removed;
  }
  if (!indexes.empty()) std::erase_if(rows_, is_removed);
  if (rows_.empty()) rows_ = UplinkRows();  // releases the memory
  return removed;
}

RowIndexes UplinkScheduler::all() const {
  RowIndexes indexes(rows_.size());
  for (size_t i = 0; i < indexes.size(); ++i) indexes[i] = i;
  return indexes;
}

size_t UplinkScheduler::failed_rows() const {
  return static_cast<size_t>(std::ranges::count_if(rows_, &UplinkRow::has_failed));
}

const UplinkRow* UplinkScheduler::worst_row() const {
  const UplinkRow* worst = nullptr;
  for (const UplinkRow& row : rows_)
    if (row.has_failed() && (worst == nullptr || row.attempts.failures > worst->attempts.failures)) worst = &row;
  return worst;
}

void UplinkScheduler::retry_now() {
  retry_at_ = {};
  backoff_ = kBackoffLeast;
}

RowIndexes UplinkScheduler::due(Instant now) const {
  RowIndexes selection;
  if (now >= retry_at_) {
    std::multimap<uint32_t, size_t> failed;  // those with the fewest failures first, so that each has its turn
    for (size_t i = 0; i < rows_.size(); ++i)
      if (rows_[i].has_failed()) failed.emplace(rows_[i].attempts.failures, i);
    if (!failed.empty() && breaks_connections(rows_[failed.begin()->second])) return {failed.begin()->second};
    const size_t most = std::min(rows_at_once_, is_recovering_ ? rows_max_ : kRetriedRowsMax);
    for (const auto& [failures, i] : failed)
      if (selection.size() < most && !breaks_connections(rows_[i])) selection.push_back(i);
  } else if (is_overtaking_ && (deferral_.is_skipped || is_full_of_failures())) {
    // Before a row is deferred or skipped, it gets an attempt while the target works.
    for (size_t i = 0; i < rows_.size() && selection.size() < std::min(rows_at_once_, rows_max_); ++i)
      if (may_be_at_fault(rows_[i]) && !rows_[i].attempts.is_overtaken && !breaks_connections(rows_[i]))
        selection.push_back(i);
  }
  for (size_t i = 0; i < rows_.size() && selection.size() < rows_at_once_; ++i)
    if (!rows_[i].has_failed()) selection.push_back(i);
  return selection;
}

bool UplinkScheduler::needs_own_request(const RowIndexes& selection, const TargetTraits& target) const {
  return std::ranges::any_of(selection, [&](size_t i) {
    const UplinkRow& row = rows_[i];
    const bool may_be_rejected = was_suspect_ || may_be_at_fault(row) || row.times.newest >= doubted_from_;
    return row.attempts.breaks >= kSharedBreaksMax || (target.answers_each_row && may_be_rejected);
  });
}

UplinkScheduler::Exchange UplinkScheduler::prepare(const RowIndexes& selection, const TargetTraits& target,
                                                   Instant now) const {
  Exchange exchange;
  const bool is_sorting = deferral_.is_skipped || is_full_of_failures();
  const auto needs_evidence = [&](size_t i) {
    const UplinkRow& row = rows_[i];
    return row.attempts.blame == Blame::row || row.times.newest >= doubted_from_ ||
           (is_sorting && may_be_at_fault(row) && !breaks_connections(row));
  };
  if (evidence_ && now < evidence_at_ + kEvidenceAge && std::ranges::any_of(selection, needs_evidence))
    exchange = {{RowBatch{{&*evidence_}}}, {RowIndexes{}}};
  struct OpenBatch {
    const UplinkRow* first = nullptr;
    size_t index = 0, bytes = 0, writes = 0;
  };
  std::map<BytesView, OpenBatch> by_partition;
  for (const size_t i : selection) {
    const UplinkRow& row = rows_[i];
    OpenBatch alone;
    OpenBatch& open =
        row.attempts.state == State::fresh && !target.answers_each_row ? by_partition[row.partition_key] : alone;
    if (open.first == nullptr || open.first->table != row.table || open.first->origin != row.origin ||
        open.bytes + row.bytes > kBatchBytesMost || open.writes + row.writes > batch_writes_) {
      open = {&row, exchange.batches.size()};
      exchange.batches.emplace_back();
      exchange.rows.emplace_back();
    }
    open.bytes += row.bytes;
    open.writes += row.writes;
    exchange.batches[open.index].rows.push_back(&row);
    exchange.rows[open.index].push_back(i);
  }
  return exchange;
}

struct UplinkScheduler::Tally {
  bool has_evidence = false;  // the target accepted values
  bool had_failed_rows = false, has_new_failure = false;
  bool has_retried = false, has_advanced = false;  // failed rows
  bool is_congested = false, is_clean = true;
  RowIndexes leaving;  // in the order of outcome.fates
  Outcome outcome;
};

void UplinkScheduler::note_accepted(const Exchange& exchange, const Facts& facts, Tally& tally) {
  const TargetRow* evidence = nullptr;
  for (size_t b = 0; b < exchange.batches.size(); ++b) {
    const RowBatch& batch = exchange.batches[b];
    const bool is_accepted = batch.answer && *batch.answer;
    tally.has_evidence |= is_accepted && !batch.is_omitted && exchange.rows[b].empty();
    for (const size_t i : exchange.rows[b]) {
      const UplinkRow& row = rows_[i];
      tally.has_retried |= row.has_failed();
      if (!is_accepted) continue;
      tally.leaving.push_back(i);
      tally.outcome.fates.push_back(fate_of_accepted(row, batch, facts.wall));
      tally.outcome.unsent_deletions += batch.has_unsent_deletion ? 1 : 0;
      tally.outcome.has_accepted |= !batch.is_omitted;
      tally.has_advanced |= row.has_failed();
      deferral_.has_accepted_sample |= row.attempts.is_sample && row.times.has_values && !batch.is_omitted;
      if (!row.times.has_values || batch.is_omitted) continue;  // a full target still accepts deletions
      tally.has_evidence = true;
      if (row.bytes <= kEvidenceBytesMax) evidence = &row;
    }
  }
  if (evidence == nullptr) return;
  evidence_ = *evidence;
  evidence_->origin = RowOrigin::resent;
  evidence_at_ = facts.now;
}

void UplinkScheduler::note_rejected(const RowIndexes& rows, const RowBatch& batch, Tally& tally) {
  const Error& error = batch.answer->error();
  const bool is_certain = batch.blame == Blame::certain_row;
  tally.is_clean &= is_certain;
  tally.is_congested |= batch.blame == Blame::target || error.code == Errc::timeout;
  if (batch.blame == Blame::row && rows.size() > kBatchWritesLeast)  // some targets limit the size of a batch
    batch_writes_ = std::min(batch_writes_, std::max(kBatchWritesLeast, rows.size() / 2));
  for (const size_t i : rows) {
    UplinkRow::Attempts& attempts = rows_[i].attempts;
    attempts.blame = batch.blame;
    if (rows.size() > 1 && batch.blame != Blame::target) {
      MUST(attempts.state == State::fresh);
      attempts.state = State::suspect;
      continue;
    }
    tally.has_new_failure |= std::exchange(attempts.state, State::failed) != State::failed;
    attempts.why = error.detail;
    attempts.unanswered = 0;
    ++attempts.failures;
    attempts.strikes = batch.blame == Blame::row && tally.has_evidence ? attempts.strikes + 1 : 0;
    tally.has_advanced |= attempts.strikes > 0;
    if (attempts.strikes < kStrikesMax && !is_certain) continue;
    MUST(rows.size() == 1);  // no row is rejected for another's fault
    tally.leaving.push_back(i);
    tally.outcome.fates.push_back(RowFate::rejected);
  }
}

// One row may be what breaks the connection, so fewer and fewer are sent at a time.
void UplinkScheduler::note_unanswered(const Exchange& exchange, const Facts& facts, Tally& tally) {
  RowIndexes unanswered;
  for (size_t b = 0; b < exchange.batches.size(); ++b)
    if (!exchange.batches[b].answer)
      unanswered.insert(unanswered.end(), exchange.rows[b].begin(), exchange.rows[b].end());
  tally.is_clean = false;
  for (const size_t i : unanswered)
    if (rows_[i].attempts.breaks < kSharedBreaksMax) ++rows_[i].attempts.breaks;
  tally.is_congested |= facts.is_shared;
  if (unanswered.empty() || facts.is_shared) return;
  if (!breaks_connections(rows_[unanswered.front()])) {
    tally.is_congested = true;
    rows_at_once_ = std::max<size_t>(1, unanswered.size() / 2);
  }
  if (unanswered.size() > 1) return;
  UplinkRow& row = rows_[unanswered.front()];
  if (!breaks_connections(row)) ++row.attempts.unanswered;
  if (!breaks_connections(row)) return;
  tally.outcome.has_row_broken_link = true;
  row.attempts.state = State::failed;
  row.attempts.why = facts.link.error().detail;
  row.attempts.blame = Blame::unknown;
  row.attempts.strikes = 0;
  ++row.attempts.failures;
}

UplinkScheduler::Outcome UplinkScheduler::settle(const Exchange& exchange, const Facts& facts) {
  MUST(exchange.batches.size() == exchange.rows.size());
  Tally tally{.had_failed_rows = failed_rows() > 0};
  note_accepted(exchange, facts, tally);
  for (size_t b = 0; b < exchange.batches.size(); ++b) {
    const RowBatch& batch = exchange.batches[b];
    if (!batch.answer || *batch.answer) continue;
    if (exchange.rows[b].empty()) {
      tally.has_new_failure = true;
    } else if (batch.blame == Blame::table && facts.table &&
               rows_[exchange.rows[b].front()].source->id == facts.table->id) {
      tally.outcome.table_error = batch.answer->error();
    } else {
      tally.outcome.has_orphans |= batch.blame == Blame::table;
      note_rejected(exchange.rows[b], batch, tally);
    }
  }
  if (!facts.link) note_unanswered(exchange, facts, tally);
  was_clean_ = tally.is_clean && !tally.outcome.table_error;
  was_suspect_ = std::ranges::any_of(exchange.batches, &RowBatch::is_suspect);
  adapt(tally, facts.now);
  const bool was_overtaking = is_overtaking_;
  is_overtaking_ = tally.has_evidence || (is_overtaking_ && tally.had_failed_rows && !tally.has_new_failure);
  is_stuck_ = tally.has_retried && !tally.has_evidence && backoff_ >= kBackoffWhenStuck;
  for (size_t b = 0; b < exchange.batches.size(); ++b)
    if (exchange.batches[b].answer || tally.outcome.has_row_broken_link)
      for (const size_t i : exchange.rows[b]) rows_[i].attempts.failed_among_accepted = is_overtaking_;
  tally.outcome.rows = remove(tally.leaving);
  remember_rejected(tally.outcome);
  for (UplinkRow& row : rows_)
    row.attempts.is_overtaken = is_overtaking_ && row.has_failed() && row.attempts.failed_among_accepted;
  // The target has recovered, so new rows must not overtake those that wait for it.
  const auto awaits_recovery = [](const UplinkRow& row) {
    return row.has_failed() && row.attempts.blame == Blame::target && !row.attempts.failed_among_accepted;
  };
  if (tally.has_evidence && !tally.has_retried && std::ranges::any_of(rows_, awaits_recovery)) retry_at_ = facts.now;
  // A retry shows at once whether the target still takes other rows.
  if (was_overtaking && !is_overtaking_ && is_full_of_failures() && std::ranges::any_of(rows_, may_be_at_fault))
    retry_at_ = facts.now;
  return std::move(tally.outcome);
}

void UplinkScheduler::adapt(const Tally& tally, Instant now) {
  if (tally.is_congested) window_bytes_ = std::max(kSmallestWindow.bytes, window_bytes_ / 2);
  if (tally.is_clean) {
    window_bytes_ = std::min(bytes_max_, window_bytes_ * 2);
    batch_writes_ = std::min(kBatchWritesMost, batch_writes_ + 1);
  }
  if (!tally.is_congested) rows_at_once_ = std::min(kLargeWindowRowsMax, rows_at_once_ * 2);
  if (tally.has_retried || tally.has_advanced) is_recovering_ = tally.has_advanced;
  if (tally.has_advanced || !tally.had_failed_rows) backoff_ = kBackoffLeast;
  if (tally.has_advanced && !tally.is_congested) {
    retry_at_ = now;
  } else if (tally.has_retried || !tally.had_failed_rows) {
    retry_at_ = now + backoff_;
    backoff_ = std::min(backoff_max_, Duration{backoff_.nanos * 2});
  }
}

// --- rows that would hold up others -------------------------------------------------------------------------------------

// The earliest stay, because the target will take them first.
RowIndexes UplinkScheduler::surplus_future_rows(const DeferralFacts& facts) {
  if (to_seconds(doubted_from_) < facts.wall) doubted_from_ = Timestamp{INT64_MAX};
  // Otherwise this node's clock may be behind, and the target may fail for another reason.
  const auto is_confirmed = [](const UplinkRow::Attempts& attempts) {
    return attempts.is_overtaken || attempts.why.contains("ahead of") || attempts.why.contains("in the future");
  };
  std::multimap<Timestamp, size_t> future;
  for (size_t i = 0; i < rows_.size(); ++i) {
    const UplinkRow& row = rows_[i];
    if (row.has_failed() && row.attempts.strikes == 0 && is_from_future(row, facts.wall) &&
        (is_confirmed(row.attempts) || facts.is_clock_trusted))
      future.emplace(row.times.newest, i);
  }
  RowIndexes surplus;
  if (future.size() <= kFutureRowsMax) return surplus;
  for (size_t seen = 0; const auto& [timestamp, i] : future) {
    rows_[i].attempts.is_sample = ++seen <= kFutureRowsMax;
    if (rows_[i].attempts.is_sample) continue;
    surplus.push_back(i);
    if (rows_[i].attempts.blame == Blame::row) doubted_from_ = std::min(doubted_from_, timestamp);
  }
  return surplus;
}

// The latest stay, so that a row with a passing fault has some retries. One with a strike is about to be rejected.
RowIndexes UplinkScheduler::surplus_failed_rows() {
  RowQuota samples = RowQuota{kFailedRowsMax, bytes_max_}.half();
  RowIndexes surplus;
  for (size_t i = rows_.size(); i-- > 0;) {
    UplinkRow& row = rows_[i];
    if (!may_be_at_fault(row) || row.attempts.strikes > 0 || !(row.attempts.is_overtaken || is_stuck_)) continue;
    const bool is_first = samples.rows == kFailedRowsMax / 2;
    samples.use(row);
    row.attempts.is_sample = is_first || samples.any();
    if (row.attempts.is_sample) continue;
    surplus.push_back(i);
    deferral_.has_unproven_rows |= !row.attempts.is_overtaken;
  }
  is_stuck_ = false;
  return surplus;
}

UplinkRows UplinkScheduler::defer(const DeferralFacts& facts) {
  RowIndexes surplus = surplus_future_rows(facts);
  if (surplus.empty() && facts.is_room_awaited && is_full_of_failures()) surplus = surplus_failed_rows();
  if (surplus.empty()) return {};
  deferral_.is_skipped = false;  // the target accepts nothing, so the skip cannot tell which rows it covers
  if (!std::exchange(deferral_.is_active, true)) deferral_.retry_at = facts.now + kResumeAfterLeast;
  return remove(surplus);
}

Instant UplinkScheduler::resume_at(bool is_awaited) const {
  const auto is_sample = [](const UplinkRow& row) { return row.attempts.is_sample; };
  const bool is_promising = is_awaited || deferral_.has_accepted_sample ||
                            (deferral_.has_unproven_rows && is_overtaking_) || std::ranges::none_of(rows_, is_sample);
  return is_promising ? std::min(deferral_.earliest, deferral_.retry_at) : deferral_.retry_at;
}

void UplinkScheduler::note_resumed(Instant now) {
  deferral_.has_accepted_sample = deferral_.has_unproven_rows = false;
  deferral_.backoff = std::min(Duration{std::max(deferral_.backoff, kResumeAfterLeast).nanos * 2}, kResumeAfterMost);
  deferral_.earliest = now + kResumeAfterLeast;
  deferral_.retry_at = now + deferral_.backoff;
}

void UplinkScheduler::remember_rejected(const Outcome& outcome) {
  if (!deferral_.is_active) return;
  for (size_t i = 0; i < outcome.rows.size() && deferral_.rejected.size() < kRejectedHashesMax; ++i)
    if (outcome.fates[i] == RowFate::rejected) deferral_.rejected.insert(outcome.rows[i].hash);
}

UplinkScheduler::Outcome UplinkScheduler::skip(bool is_requested, Seconds wall) {
  if (is_requested && deferral_.is_active) {
    deferral_.is_skipped = true;
    resume_soon();
  }
  if (!is_requested && !deferral_.is_skipped && skipped_tables_.empty()) return {};
  RowIndexes skipped;
  for (size_t i = 0; i < rows_.size(); ++i) {
    const UplinkRow& row = rows_[i];
    if (!row.has_failed()) continue;
    if (is_requested && row.is_orphan()) skipped_tables_.insert(row.source->id);
    const bool fails_again =
        deferral_.is_skipped && (is_from_future(row, wall) || (may_be_at_fault(row) && row.attempts.is_overtaken));
    if (row.is_orphan() ? skipped_tables_.contains(row.source->id) : is_requested || fails_again) skipped.push_back(i);
  }
  Outcome outcome{remove(skipped), std::vector(skipped.size(), RowFate::rejected)};
  remember_rejected(outcome);
  return outcome;
}

}  // namespace ringlet
