// An early pass costs only reads, so even a clock that is not trusted may start one. That serves a box that is switched off most of the time.
#include "core/features/verify/verify_schedule.h"

#include <algorithm>

#include "core/base/fields.h"
#include "core/base/numbers.h"

namespace ringlet {
namespace {

constexpr uint64_t kBytesPerSecondMin = 1U << 20;
constexpr int64_t kRestPerWork = 9;
constexpr Duration kRestMax = seconds(10);

void verify_progress_fields(Fields& f, VerifyProgress& p) {
  f.version(1);
  f.flags({&p.has_finished, &p.was_clock_trusted, &p.is_in_pass});
  f(p.finished_at, p.running_seconds, p.next, p.position, p.last, p.corrupt_copies);
}

uint64_t wall_seconds_since(Timestamp then, Timestamp now) {
  return now <= then ? 0 : (static_cast<uint64_t>(now.raw) - static_cast<uint64_t>(then.raw)) / 1'000'000;
}

}  // namespace

Bytes encode_verify_progress(const VerifyProgress& progress) { return encode_record(progress, verify_progress_fields); }

Result<VerifyProgress> decode_verify_progress(BytesView bytes) {
  return decode_record<VerifyProgress>(bytes, verify_progress_fields, "metadata.db: the progress of the verification");
}

bool is_pass_due(const VerifyProgress& progress, uint64_t every_seconds, Timestamp now) {
  if (every_seconds == 0) return false;
  if (progress.is_in_pass || !progress.has_finished) return true;
  return std::max(progress.running_seconds, wall_seconds_since(progress.finished_at, now)) >= every_seconds;
}

void finish_pass(VerifyProgress& progress, Timestamp now, bool is_clock_trusted) {
  progress = {.has_finished = true,
              .was_clock_trusted = is_clock_trusted,
              .finished_at = is_clock_trusted ? now : std::max(now, progress.finished_at),
              .corrupt_copies = std::move(progress.corrupt_copies)};
}

Duration pause_after_step(uint64_t bytes, Duration took, uint64_t total_bytes, uint64_t every_seconds) {
  const uint64_t rate = std::max(kBytesPerSecondMin, total_bytes / std::max<uint64_t>(every_seconds / 4, 1));
  const Duration paced = micros(static_cast<int64_t>(bytes * 1'000'000 / rate));
  return std::max(paced, std::min(Duration{took.nanos * kRestPerWork}, kRestMax));
}

Duration pause_between_stores(Duration uptime, bool is_in_pass) {
  return std::clamp(uptime, seconds(60), is_in_pass ? seconds(1800) : seconds(int64_t{6} * 3600));
}

std::string describe_verification(const VerifyProgress& progress, uint64_t every_seconds, Timestamp now,
                                  bool is_clock_trusted) {
  std::string text = "not finished yet";
  if (progress.has_finished) {
    const bool is_exact = progress.was_clock_trusted && is_clock_trusted;
    const uint64_t age =
        std::max(progress.running_seconds, is_exact ? wall_seconds_since(progress.finished_at, now) : 0);
    text = "last finished " + rough_span(static_cast<double>(age)) + (is_exact ? " ago" : " of running time ago");
  }
  if (every_seconds == 0) return progress.has_finished ? "off, " + text : "off";
  return progress.is_in_pass ? "running, " + text : text;
}

}  // namespace ringlet
