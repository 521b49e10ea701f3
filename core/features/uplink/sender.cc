// The sender's loop, and its exchanges with the target and the other nodes.
#include "core/features/uplink/sender.h"

#include <algorithm>
#include <numeric>
#include <set>

#include "core/base/numbers.h"
#include "core/base/planted.h"
#include "core/data/keys.h"
#include "core/data/value.h"
#include "core/env/run_on.h"
#include "core/features/uplink/messages.h"
#include "core/features/uplink/target_columns.h"

namespace ringlet {
namespace {

constexpr Duration kDialAfterLeast = seconds(1), kDialAfterMost = seconds(60);
constexpr Duration kAnswerWithin = seconds(20);
constexpr int64_t kBytesPerSecondLeast = 8u << 10;  // on the worst link that still counts as one
constexpr Duration kLoginAfterLeast = seconds(600), kLoginAfterMost = seconds(3600);
constexpr Duration kPollLeast = millis(250), kPollMost = seconds(30);
constexpr Duration kIdleIsFailing = seconds(120);
constexpr size_t kPartitionTextMax = 200;

Outbox::Selection all_rows_of(const Outbox& outbox) {
  Outbox::Selection all(outbox.rows().size());
  std::iota(all.begin(), all.end(), size_t{0});
  return all;
}

size_t failing_rows_of(const Outbox& outbox) {
  std::vector<const UplinkRow*> failed;
  for (const UplinkRow& row : outbox.rows())
    if (row.state == UplinkRow::State::failed) failed.push_back(&row);
  return static_cast<size_t>(std::ranges::count(counted_among(failed), true));
}

// The reason comes from the target, and must stay inside the comment.
std::string as_statements(const UplinkRow& row, const char* remark) {
  std::string why = row.why, text;
  std::ranges::replace_if(why, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  for (const cassandra::Statement& statement : row.statements)
    text += to_text(statement, row.table) + ";  -- " + remark + why + "\n";
  return text;
}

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

bool UplinkSender::Trouble::set(std::string text, const Clock& clock) {
  if (why.empty()) {
    since = clock.now();
    since_wall = clock.wall();
  }
  const bool is_news = why != text;
  why = std::move(text);
  return is_news;
}

UplinkSender::UplinkSender(std::shared_ptr<UplinkBacklog> backlog, std::unique_ptr<UplinkTarget> target)
    : backlog_(std::move(backlog)),
      target_(std::move(target)),
      backoff_(kDialAfterLeast),
      rng_(backlog_->here().env.rng.stream("uplink " + settings().name)) {
  follow_tables();
  round_at_ = next_round(clock().now());
  backlog_->on_work([this] { wake(); });
}

void UplinkSender::wake() {
  is_woken_ = true;
  if (woken_.has_waiters()) woken_.notify_all();
}

void UplinkSender::stop() {
  if (std::exchange(is_stopping_, true)) return;
  count_wire_bytes();
  backlog_->on_work({});
  target_->stop();
  stopped_.notify_all();
  wake();
}

void UplinkSender::retry_now() {
  if (round_at_ != kNever) round_at_ = std::min(round_at_, last_round_ + seconds(1));
  dial_at_ = {};
  for (const auto& lane : lanes_) {
    lane->blocked_until = lane->check_at = lane->poll_at = lane->read_at = lane->pass_at = {};
    lane->match_at = {};
    lane->outbox.retry_now();
  }
  wake();
}

void UplinkSender::skip_failing_rows() {
  for (const auto& lane : lanes_) lane->wants_skip = true;
  wake();
}

// --- the loop ---------------------------------------------------------------------------------------------------------

Task<void> UplinkSender::run() {
  while (!is_stopping_) {
    is_woken_ = false;
    follow_tables();
    follow_rounds();
    const Instant due = co_await step(), next = std::min(due, round_at_);
    if (!is_stopping_ && settings().has_fleet_options()) count_wire_bytes();
    if (is_woken_ || next <= clock().now())
      co_await Executor::current()->yield();
    else
      co_await woken_.wait_until(next);
  }
}

// Gives each table one turn, and returns when there is more to do. A table that breaks the connection is the last one the next time.
Task<Instant> UplinkSender::step() {
  Instant next = kNever;
  for (size_t i = 0; i < lanes_.size() && !is_stopping_; ++i) {
    const Instant dial_at = dial_at_;
    turn_ = (turn_ + 1) % lanes_.size();
    const Instant due = co_await serve(*lanes_[turn_]);
    next = std::min(next, due);
    if (dial_at_ != dial_at) co_return clock().now();
  }
  if (link_.why.empty() || is_stopping_ || settings().paused) co_return next;
  if (clock().now() < dial_at_ || next <= clock().now()) co_return std::min(next, dial_at_);
  if (co_await connect()) link_ = {};  // nothing was due, so only the connection can show that the trouble is over
  co_return clock().now();
}

Task<Instant> UplinkSender::serve(Lane& lane) {
  const Instant now = clock().now();
  follow_outbox(lane);
  if (Outbox::Outcome skipped{.refused = take_skipped(lane)}; !skipped.refused.empty()) {
    co_await finish(lane, std::move(skipped));
    co_return now;
  }
  if (settings().paused) co_return kNever;
  prepare_turn(lane);
  if (is_checked(lane)) lane.mismatch = {};
  follow_missing_columns(lane);
  const Instant match_at = std::max(dial_at_, match_due_at(lane));
  if (now >= match_at) {
    co_await match_columns(lane);
    co_return now;
  }
  if (lane.wants_misfit_match && now >= dial_at_) {
    co_await match_misfits(lane);
    co_return now;
  }
  // Such rows may name a column that was added, dropped or renamed since, and the target may never take them as they are.
  if (lane.has_outdated_rows && !lane.blocked.why.empty()) retake_rows(lane);
  const Instant check_at = std::min(match_at, is_checked(lane) ? kNever : std::max(dial_at_, lane.check_at));
  if (now >= check_at) {
    co_await check(lane);
    co_return now;
  }
  if (!lane.of->lane.has_due_rows() && !lane.of->periods.has_work()) {
    lane.blocked = {};
    lane.has_outdated_rows = false;
    co_return check_at;
  }

  const Instant send_at = std::max(dial_at_, lane.blocked_until);
  const bool can_send = now >= send_at;
  const PlacementRef placement = backlog_->placement_of(*lane.of);
  if (!can_send && !placement) co_return std::min(send_at, check_at);
  if (placement && now >= lane.poll_at) {
    Outbox::Selection unsendable = can_send ? Outbox::Selection{} : all_rows_of(lane.outbox);
    co_await ask_peers(lane, placement, std::move(unsendable));
    if (is_stopping_) co_return now;
  }
  const Instant cover_at =
      can_send && link_.why.empty() && lane.blocked.why.empty() ? backlog_->cover(lane.of) : kNever;
  take_near(lane, placement.get());
  bool has_read = co_await resend(lane, placement);
  if (is_stopping_) co_return now;
  has_read |= co_await read_file(lane, placement);
  if (is_stopping_) co_return now;
  if (settings().every_seconds > 0 && has_read && backlog_->reading().table == lane.of && lane.outbox.room().any())
    co_return now;  // a full exchange costs fewer bytes

  Outbox::Selection selection = can_send ? lane.outbox.select(now) : Outbox::Selection{};
  if (selection.empty() && has_read) co_return now;
  if (selection.empty()) {
    const Instant due =
        can_send && now >= lane.blocked_until ? lane.outbox.retry_at() : std::max(send_at, lane.blocked_until);
    const Instant pass_at = lane.pass_at > now ? lane.pass_at : kNever;
    co_return std::min({due, check_at, cover_at, pass_at, placement ? lane.poll_at : kNever});
  }
  if (placement) {
    std::set<uint64_t> asked;
    for (const size_t i : selection) asked.insert(lane.outbox.rows()[i].hash);
    co_await ask_peers(lane, placement, std::move(selection));
    selection = lane.outbox.select(now);
    std::erase_if(selection, [&](size_t i) { return !asked.contains(lane.outbox.rows()[i].hash); });
  }
  if (!is_stopping_ && !selection.empty()) co_await deliver(lane, std::move(selection));
  co_return now;
}

// One `skip` covers all misfits of a dropped table, since the outbox holds only the first of them.
std::vector<UplinkRow> UplinkSender::take_skipped(Lane& lane) {
  const bool skips_all = std::exchange(lane.wants_skip, false);
  if (!skips_all && lane.skipped.empty()) return {};
  Outbox::Selection skipped;
  for (size_t i = 0; i < lane.outbox.rows().size(); ++i) {
    const UplinkRow& row = lane.outbox.rows()[i];
    if (row.state != UplinkRow::State::failed) continue;
    if (skips_all && row.is_misfit) lane.skipped.insert(row.table_id);
    if (skips_all || (row.is_misfit && lane.skipped.contains(row.table_id))) skipped.push_back(i);
  }
  return lane.outbox.take(skipped);
}

// --- the target -------------------------------------------------------------------------------------------------------

Task<bool> UplinkSender::connect() {
  if (!is_within_budget()) co_return false;
  const Status connected = co_await target_->connect();
  if (!connected) note_link_failure(connected.error());
  if (connected) login_backoff_ = {};
  co_return connected.has_value() && !is_stopping_;
}

void UplinkSender::note_link_failure(const Error& error) {
  link_.set(error.detail, clock());
  Duration pause = backoff_;
  if (error.code == Errc::bad_credentials && !is_stopping_ && !settings().site.empty())
    pause = login_backoff_ = std::clamp(Duration{login_backoff_.nanos * 2}, kLoginAfterLeast, kLoginAfterMost);
  dial_at_ =
      clock().now() + pause + Duration{static_cast<int64_t>(rng_->below(static_cast<uint64_t>(pause.nanos / 2)))};
  backoff_ = std::min(kDialAfterMost, Duration{backoff_.nanos * 2});
}

// Shard 0 checks for all shards.
bool UplinkSender::is_checked(const Lane& lane) const {
  return backlog_->here().shard.id.raw != 0 || backlog_->is_accepted(*lane.of);
}

// A table that differs is not blocked: rows that use only the columns it has are accepted.
Task<void> UplinkSender::check(Lane& lane) {
  if (!co_await connect()) co_return;
  Status fits;
  if (const TableRef table = backlog_->definition_of(*lane.of)) {
    const auto teller = RouteTeller::make(table, lane.of->wanted.route, lane.of->periods.stored().missing_columns);
    if (teller)
      fits = co_await target_->check(teller->table_there());
    else
      fits = fail(Errc::config, teller.error().detail);
  }
  if (is_stopping_) co_return;
  if (!fits && fits.error().code != Errc::not_found && blame_for(fits.error()) != Blame::table) {
    note_link_failure(fits.error());
    co_return;
  }
  link_ = {};
  backoff_ = kDialAfterLeast;
  if (fits) backlog_->set_accepted(*lane.of, true);
  lane.check_at = clock().now() + retry_pause();
  if (!fits) lane.mismatch.set(fits.error().detail, clock());
}

void UplinkSender::block(Lane& lane, const std::string& why) {
  lane.blocked_until = clock().now() + retry_pause();
  if (lane.blocked.set(why, clock()))
    backlog_->here().env.log.warning("uplink", settings().name + " cannot send " + lane.of->wanted.name() + ": " + why +
                                                   ". It is " + retried_every(retry_pause()));
}

Task<void> UplinkSender::deliver(Lane& lane, Outbox::Selection selection) {
  if (!co_await connect()) co_return;
  const Instant began = clock().now();
  Outbox::Exchange exchange = lane.outbox.prepare(selection, began, to_seconds(clock().wall()));
  // Without a site's name, others may write the same partition, and their older value would win over an omitted write.
  if (!settings().site.empty()) co_await omit_known_tags(lane, exchange);
  if (is_stopping_) co_return;
  int64_t bytes = 0;
  for (const UplinkBatch& batch : exchange.batches) bytes += static_cast<int64_t>(batch.bytes);
  Status link =
      co_await target_->send(exchange.batches, clock().now() + kAnswerWithin + seconds(bytes / kBytesPerSecondLeast));
  if (is_stopping_) co_return;
  uint64_t answered_bytes = 0;
  for (const UplinkBatch& batch : exchange.batches) answered_bytes += batch.answer ? batch.bytes : 0;
  if (answered_bytes == 0 && link) link = fail(Errc::io, "the target answered none of the requests");

  for (const UplinkBatch& batch : exchange.batches) backlog_->note_serial(batch.acceptance);
  known_tags_.follow(exchange.batches);
  lane.outbox.note_current_table(backlog_->definition_of(*lane.of).get());
  Outbox::Outcome outcome = lane.outbox.settle(exchange, link, clock().now());
  lane.wants_misfit_match |= outcome.has_misfits;
  // Such a row has its own backoff. If the link had one, too, the row would always be due first and no other would be sent.
  if (answered_bytes > 0 || outcome.has_row_broken_link) {
    link_ = {};
    backoff_ = kDialAfterLeast;
  }
  if (!link && !outcome.has_row_broken_link) note_link_failure(link.error());
  if (!outcome.sent.empty()) backlog_->set_accepted(*lane.of, true);
  if (outcome.table_error) {
    block(lane, outcome.table_error->detail);
    lane.match_at = {};  // the target may have lost a column
  } else if (answered_bytes > 0) {
    lane.blocked = {};
  }
  co_await finish(lane, std::move(outcome));
  if (const uint64_t rate = settings().bytes_per_second; rate > 0 && !is_stopping_)
    co_await stopped_.wait_until(
        began + millis(static_cast<int64_t>(uint64_t{1000} * backlog_->here().shard_count * answered_bytes / rate)));
}

// The receipts come first: a peer that sees this node idle takes a row without a receipt for one that this node never had.
Task<void> UplinkSender::finish(Lane& lane, Outbox::Outcome outcome) {
  std::vector<uint64_t> receipts;
  ReceiptBounds bounds;
  if (backlog_->placement_of(*lane.of))
    for (const std::vector<UplinkRow>* rows : {&outcome.sent, &outcome.refused})
      for (const UplinkRow& row : *rows) {
        receipts.push_back(row.hash);
        bounds.add(row.token, row.times.newest);
        if (row.change != 0) finishing_since_ = std::min(finishing_since_, row.arrived);
      }
  if (!outcome.refused.empty()) co_await set_aside(outcome.refused);
  if (is_stopping_) co_return;
  const Seconds now = to_seconds(clock().wall());
  for (const UplinkRow& row : outcome.sent) {
    if (row.is_below_horizon && row.counts && row.times.expires > now)
      backlog_->note_below_horizon(*lane.of, row.times);
    else if (row.times.expires > now)
      backlog_->note_sent(row.bytes, row.counts);
    else if (!row.is_copy && row.counts)
      backlog_->note_expired(row.times);
  }
  co_await backlog_->shared().receipts.add(std::move(receipts), bounds);
  finishing_since_ = kNever;
  if (is_stopping_) co_return;
  settle(lane, outcome.sent);
  settle(lane, outcome.refused);
  follow_outbox(lane);
}

// Rows that the target will never take are kept for people to look at, as statements that can be run again.
Task<void> UplinkSender::set_aside(const std::vector<UplinkRow>& rows) {
  Env& env = backlog_->here().env;
  std::vector<const UplinkRow*> refused;
  refused.reserve(rows.size());
  for (const UplinkRow& row : rows) refused.push_back(&row);
  const std::vector<bool> counts = counted_among(refused);
  for (size_t i = 0; i < rows.size(); ++i)
    if (counts[i] && backlog_->note_refused())
      env.log.warning("uplink", settings().name + ": the target rejected a row, and may reject others: " + rows[i].why +
                                    ". `ringlet uplink refused " + settings().name + "` shows them");
  const auto keep = [&] {
    std::vector<std::string> lines;
    lines.reserve(rows.size());
    for (const UplinkRow& row : rows) lines.push_back(as_statements(row, ""));
    (void)keep_refused(env.disk, backlog_->shared().store, backlog_->here().shard.id, lines);
  };
  co_await run_on(env.background, keep);
}

// --- the other nodes --------------------------------------------------------------------------------------------------

// Settles the selected rows that some node has a receipt for.
Task<void> UplinkSender::ask_peers(Lane& lane, PlacementRef placement, Outbox::Selection selection) {
  UplinkShard& here = backlog_->here();
  UplinkQuestion question{.uplink = settings().id, .table = lane.of->wanted.name()};
  for (const size_t i : selection) {
    const UplinkRow& row = lane.outbox.rows()[i];
    question.receipts.hashes.push_back(row.hash);
    question.receipts.bounds.add(row.token, row.times.newest);
    question.receipts.is_deep |= row.change == 0;
  }
  const Instant asked = clock().now();
  std::vector<NodeId> nodes;
  for (const RingNode& node : placement->ring().nodes())
    if (node.id != here.self && may_have_backlog(node) && lane.duties.is_worth_asking(node.id, asked))
      nodes.push_back(node.id);
  std::vector<bool> found = co_await backlog_->shared().receipts.find(question.receipts, here.self);
  const auto answers = co_await ask_about_uplink(here.env, nodes, encode_uplink_question(question));
  if (is_stopping_) co_return;

  bool have_peers_advanced = false;
  for (size_t n = 0; n < nodes.size(); ++n) {
    const std::optional<UplinkAnswer>& answer = answers[n];
    if (!answer) {
      lane.duties.missed(nodes[n], clock().now());
      continue;
    }
    have_peers_advanced |= lane.duties.heard(nodes[n], answer->status, asked, is_failing(lane));
    if (answer->found.size() != found.size()) continue;
    for (size_t i = 0; i < found.size(); ++i) found[i] = found[i] || answer->found[i];
  }
  Outbox::Selection confirmed;
  for (size_t i = 0; i < found.size(); ++i) {
    const UplinkRow& row = lane.outbox.rows()[selection[i]];
    if (found[i] || (PLANTED(uplink_trusts_first_replica) && lane.duties.sender_of(*placement, row.token)))
      confirmed.push_back(selection[i]);
  }
  settle(lane, lane.outbox.take(confirmed));
  follow_outbox(lane);
  if (const DutyStatus own = duty_status(*lane.of);
      have_peers_advanced && own.near_age == Duration{} && own.spilled.rows == 0 && !own.is_copying)
    lane.of->progress_at = clock().now();  // waiting for a peer that works is no stall
  const Duration pause = std::clamp(Duration{(clock().now() - lane.of->progress_at).nanos / 4}, kPollLeast, kPollMost);
  lane.poll_at = confirmed.empty() || !is_failing(lane) ? clock().now() + pause : clock().now();
}

bool UplinkSender::is_failing(const Lane& lane) const {
  return !link_.why.empty() || !lane.blocked.why.empty() ||
         (lane.outbox.failed_rows() > 0 && !lane.outbox.is_passing_failed_rows());
}

DutyStatus UplinkSender::duty_status(const UplinkBacklog::OfTable& of) const {
  const auto found = std::ranges::find(lanes_, &of, [](const auto& one) { return one->of.get(); });
  if (found == lanes_.end()) return backlog_->duty_status(of);  // the table is new
  const Lane& lane = **found;
  const Instant now = clock().now();
  DutyStatus status = backlog_->duty_status(of);
  status.is_failing =
      is_failing(lane) || (!of.is_idle() && now - (of.progress_at + backlog_->interval()) > kIdleIsFailing);
  // A row that fails while others pass is left to the other replicas, too, or it would hold up all of their rows.
  Instant oldest = std::min(now, finishing_since_);
  for (const UplinkRow& row : lane.outbox.rows())
    if (row.change != 0 && !lane.outbox.is_passed(row)) oldest = std::min(oldest, row.arrived);
  const PlacementRef placement = backlog_->placement_of(of);
  for (const auto& [number, change] : of.lane.near()) {
    if (change.arrived >= oldest) break;
    if (!change.is_taken && !(placement && lane.duties.sender_of(*placement, change.token))) oldest = change.arrived;
  }
  for (const auto& [number, part] : of.lane.parts()) oldest = std::min(oldest, part.held_since);
  status.near_age = now - oldest;
  return status;
}

// --- for people -------------------------------------------------------------------------------------------------------

void UplinkSender::add_to(UplinkReport& report) const {
  const auto add = [&](const Trouble& trouble, std::string text, bool needs_operator, std::string row = "") {
    UplinkReport more{.trouble = std::move(text), .failing_row = std::move(row), .needs_operator = needs_operator};
    if (!needs_operator) more.trouble_since = trouble.since_wall;
    more.stalled_seconds = static_cast<uint64_t>((clock().now() - trouble.since).nanos / seconds(1).nanos);
    report.add(more);
  };
  report.host_id = target_->host_id();
  report.is_checked = report.is_checked && tables_version_ == backlog_->tables_version();
  if (!link_.why.empty()) add(link_, link_.why, false);
  for (const auto& lane : lanes_) {
    const std::string table = lane->of->wanted.name() + ": ";
    const size_t failed = failing_rows_of(lane->outbox);
    report.is_checked = report.is_checked && is_checked(*lane);
    report.failing_rows += failed;
    for (const UplinkRow& row : lane->outbox.rows())
      report.has_suspect_rows |= row.state == UplinkRow::State::failed && !row.waits_for_target;
    if (!lane->unreadable.why.empty() && lane->of->periods.has_work())
      add(lane->unreadable, table + "its rows cannot be read: " + lane->unreadable.why, false);
    if (!link_.why.empty()) continue;  // the rest may be out of date
    const Trouble& of_table = lane->blocked.why.empty() && !is_checked(*lane) ? lane->mismatch : lane->blocked;
    if (!of_table.why.empty()) {
      add(of_table,
          table + (lane->create_refusal.empty() ? of_table.why : lane->create_refusal) + " (" +
              retried_every(retry_pause()) + ")",
          true);
    } else if (const auto misfit = std::ranges::find(lane->outbox.rows(), true, &UplinkRow::is_misfit);
               misfit != lane->outbox.rows().end() && !lane->failing.why.empty()) {
      add(lane->failing, table + describe_misfits(lane->misfit_advice.empty() ? misfit->why : lane->misfit_advice),
          true);
    } else if (const UplinkRow* row = lane->outbox.worst_row(); row != nullptr && !lane->failing.why.empty()) {
      const bool is_passing = lane->outbox.is_passing_failed_rows();
      add(lane->failing,
          table + "the target " + (is_passing ? "accepts other rows but rejects " : "rejects ") +
              counted(failed, "row") + ", which will be retried: " + row->why,
          false, partition_text(*row));
    }
  }
}

std::string UplinkSender::failing_rows() const {
  std::string text;
  for (const auto& lane : lanes_)
    for (const UplinkRow& row : lane->outbox.rows())
      if (row.state == UplinkRow::State::failed && text.size() + row.bytes < kUplinkRefusedBytesMax)
        text += as_statements(row, "still retried: ");
  return text;
}

}  // namespace ringlet
