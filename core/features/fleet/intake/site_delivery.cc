// Under steady traffic a record changes in a way that must be stored only once an hour for each table.
#include "core/features/fleet/intake/site_delivery.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/fields.h"

namespace ringlet {
namespace {

constexpr size_t kDeliveryPeriodsMax = 8, kDeliveryNodesMax = 16, kDeliveryTablesMax = 500;
constexpr int64_t kClockChangeMillis = 10'000, kDeliveryMillisMax = int64_t{1} << 57;

void delivery_times(Fields& f, std::initializer_list<int64_t*> times) {
  for (int64_t* time : times) {
    f(*time);
    f.require(-kDeliveryMillisMax <= *time && *time <= kDeliveryMillisMax);
  }
}

void site_delivery_fields(Fields& f, SiteDelivery& site) {
  const bool has_standing = f.version(site.standing.nodes.empty() ? 1 : 2, 1, 2) == 2;
  f(site.sends_marks, site.interval_seconds);
  delivery_times(f, {&site.heard_ms, &site.ahead_ms});
  f.list(site.nodes, [&f](std::pair<uint32_t, SiteDelivery::OfNode>& node) {
    f(node.first, node.second.again_seconds);
    delivery_times(f, {&node.second.heard_ms, &node.second.through_ms, &node.second.returned_ms});
  });
  f.list(site.tables, [&f](std::pair<std::string, TableDelivery>& table) {
    f(table.first, table.second.history_ms, table.second.window_seconds);
    f.list(table.second.periods, [&f](TableDelivery::Period& period) {
      delivery_times(f, {&period.opened_ms, &period.oldest_ms, &period.newest_ms});
    });
  });
  if (!has_standing) return;
  site_standing_fields(f, site.standing);
  std::map<uint32_t, AlertHolds> holds;
  for (const auto& [id, node] : site.nodes)
    if (!node.holds.empty()) holds[id] = node.holds;
  f.until_end(holds, [&f](std::pair<uint32_t, AlertHolds>& node) {
    f(node.first);
    alert_hold_fields(f, node.second);
  });
  if (!f.is_reading()) return;
  for (auto& [id, node] : site.nodes) node.holds = std::move(holds[id]);
}

void add_delivery_period(TableDelivery& table, const TableDelivery::Period& period) {
  auto& all = table.periods;
  auto place = std::ranges::lower_bound(all, period.opened_ms, {}, &TableDelivery::Period::opened_ms);
  if (place == all.end() || place->opened_ms != period.opened_ms) place = all.insert(place, period);
  place->oldest_ms = std::min(place->oldest_ms, period.oldest_ms);
  place->newest_ms = std::max(place->newest_ms, period.newest_ms);
  if (all.size() > kDeliveryPeriodsMax) all.erase(all.begin());
}

int64_t patience_with(const SiteDelivery::OfNode& node) { return overdue_after_ms(int64_t{1000} * node.again_seconds); }

// Returns whether anything has changed that matters.
bool note_contact(SiteDelivery& site, int64_t clock_ms, uint32_t interval_seconds, int64_t now_ms) {
  const bool is_news = !site.sends_marks || site.interval_seconds != interval_seconds ||
                       std::abs(clock_ms - now_ms - site.ahead_ms) > kClockChangeMillis;
  site.sends_marks = true;
  site.heard_ms = now_ms;
  site.ahead_ms = clock_ms - now_ms;
  site.interval_seconds = interval_seconds;
  return is_news;
}

}  // namespace

bool TableDelivery::is_history(int64_t written_ms) const {
  return written_ms <= history_ms && std::ranges::none_of(periods, [written_ms](const Period& period) {
           return period.oldest_ms <= written_ms && written_ms <= period.newest_ms;
         });
}

bool SiteDelivery::add(const std::string& name, const BlockMark& mark, int64_t now_ms, int64_t started_ms) {
  bool is_news = note_contact(*this, mark.clock_ms, mark.interval_seconds, now_ms);
  if (tables.size() >= kDeliveryTablesMax && !tables.contains(name)) return is_news;
  TableDelivery& table = tables[name];
  is_news |= std::exchange(table.window_seconds, mark.window_seconds) != mark.window_seconds;
  if (mark.is_history) {
    const int64_t newest = std::max(table.history_ms, std::min(mark.newest_ms, mark.clock_ms));
    return std::exchange(table.history_ms, newest) != newest || is_news;
  }
  for (TableDelivery::Period& period : table.periods)  // the hub's clock may have been set back
    period.opened_ms = std::min(period.opened_ms, now_ms);
  const int64_t earliest = std::max(std::min(started_ms, now_ms), now_ms - TableDelivery::kPeriodMillis);
  const bool extends = !table.periods.empty() && table.periods.back().opened_ms >= earliest;
  is_news |= !extends || mark.oldest_ms < table.periods.back().oldest_ms || mark.oldest_ms <= table.history_ms;
  add_delivery_period(table, {extends ? table.periods.back().opened_ms : now_ms, mark.oldest_ms, mark.newest_ms});
  return is_news;
}

void SiteDelivery::add(const SiteProgress& progress, const ProgressRequest& request, int64_t now_ms) {
  note_contact(*this, progress.clock_ms, progress.interval_seconds, now_ms);
  if (nodes.size() >= kDeliveryNodesMax && !nodes.contains(progress.node))
    nodes.erase(std::ranges::min_element(nodes, {}, [](const auto& node) { return node.second.heard_ms; }));
  const auto [entry, is_new] = nodes.try_emplace(progress.node);
  OfNode& node = entry->second;
  const bool returns = is_new || (node.again_seconds != 0 && now_ms > node.heard_ms + patience_with(node));
  node = {now_ms, std::min(progress.through_ms, progress.clock_ms), request.again_seconds,
          returns ? now_ms : node.returned_ms};
  if (progress.details) node.holds = progress.details->holds;
  for (AlertHold& hold : node.holds) hold.live_ms = std::min(hold.live_ms, progress.clock_ms);
}

void SiteDelivery::merge(const SiteDelivery& other) {
  standing.merge(other.standing);
  const bool is_newer = other.heard_ms >= heard_ms;
  if (is_newer) {
    sends_marks = other.sends_marks;
    heard_ms = other.heard_ms;
    ahead_ms = other.ahead_ms;
    interval_seconds = other.interval_seconds;
  }
  for (const auto& [id, node] : other.nodes)
    if (node.heard_ms >= nodes[id].heard_ms) nodes[id] = node;
  for (const auto& [name, theirs] : other.tables) {
    TableDelivery& ours = tables[name];
    ours.history_ms = std::max(ours.history_ms, theirs.history_ms);
    if (is_newer || ours.window_seconds == 0) ours.window_seconds = theirs.window_seconds;
    for (const TableDelivery::Period& period : theirs.periods) add_delivery_period(ours, period);
  }
}

// A node that was not asked again has no row that a rule waits on. The other replicas send the rows of one that has fallen silent.
// The first node that returns after an outage may lack rows, so the others get time to dial again.
std::optional<SiteDelivery::OfNode> SiteDelivery::slowest_node(int64_t now_ms) const {
  constexpr int64_t kRedialMillis = 60'000;
  const OfNode *latest = nullptr, *slowest = nullptr;
  AlertHolds holds;
  bool has_holds = false;
  for (const auto& [id, node] : nodes)
    if (!latest || node.heard_ms > latest->heard_ms) latest = &node;
  for (const auto& [id, node] : nodes) {
    const int64_t reachable_ms = latest->again_seconds == 0 ? now_ms : latest->heard_ms;
    const bool is_awaited =
        node.again_seconds != 0 &&
        reachable_ms <= std::max(node.heard_ms, latest->returned_ms + kRedialMillis) + patience_with(node);
    if (!is_awaited) continue;
    if (!slowest || node.through_ms < slowest->through_ms) slowest = &node;
    has_holds |= !node.holds.empty();
    holds.insert(holds.end(), node.holds.begin(), node.holds.end());
    if (node.holds.empty()) holds.push_back({.live_ms = node.through_ms});
  }
  if (!slowest) return latest ? std::optional(*latest) : std::nullopt;
  OfNode found = *slowest;
  if (has_holds) found.holds = std::move(holds);
  return found;
}

Bytes encode_site_delivery(const SiteDelivery& delivery) { return encode_record(delivery, site_delivery_fields); }

Result<SiteDelivery> decode_site_delivery(BytesView bytes) {
  return decode_record<SiteDelivery>(bytes, site_delivery_fields, "the record of a site's deliveries");
}

int64_t ProgressWait::pause_ms() const { return std::min<int64_t>(std::max(every_ms, for_ms / 4), 900'000); }

ProgressRequest progress_request(const SiteProgress& progress, std::span<const ProgressWait> waits) {
  int64_t least_ms = 10'000, again_ms = INT64_MAX;
  for (const ProgressWait& wait : waits) {
    least_ms = std::min(least_ms, wait.every_ms);
    for (const int64_t through_ms : {progress.through_ms, progress.common_ms()})
      if (const int64_t left_ms = progress.last_write_ms + wait.for_ms - through_ms; left_ms >= 0)
        again_ms = std::min({again_ms, wait.pause_ms(), left_ms + 1000});
  }
  ProgressRequest request{.least_seconds = static_cast<uint32_t>(least_ms / 1000)};
  if (again_ms != INT64_MAX)
    request.again_seconds = std::max(static_cast<uint32_t>(again_ms / 1000), progress.interval_seconds);
  if (!progress.details || waits.empty()) return request;
  const auto in_seconds = [](int64_t ms) {
    return static_cast<uint32_t>(std::min<int64_t>((ms + 999) / 1000, UINT32_MAX));
  };
  request.wait_seconds = in_seconds(std::ranges::max(waits, {}, &ProgressWait::for_ms).for_ms);
  request.check_seconds = in_seconds(std::ranges::min(waits, {}, &ProgressWait::every_ms).every_ms);
  return request;
}

}  // namespace ringlet
