// The sender's loop.
#include "core/features/uplink/sender/sender.h"

#include <algorithm>
#include <utility>

namespace ringlet {

UplinkSender::UplinkSender(std::shared_ptr<UplinkBacklog> backlog, std::unique_ptr<UplinkTarget> target)
    : backlog_(std::move(backlog)),
      account_(backlog_->account()),
      connection_(account_, std::move(target)),
      interval_end_(next_interval_end()) {
  MUST(!account_.on_work);  // a backlog has one sender
  account_.on_work = [this] { wake(); };
  follow_tables();
}

void UplinkSender::wake() {
  is_woken_ = true;
  if (woken_.has_waiters()) woken_.notify_all();
}

void UplinkSender::stop() {
  MUST(!connection_.is_stopped());
  account_.on_work = {};
  connection_.stop();
  wake();
}

void UplinkSender::retry_now() {
  if (interval_end_ != kNever) interval_end_ = std::min(interval_end_, last_interval_end_ + seconds(1));
  connection_.retry_now();
  for (const auto& table : tables_) table->retry_now();
  wake();
}

void UplinkSender::skip_failing_rows() {
  for (const auto& table : tables_) table->skip_failing_rows();
  wake();
}

void UplinkSender::follow_tables() {
  if (std::exchange(tables_version_, backlog_->tables_version()) == backlog_->tables_version()) return;
  const std::vector<TableBacklogRef>& wanted = backlog_->tables();
  if (reading_ != nullptr && std::ranges::count(wanted, reading_->table()) == 0) reading_ = nullptr;
  std::erase_if(tables_, [&wanted](const auto& one) { return std::ranges::count(wanted, one->table()) == 0; });
  for (size_t i = 0; i < wanted.size(); ++i) {
    if (i == tables_.size()) tables_.push_back(std::make_unique<TableSender>(*backlog_, wanted[i], connection_));
    MUST(tables_[i]->table() == wanted[i]);  // new tables come last
    tables_[i]->scheduler().share_among(wanted.size());
  }
}

Instant UplinkSender::next_interval_end() const {
  const Instant now = account_.now();
  const auto every = static_cast<uint64_t>(account_.interval().nanos);
  if (every == 0) return kNever;
  const uint64_t passed = (static_cast<uint64_t>(now.nanos) + account_.shared->phase) % every;
  return now + Duration{static_cast<int64_t>(every - passed)};
}

Task<void> UplinkSender::run() {
  while (!connection_.is_stopped()) {
    is_woken_ = false;
    follow_tables();
    if (account_.now() >= interval_end_) {
      last_interval_end_ = account_.now();
      interval_end_ = next_interval_end();
      for (const auto& table : tables_) table->end_interval();
    }
    const Instant due = co_await serve_all();
    const Instant report_at = co_await report_progress();
    const Instant next = std::min({due, report_at, store_stall(), interval_end_});
    connection_.count_wire_bytes();
    if (is_woken_ || next <= account_.now())
      co_await Executor::current()->yield();
    else
      co_await woken_.wait_until(next);
  }
}

// Returns when there is more to do. A table that breaks the connection is the last one the next time, and one that the target had no room
// for is the first.
Task<Instant> UplinkSender::serve_all() {
  const Instant ready_at = connection_.ready_at();
  const auto is_interrupted = [&] { return connection_.is_stopped() || connection_.ready_at() != ready_at; };
  connection_.target().watch_peers();
  UplinkRequest shared(connection_, account_.here.env.clock), separate(connection_, account_.here.env.clock);
  const Instant next = co_await gather(shared, separate);
  if (is_interrupted()) co_return account_.now();
  if (!shared.is_empty() || !separate.is_empty()) {
    const TableSender* const left_out = co_await shared.send();
    if (!is_interrupted()) co_await separate.send();
    for (size_t i = 0; i < tables_.size(); ++i)
      if (tables_[i].get() == left_out) turn_ = (i + tables_.size() - 1) % tables_.size();
    co_return account_.now();
  }
  if (!connection_.is_failing() || account_.settings->paused) co_return next;
  if (account_.now() < ready_at || next <= account_.now()) co_return std::min(next, ready_at);
  co_await connection_.probe();
  co_return account_.now();
}

// Gives the tables turns until the request is due, or one of them needs a request of its own. Returns when there is more to do.
Task<Instant> UplinkSender::gather(UplinkRequest& shared, UplinkRequest& separate) {
  const Instant ready_at = connection_.ready_at();
  RowQuota used;
  for (const auto& table : tables_) used = used + table->window_use();
  Instant next = kNever;
  bool is_first_round = true;
  for (size_t left = tables_.size(); left > 0; --left) {
    const size_t index = (turn_ + 1) % tables_.size();
    TableSender& table = *tables_[index];
    // A step of the schema may break the connection each time, so the gathered rows go first.
    if (!separate.is_empty() || (!shared.is_empty() && (shared.is_due() || table.has_schema_step())))
      co_return account_.now();
    turn_ = index;
    shared.remove(table);
    used = used - table.window_use();
    table.scheduler().lend(connection_.is_failing() ? RowQuota{} : connection_.window().size() - used);
    const bool had_segment = table.needs_open_segment();
    const Instant due = co_await serve(table);
    if (connection_.is_stopped() || connection_.ready_at() != ready_at) co_return account_.now();
    next = std::min(next, due);
    used = used + table.window_use();
    (table.needs_own_request() ? separate : shared).add(table);
    // The others could not open their segments until now.
    if (had_segment && !table.needs_open_segment() && std::exchange(is_first_round, false)) left = tables_.size();
  }
  co_return next;
}

Task<Instant> UplinkSender::serve(TableSender& table) {
  const TableSender* const other = reading_ == &table ? nullptr : reading_;
  const Instant due = co_await table.take_turn(other == nullptr || !other->needs_open_segment());
  if (connection_.is_stopped() || !table.table()->is_reading()) co_return due;
  if (other != nullptr) other->table()->open.reset();
  reading_ = &table;
  co_return due;
}

Task<Instant> UplinkSender::report_progress() {
  if (connection_.is_stopped() || account_.settings->site.empty()) co_return kNever;
  if (tables_version_ != backlog_->tables_version()) co_return account_.now();  // a new table may have writes
  ShardDebt::Survey survey;
  for (const auto& table : tables_) {
    survey.undelivered_since = std::min(survey.undelivered_since, table->undelivered_since());
    if (table->table()->is_idle()) continue;
    // A fresh write may have an old timestamp, and is no sign of a delay.
    const Instant stale = table->is_blocked() ? kNever : account_.now() - account_.interval() - seconds(30);
    survey.oldest_write = std::min(survey.oldest_write, table->table()->oldest_waiting(stale));
    survey.is_stalled |= table->is_blocked();
  }
  co_return co_await progress_.report(survey);
}

// Returns when to call again. A pause leaves the stored stall as it is. A healthy uplink needs no timer.
Instant UplinkSender::store_stall() {
  if (connection_.is_stopped() || account_.settings->paused || account_.here.catalog.format() < kStoredStallFormat)
    return kNever;
  uint64_t& stored = account_.progress.stalled_seconds;
  if (const Instant now = account_.now(); now >= stall_look_at_) {
    const Duration step = stall_step(now - std::min(now, account_.started_at));
    stall_look_at_ = now + step;
    UplinkReport report = backlog_->report();
    add_to(report);
    account_.stall.add_to(report, now);
    has_stall_ = report.stalled_seconds > 0 || !report.trouble.empty();
    const uint64_t wanted = stall_to_store(stored, report.stalled_seconds, step);
    if (std::exchange(stored, wanted) != wanted) account_.checkpoint_by(now);
  }
  const auto is_failing = [](const auto& table) { return table->is_failing(); };
  return has_stall_ || account_.stall.is_carrying() || std::ranges::any_of(tables_, is_failing) ? stall_look_at_
                                                                                                : kNever;
}

void UplinkSender::add_to(UplinkReport& report) const {
  report.is_checked = report.is_checked && tables_version_ == backlog_->tables_version();
  connection_.add_to(report);
  for (const auto& table : tables_) table->add_to(report);
}

ReplicaStatus UplinkSender::replica_status(const TableBacklog& table) const {
  for (const auto& one : tables_)
    if (one->table().get() == &table) return one->replica_status();
  return table.replica_status(false);
}

std::string UplinkSender::failing_rows() const {
  std::string text;
  for (const auto& table : tables_) table->describe_failing_rows(text);
  if (const std::string refusal = connection_.target().last_refusal(); !refusal.empty())
    text += "# The target's last refusal was " + refusal + '\n';
  return text;
}

}  // namespace ringlet
