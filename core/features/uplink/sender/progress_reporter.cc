// The shards take turns with the node's pacer.
#include "core/features/uplink/sender/progress_reporter.h"

#include <algorithm>

#include "core/base/checksum.h"

namespace ringlet {
namespace {

constexpr Duration kReplayedRowsSentWithin = seconds(10);

Duration delivery_patience(const UplinkAccount& account) {
  return millis(overdue_after_ms(int64_t{1000} * account.settings->delay_seconds()));
}

}  // namespace

std::optional<SiteProgress> measure_progress(const UplinkAccount& account) {
  UplinkShared& shared = *account.shared;
  const int64_t last_write = shared.last_write, wall = account.here.env.clock.wall().raw, now = account.now().nanos;
  int64_t oldest = INT64_MAX, old_rows_since = INT64_MAX;
  ProgressDetails details{.complete_ms = INT64_MAX};
  for (const ShardDebt& debt : shared.debts) {
    const int64_t since = debt.undelivered_since, oldest_ms = debt.oldest_ms;
    oldest = std::min(oldest, since);
    old_rows_since = std::min(old_rows_since, debt.old_rows_since.load());
    details.complete_ms = std::min(details.complete_ms, oldest_ms);
    details.is_lagging |= (debt.is_stalled || account.settings->paused) && std::min(since, oldest_ms) != INT64_MAX;
    if (const TimeSpan lost{debt.lost_first_ms, debt.lost_last_ms}; lost.first <= lost.last)
      add_span(details.lost, lost);
  }
  if (oldest == INT64_MIN) return std::nullopt;
  Upstream upstream = shared.upstream.as_of(Instant{oldest});
  if (!upstream.is_known) return std::nullopt;

  const int64_t through_ms = std::max<int64_t>(oldest > now ? wall : wall - ((now - oldest) / 1000) - 1000, 0) / 1000;
  details.is_lagging |= std::min(oldest, old_rows_since) < now - delivery_patience(account).nanos;
  // After a power cut, the commit log replays old writes, most of which the hub has. It keeps what it knew until they are sent.
  if (details.is_lagging && !account.settings->paused && account.started_at.nanos > now - kReplayedRowsSentWithin.nanos)
    return std::nullopt;
  details.complete_ms = std::min({details.complete_ms, through_ms, upstream.through_ms});
  details.reporting_node = checksum32(to_string(account.here.self), 0);
  details.has_origins = upstream.has_origins;
  Bytes news = encode_record(details.lost, [](Fields& f, TimeSpans& lost) { span_fields(f, lost, kLostSpansMax); });
  news += {static_cast<char>(details.is_lagging), static_cast<char>(old_rows_since != INT64_MAX)};
  details.digest = upstream.digest() ^ hash64(news);
  details.origins = std::move(upstream.troubled);
  if (upstream.holds.size() > 1) details.holds = std::move(upstream.holds);
  for (AlertHold& hold : details.holds) hold.live_ms = std::min(hold.live_ms, through_ms);
  SiteProgress progress{.node = checksum32(account.here.self.bytes(), 0),
                        .clock_ms = wall / 1000,
                        .through_ms = std::min(through_ms, upstream.live_ms),
                        .last_write_ms = last_write / 1000,
                        .interval_seconds = account.settings->delay_seconds()};
  if (account.here.catalog.format() >= kProgressDetailsFormat && now >= shared.details_after)
    progress.details = std::move(details);
  return progress;
}

Task<Instant> ProgressReporter::report(ShardDebt::Survey survey) {
  UplinkShared& shared = *account_.shared;
  survey.is_stalled |= connection_.is_failing();
  account_.debt().publish(survey, account_.progress, account_.now(), account_.here.env.clock.wall(),
                          delivery_patience(account_));
  is_wanted_ |= connection_.target().takes_progress();
  if (!is_wanted_ || connection_.is_failing() || account_.settings->paused) co_return kNever;
  if (shared.is_pacer_taken.exchange(true)) co_return account_.now() + seconds(1);
  const Instant next = co_await send_if_due(shared.pacer);
  shared.is_pacer_taken = false;
  co_return next;
}

Task<Instant> ProgressReporter::send_if_due(ProgressPacer& pacer) {
  constexpr Duration kProgressWithin = seconds(20), kShardsStartWithin = seconds(5);
  std::optional<SiteProgress> progress = measure_progress(account_);
  if (!progress) co_return account_.now() + kShardsStartWithin;
  if (const Instant due = pacer.due_at(*progress); due > account_.now()) co_return due;
  if (!co_await connection_.connect()) co_return account_.now();
  is_wanted_ = connection_.target().takes_progress();
  if (!is_wanted_) co_return kNever;
  progress = measure_progress(account_);
  if (!progress) co_return account_.now() + kShardsStartWithin;
  const Result<Bytes> response = co_await connection_.target().call(CallKind::progress, encode_site_progress(*progress),
                                                                    account_.now() + kProgressWithin);
  // A hub does not announce its release. One of 0.4.0 rejects the details, and keeps the connection open.
  if (!response && response.error().code == Errc::invalid && progress->details) {
    account_.shared->details_after = (account_.now() + kOlderHubProgressPause).nanos;
    co_return account_.now();
  }
  const Result<ProgressRequest> request = response ? decode_progress_request(*response) : fail(response.error());
  pacer.sent(*progress, request ? std::optional(*request) : std::nullopt, account_.now());
  if (request) {
    account_.shared->hub_waits_seconds = request->wait_seconds;
    account_.shared->hub_checks_seconds = request->check_seconds;
    account_.shared->has_hub_answered = true;
    account_.shared->hub_wants_report = request->wants_report;
  }
  co_return account_.now();
}

}  // namespace ringlet
