// Times are sent as differences from the clock, which keeps a message at about 15 bytes.
#include "core/features/uplink/site_progress.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/fields.h"

namespace ringlet {
namespace {

constexpr int64_t kSiteMillisMax = int64_t{1} << 55;  // above any write timestamp
constexpr Duration kProgressRetry = seconds(15);

void site_time_field(Fields& f, int64_t& time_ms, int64_t base_ms) {
  int64_t difference = std::clamp(time_ms, -kSiteMillisMax, kSiteMillisMax) - base_ms;
  f(difference);
  f.require(difference >= -kSiteMillisMax - base_ms && difference <= kSiteMillisMax - base_ms);
  if (f.is_reading() && f.is_valid()) time_ms = base_ms + difference;
}

void block_mark_fields(Fields& f, BlockMark& mark) {
  f.version(1);
  f.flags({&mark.is_history});
  site_time_field(f, mark.clock_ms, 0);
  site_time_field(f, mark.oldest_ms, mark.clock_ms);
  site_time_field(f, mark.newest_ms, mark.clock_ms);
  f(mark.interval_seconds, mark.window_seconds);
}

void site_progress_fields(Fields& f, SiteProgress& progress) {
  const bool has_details = f.version(progress.details ? 2 : 1, 1, 2) == 2;
  f(progress.node);
  site_time_field(f, progress.clock_ms, 0);
  site_time_field(f, progress.through_ms, progress.clock_ms);
  site_time_field(f, progress.last_write_ms, progress.clock_ms);
  f(progress.interval_seconds);
  if (!has_details) return;
  ProgressDetails& details = f.is_reading() ? progress.details.emplace() : *progress.details;
  f(details.reporting_node);
  site_time_field(f, details.complete_ms, progress.clock_ms);
  bool has_holds = !details.holds.empty();
  f.flags({&details.is_lagging, &details.has_origins, &details.is_of_report, &has_holds});
  span_fields(f, details.lost, kLostSpansMax);
  f.list(details.origins, [&f](Origin& origin) { origin_fields(f, origin); });
  f.require(details.origins.size() <= kUpstreamOriginsMax);
  if (has_holds) alert_hold_fields(f, details.holds);
}

void progress_request_fields(Fields& f, ProgressRequest& request) {
  const bool has_wait = f.version(request.wait_seconds != 0 || request.wants_report ? 2 : 1, 1, 2) == 2;
  f(request.least_seconds, request.again_seconds);
  if (has_wait) f(request.wait_seconds, request.check_seconds, request.wants_report);
}

}  // namespace

Bytes encode_block_mark(const BlockMark& mark) { return encode_record(mark, block_mark_fields); }

Result<BlockMark> take_block_mark(BytesView& payload) {
  ByteReader in(payload);
  BlockMark mark;
  if (!decode_fields(in, block_mark_fields, mark))
    return fail(Errc::protocol, "the mark of the column block is malformed or comes from a newer release");
  payload = in.rest();
  return mark;
}

Bytes encode_site_progress(const SiteProgress& progress) { return encode_record(progress, site_progress_fields); }

Result<SiteProgress> decode_site_progress(BytesView bytes) {
  return decode_record<SiteProgress>(bytes, site_progress_fields, "the progress of a site");
}

Bytes encode_progress_request(const ProgressRequest& request) {
  return encode_record(request, progress_request_fields);
}

Result<ProgressRequest> decode_progress_request(BytesView bytes) {
  return decode_record<ProgressRequest>(bytes, progress_request_fields, "the response to the progress of a site");
}

int64_t overdue_after_ms(int64_t pause_ms) { return pause_ms + std::min<int64_t>(pause_ms / 2, 300'000) + 30'000; }

Instant ProgressPacer::due_at(const SiteProgress& present) const {
  if (!acknowledged_) return earliest_;
  const SiteProgress& known = *acknowledged_;
  if (present.details && (!known.details || present.details->digest != known.details->digest)) return earliest_;
  const auto has_backlog = [](const SiteProgress& of) {
    return of.common_ms() < std::min(of.last_write_ms, of.clock_ms);
  };
  // While rows are gathered or the link is slow, the hub only needs to know that this node is alive.
  if (has_backlog(present) &&
      std::abs(present.common_ms() - known.common_ms()) <= int64_t{500} * present.interval_seconds)
    return again_;
  // After the clock was set back, the last write seems to be happening all the time.
  const bool follows_clock = present.last_write_ms == present.clock_ms && known.last_write_ms == known.clock_ms;
  return has_backlog(known) || (present.last_write_ms != known.last_write_ms && !follows_clock) ? earliest_ : again_;
}

void ProgressPacer::sent(const SiteProgress& progress, std::optional<ProgressRequest> request, Instant now) {
  acknowledged_.reset();
  earliest_ = now + kProgressRetry;
  if (!request) return;
  acknowledged_ = progress;
  earliest_ = now + seconds(std::max<uint32_t>(request->least_seconds, 1));
  again_ = request->again_seconds == 0 ? kNever : now + seconds(request->again_seconds);
}

}  // namespace ringlet
