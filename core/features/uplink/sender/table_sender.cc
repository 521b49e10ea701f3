// A turn does the first of these that is due: skipping rows, a step of the schema, or selecting rows for an exchange.
#include "core/features/uplink/sender/table_sender.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "core/base/numbers.h"
#include "core/base/planted.h"
#include "core/data/keys.h"
#include "core/data/value.h"
#include "core/env/run_on.h"
#include "core/features/uplink/messages.h"

namespace ringlet {
namespace {

constexpr int kPagesPerTurnMax = 16;
constexpr Duration kPollLeast = millis(250), kPollMost = seconds(30);
constexpr Duration kIdleIsFailing = seconds(120), kBackfillRetry = seconds(10);
constexpr size_t kPartitionTextMax = 200;

std::string retried_every(Duration pause) {
  const int64_t minutes = pause.nanos / seconds(60).nanos;
  return minutes == 1 ? "retried every minute" : "retried every " + std::to_string(minutes) + " minutes";
}

std::string partition_text(const UplinkRow& row) {
  const std::vector<BytesView> values = split_partition_key(*row.table, row.partition_key);
  std::string text;
  for (size_t i = 0; i < values.size(); ++i) {
    const Column& column = row.table->partition_key[i];
    const std::string value = to_literal(*column.type, values[i]);
    text += (i == 0 ? "" : " AND ") + column.name + " = " + (value.size() > kPartitionTextMax ? "..." : value);
  }
  return text;
}

}  // namespace

TableSender::TableSender(UplinkBacklog& backlog, TableBacklogRef table, UplinkConnection& connection)
    : backlog_(backlog),
      account_(backlog.account()),
      clock_(account_.here.env.clock),
      table_(std::move(table)),
      connection_(connection),
      is_site_(!account_.settings->site.empty() && connection.target().traits().stores_tags),
      replicas_(account_.here.self),
      reader_(*table_, replicas_, connection.is_stopped()),
      scheduler_(connection.retry_pause()),
      schema_(*table_, connection) {}

void TableSender::retry_now() {
  blocked_until_ = poll_at_ = segment_at_ = backfill_at_ = {};
  scheduler_.resume_soon();
  reader_.end_gathering();
  schema_.match_soon();
  schema_.check_soon();
  scheduler_.retry_now();
}

Task<Instant> TableSender::take_turn(bool may_open_segment) {
  const Instant now = clock_.now();
  selection_ = RowIndexes();
  settle({});
  if (auto skipped = scheduler_.skip(std::exchange(wants_skip_, false), to_seconds(clock_.wall()));
      !skipped.rows.empty()) {
    co_await finish(std::move(skipped));
    co_return now;
  }
  if (account_.settings->paused) co_return kNever;
  defer_rows();
  if (is_interval_over_ || account_.settings->every_seconds == 0) is_interval_over_ = !table_->queue.release(now);
  const Instant resume_at = resume_deferred_rows(), schema_at = co_await sync_schema();
  if (schema_at <= clock_.now()) co_return now;
  if (!table_->queue.has_due_rows() && !table_->backfill.has_work()) {
    MUST(scheduler_.rows().empty());  // the backlog owes every row that is in flight
    blocked_ = {};
    has_outdated_rows_ = false;
    co_return std::min(resume_at, schema_at);
  }
  const Instant send_at = co_await select(may_open_segment);
  co_return std::min({resume_at, schema_at, send_at});
}

// --- rows that would hold up others -------------------------------------------------------------------------------------

void TableSender::defer_rows() {
  if (!failing_) return;
  UplinkRows rows = scheduler_.defer({clock_.now(), to_seconds(clock_.wall()),
                                      account_.here.shard.timestamps.is_clock_trusted(), reader_.has_unread_rows()});
  if (rows.empty()) return;
  deferred_since_ = std::min(deferred_since_, expected_since(rows));
  reader_.defer(std::move(rows));
  settle({});
}

// A scan that only waits for failing rows starts again in the same way, together with the ranges behind it. Returns when to call again.
Instant TableSender::resume_deferred_rows() {
  const Instant now = clock_.now();
  const UplinkRows& rows = scheduler_.rows();
  const auto holds_scan = [](const UplinkRow& row) {
    return row.place.tier == UplinkRow::Place::Tier::table && row.attempts.is_overtaken;
  };
  if (!reader_.has_deferred() && !(reader_.is_scan_awaited() && std::ranges::any_of(rows, holds_scan))) {
    deferred_since_ = kNever;
    const auto is_due = [](const auto& one) { return one.second.has_spilled && !one.second.is_held(); };
    if (!table_->backfill.has_work() && std::ranges::none_of(table_->queue.segments(), is_due))
      scheduler_.end_deferral();
    return kNever;
  }
  if (reader_.is_midway() || connection_.is_failing() || blocked_) return kNever;
  if (const Instant at = scheduler_.resume_at(reader_.is_scan_awaited()); at > now) return at;
  scheduler_.note_resumed(now);
  if (table_->is_idle()) table_->note_progress();
  reader_.resume_deferred(std::min(std::exchange(deferred_since_, kNever), expected_since(rows)));
  rewind(reader_.withheld());
  return now;
}

// --- the schema ---------------------------------------------------------------------------------------------------------

bool TableSender::has_schema_step() {
  return clock_.now() >= std::min(schema_.match_at(), schema_.check_at()) || schema_.has_new_orphans();
}

// Takes one step if one is due. Returns when to call again.
Task<Instant> TableSender::sync_schema() {
  const Instant now = clock_.now();
  follow_missing_columns();
  if (now >= schema_.match_at()) {
    if (!co_await schema_.match_columns()) co_return now;
    follow_missing_columns();
    has_outdated_rows_ |= blocked_ || !scheduler_.rows().empty() || table_->is_reading();
  } else if (schema_.has_new_orphans() && now >= connection_.ready_at()) {
    if (co_await schema_.match_orphans(scheduler_.rows())) scheduler_.retry_now();
  } else if (has_outdated_rows_ && blocked_) {
    rewind(reader_.withheld());  // they may name a column that was added, dropped or renamed since
  } else if (now >= schema_.check_at()) {
    co_await schema_.check();
  } else {
    co_return std::min(schema_.match_at(), schema_.check_at());
  }
  co_return now;
}

// Before format version 3 no range can be stored, so rows wait whole for their columns.
void TableSender::follow_missing_columns() {
  const std::vector<std::string>& missing = table_->backfill.stored().missing_columns;
  if (reader_.withheld() == missing || !account_.can_backfill()) return;
  schema_.check_soon();
  rewind(missing);
}

void TableSender::rewind(std::vector<std::string> withheld) {
  scheduler_.remove(scheduler_.all());
  reader_.rewind(std::move(withheld));
  has_outdated_rows_ = false;
  blocked_ = {};
  blocked_until_ = {};
}

void TableSender::block(const std::string& why) {
  const Duration pause = connection_.retry_pause();
  blocked_until_ = clock_.now() + pause;
  if (blocked_.set(why, clock_))
    account_.warn(" cannot send " + table_->wanted().name() + ": " + why + ". It is " + retried_every(pause));
}

// --- from the backlog ---------------------------------------------------------------------------------------------------

// A node that cannot send still reads in a ring, because the other replicas may have receipts for its rows.
Task<Instant> TableSender::select(bool may_open_segment) {
  const Instant now = clock_.now(), send_at = std::max(connection_.ready_at(), blocked_until_);
  const bool can_send = now >= send_at;
  const PlacementRef placement = table_->placement();
  if (!can_send && !placement) co_return send_at;
  if (placement && now >= poll_at_) {
    RowIndexes unsendable = can_send ? RowIndexes{} : scheduler_.all();
    co_await ask_peers(placement, std::move(unsendable));
    if (is_stopped()) co_return now;
  }
  const Instant flush_at = can_send && !connection_.is_failing() && !blocked_ ? backlog_.flush_spilled(table_) : kNever;
  const bool has_read = co_await fill(placement, may_open_segment);
  // A page ends with its file, and a request may take long, so it gets the following files too.
  bool has_more = has_read && can_send;
  for (int page = 1; has_more && page < kPagesPerTurnMax && scheduler_.room().any() && reader_.has_unread_rows();
       ++page)
    has_more = co_await fill(placement, may_open_segment);
  if (is_stopped()) co_return now;
  const bool can_fill_up = account_.settings->every_seconds > 0 && table_->is_reading() && scheduler_.room().any();
  RowIndexes selection = can_send ? scheduler_.due(now) : RowIndexes{};
  if (has_read && (can_fill_up || selection.empty())) co_return now;
  if (selection.empty()) {
    const Instant due = can_send && now >= blocked_until_ ? scheduler_.retry_at() : std::max(send_at, blocked_until_);
    const auto if_later = [now](Instant at) { return at > now ? at : kNever; };
    co_return std::min(
        {due, flush_at, if_later(backfill_at_), if_later(reader_.gathers_until()), placement ? poll_at_ : kNever});
  }
  if (placement) {
    std::set<uint64_t> asked;
    for (const size_t i : selection) asked.insert(scheduler_.rows()[i].hash);
    co_await ask_peers(placement, std::move(selection));
    selection = scheduler_.due(now);
    std::erase_if(selection, [&](size_t i) { return !asked.contains(scheduler_.rows()[i].hash); });
  }
  selection_ = std::move(selection);
  co_return now;
}

// Reads a page from each tier. Returns whether it has made progress.
Task<bool> TableSender::fill(PlacementRef placement, bool may_open_segment) {
  RowPage page{scheduler_.room(), placement, !placement && connection_.target().traits().keeps_last_arrival};
  if (const Status read = reader_.read_buffer(page); !read) block(read.error().detail);
  bool has_read = admit(page);

  if (table_->backfill.has_work() && clock_.now() >= backfill_at_) {
    reader_.plan_backfill(placement.get(), is_failing());
    settle({});
    page.room = scheduler_.room();
    const Status read = co_await reader_.read_backfill(page);
    if (is_stopped()) co_return false;
    if (page.has_advanced) unreadable_ = {};
    if (!read) {
      unreadable_.set(read.error().detail, clock_);
      backfill_at_ = clock_.now() + kBackfillRetry;
    }
    has_read |= admit(page);
  }

  if (!may_open_segment || clock_.now() < (placement ? segment_at_ : blocked_until_)) co_return has_read;
  const Status read = co_await reader_.read_segment(page);
  if (is_stopped()) co_return false;
  if (!read) {
    block(read.error().detail);
    segment_at_ = blocked_until_;
  }
  co_return admit(page) || has_read;
}

// Empties the page for the next read, and returns whether it had made progress.
bool TableSender::admit(RowPage& page) {
  MUST(page.has_advanced || page.rows.empty());
  if (page.has_advanced) {
    if (page.rows.empty()) table_->note_progress();
    UplinkRows empty;
    for (UplinkRow& row : std::exchange(page.rows, {})) {
      if (row.writes == 0 || scheduler_.has_rejected(row))
        empty.push_back(std::move(row));
      else
        scheduler_.add(std::move(row));
    }
    settle(empty);
  }
  page.room = scheduler_.room();
  return std::exchange(page.has_advanced, false);
}

// REQUIRES: every other row that was read is in the scheduler.
void TableSender::settle(const UplinkRows& rows) {
  MUST(!is_stopped() && finishing_since_ == kNever);
  table_->settle(rows, is_site_);
  scheduler_.remove(reader_.advance(scheduler_.rows()));
  if (scheduler_.failed_rows() > 0) {
    if (!failing_ && clock_.now() < lapsed_until_) failing_ = lapsed_;
    failing_.set("rows fail", clock_);
  } else if (failing_) {
    lapsed_ = std::exchange(failing_, {});
    lapsed_until_ = clock_.now() + connection_.retry_pause();
  }
}

// --- to the target ------------------------------------------------------------------------------------------------------

// Settles the selected rows that some node has a receipt for.
Task<void> TableSender::ask_peers(PlacementRef placement, RowIndexes selection) {
  UplinkShard& here = account_.here;
  UplinkQuestion question{.uplink = account_.settings->id, .table = table_->wanted().name()};
  for (const size_t i : selection) {
    const UplinkRow& row = scheduler_.rows()[i];
    question.receipts.hashes.push_back(row.hash);
    question.receipts.bounds.add(row.token, row.times.newest);
    question.receipts.is_deep |= row.place.tier != UplinkRow::Place::Tier::buffer;
  }
  const Instant asked = clock_.now();
  std::vector<NodeId> nodes;
  for (const RingNode& node : placement->ring().nodes())
    if (node.id != here.self && may_have_backlog(node) && replicas_.is_worth_asking(node.id, asked))
      nodes.push_back(node.id);
  std::vector<bool> found = co_await account_.shared->receipts.find(question.receipts, here.self);
  const auto answers = co_await ask_about_uplink(here.env, nodes, encode_uplink_question(question));
  if (is_stopped()) co_return;

  bool have_peers_advanced = false;
  for (size_t n = 0; n < nodes.size(); ++n) {
    const std::optional<UplinkAnswer>& answer = answers[n];
    if (!answer) {
      replicas_.missed(nodes[n], clock_.now());
      continue;
    }
    have_peers_advanced |= replicas_.heard(nodes[n], answer->status, asked, is_failing());
    if (answer->found.size() != found.size()) continue;
    for (size_t i = 0; i < found.size(); ++i) found[i] = found[i] || answer->found[i];
  }
  RowIndexes confirmed;
  for (size_t i = 0; i < found.size(); ++i) {
    const UplinkRow& row = scheduler_.rows()[selection[i]];
    if (found[i] || (PLANTED(uplink_trusts_first_replica) && replicas_.sender_of(*placement, row.token)))
      confirmed.push_back(selection[i]);
  }
  settle(scheduler_.remove(confirmed));
  if (!confirmed.empty()) lapsed_until_ = {};
  if (const ReplicaStatus own = replica_status();
      have_peers_advanced && own.buffer_age == Duration{} && own.spilled.rows == 0 && !own.is_copying)
    table_->note_progress();  // waiting for a peer that works is no stall
  const Duration pause = std::clamp(Duration{table_->since_progress().nanos / 4}, kPollLeast, kPollMost);
  poll_at_ = confirmed.empty() || !is_failing() ? clock_.now() + pause : clock_.now();
}

// A blocked table may keep its rows for long. They count half, so that the others still get some of the window, and at most two are in use.
RowQuota TableSender::window_use() const { return blocked_ ? scheduler_.fresh().half() : scheduler_.fresh(); }

RowQuota TableSender::selected() const {
  RowQuota size{selection_.size(), 0};
  for (const size_t i : selection_) size.bytes += scheduler_.rows()[i].bytes;
  return size;
}

bool TableSender::needs_own_request() const {
  return scheduler_.needs_own_request(selection_, connection_.target().traits());
}

Task<TableSender::Exchange> TableSender::begin_exchange() {
  MUST(!selection_.empty());
  Exchange exchange{scheduler_.prepare(std::exchange(selection_, {}), connection_.target().traits(), clock_.now())};
  if (is_site_) co_await omit_known_tags(exchange);  // elsewhere, another writer's older value would win
  co_return exchange;
}

Task<TableSender::Evidence> TableSender::end_exchange(Exchange exchange, Status link, bool is_shared) {
  std::vector<RowBatch>& batches = exchange.rows.batches;
  const bool has_answers = std::ranges::any_of(batches, [](const RowBatch& one) { return one.answer.has_value(); });
  for (const RowBatch& batch : batches) account_.note_serial(batch.acceptance);
  connection_.known_tags().follow(batches, std::move(exchange.tags));
  UplinkScheduler::Outcome outcome = scheduler_.settle(
      exchange.rows, {std::move(link), clock_.now(), to_seconds(clock_.wall()), table_->definition(), is_shared});
  const Evidence evidence{outcome.has_accepted, outcome.has_row_broken_link};
  if (outcome.has_orphans) schema_.note_orphans();
  if (outcome.has_accepted) table_->set_accepted(true);
  if (outcome.table_error) {
    block(outcome.table_error->detail);
    schema_.match_soon();  // the target may have lost a column
  } else if (has_answers) {
    blocked_ = {};
  }
  co_await finish(std::move(outcome));
  co_return evidence;
}

// A partition that cannot be read is sent as it is, and its tags stay unknown. So is one whose tags from the future may have made it fail.
Task<void> TableSender::omit_known_tags(Exchange& exchange) {
  const UplinkTarget& target = connection_.target();
  const KnownTags::Link link{target.connections(), target.traits().derives_tags, table_->placement() != nullptr};
  KnownTags& known = connection_.known_tags();
  exchange.tags = known.omit(exchange.rows, scheduler_.rows(), link, clock_.now());
  for (const KnownTags::Change& change : exchange.tags.changes)
    if (std::optional<TargetRow> current = co_await reader_.read_static_row(*change.oldest);
        current && (change.oldest->attempts.state == UplinkRow::Attempts::State::fresh ||
                    !is_from_future(*current, to_seconds(clock_.wall()))))
      known.add_current(change, *std::move(current), exchange.rows.batches[change.batch], exchange.tags);
}

Task<void> TableSender::finish(UplinkScheduler::Outcome outcome) {
  Env& env = account_.here.env;
  const bool needs_receipts = table_->placement() != nullptr;
  std::vector<uint64_t> receipts;
  ReceiptBounds bounds;
  std::vector<std::string> rejected;
  for (const UplinkRow& row : outcome.rows) {
    finishing_since_ = std::min(finishing_since_, row.place.arrived);
    if (needs_receipts) receipts.push_back(row.hash);
    bounds.add(row.token, row.times.newest);
  }
  for (size_t i = 0; i < outcome.rows.size(); ++i) {
    if (outcome.fates[i] != RowFate::rejected) continue;
    const UplinkRow& row = outcome.rows[i];
    rejected.push_back(connection_.target().describe(row, to_seconds(clock_.wall()), row.attempts.why));
    co_await Executor::current()->yield_if_due();
  }
  const auto keep = [&] { return keep_refused(env.disk, account_.shared->store, account_.here.shard.id, rejected); };
  if (!rejected.empty() && !is_stopped()) std::ignore = co_await run_on(env.background, keep);
  if (is_stopped()) co_return;
  account_.count(outcome.rows, outcome.fates);
  account_.progress.unsent_deletions += outcome.unsent_deletions;
  co_await account_.shared->receipts.add(std::move(receipts), bounds);
  finishing_since_ = kNever;
  if (!is_stopped()) settle(outcome.rows);
  if (!outcome.rows.empty()) lapsed_until_ = {};
}

// --- status -------------------------------------------------------------------------------------------------------------

bool TableSender::needs_open_segment() const {
  return table_->is_reading() && !blocked_ && (scheduler_.room().any() || scheduler_.failed_rows() == 0);
}

bool TableSender::is_failing() const {
  return connection_.is_failing() || blocked_ || (scheduler_.failed_rows() > 0 && !scheduler_.is_overtaking());
}

ReplicaStatus TableSender::replica_status() const {
  const Instant now = clock_.now();
  ReplicaStatus status = table_->replica_status(reader_.has_sent_own_backfill() || unreadable_);
  status.is_failing =
      is_failing() ||
      (!table_->is_idle() && table_->since_progress().nanos - account_.interval().nanos > kIdleIsFailing.nanos);
  // An overtaken row is left to the other replicas, too, or it would hold up all of their rows.
  Instant oldest = std::min(now, finishing_since_);
  for (const UplinkRow& row : scheduler_.rows())
    if (!row.attempts.is_overtaken) oldest = std::min(oldest, row.place.arrived);
  const PlacementRef placement = table_->placement();
  for (const auto& [number, write] : table_->queue.buffer()) {
    if (write.arrived >= oldest) break;
    if (!write.is_taken && !(placement && replicas_.sender_of(*placement, write.token))) oldest = write.arrived;
  }
  for (const auto& [number, segment] : table_->queue.segments()) oldest = std::min(oldest, segment.held_since);
  status.buffer_age = now - oldest;
  return status;
}

// Rows that wait for the target count. Those that fail by their own fault do not, because they may never arrive.
Instant TableSender::expected_since(const UplinkRows& rows) const {
  Instant oldest = kNever;
  const Seconds wall = to_seconds(clock_.wall());
  for (const UplinkRow& row : rows) {
    const Blame blame = row.attempts.blame;
    const bool is_at_fault =
        row.has_failed() && (blame == Blame::unknown ? row.attempts.is_overtaken : blame != Blame::target);
    if (row.origin == RowOrigin::written && !is_at_fault && !is_from_future(row, wall))
      oldest = std::min(oldest, reader_.arrival_of(row));
  }
  return oldest;
}

Instant TableSender::undelivered_since() const {
  if (blocked_) return kNever;
  return std::min({reader_.unread_since(!unreadable_), expected_since(scheduler_.rows()), deferred_since_});
}

void TableSender::add_to(UplinkReport& report) const {
  const auto about = [this](const UplinkProblem& problem, const std::string& text, bool needs_operator) {
    return problem.report(table_->wanted().name() + ": " + text, needs_operator, clock_.now());
  };
  std::vector<const UplinkRow*> failed;
  for (const UplinkRow& row : scheduler_.rows())
    if (row.has_failed()) failed.push_back(&row);
  const auto failing_rows =
      static_cast<size_t>(std::ranges::count(counted_among(failed), true)) + reader_.deferred_rows();
  report.failing_rows += failing_rows;
  for (const UplinkRow* row : failed)
    report.has_suspect_rows |= row->attempts.blame != Blame::target && row->attempts.blame != Blame::replicas;
  report.is_checked = report.is_checked && schema_.is_checked();
  if (unreadable_ && table_->backfill.has_work())
    report.add(about(unreadable_, "its rows cannot be read: " + unreadable_.why, false));
  if (connection_.is_failing()) return;  // the rest may be out of date

  if (const UplinkProblem& of_table = !blocked_ && !schema_.is_checked() ? schema_.mismatch() : blocked_) {
    const std::string& why = schema_.create_refusal().empty() ? of_table.why : schema_.create_refusal();
    report.add(about(of_table, why + " (" + retried_every(connection_.retry_pause()) + ")", true));
  } else if (const auto orphan = std::ranges::find_if(failed, &UplinkRow::is_orphan);
             orphan != failed.end() && failing_) {
    const std::string& advice = schema_.orphan_advice();
    report.add(about(failing_, describe_orphans(advice.empty() ? (*orphan)->attempts.why : advice), true));
  } else if (const UplinkRow* row = scheduler_.worst_row(); row != nullptr && failing_) {
    if (row->attempts.blame == Blame::replicas)
      return report.add(
          about(failing_, "this node holds back " + counted(failing_rows, "row") + ": " + row->attempts.why, false));
    const std::string target = scheduler_.is_overtaking() ? "the target accepts other rows but" : "the target";
    UplinkReport more = about(
        failing_, target + " rejects " + counted(failing_rows, "row") + ", which will be retried: " + row->attempts.why,
        false);
    more.failing_row = partition_text(*row);
    report.add(more);
  } else if (clock_.now() < lapsed_until_ && !table_->is_idle()) {
    report.add(about(lapsed_, "the last rows failed, and none has been delivered since", false));
  }
}

void TableSender::describe_failing_rows(std::string& text) const {
  for (const UplinkRow& row : scheduler_.rows())
    if (row.has_failed() && text.size() + row.bytes < kUplinkRefusedBytesMax)
      text += connection_.target().describe(row, to_seconds(clock_.wall()), "still retried: " + row.attempts.why);
}

}  // namespace ringlet
