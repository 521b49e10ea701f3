// The part of Evaluation that keeps a hub's views of its sites, and that does not count a site's outage as its sensors' silence.
// A view's key is its path, joined with slashes.
#include <algorithm>

#include "core/features/alerts/evaluation.h"

namespace ringlet::alerts {
namespace {

constexpr Duration kSitePartKept = seconds(3600);  // after its last hold, so that a view outlasts the backlog
constexpr size_t kUnlistedSitePartsMax = 4096;

}  // namespace

bool Evaluation::has_marks(const SiteDelivery& site) const {
  return ledger_.is_extended() && site.sends_marks && site.tables.contains(rule.keyspace + '.' + rule.table);
}

// A new view continues from that of the site. Returns whether there is any.
bool Evaluation::list_parts(const std::string& site, const AlertHolds& holds) {
  bool has_new = false;
  SiteView& whole = sites_[site];
  whole.path = {site};
  for (const AlertHold& hold : holds) {
    if (hold.sites.empty()) continue;
    std::string key = site;
    for (const std::string& below : hold.sites) key += '/' + below;
    const auto [part, is_new] = sites_.try_emplace(key, whole);
    if (is_new) part->second.path.insert(part->second.path.end(), hold.sites.begin(), hold.sites.end());
    part->second.listed_at = now_.running;
    whole.has_parts = true;
    has_new |= is_new;
  }
  return has_new;
}

void Evaluation::describe_table(int64_t window_ms, const SiteDeliveries& sites,
                                const std::map<std::string, int64_t>& joined_ms) {
  window_ms_ = window_ms;
  for (auto& [name, view] : sites_) view.is_current = false;
  bool has_step = false, has_new_part = false;
  for (const auto& [name, site] : sites) {
    if (!has_marks(site)) continue;
    const std::optional<SiteDelivery::OfNode> slowest = site.slowest_node(now_.ms);
    has_new_part |= list_parts(name, slowest ? slowest->holds : AlertHolds());
    const auto begin_pass = [&](SiteView& view) {
      view.begin_pass(rule, site, slowest, now_.ms, is_first_);
      view.follow_clock(now_.running);
      if (const auto joined = joined_ms.find(name); joined != joined_ms.end())
        view.follow_history(joined->second + view.now_ms - now_.ms, now_.running);
      has_step |= view.step_ms != 0;
    };
    begin_pass(sites_[name]);
    const Duration kept = sites_.size() > sites.size() + kUnlistedSitePartsMax ? Duration{} : kSitePartKept;
    const std::string prefix = name + '/';
    for (auto part = sites_.lower_bound(prefix); part != sites_.end() && part->first.starts_with(prefix); ++part)
      if (now_.running <= part->second.listed_at + kept) begin_pass(part->second);
  }
  // A step of the site's clock is no time that a value has lasted.
  for (auto track = tracks_.begin(); has_step && track != tracks_.end(); ++track)
    if (const SiteView* site = track->second.site; site != nullptr && site->is_current && rule.has_limit())
      track->second.skew_ms += site->step_ms;
  if (std::erase_if(sites_, [](const auto& site) { return !site.second.is_current; }) > 0 || has_new_part)
    for (auto& [name, track] : tracks_)
      if (track.site != nullptr) track.site = site_of(name);
  excuse_silence_at_sites();
}

void Evaluation::add_marks(Series& series, const std::string& site, const SiteDelivery& delivery) {
  if (!has_marks(delivery)) return;
  sites_[site].path = {site};
  SiteView* const view = site_of(series.first, site);
  view->take_marks(rule, delivery, now_.ms, is_first_);
  series.second.site = view;
}

// The view with the longest path that the series' tags begin with.
SiteView* Evaluation::site_of(const std::string& series, const std::string& site) {
  const auto whole = sites_.find(site);
  if (whole == sites_.end()) return nullptr;
  SiteView* view = &whole->second;
  if (!view->has_parts) return view;
  Tags tags = tags_of(series);
  std::string key = site, column = series::kSiteColumn;
  for (size_t depth = 1; depth < kOriginDepthMax; ++depth) {
    const std::string& below = tags[column += series::kTagSuffix];
    if (below.empty()) break;
    if (const auto part = sites_.find(key += '/' + below); part != sites_.end()) view = &part->second;
  }
  return view;
}

SiteView* Evaluation::site_of(const std::string& series) {
  return sites_.empty() ? nullptr : site_of(series, tags_of(series)[series::kSiteColumn]);
}

// By the site's clock.
int64_t Evaluation::last_heard_ms(const Series& series) const {
  const Track& track = series.second;
  return track.previous_ms == kNoTime ? alert_of(series).row_ms : track.previous_ms + track.skew_ms;
}

// As at the site itself, the outage counts twice, because each sensor must send again. Once it is as long as the rule's limit, one
// alert stands for all series. The pass after its end adds the rest.
void Evaluation::excuse_silence_at_sites() {
  const auto has_outage = [](const auto& site) { return site.second.absent_ms != kNoTime; };
  if (rule.kind != RuleKind::silent || std::ranges::none_of(sites_, has_outage)) return;
  const int64_t passed_ms = (now_.running - passed_at_).nanos / millis(1).nanos;
  for (Series& series : tracks_) {
    Track& track = series.second;
    if (track.fires_at == kNever || (track.site != nullptr && track.site->absent_ms == kNoTime)) continue;
    SiteView* const site = site_of(series.first);
    if (site == nullptr || site->absent_ms == kNoTime || track.bypassed_ms >= site->absent_ms ||
        alert_of(series).is(State::firing))
      continue;
    const int64_t heard = last_heard_ms(series);
    if (heard + track.excused_ms + rule.for_ms <= site->absent_ms) continue;  // it was silent before
    const int64_t lost_ms =
        std::max(track.excused_ms + (2 * passed_ms), site->now_ms - std::max(heard, site->absent_ms));
    track.excused_ms = std::max<int64_t>(0, std::min(lost_ms, site->now_ms - heard));
    const bool has_lasted = site->was_blind && site->now_ms >= site->absent_ms + rule.for_ms;
    const bool stays_firing = !site->was_blind && ledger_.alert(rule.id, kFailureSeries).is(State::firing);
    if (site->blindness.empty() || !(has_lasted || site->is_announced || stays_firing)) continue;
    const bool is_new = has_lasted && !std::exchange(site->is_announced, true);
    if (blindness_.empty() || is_new) blindness_ = site->blindness;
    is_newly_blind_ |= is_new;
  }
}

}  // namespace ringlet::alerts
