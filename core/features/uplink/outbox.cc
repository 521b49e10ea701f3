// Batches rows, and moves them between the states that outbox.h describes.
#include "core/features/uplink/outbox.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/base/ascii.h"
#include "core/base/must.h"

namespace ringlet {
namespace {

using State = UplinkRow::State;

constexpr size_t kWindowBytesLeast = 64u << 10, kWindowBytesMost = 1u << 20;
constexpr size_t kWindowRowsLeast = 128, kWindowRowsMost = 2048;
constexpr size_t kFailedRowsMax = 256;
constexpr size_t kRetriedRowsMax = 32;  // while retries are in vain: the link may be metered
constexpr size_t kBatchStatementsLeast = 16;
constexpr uint8_t kStrikesMax = 2;
constexpr uint8_t kUnansweredMax = 3;  // connections that broke with only this row on them
constexpr size_t kEvidenceBytesMax = 64u << 10;
constexpr Duration kEvidenceAge =
    seconds(3600);  // an older row may have been deleted on the target, and its tombstone purged
constexpr Duration kBackoffLeast = seconds(1);

bool breaks_connections(const UplinkRow& row) { return row.unanswered >= kUnansweredMax; }

void append_row(const UplinkRow& row, Seconds wall, UplinkBatch& batch) {
  batch.table = row.table;
  batch.bytes += row.bytes;
  for (const cassandra::Statement& statement : row.statements) batch.statements.emplace_back(statement).renew(wall);
}

}  // namespace

Blame blame_for(const Error& rejection) {
  switch (rejection.code) {
    case Errc::config:
    case Errc::unauthorized:
      return Blame::table;
    case Errc::overloaded:
    case Errc::unavailable:
    case Errc::no_space:
    case Errc::unprepared:
      return Blame::target;
    case Errc::invalid:
    case Errc::syntax:
      break;
    default:
      return Blame::unknown;
  }
  // The protocol has one code for these and for bad values. One full node rejects only its own partitions, so accepted rows prove nothing.
  const std::string text = upper_case(rejection.detail);
  for (const char* words : {"DISK USAGE", "DISK_USAGE", "DISK IS FULL", "DISK SPACE", "CONSISTENCY"})
    if (text.contains(words)) return Blame::target;
  return Blame::row;
}

size_t UplinkRow::measure() const {
  size_t sum = 0;
  for (const cassandra::Statement& statement : statements) {
    sum += 32;  // its ID, and what surrounds it
    for (const std::optional<Bytes>& value : statement.values) sum += 4 + (value ? value->size() : 0);
  }
  return sum;
}

std::vector<bool> counted_among(const std::vector<const UplinkRow*>& rows) {
  std::set<BytesView> with_rows;
  for (const UplinkRow* row : rows)
    if (row->kind == RowChange::Kind::row) with_rows.insert(row->partition_key);
  std::vector<bool> counts;
  counts.reserve(rows.size());
  for (const UplinkRow* row : rows)
    counts.push_back(row->kind != RowChange::Kind::static_row || !with_rows.contains(row->partition_key));
  return counts;
}

void Outbox::Room::use(const UplinkRow& row) {
  rows -= std::min<size_t>(rows, 1);
  bytes -= std::min(bytes, row.bytes);
}

Outbox::Outbox(size_t tables) : window_bytes_(kWindowBytesLeast), backoff_(kBackoffLeast) { share_among(tables); }

void Outbox::share_among(size_t tables) {
  const bool is_unrestrained = rows_at_once_ >= rows_max_;
  rows_max_ = std::max(kWindowRowsLeast, kWindowRowsMost / tables);
  bytes_max_ = std::max(kWindowBytesLeast, kWindowBytesMost / tables);
  window_bytes_ = std::min(window_bytes_, bytes_max_);
  if (is_unrestrained) rows_at_once_ = rows_max_;
}

Outbox::Room Outbox::room() const {
  Room fresh{rows_max_, window_bytes_}, failed{kFailedRowsMax, bytes_max_};
  for (const UplinkRow& row : rows_) (row.state == State::failed ? failed : fresh).use(row);
  // A few rows that are larger than the whole window must not stop their table.
  constexpr size_t kAlwaysPassed = 2;
  return failed.any() || failed.rows + kAlwaysPassed >= kFailedRowsMax ? fresh : Room{};
}

void Outbox::add(UplinkRow row) {
  MUST(!row.statements.empty() && row.bytes > 0);
  rows_.push_back(std::move(row));
}

void Outbox::note_current_table(const Table* table) {
  for (UplinkRow& row : rows_) row.is_of_dropped_table = table == nullptr || row.table_id != table->id;
}

size_t Outbox::failed_rows() const {
  return static_cast<size_t>(std::ranges::count(rows_, State::failed, &UplinkRow::state));
}

const UplinkRow* Outbox::worst_row() const {
  const UplinkRow* worst = nullptr;
  for (const UplinkRow& row : rows_)
    if (row.state == State::failed && (worst == nullptr || row.failures > worst->failures)) worst = &row;
  return worst;
}

void Outbox::retry_now() {
  retry_at_ = {};
  backoff_ = kBackoffLeast;
}

Outbox::Selection Outbox::select(Instant now) const {
  Selection selection;
  if (now >= retry_at_) {
    std::multimap<uint32_t, size_t> failed;  // those with the fewest failures first, so that each has its turn
    for (size_t i = 0; i < rows_.size(); ++i)
      if (rows_[i].state == State::failed) failed.emplace(rows_[i].failures, i);
    if (!failed.empty() && breaks_connections(rows_[failed.begin()->second])) return {failed.begin()->second};
    const size_t most = is_recovering_ ? rows_at_once_ : std::min(rows_at_once_, kRetriedRowsMax);
    for (const auto& [failures, i] : failed)
      if (selection.size() < most && !breaks_connections(rows_[i])) selection.push_back(i);
  }
  for (size_t i = 0; i < rows_.size() && selection.size() < rows_at_once_; ++i)
    if (rows_[i].state != State::failed) selection.push_back(i);
  return selection;
}

Outbox::Exchange Outbox::prepare(const Selection& selection, Instant now, Seconds wall) const {
  Exchange exchange;
  const auto is_doubted = [this](size_t i) { return rows_[i].was_invalid; };
  if (accepted_ && now < accepted_at_ + kEvidenceAge && std::ranges::any_of(selection, is_doubted)) {
    append_row(*accepted_, wall, exchange.batches.emplace_back());
    exchange.rows.emplace_back();
  }
  std::map<BytesView, size_t> open;  // by partition, the batch that may take more
  for (const size_t i : selection) {
    const UplinkRow& row = rows_[i];
    size_t at = exchange.batches.size();
    if (row.state == State::fresh) {
      size_t& known = open.try_emplace(row.partition_key, at).first->second;
      if (known < at) {
        const UplinkBatch& batch = exchange.batches[known];
        if (batch.table != row.table || batch.bytes + row.bytes > kUplinkBatchBytesMax ||
            batch.statements.size() + row.statements.size() > batch_statements_)
          known = at;
      }
      at = known;
    }
    if (at == exchange.batches.size()) {
      exchange.batches.emplace_back();
      exchange.rows.emplace_back();
    }
    append_row(row, wall, exchange.batches[at]);
    exchange.rows[at].push_back(i);
  }
  return exchange;
}

struct Outbox::Tally {
  bool has_evidence = false;  // the target accepted values
  bool had_failed_rows = false, has_new_failure = false;
  bool has_retried = false, has_advanced = false;  // failed rows
  bool is_congested = false, is_clean = true, has_row_broken_link = false;
  Selection refused;
};

void Outbox::reject(const Selection& rows, const Error& error, Tally& tally) {
  const Blame blame = blame_for(error);
  tally.is_clean = false;
  tally.is_congested |= blame == Blame::target || error.code == Errc::timeout;
  if (blame == Blame::row && rows.size() > kBatchStatementsLeast)  // some targets limit the size of a batch
    batch_statements_ = std::min(batch_statements_, std::max(kBatchStatementsLeast, rows.size() / 2));
  for (const size_t i : rows) {
    UplinkRow& row = rows_[i];
    row.was_invalid = blame == Blame::row;
    row.waits_for_target = blame == Blame::target;
    if (rows.size() > 1 && blame != Blame::target) {
      row.state = State::suspect;
      continue;
    }
    tally.has_new_failure |= std::exchange(row.state, State::failed) != State::failed;
    row.why = error.detail;
    row.is_misfit = blame == Blame::table;
    row.unanswered = 0;
    ++row.failures;
    row.strikes = row.was_invalid && tally.has_evidence ? row.strikes + 1 : 0;
    tally.has_advanced |= row.strikes > 0;
    if (row.strikes == kStrikesMax) tally.refused.push_back(i);
  }
}

// One row may be what breaks the connection, so fewer and fewer are sent at a time.
void Outbox::note_unanswered(const Exchange& exchange, const Error& error, Tally& tally) {
  Selection unanswered;
  for (size_t b = 0; b < exchange.batches.size(); ++b)
    if (!exchange.batches[b].answer)
      unanswered.insert(unanswered.end(), exchange.rows[b].begin(), exchange.rows[b].end());
  tally.is_clean = false;
  if (unanswered.empty()) return;
  if (!breaks_connections(rows_[unanswered.front()])) {
    tally.is_congested = true;
    rows_at_once_ = std::max<size_t>(1, unanswered.size() / 2);
  }
  if (unanswered.size() > 1) return;
  UplinkRow& row = rows_[unanswered.front()];
  if (!breaks_connections(row)) ++row.unanswered;
  if (!breaks_connections(row)) return;
  tally.has_row_broken_link = true;
  row.state = State::failed;
  row.why = error.detail;
  row.was_invalid = row.is_misfit = row.waits_for_target = false;
  row.strikes = 0;
  ++row.failures;
}

Outbox::Outcome Outbox::settle(const Exchange& exchange, const Status& link, Instant now) {
  Outcome outcome;
  Tally tally{.had_failed_rows = failed_rows() > 0};
  Selection sent;
  const UplinkRow* evidence = nullptr;
  for (size_t b = 0; b < exchange.batches.size(); ++b) {
    const std::optional<Status>& answer = exchange.batches[b].answer;
    const bool is_accepted = answer && *answer;
    tally.has_evidence |= is_accepted && exchange.rows[b].empty();
    for (const size_t i : exchange.rows[b]) {
      UplinkRow& row = rows_[i];
      tally.has_retried |= row.state == State::failed;
      if (!is_accepted) continue;
      sent.push_back(i);
      row.is_below_horizon = row.times.has_values && row.times.newest < exchange.batches[b].acceptance.horizon;
      tally.has_advanced |= row.state == State::failed;
      tally.has_evidence |= row.times.has_values;  // a full target still accepts deletions
      if (row.times.has_values && row.bytes <= kEvidenceBytesMax) evidence = &row;
    }
  }
  if (evidence != nullptr) {
    accepted_ = *evidence;
    accepted_at_ = now;
  }
  for (size_t b = 0; b < exchange.batches.size(); ++b) {
    const std::optional<Status>& answer = exchange.batches[b].answer;
    if (!answer || *answer) continue;
    tally.has_new_failure |= exchange.rows[b].empty();
    if (exchange.rows[b].empty()) continue;
    const bool is_about_table = blame_for(answer->error()) == Blame::table;
    if (is_about_table && !rows_[exchange.rows[b].front()].is_of_dropped_table) {
      outcome.table_error = answer->error();
      continue;
    }
    outcome.has_misfits |= is_about_table;
    reject(exchange.rows[b], answer->error(), tally);
  }
  if (!link) note_unanswered(exchange, link.error(), tally);
  adapt(tally, now);
  is_passing_ = tally.has_evidence || (is_passing_ && tally.had_failed_rows && !tally.has_new_failure);
  for (const Selection& rows : exchange.rows)
    for (const size_t i : rows) rows_[i].failed_among_accepted = is_passing_;
  outcome.has_row_broken_link = tally.has_row_broken_link;

  const size_t accepted = sent.size();
  sent.insert(sent.end(), tally.refused.begin(), tally.refused.end());
  outcome.sent = take(sent);
  while (outcome.sent.size() > accepted) {
    outcome.refused.push_back(std::move(outcome.sent.back()));
    outcome.sent.pop_back();
  }
  return outcome;
}

void Outbox::adapt(const Tally& tally, Instant now) {
  if (tally.is_congested) window_bytes_ = std::max(kWindowBytesLeast, window_bytes_ / 2);
  if (tally.is_clean) {
    window_bytes_ = std::min(bytes_max_, window_bytes_ * 2);
    batch_statements_ = std::min(kUplinkBatchStatementsMax, batch_statements_ + 1);
  }
  if (!tally.is_congested) rows_at_once_ = std::min(rows_max_, rows_at_once_ * 2);
  if (tally.has_retried || tally.has_advanced) is_recovering_ = tally.has_advanced;
  if (tally.has_advanced || !tally.had_failed_rows) backoff_ = kBackoffLeast;
  if (tally.has_advanced && !tally.is_congested) {
    retry_at_ = now;
  } else if (tally.has_retried || !tally.had_failed_rows) {
    retry_at_ = now + backoff_;
    backoff_ = std::min(backoff_most_, Duration{backoff_.nanos * 2});
  }
}

std::vector<UplinkRow> Outbox::take(const Selection& selection) {
  std::vector<UplinkRow> taken;
  taken.reserve(selection.size());
  for (const size_t i : selection) {
    MUST(rows_[i].state != State::left);
    taken.push_back(std::exchange(rows_[i], UplinkRow{.state = State::left}));
  }
  if (!selection.empty()) std::erase_if(rows_, [](const UplinkRow& row) { return row.state == State::left; });
  if (rows_.empty()) rows_ = std::vector<UplinkRow>();  // releases the memory
  return taken;
}

}  // namespace ringlet
