// Only the hub's clock decides anything here, because a site's may be in 1970.
#include "core/features/fleet/sites/site_list.h"

#include <algorithm>
#include <set>

#include "core/base/numbers.h"
#include "core/catalog/help_desk.h"

namespace ringlet::fleet {
namespace {

constexpr int64_t kSecondMicros = 1'000'000;
constexpr int64_t kForkShownMicros = kSecondMicros * 86400;
constexpr size_t kRestoresMax = 16;
constexpr int64_t kSiteBehindSecondsMax = 600;

bool has(const std::vector<uint32_t>& hashes, uint32_t hash) { return std::ranges::count(hashes, hash) > 0; }

// After three missed reports. A contact far in the future is no sign of life either: the hub's clock was set back since.
bool is_silent(Timestamp contact, uint64_t report_seconds, Timestamp now) {
  const int64_t patience = static_cast<int64_t>(3 * report_seconds + 5) * kSecondMicros;
  return contact.raw < now.raw - patience || contact.raw > now.raw + patience;
}

bool are_peers(const SiteReport& a, const SiteReport& b) { return has(a.peers, b.node) || has(b.peers, a.node); }

bool is_known_box(const SiteRecord& record, const SiteReport& report) {
  return std::ranges::any_of(record.runs, [&report](const SiteRun& run) {
    return run.report.node == report.node || are_peers(run.report, report);
  });
}

// Each run has received an answer from after the other's first report, so both were running at once. A report that is delayed past a
// restart cannot show that. Of runs that overlap, only different nodes of one ring are legitimate.
bool are_clones(const SiteRun& a, const SiteRun& b) {
  return a.report.last_answer >= b.first_contact && b.report.last_answer >= a.first_contact &&
         !are_peers(a.report, b.report);
}

// A new run remembers an answer that an earlier run had forgotten, which neither a lost answer nor a return to an older copy explains.
// Or a silent run comes back after another has taken its place.
bool takes_turns(const std::vector<SiteRun>& runs, const SiteRun* own, const SiteReport& report, Timestamp now) {
  return std::ranges::any_of(runs, [&](const SiteRun& other) {
    if (are_peers(report, other.report)) return false;
    if (own != nullptr)
      return own->last_contact < other.report.last_answer &&
             is_silent(own->last_contact, own->report.next_seconds, now);
    return report.last_stored >= runs.front().first_contact && other.origin < report.last_stored &&
           report.last_stored < other.first_contact;
  });
}

void add_detected(SiteRecord& record, const SiteReport& report, Timestamp contact, Timestamp now) {
  add_restore(record.detected,
              {std::max(static_cast<uint64_t>(now.raw), report.known_restore + 1), safely_before(contact)});
}

void add_node(const SiteReport& node, SiteReport& total) {
  total.newest = std::max(total.newest, node.newest);
  total.backlog_rows += node.backlog_rows;
  total.lost_rows += node.lost_rows;
  if (total.version.empty() || node.version < total.version) total.version = node.version;
  if (total.disk_total_bytes == 0 || (node.disk_total_bytes > 0 && node.disk_free_bytes < total.disk_free_bytes)) {
    total.disk_free_bytes = node.disk_free_bytes;
    total.disk_total_bytes = node.disk_total_bytes;
  }
  for (const SiteFinding& finding : node.findings) {
    std::erase_if(total.findings,
                  [&](const SiteFinding& known) { return known.code == finding.code && known.level < finding.level; });
    if (std::ranges::count(total.findings, finding.code, &SiteFinding::code) == 0)
      total.findings.insert(finding.level == HealthLevel::bad ? total.findings.begin() : total.findings.end(), finding);
  }
  if (!total.setup) {
    total.setup = node.setup;
    total.setup_details = node.setup_details;
  }
  total.allows_diagnosis |= node.allows_diagnosis;
  limit_report(total);
}

// Adds the last report of each of the site's present nodes, and returns those nodes.
std::vector<uint32_t> add_nodes(const std::vector<SiteRun>& runs, SiteReport& total) {
  std::vector<uint32_t> nodes;
  for (size_t i = runs.size(); i-- > 0;) {
    const SiteReport& report = runs[i].report;
    if (has(nodes, report.node) || (!nodes.empty() && !has(runs.back().report.peers, report.node))) continue;
    nodes.push_back(report.node);
    add_node(report, total);
  }
  return nodes;
}

// A box that joins again with a new token still has its backlog.
uint64_t rows_left_behind(const std::vector<SiteRun>& runs, const SiteReport& successor) {
  SiteReport total;
  for (const uint32_t node : add_nodes(runs, total))
    if (node == successor.node || has(successor.peers, node)) return 0;
  return total.backlog_rows + total.lost_rows;
}

bool has_left_hub(const SiteRecord& record) {
  return !record.runs.empty() &&
         std::ranges::count(record.runs.back().report.findings, kSiteLeft, &SiteFinding::code) > 0;
}

// A node forgets a setup's error when it restarts, and a stopped rollout does not make it try again.
void keep_setup_error(const std::vector<SiteRun>& runs, SiteReport& report) {
  if (!report.setup || !report.setup->id.empty()) return;
  SiteReport known;
  add_nodes(runs, known);
  if (known.setup && known.setup->state == UpdateState::failed && known.setup->boards == report.setup->boards)
    report.setup = known.setup;
}

void add_causes(const SiteLine& line, std::vector<FindingCause>& bad, std::vector<FindingCause>& others) {
  const std::string& site = line.role->name;
  std::set<std::string> codes;
  for (const SiteFinding& finding : line.total.findings)
    if (codes.insert(finding.code).second)
      (finding.level == HealthLevel::bad ? bad : others)
          .push_back({site, finding.code, finding.level,
                      "Site " + site + ": " + finding.title + (finding.cause.empty() ? "" : " ") + finding.cause});
  if (line.total.lost_rows > 0 && !codes.contains("uplink_losses") && !codes.contains("site_replaced"))
    others.push_back({site, "uplink_losses", HealthLevel::warn,
                      "Site " + site + ": " + counted(line.total.lost_rows, "row") + " did not reach the hub."});
}

}  // namespace

const char* name_of(SiteState state) {
  constexpr const char* kNames[] = {"cloned", "silent", "unhealthy", "expired", "invited", "ok", "revoked"};
  return kNames[static_cast<size_t>(state)];
}

std::span<const SiteRoleRef> sites_in(const AccessRef& access) {
  return access ? std::span(access->sites) : std::span<const SiteRoleRef>();
}

bool may_see_sites(const Schema& schema, const Identity& who) {
  const auto may_read = [&](const std::string& name) {
    const KeyspaceRef keyspace = schema.keyspace(name);
    return may(schema, who.role, Permission::select, all_tables_resource(name)) ||
           (keyspace && std::ranges::any_of(keyspace->tables, [&](const auto& table) {
              return may(schema, who.role, Permission::select, table_resource(name, table.first));
            }));
  };
  if (may_read(kFleetKeyspace) || kListingSites.is_open_to(schema, who.role)) return true;
  std::set<std::string> sent;
  for (const SiteRoleRef& site : sites_in(schema.access)) sent.insert(site->keyspaces.begin(), site->keyspaces.end());
  return !sent.empty() && std::ranges::all_of(sent, may_read);
}

SiteTimes times_of(const SiteRole& role) { return from_bytes<SiteTimes>(role.record).value_or(SiteTimes{}); }

TimeSpans losses_of_ended_boxes(const SiteRole& role) {
  SiteTimes times = times_of(role);
  for (const TimeSpan& span : times.lost_last) add_span(times.lost_earlier, span);
  return times.lost_earlier;
}

void note_end_of_box(SiteRole& role, TimeSpans lost) {
  SiteTimes times = times_of(role);
  times.lost_earlier = losses_of_ended_boxes(role);
  times.lost_last = std::move(lost);
  role.record = to_bytes(times);
}

bool has_joined_again(const SiteRecord& record, uint32_t login, const SiteReport& report) {
  return record.login != login && is_known_box(record, report);
}

bool is_take_over(const SiteRecord& record, uint32_t login, const SiteReport& report) {
  return record.login == login && !record.runs.empty() && !is_known_box(record, report);
}

Timestamp add_report(SiteRecord& record, uint32_t login, SiteReport report, Timestamp now) {
  std::vector<SiteRun>& runs = record.runs;
  const bool was_set_back = !runs.empty() && runs.back().last_contact.raw > now.raw + 5 * kSecondMicros;
  if (record.login != login || is_take_over(record, login, report))
    record.rows_left_behind += rows_left_behind(runs, report);
  if (std::exchange(record.login, login) != login || was_set_back) {
    runs.clear();
    record.forked_at = Timestamp{0};
  }
  const Timestamp at = runs.empty() ? now : std::max(now, Timestamp{runs.back().last_contact.raw + 1});
  if (report.last_answer >= at) report.last_answer = Timestamp{0};
  keep_setup_error(runs, report);
  const auto known = std::ranges::find(runs, report.run, [](const SiteRun& run) { return run.report.run; });
  const Timestamp first = known == runs.end() ? at : known->first_contact;
  const Timestamp origin = known == runs.end() ? report.last_stored : known->origin;
  if (takes_turns(runs, known == runs.end() ? nullptr : &*known, report, now)) record.forked_at = now;
  if (known != runs.end() || runs.size() == kSiteRunsMax) runs.erase(known != runs.end() ? known : runs.begin());
  report.update.reset();
  report.serials.clear();
  report.diagnosis.clear();
  if (report.clock.raw > 0 && report.clock.raw < to_seconds(now).raw - kSiteBehindSecondsMax)
    report.findings.insert(report.findings.begin(),
                           {"site_clock_behind",
                            "Its clock is " + rough_span(static_cast<double>(to_seconds(now).raw - report.clock.raw)) +
                                " behind the hub's, so its readings look old: check both clocks."});
  if (report.clock.raw > to_seconds(now).raw + kSiteAheadSecondsMax)
    report.findings.insert(
        report.findings.begin(),
        {"site_held_back",
         "Its clock is over an hour ahead of the hub's, so its rows are not accepted: check both clocks."});
  runs.push_back({first, at, std::move(report), origin});
  return at;
}

SiteLine summarize(SiteRoleRef role, const SiteRecord& record, uint32_t newest_ca, Timestamp now) {
  using enum SiteState;
  const SiteTimes times = times_of(*role);
  SiteLine line{.role = role, .last_contact = times.joined};
  if (!role->invitation_hash.empty()) line.invitation_expires = times.invitation_expires;
  if (role->secret_hash.empty()) {
    line.state = role->invitation_hash.empty() ? revoked : times.invitation_expires < now ? expired : invited;
    line.last_contact = record.runs.empty() ? times.joined : record.runs.back().last_contact;
    return line;
  }
  line.state = is_silent(times.joined, kReportSeconds, now) ? silent : ok;
  if (record.runs.empty() || record.login != short_hash(role->secret_hash)) return line;

  const SiteReport& newest = record.runs.back().report;
  line.last_contact = record.runs.back().last_contact;
  line.lacks_ca = !newest.authorities.empty() && !has(newest.authorities, newest_ca);
  bool is_cloned = record.forked_at.raw != 0 && record.forked_at.raw > now.raw - kForkShownMicros;
  for (size_t i = record.runs.size(); i-- > 0;) {
    const SiteRun& run = record.runs[i];
    for (const SiteRun& later : std::span(record.runs).subspan(i + 1))
      is_cloned |= !is_silent(run.last_contact, run.report.next_seconds, now) && are_clones(run, later);
  }
  line.nodes = add_nodes(record.runs, line.total).size();
  line.total.lost_rows += record.rows_left_behind;
  if (record.rows_left_behind > 0)
    line.total.findings.push_back(
        {"site_replaced", "Its previous box had not delivered " + counted(record.rows_left_behind, "row") + ".",
         HealthLevel::warn, "`ringlet site noted " + role->name + "` clears this."});
  line.total.dialed = newest.dialed;
  line.total.next_seconds = newest.next_seconds;
  line.state = line.total.findings.empty() && line.total.lost_rows == 0 ? ok : unhealthy;
  if (is_silent(line.last_contact, newest.next_seconds, now)) line.state = silent;
  if (is_cloned) line.state = cloned;
  return line;
}

std::vector<const SiteLine*> worst_first(const std::vector<SiteLine>& lines) {
  std::vector<const SiteLine*> sorted;
  sorted.reserve(lines.size());
  for (const SiteLine& line : lines) sorted.push_back(&line);
  std::ranges::sort(sorted, {}, [](const SiteLine* line) {
    const int64_t silent_since = line->state == SiteState::silent ? line->last_contact.raw : 0;
    return std::tuple(line->state, silent_since, !line->has_bad_finding(), ~line->total.lost_rows, line);
  });
  return sorted;
}

// A site that falls silent stays unhealthy, or that alert would be resolved without a reason.
SiteFacts facts_of(const std::vector<SiteLine>& lines) {
  SiteFacts facts;
  std::vector<FindingCause> warnings;
  for (const SiteLine& line : lines) {
    add_causes(line, facts.causes, warnings);
    if (line.state == SiteState::silent) facts.silent.push_back(line.role->name);
    if (line.state == SiteState::cloned) facts.cloned.push_back(line.role->name);
    if (!line.total.findings.empty() || line.total.lost_rows > 0) facts.unhealthy.push_back(line.role->name);
    if (line.lacks_ca) facts.without_ca.push_back(line.role->name);
  }
  for (FindingCause& cause : warnings) facts.causes.push_back(std::move(cause));
  return facts;
}

// A node that has fallen silent before the others may never learn of a restore.
SiteRemarks remarks_on(const SiteLine& line, const SiteRecord& record, const HubRestores& announced, Timestamp now) {
  SiteRemarks remarks{.has_left_rows = record.rows_left_behind > 0};
  if (line.state == SiteState::silent) remarks.silent_since_ms = line.last_contact.raw / 1000;
  if (record.runs.empty()) return remarks;
  SiteReport total;
  const std::vector<uint32_t> nodes = add_nodes(record.runs, total);
  if (total.backlog_rows + total.lost_rows > 0) remarks.owed_at_ms = record.runs.back().last_contact.raw / 1000;
  remarks.has_left = has_left_hub(record);
  const HubRestores restores = merged(announced, record.detected);
  for (const uint32_t node : nodes) {
    const SiteRun& run = *std::ranges::find(record.runs.rbegin(), record.runs.rend(), node,
                                            [](const SiteRun& one) { return one.report.node; });
    if (node != nodes.front() && is_silent(run.last_contact, run.report.next_seconds, now)) continue;
    const Timestamp to = restores_since(restores, run.report.known_restore, times_of(*line.role).joined).to;
    if (to != Timestamp{INT64_MAX})
      remarks.restored_to_ms = std::min(remarks.restored_to_ms.value_or(INT64_MAX), to.raw / 1000);
  }
  return remarks;
}

bool accept_losses(const SiteRole& role, SiteRecord& record) {
  uint64_t rows = std::exchange(record.rows_left_behind, 0);
  if (role.secret_hash.empty() || has_left_hub(record))
    for (SiteRun& run : record.runs)
      rows |= std::exchange(run.report.backlog_rows, 0) | std::exchange(run.report.lost_rows, 0);
  return rows != 0;
}

// A site that learns of a restore from the answer has yet to queue what the hub has lost.
ReportedDelivery delivery_in(const SiteReport& report, const ReportAnswer& answer) {
  const HubRestore& restore = answer.restore;
  const bool must_resend = restore.id != 0 && restore.id != report.known_restore && restore.to != Timestamp{INT64_MAX};
  return {.node = report.node,
          .peers = report.peers,
          .next_seconds = static_cast<uint32_t>(report.next_seconds),
          .has_backlog = report.backlog_rows > 0 || must_resend,
          .sends_progress = !report.version.starts_with("0.3."),
          .lost_rows = report.lost_rows,
          .is_checked = restore.id != 0,
          .restored_to_ms = must_resend ? std::optional(restore.to.raw / 1000) : std::nullopt};
}

void add_restore(HubRestores& restores, HubRestore restore) {
  std::vector<HubRestore>& all = restores.all;
  restore.id = std::max<uint64_t>(restore.id, all.empty() ? 2 : all.back().id + 1);
  all.push_back(restore);
  restores.needs_review = true;
  if (all.size() <= kRestoresMax) return;
  all[1].to = std::min(all[0].to, all[1].to);
  all.erase(all.begin());
}

Timestamp safely_before(Timestamp time) {
  constexpr int64_t kMarginMicros = 300 * kSecondMicros;
  return Timestamp{std::max(time.raw, kMarginMicros) - kMarginMicros};
}

bool detect_restore(SiteRecord& record, const SiteReport& report, Timestamp joined, Timestamp now) {
  if (record.runs.empty() && report.last_stored >= joined) return false;  // only the table of reports was emptied
  const Timestamp contact = record.runs.empty() ? Timestamp{0} : record.runs.back().last_contact;
  const int64_t slack = report.peers.empty() ? 0 : 10 * kSecondMicros;  // concurrent reports overwrite each other
  if (report.last_stored.raw <= contact.raw + slack) return false;
  add_detected(record, report, contact, now);
  return true;
}

void add_restore_since_contact(SiteRecord& record, const SiteReport& report, Timestamp joined, Timestamp now) {
  Timestamp contact = joined;
  for (const SiteRun& run : record.runs)
    if (run.report.node == report.node) contact = run.last_contact;
  add_detected(record, report, contact, now);
}

HubRestores merged(HubRestores announced, const HubRestores& detected) {
  for (const HubRestore& restore : detected.all)
    announced.all.insert(std::ranges::upper_bound(announced.all, restore.id, {}, &HubRestore::id), restore);
  return announced;
}

// The last restore counts for a site that knows another one even if its ID is lower, because a rebuilt hub's clock may be behind.
HubRestore restores_since(const HubRestores& restores, uint64_t known, Timestamp joined) {
  HubRestore sum{restores.all.empty() ? kNeverRestored : restores.all.back().id, Timestamp{INT64_MAX}};
  for (const HubRestore& restore : restores.all)
    if (known == 0 ? std::cmp_greater(restore.id, joined.raw)
                   : restore.id > known || (restore.id == sum.id && known != sum.id))
      sum.to = std::min(sum.to, restore.to);
  return sum;
}

}  // namespace ringlet::fleet
