// A site that is a ring has delivered as far as its slowest node. The other replicas send the rows of a node that has fallen silent.
#include "core/features/fleet/intake/site_standing.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace ringlet {
namespace {

constexpr size_t kStandingNodesMax = 17;
constexpr int64_t kClockSetBackMillis = 300'000, kReportTransitMillis = 1000, kSteadyGapMillisMax = 120'000;
constexpr int64_t kReturnAfterStartMillis = 120'000;  // longer than an uplink waits between attempts
constexpr int64_t kOlderSiteResendMillisMax = 86'400'000;

int64_t standing_time(int64_t ms) { return std::clamp<int64_t>(ms, 0, kOriginMillisMax); }

// A lost row has a time by the site's clock or by a device's, which may be the better one.
void add_shifted_spans(TimeSpans& spans, const TimeSpans& more, int64_t ahead_ms) {
  constexpr int64_t kSameClockMillis = 2000;
  for (const TimeSpan& span : more) {
    add_span(spans, span);
    if (std::abs(ahead_ms) > kSameClockMillis) add_span(spans, {span.first - ahead_ms, span.last - ahead_ms});
  }
}

// It is listed for good, but its time never changes and concerns only its own table.
bool has_origin_ended(const Origin& origin) { return origin.kind == Origin::Kind::removed_rollup; }

// Returns whether the change should outlast a restart.
bool note_node_progress(SiteStanding::OfNode& node, const SiteProgress& progress, uint32_t again_seconds,
                        int64_t now_ms) {
  const auto is_troubled = [&node] {
    return node.is_lagging || !node.lost.empty() || !std::ranges::all_of(node.origins, has_origin_ended);
  };
  const size_t origins_before = node.origins.size();
  const bool was_troubled = is_troubled(), had_origins = node.has_origins;
  const bool was_due = node.progress_due_ms != 0, had_missed = std::exchange(node.has_missed_progress, false);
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
  return was_troubled || is_troubled() || had_origins != node.has_origins || origins_before != node.origins.size() ||
         had_missed || was_due != (node.progress_due_ms != 0);
}

// The progress of a node without details leaves out the rows that it sends again, so only its backlog shows when they have arrived.
void note_state_check(SiteStanding::OfNode& node, const ReportedDelivery& report, int64_t now_ms, int64_t started_ms) {
  if (report.restored_to_ms) {
    node.through_ms = node.proven_ms = std::min(node.complete_ms(), standing_time(*report.restored_to_ms));
    node.resend_ms = standing_time(now_ms);
    return;
  }
  const bool may_be_resending = node.resend_ms != 0 && report.has_backlog &&
                                (!node.has_details || node.through_ms < node.resend_ms) &&
                                now_ms < node.resend_ms + kOlderSiteResendMillisMax;
  if (report.is_checked && !may_be_resending) {
    node.checked_ms = standing_time(now_ms);
    node.proven_ms = kOriginMillisMax;
    node.resend_ms = 0;
  } else if (node.checked_ms < started_ms) {
    node.proven_ms = node.complete_ms();
  }
}

}  // namespace

// Reports are up to a quarter late by design. A site that the hub lists as silent, after three of them, is always overdue.
int64_t SiteStanding::OfNode::overdue_at_ms() const {
  const int64_t pause_ms = int64_t{1000} * report_seconds;
  const int64_t report_due_ms = heard_ms + std::min((3 * pause_ms) + 5000, pause_ms + (pause_ms / 2) + 60'000);
  return progress_due_ms == 0 ? report_due_ms : std::min(report_due_ms, progress_due_ms);
}

int64_t SiteStanding::OfNode::complete_ms() const {
  int64_t complete = std::min(through_ms, proven_ms);
  for (const Origin& origin : origins)
    if (!has_origin_ended(origin)) complete = std::min(complete, origin.through_ms);
  return complete;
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

// Without details, any node's report counts, because the sender is unknown and another one may be dead.
bool SiteStanding::is_checked(const SiteProgress& progress, int64_t started_ms) const {
  int64_t checked_ms = 0, resend_ms = 0;
  for (const uint32_t sender : senders_of(progress))
    if (const auto node = nodes.find(sender); node != nodes.end()) {
      checked_ms = std::max(checked_ms, node->second.checked_ms);
      resend_ms = std::max(resend_ms, node->second.resend_ms);
    }
  return resend_ms == 0 && checked_ms >= started_ms;
}

bool SiteStanding::add(const SiteProgress& progress, uint32_t again_seconds, int64_t now_ms, int64_t started_ms) {
  const bool is_proof = is_checked(progress, started_ms);
  bool is_news = false;
  for (const uint32_t sender : senders_of(progress)) {
    OfNode& node = heard_from(sender, now_ms);
    node.proven_ms = is_proof ? kOriginMillisMax : node.complete_ms();
    is_news |= note_node_progress(node, progress, again_seconds, now_ms);
  }
  return is_news;
}

void SiteStanding::add(const ReportedDelivery& report, int64_t now_ms, int64_t started_ms) {
  members = report.peers;
  members.resize(std::min(members.size(), kStandingNodesMax - 1));
  members.push_back(report.node);
  members_ms = standing_time(now_ms);
  for (const auto& [id, former] : nodes)
    if (former.has_reported && std::ranges::count(members, id) == 0)
      abandoned = {{std::min({former.through_ms, former.lost.empty() ? members_ms : former.lost[0].first, members_ms}),
                    members_ms}};
  drop_former_members();

  // After an outage the details follow the report, and the rows that wait must not go unmentioned in between.
  const auto known = nodes.find(report.node);
  const bool was_overdue = known != nodes.end() && now_ms > known->second.overdue_at_ms();
  OfNode& node = heard_from(report.node, now_ms);
  node.is_lagging |= was_overdue && node.has_details && report.has_backlog;
  node.has_reported = true;
  node.report_seconds = report.next_seconds;
  node.progress_due_ms = 0;
  node.has_missed_progress = false;
  note_state_check(node, report, now_ms, started_ms);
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
  for (const auto& [id, node] : other.nodes) {
    const auto known = nodes.find(id);
    const int64_t checked_ms = std::max(node.checked_ms, known == nodes.end() ? 0 : known->second.checked_ms);
    if (known == nodes.end() || node.heard_ms > known->second.heard_ms) heard_from(id, node.heard_ms) = node;
    OfNode& merged = nodes.at(id);
    merged.checked_ms = checked_ms;  // reports and progress may go to different nodes of the hub
    if (checked_ms > merged.resend_ms && node.checked_ms == checked_ms && node.resend_ms == 0) merged.resend_ms = 0;
  }
  drop_former_members();
}

bool SiteStanding::note_missed_progress(int64_t now_ms) {
  bool is_news = false;
  for (auto& [id, node] : nodes)
    if (node.progress_due_ms != 0 && now_ms > node.progress_due_ms)
      is_news |= !std::exchange(node.has_missed_progress, true);
  return is_news;
}

// A node alone stores that progress is expected, but not each new deadline. The clock may have been set back since the last check.
void SiteStanding::resume(int64_t started_ms) {
  for (auto& [id, node] : nodes) {
    node.checked_ms = 0;
    if (node.progress_due_ms != 0 && !node.has_missed_progress)
      node.progress_due_ms =
          standing_time(started_ms + kReturnAfterStartMillis + overdue_after_ms(int64_t{1000} * node.interval_seconds));
  }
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
    own.through_ms = std::min({own.through_ms, node.through_ms, node.proven_ms});
    // Only a site with details is asked for the report that lifts this limit.
    own.live_ms =
        std::min({own.live_ms, node.live_ms, node.has_details || node.resend_ms != 0 ? node.proven_ms : INT64_MAX});
    if (node.is_lagging || node.resend_ms != 0) own.state = lagging;
    for (const Origin& theirs : node.origins) {
      Origin& origin = out.emplace_back(theirs);
      origin.sites.insert(origin.sites.begin(), site);
      origin.sites.resize(std::min(origin.sites.size(), kOriginDepthMax));
    }
  }
  // After the hub's clock was set back, the times say nothing until the site is heard again.
  if (own.through_ms == INT64_MAX || last_heard_ms > now_ms + kClockSetBackMillis)
    own.through_ms = own.live_ms = kUnknownThrough;
  if (nodes.empty() || last_heard_ms > now_ms + kClockSetBackMillis ? remarks.silent_since_ms.has_value()
                                                                    : is_overdue) {
    own.state = overdue;
    if (own.live_ms == kUnknownThrough && own.through_ms == kUnknownThrough)
      own.through_ms = own.live_ms = std::min(remarks.silent_since_ms.value_or(last_heard_ms), now_ms);
  } else if (own.state == current && own.through_ms == kUnknownThrough && own.live_ms == kUnknownThrough) {
    own.state = unknown;
  }
  if (remarks.restored_to_ms) {
    own.through_ms = std::min(own.through_ms, standing_time(*remarks.restored_to_ms));
    own.state = std::max(own.state, lagging);
  }
  if (remarks.has_left)
    list_final_loss(site, remarks, out);
  else
    list_replaced_box(site, remarks, out);
  out.push_back(std::move(own));
}

void SiteStanding::list_replaced_box(const std::string& site, const SiteRemarks& remarks,
                                     std::vector<Origin>& out) const {
  if (remarks.has_left_rows && !abandoned.empty())
    out.push_back({Origin::Kind::replaced_box,
                   {},
                   {site},
                   {},
                   Origin::State::current,
                   kOriginMillisMax,
                   kOriginMillisMax,
                   abandoned});
}

// A report can be a quarter of an hour old, so later progress may show that its backlog has arrived.
void SiteStanding::list_final_loss(const std::string& site, const SiteRemarks& remarks,
                                   std::vector<Origin>& out) const {
  Origin former{Origin::Kind::former_site, {}, {site}, {}, Origin::State::current, kOriginMillisMax, kOriginMillisMax};
  if (remarks.owed_at_ms && nodes.empty()) add_span(former.lost, {0, *remarks.owed_at_ms});
  for (const auto& [id, node] : nodes) {
    if (!remarks.owed_at_ms) break;
    for (const TimeSpan& span : node.lost) add_span(former.lost, span);
    const bool has_backlog = node.is_lagging || node.backlog_since_ms != 0 || node.complete_ms() < node.last_write_ms;
    if (has_backlog || remarks.has_left)
      add_span(former.lost, {node.complete_ms(), std::max(node.heard_ms, *remarks.owed_at_ms)});
  }
  list_replaced_box(site, remarks, out);
  if (!former.lost.empty()) out.push_back(std::move(former));
}

// A node that has not reported yet may be the box's successor. A box that has left has said what it owed.
TimeSpans SiteStanding::losses_if_ended(const SiteRemarks& remarks, int64_t now_ms) const {
  if (remarks.has_left) return {};
  SiteStanding box = *this;
  if (!members.empty()) std::erase_if(box.nodes, [](const auto& node) { return !node.second.has_reported; });
  std::vector<Origin> origins;
  box.list_origins({}, remarks, now_ms, origins);
  int64_t through_ms = now_ms;
  TimeSpans lost;
  for (const Origin& origin : origins) {
    for (const TimeSpan& span : origin.lost) add_span(lost, span);
    if (has_origin_ended(origin)) continue;
    through_ms = std::min(through_ms, origin.through_ms);
  }
  add_span(lost, {through_ms, now_ms});
  return lost;
}

void site_standing_fields(Fields& f, SiteStanding& standing) {
  f.list(standing.nodes, [&f](std::pair<uint32_t, SiteStanding::OfNode>& entry) {
    SiteStanding::OfNode& node = entry.second;
    f(entry.first, node.report_seconds, node.interval_seconds, node.lost_rows);
    f.flags({&node.is_lagging, &node.has_details, &node.has_origins, &node.has_reported, &node.has_missed_progress});
    for (int64_t* time :
         {&node.heard_ms, &node.through_ms, &node.live_ms, &node.last_write_ms, &node.progress_due_ms,
          &node.backlog_since_ms, &node.reported_through_ms, &node.checked_ms, &node.proven_ms, &node.resend_ms})
      origin_time_field(f, *time);
    span_fields(f, node.lost, kLostSpansMax);
    f.list(node.origins, [&f](Origin& origin) { origin_fields(f, origin); });
  });
  f(standing.members);
  origin_time_field(f, standing.members_ms);
  span_fields(f, standing.abandoned, 1);
}

}  // namespace ringlet
