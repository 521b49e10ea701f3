// A source that has just been added, or has just reconnected, gets a few seconds before it counts as lagging.
#include "core/features/ingest/sources/source_progress.h"

#include <algorithm>

namespace ringlet::ingest {
namespace {

constexpr int64_t kSourceGraceMillis = 5000;

void source_progresses_fields(Fields& f, SourceProgresses& all) {
  f.version(1);
  f.list(all, [&f](std::pair<std::string, SourceProgress>& source) {
    f(source.first);
    source_progress_fields(f, source.second);
    f(source.second.lost_scopes);
  });
}

}  // namespace

void SourceProgress::confirm(int64_t confirmed_ms, int64_t now_ms) {
  if (!is_caught_up) add_span(backlogs, {through_ms, now_ms}, kSourceBacklogsMax);
  through_ms = confirmed_ms;
  is_caught_up = true;
}

void SourceProgress::merge(const SourceProgress& other, int64_t now_ms) {
  through_ms = std::min(std::max(through_ms, other.through_ms), now_ms);
  for (const TimeSpan& span : other.lost) add_span(lost, span);
  for (const TimeSpan& span : other.backlogs) add_span(backlogs, span, kSourceBacklogsMax);
}

Origin::State SourceProgress::state(int64_t now_ms, Duration silence) const {
  if (silence > kSourceOverdueAfter) return Origin::State::overdue;
  return !is_caught_up && now_ms > through_ms + kSourceGraceMillis ? Origin::State::lagging : Origin::State::current;
}

TimeSpans SourceProgress::backlogs_with_open_one() const {
  TimeSpans all = backlogs;
  if (!is_caught_up) add_span(all, {through_ms, INT64_MAX}, kSourceBacklogsMax + 1);
  return all;
}

void source_progress_fields(Fields& f, SourceProgress& progress) {
  origin_time_field(f, progress.through_ms);
  f.flags({&progress.is_caught_up, &progress.is_in_doubt});
  span_fields(f, progress.lost, kLostSpansMax);
  span_fields(f, progress.backlogs, kSourceBacklogsMax);
}

Bytes encode_source_progresses(const SourceProgresses& all) { return encode_record(all, source_progresses_fields); }

Result<SourceProgresses> decode_source_progresses(BytesView bytes) {
  return decode_record<SourceProgresses>(bytes, source_progresses_fields, "metadata.db: the progress of MQTT sources");
}

}  // namespace ringlet::ingest
