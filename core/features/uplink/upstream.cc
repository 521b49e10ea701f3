// Whatever does not fit is merged into something wider, which may cause a needless warning but never hides one.
#include "core/features/uplink/upstream.h"

#include <algorithm>
#include <tuple>

#include "core/base/checksum.h"

namespace ringlet {
namespace {

constexpr size_t kUpstreamSamplesMax = 32;

// Held for microseconds, and never across a wait.
class UpstreamGuard {
 public:
  explicit UpstreamGuard(std::atomic_flag& busy) : busy_(busy) {
    while (busy_.test_and_set(std::memory_order_acquire)) continue;
  }
  UpstreamGuard(const UpstreamGuard&) = delete;
  ~UpstreamGuard() { busy_.clear(std::memory_order_release); }

 private:
  std::atomic_flag& busy_;
};

void merge_delay(Origin& into, const Origin& other) {
  into.state = std::max(into.state, other.state);
  into.through_ms = std::min(into.through_ms, other.through_ms);
  into.live_ms = std::min(into.live_ms, other.live_ms);
}

// Returns the origin's entry, which is the last one for all that find no room.
Origin& upstream_entry(std::vector<Origin>& troubled, const Origin& origin, std::vector<uint32_t> scopes) {
  const auto known = std::ranges::find_if(troubled, [&origin](const Origin& one) { return one.is_same_as(origin); });
  if (known != troubled.end()) return *known;
  if (troubled.size() < kUpstreamOriginsMax) {
    Origin& added = troubled.emplace_back(origin);
    added.scopes = std::move(scopes);
    added.lost.clear();
    added.sites.resize(std::min(added.sites.size(), kOriginDepthMax - 1));
    return added;
  }
  Origin& rest = troubled.back();
  rest.kind = Origin::Kind::site;
  rest.name = "group of other origins";
  rest.sites.clear();
  rest.scopes.clear();
  return rest;
}

bool hold_precedes(const AlertHold& a, const AlertHold& b) {
  return std::forward_as_tuple(a.sites, a.cause, !a.scopes.empty()) <
         std::forward_as_tuple(b.sites, b.cause, !b.scopes.empty());
}

}  // namespace

bool AlertHold::feeds(uint32_t table) const { return scopes.empty() || std::ranges::binary_search(scopes, table); }

void alert_hold_fields(Fields& f, AlertHolds& holds) {
  constexpr size_t kHoldSiteBytesMax = 256;
  f.list(holds, [&f](AlertHold& hold) {
    f(hold.sites, hold.scopes);
    origin_time_field(f, hold.live_ms);
    f(hold.round_seconds, hold.cause);
    f.require(
        hold.sites.size() < kOriginDepthMax && hold.scopes.size() <= kUpstreamScopesMax &&
        std::ranges::is_sorted(hold.scopes) && hold.cause.size() <= kHoldCauseBytesMax &&
        std::ranges::all_of(hold.sites, [](const std::string& site) { return site.size() <= kHoldSiteBytesMax; }));
  });
  f.require(holds.size() <= kAlertHoldsMax && (holds.empty() || holds.front().is_common()));
}

void Upstream::add_hold(AlertHold hold) {
  hold.sites.resize(std::min(hold.sites.size(), kOriginDepthMax - 1));
  hold.cause.resize(std::min(hold.cause.size(), kHoldCauseBytesMax));
  auto entry = std::ranges::lower_bound(holds, hold, hold_precedes);
  if (entry == holds.end() || hold_precedes(hold, *entry)) {
    if (holds.size() < kAlertHoldsMax) return void(holds.insert(entry, std::move(hold)));
    entry = holds.begin();
  }
  entry->live_ms = std::min(entry->live_ms, hold.live_ms);
  entry->round_seconds = std::max(entry->round_seconds, hold.round_seconds);
  for (const uint32_t scope : hold.scopes)
    if (!entry->feeds(scope)) entry->scopes.insert(std::ranges::upper_bound(entry->scopes, scope), scope);
  if (entry->scopes.size() <= kUpstreamScopesMax) return;
  AlertHold wider = std::move(*entry);
  holds.erase(entry);
  wider.scopes.clear();
  add_hold(std::move(wider));
}

void Upstream::add(const Origin& origin, uint32_t scope, bool holds_alerts) {
  has_origins = true;
  if (holds_alerts) live_ms = std::min(live_ms, origin.live_ms);
  if (!origin.needs_warning() && origin.state != Origin::State::unknown) {
    through_ms = std::min(through_ms, origin.through_ms);
    return;
  }
  Origin& entry = upstream_entry(troubled, origin, {scope});
  merge_delay(entry, origin);
  for (const TimeSpan& span : origin.lost) add_span(entry.lost, span);
  if (entry.feeds(scope, scope)) return;
  entry.scopes.insert(std::ranges::upper_bound(entry.scopes, scope), scope);
  if (entry.scopes.size() > kUpstreamScopesMax) entry.scopes.clear();
}

uint64_t Upstream::digest() const {
  Bytes bytes(1, static_cast<char>(has_origins));
  for (Origin origin : troubled) {
    origin.through_ms = origin.live_ms = 0;
    bytes += encode_record(origin, origin_fields);
  }
  for (const AlertHold& hold : holds) {
    if (hold.cause.empty() && hold.round_seconds == 0) continue;
    for (const std::string& site : hold.sites) bytes += site + '/';
    bytes += hold.cause + std::to_string(hold.round_seconds);
  }
  return hash64(bytes);
}

void UpstreamHistory::add(Instant now, Upstream upstream) {
  const UpstreamGuard guard(busy_);
  // An origin that catches up just after a start deserves no warning. But its queue may still wait in the uplink, so its time stays.
  if (!samples_.empty() && !samples_.back().second.is_known) {
    Upstream& settling = samples_.back().second;
    const int64_t live_ms = std::min(settling.live_ms, upstream.live_ms);
    settling = upstream;
    settling.live_ms = live_ms;
    if (!upstream.is_known) return;
  }
  if (samples_.size() == kUpstreamSamplesMax) {  // every other one goes, so a long backlog still advances in steps
    for (size_t i = 1; 2 * i < samples_.size(); ++i) samples_[i] = std::move(samples_[2 * i]);
    samples_.resize(kUpstreamSamplesMax / 2);
  }
  samples_.emplace_back(now, std::move(upstream));
}

Upstream UpstreamHistory::as_of(Instant moment) {
  const UpstreamGuard guard(busy_);
  if (samples_.empty()) return {};
  while (samples_.size() > 1 && samples_[1].first <= moment) samples_.erase(samples_.begin());
  const Upstream& then = samples_.front().second;
  Upstream result = samples_.back().second;
  result.live_ms = std::min(result.live_ms, then.live_ms);
  result.through_ms = std::min(result.through_ms, then.through_ms);
  for (Origin& origin : result.troubled) {
    if (std::ranges::any_of(then.troubled, [&origin](const Origin& one) { return one.is_same_as(origin); })) continue;
    origin.through_ms = std::min(origin.through_ms, then.through_ms);
    origin.live_ms = std::min(origin.live_ms, then.live_ms);
  }
  for (const Origin& origin : then.troubled)
    merge_delay(upstream_entry(result.troubled, origin, origin.scopes), origin);
  for (AlertHold& hold : result.holds)
    if (!std::ranges::binary_search(then.holds, hold, hold_precedes))
      hold.live_ms = std::min(hold.live_ms, then.holds.front().live_ms);
  for (const AlertHold& hold : then.holds) result.add_hold(hold);
  return result;
}

}  // namespace ringlet
