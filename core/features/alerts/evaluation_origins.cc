// The part of Evaluation that decides what the absence of rows proves while a source, a roll-up or a disk may be holding some back.
// A site's own rows have SiteView for that.
#include <algorithm>

#include "core/features/alerts/evaluation.h"

namespace ringlet::alerts {
namespace {

constexpr Duration kDiskOverdueAfter = seconds(30);
constexpr int64_t kOutageUnsureMillis = 20 * 60'000;  // a source stores its time only every 15 minutes

// A pending breach is not stored, and its row has no mark, because it came on time. If the node has been off for longer than --late,
// this is the time from which it must read again to find such breaches. INT64_MAX: the rows from `floor_ms` on have them all.
int64_t pending_since_outage(const Rule& rule, const OriginState& source, int64_t floor_ms) {
  if (source.queued_from_ms <= kUnknownThrough || source.queued_until_ms < floor_ms) return INT64_MAX;
  const int64_t from_ms = source.queued_from_ms - rule.for_ms - (2 * rule.every_ms);
  return from_ms < floor_ms ? from_ms : INT64_MAX;
}

}  // namespace

void Evaluation::add_origins(const OriginStates& origins) {
  constexpr int64_t kBehindMillisMax = 366 * kDayMillis;
  std::erase_if(origins_, [&origins](const auto& one) { return !origins.contains(one.first); });
  if (!ledger_.is_extended()) return;
  for (const auto& [name, origin] : origins) {
    const auto [entry, is_new] = origins_.try_emplace(name);
    OriginView& view = entry->second;
    const int64_t through_ms = std::clamp(origin.through_ms, origin.now_ms - kBehindMillisMax, origin.now_ms);
    // One more pass covers a pass that has failed. An unknown time holds windows back, but is no reason to evaluate old ones.
    if (is_new) view.known_ms = origin.now_ms;
    const int64_t evaluated_ms = std::exchange(view.earlier_known_ms, view.known_ms);
    if (origin.through_ms > kUnknownThrough) view.known_ms = through_ms;
    if (window_ms_ > 0) view.floor_ms = std::min({evaluated_ms, view.earlier_known_ms, view.known_ms}) - window_ms_;
    static_cast<OriginState&>(view) = origin;
    view.through_ms = through_ms;
    view.complete_at = now_.running - millis(origin.now_ms - through_ms);
    if (window_ms_ == 0)
      view.floor_ms = is_first_ && rule.has_limit() ? pending_since_outage(rule, origin, floor_ms(nullptr)) : INT64_MAX;
  }
  const auto source = origins_.find("");
  if (source == origins_.end() || source->second.absence.empty()) return;
  const OriginView& view = source->second;
  const Duration before = source_outage_.excused;
  const Instant since = source_seen_away_at_ == passed_at_ ? passed_at_ : std::max(view.complete_at, started_);
  source_seen_away_at_ = now_.running;
  source_outage_.add(now_.running, now_.running - since, true, view.absence);
  excuse_silence(source_outage_, {source_outage_.excused.nanos - before.nanos}, &view);
}

void Evaluation::add_late_marks(const ingest::LateSeries* marks) {
  oldest_late_ms_ = INT64_MAX;
  if (marks == nullptr) return;
  for (const auto& [series, span] : *marks) oldest_late_ms_ = std::min(oldest_late_ms_, span.from_ms);
}

void Evaluation::add_disk_outage(const IngestOutage& outage) {
  const Duration before = std::exchange(disk_outage_, outage).excused;
  if (std::exchange(knows_disk_, true)) excuse_silence(outage, {outage.excused.nanos - before.nanos}, nullptr);
}

// Once the outage is as long as the rule's limit, every series would have been silent, and one alert stands for them all.
void Evaluation::excuse_silence(const IngestOutage& outage, Duration excused, const OriginView* source) {
  if (rule.kind != RuleKind::silent) return;
  const bool has_news = excused.nanos > 0 || outage.lasts(now_.running);
  if (!has_news) return;
  bool holds_any = false;
  for (auto& [name, track] : tracks_) {
    if (track.fires_at == kNever) continue;
    if (source != nullptr && (track.bypassed_ms >= source->absent_ms || track.site != nullptr)) continue;
    track.fires_at =
        std::min(track.fires_at + Duration{std::max<int64_t>(excused.nanos, 0)}, now_.running + millis(rule.for_ms));
    // The outage may have begun with a source that this series does not need.
    holds_any |=
        source == nullptr || track.bypassed_ms == INT64_MIN || source->now_ms >= source->absent_ms + rule.for_ms;
  }
  const bool is_firing = ledger_.alert(rule.id, kFailureSeries).is(State::firing);
  if (holds_any && (is_firing || outage.length >= millis(rule.for_ms)))
    blindness_ = "silence is not detected, because " + outage.cause;
}

// Of the origins that may feed the series.
Instant Evaluation::complete_at(const OriginView& origin, const Track& track) const {
  if (track.bypassed_ms == INT64_MIN) return origin.complete_at;
  int64_t through_ms = origin.now_ms;
  for (const int64_t time_ms : origin.times)
    if (time_ms > track.bypassed_ms) through_ms = std::min(through_ms, std::max(time_ms, origin.through_ms));
  return now_.running - millis(origin.now_ms - through_ms);
}

const Evaluation::OriginView* Evaluation::origin_of(const std::string& series) const {
  if (origins_.empty()) return nullptr;
  auto found = origins_.rbegin()->first.empty() ? origins_.end() : origins_.find(tags_of(series)[series::kSiteColumn]);
  if (found == origins_.end()) found = origins_.find("");
  return found == origins_.end() ? nullptr : &found->second;
}

bool Evaluation::is_of_site(const std::string& series) const {
  const std::string site = tags_of(series)[series::kSiteColumn];
  return !site.empty() && (sites_.contains(site) || origins_.contains(site));
}

std::pair<int64_t, int64_t> Evaluation::late_times(const std::string& series, int64_t newest_ms,
                                                   const ingest::LateSpan* late) const {
  const bool is_marked = late != nullptr && ledger_.is_extended() && late->counts(newest_ms, now_.ms);
  if (const OriginView* source = is_first_ && window_ms_ == 0 ? origin_of(series) : nullptr;
      source != nullptr && source->floor_ms != INT64_MAX)
    return {std::min(source->floor_ms, is_marked ? late->from_ms : INT64_MAX),
            std::max(std::min(floor_ms(nullptr), source->queued_from_ms + kOutageUnsureMillis),
                     is_marked ? late->until_ms : INT64_MIN)};
  if (is_marked) return {late->from_ms, late->until_ms};
  if (const OriginView* origin = window_ms_ > 0 ? origin_of(series) : nullptr) return {origin->floor_ms, INT64_MAX};
  return {INT64_MAX, INT64_MIN};
}

// Whether no row has followed the series' newest one until its wait ended.
Evaluation::Proof Evaluation::proof_of_absence(const Series& series) const {
  if (!ledger_.is_extended()) return Proof::given;  // it could not store an unconfirmed alert
  const OriginView* const origin = origin_of(series.first);
  if (origin != nullptr && origin->complete_at < series.second.fires_at)
    return origin->is_overdue ? Proof::overdue : Proof::awaited;
  if (!disk_outage_.lasts(now_.running) || disk_outage_.began_at >= series.second.fires_at) return Proof::given;
  return now_.running >= disk_outage_.began_at + kDiskOverdueAfter ? Proof::overdue : Proof::awaited;
}

}  // namespace ringlet::alerts
