// Applies the backoff, the rate limit and the monthly budget.
#include "core/features/uplink/sender/connection.h"

#include <algorithm>
#include <utility>

#include "core/base/numbers.h"

namespace ringlet {
namespace {

constexpr Duration kDialAfterLeast = seconds(1), kDialAfterMost = seconds(60), kRetryAfterMost = seconds(3600);
constexpr Duration kLoginAfterLeast = seconds(600), kLoginAfterMost = seconds(3600);
constexpr Duration kRetryPauseLeast = seconds(60), kRetryPauseMost = seconds(600);
constexpr Duration kBudgetLookEvery = seconds(60);
constexpr size_t kBufferBytesPerWindowRow = 32;  // so a row for each 8 KiB of the node's memory

}  // namespace

bool UplinkProblem::set(std::string text, const Clock& clock) {
  if (why.empty()) {
    since = clock.now();
    since_wall = clock.wall();
  }
  const bool is_new = why != text;
  why = std::move(text);
  return is_new;
}

UplinkReport UplinkProblem::report(std::string text, bool needs_operator, Instant now) const {
  return {.trouble = std::move(text),
          .trouble_since = needs_operator ? Timestamp{INT64_MAX} : since_wall,
          .needs_operator = needs_operator,
          .stalled_seconds = static_cast<uint64_t>((now - since).nanos / seconds(1).nanos)};
}

UplinkConnection::UplinkConnection(UplinkAccount& account, std::unique_ptr<UplinkTarget> target)
    : account_(account),
      target_(std::move(target)),
      rng_(account.here.env.rng.stream("uplink " + account.settings->name)),
      window_(account.here.buffer_bytes / kBufferBytesPerWindowRow / account.here.shard_count),
      backoff_(kDialAfterLeast) {}

Duration UplinkConnection::retry_pause() const {
  return std::clamp(account_.interval(), kRetryPauseLeast, kRetryPauseMost);
}

Task<bool> UplinkConnection::connect() {
  if (is_stopped_) co_return false;
  count_wire_bytes();
  if (account_.is_over_budget()) {
    problem_.set("this node has used its monthly budget of " + byte_size(account_.budget()) +
                     ". Rows wait until the next month, or until `ringlet uplink set " + account_.settings->name +
                     " --monthly-bytes` raises it",
                 account_.here.env.clock);
    ready_at_ = account_.now() + kBudgetLookEvery;
    co_return false;
  }
  const Status connected = co_await target_->connect();
  if (connected)
    login_backoff_ = {};
  else
    note_failure(connected.error());
  co_return connected.has_value() && !is_stopped_;
}

Task<void> UplinkConnection::probe() {
  if (!co_await connect()) co_return;
  problem_ = {};
  account_.shared->is_unconfirmed = false;
}

void UplinkConnection::note_answer() {
  problem_ = {};
  backoff_ = kDialAfterLeast;
  needs_operator_ = false;
  account_.shared->is_unconfirmed = false;
}

void UplinkConnection::note_failure(const Error& error) {
  const bool is_login = error.code == Errc::bad_credentials, is_cql = account_.settings->format == UplinkFormat::cql;
  problem_.set(error.detail, account_.here.env.clock);
  const bool is_unconfirmed = error.code == Errc::protocol && !is_cql;
  needs_operator_ = (is_login && !is_cql) || is_unconfirmed;
  if (is_unconfirmed && !is_stopped_) account_.shared->is_unconfirmed = true;
  Duration pause = backoff_;
  if (is_login && is_cql && !account_.settings->site.empty())
    pause = login_backoff_ = std::clamp(Duration{login_backoff_.nanos * 2}, kLoginAfterLeast, kLoginAfterMost);
  pause.nanos += static_cast<int64_t>(rng_->below(static_cast<uint64_t>(pause.nanos / 2)));
  ready_at_ = account_.now() + std::max(pause, std::min(target_->retry_after().value_or(Duration{}), kRetryAfterMost));
  backoff_ = std::min(kDialAfterMost, Duration{backoff_.nanos * 2});
}

Task<void> UplinkConnection::limit_rate(Instant began, uint64_t bytes) {
  const uint64_t rate = account_.settings->bytes_per_second;
  if (rate == 0 || is_stopped_) co_return;
  co_await stopped_.wait_until(began + millis(static_cast<int64_t>(1000 * bytes * account_.here.shard_count / rate)));
}

void UplinkConnection::count_wire_bytes() {
  if (is_stopped_ || !account_.settings->has_fleet_options()) return;
  const uint64_t total = target_->wire_bytes();
  account_.count_wire_bytes(total - std::exchange(counted_bytes_, total));
}

void UplinkConnection::stop() {
  count_wire_bytes();
  is_stopped_ = true;
  target_->stop();
  stopped_.notify_all();
}

void UplinkConnection::add_to(UplinkReport& report) const {
  report.host_id = target_->host_id();
  report.distortion = target_->distortion();
  if (problem_) report.add(problem_.report(problem_.why, needs_operator_, account_.now()));
}

}  // namespace ringlet
