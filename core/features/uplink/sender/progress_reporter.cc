// The shards take turns with the node's pacer.
#include "core/features/uplink/sender/progress_reporter.h"

#include <algorithm>

#include "core/base/checksum.h"

namespace ringlet {

Task<Instant> ProgressReporter::report(Instant undelivered_since) {
  UplinkShared& shared = *account_.shared;
  shared.undelivered_since[account_.here.shard.id.raw].nanos = undelivered_since.nanos;
  is_wanted_ |= connection_.target().takes_progress();
  if (!is_wanted_ || connection_.is_failing() || account_.settings->paused) co_return kNever;
  if (shared.is_pacer_taken.exchange(true)) co_return account_.now() + seconds(1);
  const Instant next = co_await send_if_due(shared.pacer);
  shared.is_pacer_taken = false;
  co_return next;
}

std::optional<SiteProgress> ProgressReporter::measure() const {
  const int64_t last_write = account_.shared->last_write, wall = account_.here.env.clock.wall().raw,
                now = account_.now().nanos;
  int64_t oldest = INT64_MAX;
  for (const UplinkShared::Arrival& since : account_.shared->undelivered_since)
    oldest = std::min(oldest, since.nanos.load());
  if (oldest == INT64_MIN) return std::nullopt;
  const int64_t through = oldest > now ? wall : wall - ((now - oldest) / 1000) - 1000;
  return SiteProgress{.node = checksum32(account_.here.self.bytes(), 0),
                      .clock_ms = wall / 1000,
                      .through_ms = std::max<int64_t>(through, 0) / 1000,
                      .last_write_ms = last_write / 1000,
                      .interval_seconds = account_.settings->delay_seconds()};
}

Task<Instant> ProgressReporter::send_if_due(ProgressPacer& pacer) {
  constexpr Duration kProgressWithin = seconds(20), kShardsStartWithin = seconds(5);
  std::optional<SiteProgress> progress = measure();
  if (!progress) co_return account_.now() + kShardsStartWithin;
  if (const Instant due = pacer.due_at(*progress); due > account_.now()) co_return due;
  if (!co_await connection_.connect()) co_return account_.now();
  is_wanted_ = connection_.target().takes_progress();
  if (!is_wanted_) co_return kNever;
  progress = measure();
  const Result<Bytes> response = co_await connection_.target().call(CallKind::progress, encode_site_progress(*progress),
                                                                    account_.now() + kProgressWithin);
  const Result<ProgressRequest> request = response ? decode_progress_request(*response) : fail(response.error());
  pacer.sent(*progress, request ? std::optional(*request) : std::nullopt, account_.now());
  co_return account_.now();
}

}  // namespace ringlet
