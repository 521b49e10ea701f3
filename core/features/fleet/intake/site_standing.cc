// A site that is a ring has delivered as far as its slowest node. The other replicas send the rows of a node that has fallen silent.
#include "core/features/fleet/intake/site_standing.h"

#include <algorithm>
#include <cstdlib>

namespace ringlet {
namespace {

constexpr size_t kStandingNodesMax = 17;
constexpr int64_t kReportTransitMillis = 1000, kSteadyGapMillisMax = 120'000;

int64_t standing_time(int64_t ms) { return std::clamp<int64_t>(ms, 0, kOriginMillisMax); }

// A lost row has a time by the site's clock or by a device's, which may be the better one.
void add_shifted_spans(TimeSpans& spans, const TimeSpans& more, int64_t ahead_ms) {
  constexpr int64_t kSameClockMillis = 2000;
  for (const TimeSpan& span : more) {
    add_span(spans, span);
    if (std::abs(ahead_ms) > kSameClockMillis) add_span(spans, {span.first - ahead_ms, span.last - ahead_ms});
  }
}

// Returns whether the change should outlast a restart.
bool note_node_progress(SiteStanding::OfNode& node, const SiteProgress& progress, uint32_t again_seconds,
                        int64_t now_ms) {
  const auto is_troubled = [&node] { return node.is_lagging || !node.lost.empty() || !node.origins.empty(); };
  const bool was_troubled = is_troubled(), had_origins = node.has_origins;
  const int64_t ahead_ms = progress.clock_ms - now_ms;
  const auto by_hub = [&](int64_t ms) {
    return ms <= kUnknownThrough ? kUnknownThrough : standing_time(std::min(ms, progress.clock_ms) - ahead_ms);
  };
  node.through_ms = node.live_ms = by_hub(progress.through_ms);
  node.last_write_ms = by_hub(progress.last_write_ms);
  node.interval_seconds = progress.interval_seconds;
  node.progress_due_ms = again_seconds == 0 ? 0 : now_ms + overdue_after_ms(int64_t{1000} * again_seconds);
  node.backlog_since_ms = 0;
  node.has_details = progress.details.has_value();
  node.has_origins = node.has_details && progress.details->has_origins;
  node.origins.clear();
  if (const std::optional<ProgressDetails>& details = progress.details) {
    node.through_ms = by_hub(details->complete_ms);
    node.is_lagging = details->is_lagging;
    // After a restart the site knows less about its losses, so they are kept until it has none.
    if (details->lost.empty()) node.lost.clear();
    add_shifted_spans(node.lost, details->lost, ahead_ms);
    for (const Origin& theirs : details->origins) {
      Origin& origin = node.origins.emplace_back(theirs);
      origin.through_ms = by_hub(theirs.through_ms);
      origin.live_ms = by_hub(theirs.live_ms);
      origin.lost.clear();
      add_shifted_spans(origin.lost, theirs.lost, ahead_ms);
    }
  } else {
    node.is_lagging =
        progress.through_ms < progress.clock_ms - overdue_after_ms(int64_t{1000} * progress.interval_seconds);
  }
  return was_troubled || is_troubled() || had_origins != node.has_origins;
}

}  // namespace

// Reports are up to a quarter late by design. A site that the hub lists as silent, after three of them, is always overdue.
int64_t SiteStanding::OfNode::overdue_at_ms() const {
  const int64_t pause_ms = int64_t{1000} * report_seconds;
  const int64_t report_due_ms = heard_ms + std::min((3 * pause_ms) + 5000, pause_ms + (pause_ms / 2) + 60'000);
  return progress_due_ms == 0 ? report_due_ms : std::min(report_due_ms, progress_due_ms);
}

SiteStanding::OfNode& SiteStanding::heard_from(uint32_t node, int64_t now_ms) {
  if (nodes.size() >= kStandingNodesMax && !nodes.contains(node))
    nodes.erase(std::ranges::min_element(nodes, {}, [](const auto& one) { return one.second.heard_ms; }));
  nodes[node].heard_ms = standing_time(now_ms);
  return nodes[node];
}

// Without details, a progress names its node in another way than a report. It then stands for all nodes of the site.
std::vector<uint32_t> SiteStanding::senders_of(const SiteProgress& progress) const {
  if (progress.details) return {progress.details->reporting_node};
  return members.empty() ? std::vector{progress.node} : members;
}

uint32_t SiteStanding::follow_up_seconds(const SiteProgress& progress, int64_t now_ms) const {
  const auto known = nodes.find(senders_of(progress).front());
  if (known == nodes.end()) return 0;
  const int64_t gap_ms = progress.last_write_ms - progress.clock_ms + now_ms - known->second.last_write_ms;
  if (gap_ms < kReportTransitMillis || gap_ms > kSteadyGapMillisMax) return 0;
  return static_cast<uint32_t>(std::max<int64_t>({30, 3 * gap_ms / 1000, progress.interval_seconds}));
}

bool SiteStanding::add(const SiteProgress& progress, uint32_t again_seconds, int64_t now_ms) {
  bool is_news = false;
  for (const uint32_t node : senders_of(progress))
    is_news |= note_node_progress(heard_from(node, now_ms), progress, again_seconds, now_ms);
  return is_news;
}

void SiteStanding::add(const ReportedDelivery& report, int64_t now_ms) {
  members = report.peers;
  members.resize(std::min(members.size(), kStandingNodesMax - 1));
  members.push_back(report.node);
  members_ms = standing_time(now_ms);
  for (const auto& [id, former] : nodes)
    if (former.has_reported && std::ranges::count(members, id) == 0)
      abandoned = {{std::min({former.through_ms, former.lost.empty() ? members_ms : former.lost[0].first, members_ms}),
                    members_ms}};
  drop_former_members();

  OfNode& node = heard_from(report.node, now_ms);
  node.has_reported = true;
  node.report_seconds = report.next_seconds;
  node.progress_due_ms = 0;
  if (report.lost_rows == 0) node.lost.clear();
  if (report.lost_rows > 0 && (node.lost.empty() || (!node.has_details && report.lost_rows > node.lost_rows)))
    add_span(node.lost, {node.reported_through_ms, now_ms});
  node.lost_rows = report.lost_rows;
  // A node with origins or with a backlog has sent its details just before.
  if (report.has_backlog && !node.has_details) {
    if (node.backlog_since_ms == 0) node.backlog_since_ms = now_ms;
    node.is_lagging |= report.sends_progress &&
                       now_ms > node.backlog_since_ms + overdue_after_ms(int64_t{1000} * node.interval_seconds);
  } else if (!report.has_backlog && !node.has_origins && report.sends_progress) {
    node.through_ms = node.live_ms =
        standing_time(std::max(std::min(node.through_ms, now_ms), now_ms - kReportTransitMillis));
    node.is_lagging = false;
    node.backlog_since_ms = 0;
  }
  node.reported_through_ms = node.through_ms;
}

// A node that was heard after the last report has joined since.
void SiteStanding::drop_former_members() {
  std::erase_if(nodes, [this](const auto& node) {
    return !members.empty() && node.second.heard_ms <= members_ms && std::ranges::count(members, node.first) == 0;
  });
}

void SiteStanding::merge(const SiteStanding& other) {
  if (other.members_ms > members_ms) {
    members = other.members;
    members_ms = other.members_ms;
  }
  if (!other.abandoned.empty() && (abandoned.empty() || other.abandoned[0].last > abandoned[0].last))
    abandoned = other.abandoned;
  for (const auto& [id, node] : other.nodes)
    if (const auto known = nodes.find(id); known == nodes.end() || node.heard_ms > known->second.heard_ms)
      heard_from(id, node.heard_ms) = node;
  drop_former_members();
}

int64_t SiteStanding::last_write_ms() const {
  int64_t last = 0;
  for (const auto& [id, node] : nodes) last = std::max(last, node.last_write_ms);
  return last;
}

void SiteStanding::list_origins(const std::string& site, const SiteRemarks& remarks, int64_t now_ms,
                                std::vector<Origin>& out) const {
  using enum Origin::State;
  Origin own{.sites = {site}, .through_ms = INT64_MAX, .live_ms = INT64_MAX};
  int64_t last_heard_ms = 0, overdue_at_ms = 0;
  for (const auto& [id, node] : nodes) {
    last_heard_ms = std::max(last_heard_ms, node.heard_ms);
    overdue_at_ms = std::max(overdue_at_ms, node.overdue_at_ms());
  }
  const bool is_overdue = now_ms > overdue_at_ms;
  for (const auto& [id, node] : nodes) {
    for (const TimeSpan& span : node.lost) add_span(own.lost, span);
    if (node.overdue_at_ms() < (is_overdue ? last_heard_ms : now_ms)) continue;
    own.through_ms = std::min(own.through_ms, node.through_ms);
    own.live_ms = std::min(own.live_ms, node.live_ms);
    if (node.is_lagging) own.state = lagging;
    for (const Origin& theirs : node.origins) {
      Origin& origin = out.emplace_back(theirs);
      origin.sites.insert(origin.sites.begin(), site);
      origin.sites.resize(std::min(origin.sites.size(), kOriginDepthMax));
    }
  }
  if (own.through_ms == INT64_MAX) own.through_ms = own.live_ms = kUnknownThrough;
  if (nodes.empty() ? remarks.silent_since_ms.has_value() : is_overdue) {
    own.state = overdue;
    if (own.live_ms == kUnknownThrough && own.through_ms == kUnknownThrough)
      own.through_ms = own.live_ms = remarks.silent_since_ms.value_or(last_heard_ms);
  } else if (own.state == current && own.through_ms == kUnknownThrough && own.live_ms == kUnknownThrough) {
    own.state = unknown;
  }
  if (remarks.has_left_rows && !abandoned.empty())
    out.push_back({Origin::Kind::replaced_box, {}, {site}, {}, current, kOriginMillisMax, kOriginMillisMax, abandoned});
  out.push_back(std::move(own));
}

void site_standing_fields(Fields& f, SiteStanding& standing) {
  f.list(standing.nodes, [&f](std::pair<uint32_t, SiteStanding::OfNode>& entry) {
    SiteStanding::OfNode& node = entry.second;
    f(entry.first, node.report_seconds, node.interval_seconds, node.lost_rows);
    f.flags({&node.is_lagging, &node.has_details, &node.has_origins, &node.has_reported});
    for (int64_t* time : {&node.heard_ms, &node.through_ms, &node.live_ms, &node.last_write_ms, &node.progress_due_ms,
                          &node.backlog_since_ms, &node.reported_through_ms})
      origin_time_field(f, *time);
    span_fields(f, node.lost, kLostSpansMax);
    f.list(node.origins, [&f](Origin& origin) { origin_fields(f, origin); });
  });
  f(standing.members);
  origin_time_field(f, standing.members_ms);
  span_fields(f, standing.abandoned, 1);
}

}  // namespace ringlet
