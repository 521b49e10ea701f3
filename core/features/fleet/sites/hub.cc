// Two nodes of a site may update its row at the same moment. One report is then lost until the next one, which is harmless.
#include "core/features/fleet/sites/hub.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "core/catalog/catalog_retry.h"
#include "core/catalog/logins/site_logins.h"
#include "core/catalog/member_names.h"
#include "core/data/time_text.h"
#include "core/features/fleet/intake/delivery_records.h"
#include "core/features/fleet/sites/diagnosis_requests.h"
#include "core/features/fleet/sites/hub_backup.h"
#include "core/features/fleet/updates/update_file.h"
#include "core/features/ingest/service/late_readings.h"
#include "core/membership/membership.h"
#include "core/membership/ring_keys.h"
#include "core/node/own_tables.h"

namespace ringlet::fleet {
namespace {

constexpr Duration kListPause = seconds(60), kTrafficPause = seconds(900), kMarkPause = seconds(300);
constexpr size_t kEnrollingMax = 16, kRecentReportsMax = 60, kPageRows = 100, kSecretBytes = 16;
constexpr uint64_t kInvitationHoursMax = uint64_t{366} * 24;

Status check(const Invitation& invitation) {
  const SiteToken& token = invitation.token;
  if (!is_uplink_name(token.site))
    return fail(Errc::invalid, "a site's name must have 1 to 48 letters, digits, - and _");
  if (token.keyspaces.empty()) return fail(Errc::invalid, "name the keyspaces that the site sends, with --keyspace");
  for (const std::string& keyspace : token.keyspaces) {
    if (!is_uplink_name(keyspace) || keyspace.contains('-') || std::ranges::count(token.keyspaces, keyspace) > 1)
      return fail(Errc::invalid, "'" + printable(keyspace) + "' is no keyspace name, or is listed twice");
    if (keyspace.starts_with("ringlet_") || keyspace == "telemetry")
      return fail(Errc::invalid, "sites cannot write to " + keyspace + ", which is reserved for the hub's own tables");
  }
  if (token.hosts.empty() || token.hosts.size() > kTokenAddressesMax)
    return fail(Errc::invalid, "name 1 to 16 addresses of the hub, with --address");
  if (invitation.hours == 0 || invitation.hours > kInvitationHoursMax)
    return fail(Errc::invalid, "an invitation must last 1 to " + grouped(kInvitationHoursMax) + " hours");
  if (!parse_site_token(token_text(token)))
    return fail(Errc::invalid, "the CA is too large for a token: give only the root certificate");
  return {};
}

Status apply_limits(const SiteLimits& limits, SiteRole& role) {
  role.bytes_per_day = limits.bytes_per_day.value_or(role.bytes_per_day);
  role.connections_max =
      static_cast<uint32_t>(std::min<uint64_t>(limits.connections.value_or(role.connections_max), UINT32_MAX));
  return {};
}

std::unexpected<Error> no_site(const std::string& name) {
  return fail(Errc::not_found, "there is no site " + printable(name) + ": `ringlet site list` shows the names");
}

Status authorize(const Schema& schema, const Call& call, SiteRequest::Action action) {
  if (!call.client.identity.site) return fail(Errc::unauthorized, "only a site can make this call");
  return authorize_site(schema, *call.client.identity.site, {action});
}

void edit_times(SiteRole& role, const std::function<void(SiteTimes&)>& edit) {
  SiteTimes times = times_of(role);
  edit(times);
  role.record = to_bytes(times);
}

Task<TimeSpans> losses_if_ended(Node& node, std::string site) {
  const SiteRoleRef role = find_site(*node.catalog().schema(), site);
  if (!role || role->secret_hash.empty() || node.catalog().format() < kSiteEndsFormat) co_return TimeSpans();
  co_return co_await node.service<DeliveryRecords>().losses_if_ended(std::move(site));
}

uint64_t month_of(Timestamp time) {
  const auto day = civil_from_days(to_seconds(time).raw / 86400);
  return static_cast<uint64_t>(day.year) * 12 + day.month;
}

SiteLine* find_line(std::vector<SiteLine>& lines, const std::string& name) {
  const auto at = std::ranges::partition_point(lines, [&name](const SiteLine& line) { return line.role->name < name; });
  return at != lines.end() && at->role->name == name ? &*at : nullptr;
}

void add_finding(SiteLine* line, const char* code, std::string title) {
  if (line == nullptr || line->state == SiteState::revoked) return;
  line->total.findings.push_back({code, std::move(title)});
  line->state = std::min(line->state, SiteState::unhealthy);
}

}  // namespace

Hub::Hub(Node& node)
    : PeriodicService(node.env().clock, kListPause, PeriodicTask::FirstRun::now),
      node_(node),
      started_(node.env().clock.now()) {
  node.calls().handle(CallKind::enrol, [this](const Call& call) { return enrol(call); });
  node.calls().handle(CallKind::report, [this](const Call& call) { return take_report(call); });
}

Task<Status> Hub::start() {
  if (node_.info().is_restored && !sites_in(node_.catalog().schema()->access).empty()) {
    CO_TRY_STATUS(co_await declare_copy(node_));
    if (node_.is_alone()) (void)co_await announce_deferred(node_);  // before the first report
  }
  if (node_.is_alone() && !sites_in(node_.catalog().schema()->access).empty()) co_await follow_shares();
  co_return co_await PeriodicService::start();
}

Task<Status> Hub::join() {
  CO_TRY_STATUS(co_await PeriodicService::join());
  co_await store_shares();
  co_await store_traffic();
  co_return Status{};
}

Task<void> Hub::run() {
  recent_reports_.clear();
  const auto sites = static_cast<int64_t>(sites_in(node_.catalog().schema()->access).size());
  if (sites > 0) {
    (void)co_await announce_deferred(node_);
    (void)co_await ensure_tables();
    co_await follow_shares();
  }
  (void)co_await list();  // after a failure, the findings stay as they were
  const Instant now = node_.env().clock.now();
  if (sites > 0) task().run_by(now + millis(5000 + 50 * sites));
  if (sites > 0 && now >= mark_at_ && co_await mark_directory(node_)) mark_at_ = now + kMarkPause;
  if (now >= store_traffic_at_) co_await store_traffic();
}

Task<Status> Hub::ensure_tables() {
  CO_TRY_STATUS(co_await ensure_own_keyspace(node_, kFleetKeyspace));
  for (const std::string table : {"reports", "serials", "shares", "traffic"})
    if (!node_.catalog().schema()->table(kFleetKeyspace, table))
      CO_TRY_STATUS(co_await run_as_node(
          node_, "CREATE TABLE IF NOT EXISTS ringlet_fleet." + table + " (name text PRIMARY KEY, record blob)"));
  co_return Status{};
}

std::vector<std::string> Hub::authorities() const {
  const RingKeys& keys = node_.membership().keys();
  const auto& listed = keys.list().authority;
  std::vector<std::string> all{listed ? listed->current : keys.held().current.certificate, listed ? listed->next : ""};
  std::erase(all, "");
  return all;
}

std::vector<HubNode> Hub::nodes() const {
  const NodeInfo& own = node_.info();
  std::vector<HubNode> serving;
  for (const RingNode& member : node_.membership().keys().list().members())
    if (member.state == RingNode::State::normal)
      serving.push_back(
          {member.id, member.address, member_name(*node_.catalog().entries(), member.id), member.cql_port});
  if (serving.size() < 2) return {{own.host_id, own.address, own.advertised_name, own.cql_port}};
  return serving;
}

// --- the operator's commands --------------------------------------------------------------------------------------------

// An edit that clears the name removes the site.
Task<Status> Hub::change(std::string site, bool creates, Edit edit) {
  CommandPlan plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    const SiteRoleRef before = find_site(schema, site);
    if (!before && !creates) return no_site(site);
    const auto after = std::make_shared<SiteRole>(before ? *before : SiteRole{site});
    TRY_STATUS(edit(*after));
    return CatalogCommand{schema.version, {after->name.empty() ? CatalogChange(DropSite{site}) : PutSite{after}}};
  };
  CO_TRY_STATUS(co_await propose_with_retry(node_.catalog(), std::move(plan)));
  task().run_by(node_.env().clock.now() + seconds(2));
  co_return Status{};
}

Task<Result<std::string>> Hub::invite(Invitation invitation) {
  SiteToken& token = invitation.token;
  CO_TRY_STATUS(require_format(node_.catalog().format(), kSitesFormat, "a site"));
  CO_TRY_STATUS(check(invitation));
  if (!node_.catalog().schema()->access)
    co_return fail(Errc::invalid,
                   "a hub needs passwords, or any site could act as another: restart it with --admin-password-file");
  token.secret = to_hex(node_.env().rng.secret(kSecretBytes));
  if (token.follows_ca) token.authorities = authorities();
  const Timestamp expires{node_.env().clock.wall().raw + static_cast<int64_t>(invitation.hours) * 3'600'000'000};
  Edit edit = [&](SiteRole& role) -> Status {
    if (!role.secret_hash.empty() && !invitation.replaces)
      return fail(Errc::exists,
                  "the site " + role.name + " has joined already: --replace lets another box take its name over");
    role.keyspaces = token.keyspaces;
    role.invitation_hash = site_secret_hash(token.secret);
    edit_times(role, [expires](SiteTimes& times) { times.invitation_expires = expires; });
    return apply_limits(invitation.limits, role);
  };
  CO_TRY_STATUS(co_await ensure_tables());
  CO_TRY_STATUS(co_await change(token.site, true, std::move(edit)));
  co_return token_text(token);
}

Task<Status> Hub::set_limits(std::string site, SiteLimits limits) {
  held_back_.erase(site);
  return change(std::move(site), false, [limits](SiteRole& role) { return apply_limits(limits, role); });
}

Task<Status> Hub::revoke(std::string site) {
  (void)co_await list();  // so that the backlog of its last report is a loss at once
  const TimeSpans lost = co_await losses_if_ended(node_, site);
  Edit edit = [&lost](SiteRole& role) {
    if (!role.secret_hash.empty()) note_end_of_box(role, lost);
    role.secret_hash = role.invitation_hash = "";
    return Status{};
  };
  CO_TRY_STATUS(co_await change(site, false, std::move(edit)));
  // If later progress shows that this backlog has arrived, the report must forget it, because that record expires.
  auto& records = node_.service<DeliveryRecords>();
  co_await records.refresh();
  const auto has_lost = [&site](const Origin& origin) { return origin.sites.front() == site; };
  if (co_await list() && std::ranges::none_of(records.origins(), has_lost)) (void)co_await note_losses(site);
  co_return Status{};
}

Task<Status> Hub::remove(std::string site) {
  Edit edit = [](SiteRole& role) {
    role.name.clear();
    return Status{};
  };
  CO_TRY_STATUS(co_await change(site, false, std::move(edit)));
  heard_at_.erase(site);
  (void)co_await run_as_node_on_any(node_, "DELETE FROM ringlet_fleet.reports WHERE name = ?",
                                    {site});  // list() ignores it anyway
  co_await forget_diagnosis(node_, site);
  co_return Status{};
}

Task<Status> Hub::note_losses(std::string site) {
  const SiteRoleRef role = find_site(*node_.catalog().schema(), site);
  if (!role) co_return no_site(site);
  std::vector<Bytes> row{site};
  CO_TRY(const auto cells, co_await run_as_node(node_, "SELECT record FROM ringlet_fleet.reports WHERE name = ?", row));
  SiteRecord record = from_bytes<SiteRecord>(cells.empty() ? "" : cells.front()).value_or(SiteRecord{});
  const bool has_ended_box = !losses_of_ended_boxes(*role).empty();
  if (!accept_losses(*role, record) && !has_ended_box)
    co_return invalid("no replaced box of " + site +
                      " has left rows behind; `ringlet uplink noted hub` at the site clears its own losses");
  row.push_back(to_bytes(record));
  CO_TRY_STATUS(co_await replace_own_row(node_, record_row("ringlet_fleet.reports"), row));
  task().wake();
  Edit edit = [](SiteRole& noted) {
    edit_times(noted, [](SiteTimes& times) { times.lost_earlier = times.lost_last = {}; });
    return Status{};
  };
  if (has_ended_box) CO_TRY_STATUS(co_await change(site, false, std::move(edit)));
  co_return Status{};
}

std::vector<std::string> Hub::unknown_sites() const {
  const SchemaRef schema = node_.catalog().schema();
  std::vector<std::string> names = node_.logins().sites().unknown_names(node_.env().clock.now());
  std::erase_if(names,
                [&schema](const std::string& name) { return !is_uplink_name(name) || find_site(*schema, name); });
  return names;
}

HubRestores Hub::restores() const { return entry_or_empty<HubRestores>(*node_.catalog().entries(), kRestoresEntry); }

Task<Status> Hub::set_review(bool is_needed) {
  return propose_with_retry(node_.catalog(), [this, is_needed](const Schema& schema) -> Result<CatalogCommand> {
    CatalogCommand command{schema.version, {}};
    if (HubRestores known = restores(); std::exchange(known.needs_review, is_needed) != is_needed)
      command.changes.emplace_back(SetEntry{kRestoresEntry, to_bytes(known)});
    return command;
  });
}

Task<Status> Hub::prepare_rotation() {
  if (sites_in(node_.catalog().schema()->access).empty()) co_return Status{};
  const KeyList& keys = node_.membership().keys().list();
  if (authorities().size() < 2 || keys.authority->excluded != keys.removed())
    CO_TRY_STATUS(co_await node_.membership().keys().prepare_authority());
  CO_TRY(const std::vector<SiteLine> lines, co_await list());
  std::vector<std::string> awaited;
  // Every site is silent after an outage or a restore of the hub itself.
  const Duration listened = restores().needs_review ? Duration{} : node_.env().clock.now() - started_;
  for (const SiteLine& line : lines) {
    const bool is_away =
        line.state == SiteState::silent && listened > seconds(3 * static_cast<int64_t>(line.total.next_seconds));
    if (line.lacks_ca ? !is_away : line.state == SiteState::ok && line.nodes == 0) awaited.push_back(line.role->name);
  }
  if (awaited.empty()) co_return Status{};
  co_return fail(Errc::busy, "the next CA is prepared, but has not reached these sites: " + name_list(awaited) +
                                 ". Repeat the command after their next report, or lock them out with --strand-sites");
}

Task<Result<std::string>> Hub::check_can_leave() {
  CO_TRY(const std::vector<SiteLine> lines, co_await list());
  const std::vector<HubNode> serving = nodes();
  std::vector<std::string> stranded, unknown;
  for (const SiteLine& line : lines) {
    const HubNode* const only = only_node_dialed(line.total.dialed, serving);
    if (only != nullptr && only->id == node_.info().host_id) stranded.push_back(line.role->name);
    if (line.total.dialed.empty() && line.state != SiteState::revoked && line.state != SiteState::expired)
      unknown.push_back(line.role->name);
  }
  if (!stranded.empty())
    co_return fail(
        Errc::invalid,
        "these sites know no other node of the hub, and would be cut off: " + name_list(stranded) +
            ". On each, run `ringlet uplink set hub --to HOST,HOST` and `ringlet hub report`, or add --strand-sites");
  if (unknown.empty()) co_return std::string();
  co_return "these sites have not reported which nodes they know: " + name_list(unknown) +
      ". Check with `ringlet hub status` that each has the address of a remaining node";
}

// --- the list -----------------------------------------------------------------------------------------------------------

Task<Result<std::vector<SiteLine>>> Hub::list() {
  const SchemaRef schema = node_.catalog().schema();
  const Clock& clock = node_.env().clock;
  std::vector<SiteLine> lines;
  for (const SiteRoleRef& role : sites_in(schema->access)) lines.push_back(summarize(role, {}, 0, clock.wall()));
  std::map<std::string, SiteRemarks> remarks;
  const HubRestores announced = restores();
  for (const SiteLine& line : lines) remarks[line.role->name] = remarks_on(line, {}, announced, clock.wall());
  if (!lines.empty() && schema->table(kFleetKeyspace, "traffic")) {
    const uint32_t newest_ca = authorities().empty() ? 0 : short_hash(authorities().back());
    for (std::vector<Bytes> after;;) {
      std::string select = "SELECT name, record FROM ringlet_fleet.reports";
      select += (after.empty() ? " LIMIT " : " WHERE token(name) > token(?) LIMIT ") + std::to_string(kPageRows);
      CO_TRY(const std::vector<Bytes> cells, co_await run_as_node_on_any(node_, std::move(select), after));
      for (size_t i = 0; i < cells.size(); i += 2) {
        SiteRecord record = from_bytes<SiteRecord>(cells[i + 1]).value_or(SiteRecord{});
        if (const auto heard = heard_at_.find(cells[i]); heard != heard_at_.end() && !record.runs.empty()) {
          Timestamp& contact = record.runs.back().last_contact;
          if (contact < heard->second || safely_before(contact) > clock.wall()) contact = heard->second;
        }
        SiteLine* const line = find_line(lines, cells[i]);
        if (line == nullptr) continue;
        *line = summarize(line->role, record, newest_ca, clock.wall());
        remarks[cells[i]] = remarks_on(*line, record, announced, clock.wall());
      }
      if (cells.size() < 2 * kPageRows) break;
      after = {cells[cells.size() - 2]};
    }
    CO_TRY_STATUS(co_await add_traffic(lines));
  }
  add_limit_findings(lines);
  facts_ = facts_of(lines);
  if (auto* const records = node_.find_service<DeliveryRecords>()) records->remarks = std::move(remarks);
  const std::vector<HubNode> serving = lines.empty() ? std::vector<HubNode>() : nodes();
  for (const SiteLine& line : lines)
    if (only_node_dialed(line.total.dialed, serving) != nullptr) facts_.on_one_node.push_back(line.role->name);
  co_return lines;
}

const SiteFacts& Hub::facts() {
  facts_.need_review = restores().needs_review;
  return facts_;
}

// Each node of the hub writes only its own row.
Task<Status> Hub::add_traffic(std::vector<SiteLine>& lines) {
  CO_TRY(const std::vector<Bytes> cells,
         co_await run_as_node_on_any(node_, "SELECT name, record FROM ringlet_fleet.traffic LIMIT 100"));
  const uint64_t month = month_of(node_.env().clock.wall());
  const auto add = [&lines](const MonthlyTraffic& traffic) {
    for (const auto& [site, bytes] : traffic.bytes)
      if (SiteLine* line = find_line(lines, site)) line->month_bytes += bytes;
  };
  for (size_t i = 0; i < cells.size(); i += 2) {
    auto stored = from_bytes<MonthlyTraffic>(cells[i + 1]);
    if (!stored || stored->month != month) continue;
    if (cells[i] != to_string(node_.info().host_id))
      add(*stored);
    else if (traffic_.month != month)
      traffic_ = *std::move(stored);
  }
  if (traffic_.month != month) traffic_ = {month, {}};
  for (const SiteTraffic& recent : node_.logins().sites().take_traffic()) {
    traffic_.bytes[recent.site] += recent.bytes;
    if (recent.was_held_back) held_back_[recent.site] = node_.env().clock.now();
    is_traffic_stored_ = false;
  }
  add(traffic_);
  co_return Status{};
}

Task<void> Hub::store_traffic() {
  if (std::exchange(is_traffic_stored_, true)) co_return;
  store_traffic_at_ = node_.env().clock.now() + kTrafficPause;
  std::vector<Bytes> row{to_string(node_.info().host_id), to_bytes(traffic_)};
  if (!co_await replace_own_row(node_, record_row("ringlet_fleet.traffic", 3'000'000), std::move(row),
                                Consistency::one))
    is_traffic_stored_ = false;
}

// The hub adds these itself, because a stolen site would not report them.
void Hub::add_limit_findings(std::vector<SiteLine>& lines) {
  static constexpr Duration kShownFor = seconds(900);  // longer than an uplink waits between attempts
  const Instant now = node_.env().clock.now();
  std::erase_if(held_back_, [now](const auto& held) { return now > held.second + kShownFor; });
  for (const auto& held : held_back_)
    add_finding(find_line(lines, held.first), "site_held_back",
                "It has reached its daily limit, so its rows wait: raise it with `ringlet site set --daily-limit`.");
  for (ShareTrouble& trouble : node_.logins().sites().shares().troubles(node_.env().clock))
    add_finding(find_line(lines, trouble.site), trouble.is_held_back ? "site_held_back" : "site_crowds_others",
                std::move(trouble.text));
}

// --- the sites' calls ---------------------------------------------------------------------------------------------------

// The payload is the hash of the secret that the site has chosen. A site that has logged in with that secret only gets a confirmation.
Task<Result<Bytes>> Hub::enrol(const Call& call) {
  CO_TRY_STATUS(authorize(*node_.catalog().schema(), call, SiteRequest::Action::enrol));
  const SiteLogin& login = *call.client.identity.site;
  if (!login.is_invitation) co_return Bytes();
  if (call.payload.size() != kSiteHashBytes || call.payload == login.hash)
    co_return fail(Errc::invalid, "an enrolment must hold the SHA-256 of a new secret");
  if (enrolling_ == kEnrollingMax) co_return fail(Errc::overloaded, "too many sites are joining at once");
  TimeSpans lost;
  Edit edit = [&](SiteRole& role) -> Status {
    const Timestamp now = node_.env().clock.wall();
    if (role.invitation_hash != login.hash || times_of(role).invitation_expires < now)
      return fail(Errc::unauthorized, "the invitation has expired or was used");
    if (!role.secret_hash.empty()) note_end_of_box(role, lost);
    role.secret_hash = call.payload;
    role.invitation_hash.clear();
    const bool replaces = times_of(role).joined.raw != 0 && node_.catalog().format() >= kManagedSitesFormat;
    edit_times(role, [&](SiteTimes& times) {
      times = {Timestamp{0}, now, replaces ? now : Timestamp{0}, times.lost_earlier, times.lost_last};
    });
    return {};
  };
  ++enrolling_;
  lost = co_await losses_if_ended(node_, login.name);
  const Status done = co_await change(login.name, false, std::move(edit));
  --enrolling_;
  CO_TRY_STATUS(done);
  node_.env().log.info("fleet", "the site " + login.name + " has joined from " + call.client.address);
  co_return Bytes();
}

// The serial is also the write timestamp, so the highest one stays.
Task<Result<HubSerial>> Hub::store_serial() {
  if (!node_.catalog().schema()->table(kFleetKeyspace, "serials")) CO_TRY_STATUS(co_await ensure_tables());
  while (serial_.first == 0) serial_.first = short_hash(node_.env().rng.secret(8));
  const HubSerial serial{serial_.first, ++serial_.second};
  Bytes number;
  ByteWriter(number).big(serial.second);
  std::vector<Bytes> row{std::to_string(serial.first), number, number};
  CO_TRY_STATUS(co_await run_as_node_on_any(
      node_, "INSERT INTO ringlet_fleet.serials (name, record) VALUES (?, ?) USING TIMESTAMP ?", std::move(row)));
  co_return serial;
}

Task<Result<bool>> Hub::has_serials(const SiteReport& report) {
  for (const auto& [run, serial] : report.serials) {
    std::vector<Bytes> key{std::to_string(run)};
    CO_TRY(const auto cells, co_await run_as_node_on_any(
                                 node_, "SELECT record FROM ringlet_fleet.serials WHERE name = ?", std::move(key)));
    if (cells.empty() || ByteReader(cells.front()).big<uint64_t>() < serial) co_return false;
  }
  co_return true;
}

// A box that takes over ends the one before it. One that has joined again delivers what it had not confirmed.
Task<Status> Hub::follow_box(const SiteRole& role, const SiteRecord& record, const SiteReport& report) {
  constexpr int64_t kTakeOverPauseMicros = 3'600'000'000;  // so that a site cannot keep the catalog busy
  const Timestamp now = node_.env().clock.wall();
  const uint32_t login = short_hash(role.secret_hash);
  const bool takes_over = node_.catalog().format() >= kManagedSitesFormat && is_take_over(record, login, report) &&
                          now.raw > times_of(role).replaced.raw + kTakeOverPauseMicros;
  const bool returns = has_joined_again(record, login, report) && !times_of(role).lost_last.empty();
  if (!takes_over && !returns) co_return Status{};
  TimeSpans lost;
  if (takes_over) lost = co_await losses_if_ended(node_, role.name);
  Edit mark = [&](SiteRole& site) {
    edit_times(site, [&](SiteTimes& times) {
      if (returns) times.lost_last.clear();
      if (takes_over) times.replaced = now;
    });
    note_end_of_box(site, lost);
    return Status{};
  };
  co_return co_await change(role.name, false, std::move(mark));
}

// Only a quorum can tell which restores the site has missed. Without one, a report that may be evidence of a restore is not stored.
Task<Status> Hub::store(const SiteRole& role, const SiteReport& report, ReportAnswer& answer) {
  constexpr const char* kSelect = "SELECT record FROM ringlet_fleet.reports WHERE name = ?";
  CO_TRY(const bool has_rows, co_await has_serials(report));
  std::vector<Bytes> row{role.name};
  auto cells = co_await run_as_node(node_, kSelect, row);
  const bool has_quorum = cells || cells.error().code != Errc::unavailable;
  if (!has_quorum) cells = co_await run_as_node(node_, kSelect, row, Consistency::one);
  if (!cells) co_return fail(cells.error());
  SiteRecord record = from_bytes<SiteRecord>(cells->empty() ? "" : cells->front()).value_or(SiteRecord{});
  const Timestamp now = node_.env().clock.wall(), joined = times_of(role).joined;
  const auto missed = [&] { return restores_since(merged(restores(), record.detected), report.known_restore, joined); };
  bool is_older = detect_restore(record, report, joined, now);
  if (!has_rows && missed().to == Timestamp{INT64_MAX}) {
    add_restore_since_contact(record, report, joined, now);
    is_older = true;
  }
  if (is_older && !has_quorum) co_return Status{};
  const bool is_announced = restores_since(restores(), report.known_restore, joined).to != Timestamp{INT64_MAX};
  if (is_older && !is_announced && !restores().needs_review) {
    node_.env().log.warning(
        "fleet", "the hub lacks what it has acknowledged to the site " + role.name +
                     ", which will send its rows again. If the hub runs on an older copy, repeat later revocations");
    CO_TRY_STATUS(co_await set_review(true));  // first, because storing the report removes the evidence
  }
  if (has_quorum) CO_TRY_STATUS(co_await follow_box(role, record, report));
  const Timestamp at = add_report(record, short_hash(role.secret_hash), report, now);
  if (node_.catalog().format() < kManagedSitesFormat) record.rows_left_behind = 0;
  row.push_back(to_bytes(record));
  CO_TRY_STATUS(co_await replace_own_row(node_, record_row("ringlet_fleet.reports"), std::move(row),
                                         has_quorum ? Consistency::quorum : Consistency::one));
  answer.at = at;
  if (has_quorum) answer.restore = missed();
  co_return Status{};
}

Task<Result<Bytes>> Hub::take_report(const Call& call) {
  CO_TRY_STATUS(authorize(*node_.catalog().schema(), call, SiteRequest::Action::call));
  const SiteRoleRef role = find_site(*node_.catalog().schema(), call.client.identity.site->name);
  if (++recent_reports_[role->name] > kRecentReportsMax) co_return fail(Errc::overloaded, "the site reports too often");
  auto report = from_bytes<SiteReport>(call.payload.size() <= kReportBytesMax ? call.payload : "");
  if (!report) co_return fail(Errc::invalid, "the report is malformed, or of a newer release than the hub's");
  if (!require_format(node_.catalog().format(), kManagedSitesFormat, "a site's details")) reduce_to_version_1(*report);
  if (node_.catalog().format() < kTrialsFormat) report->setup_details.reset();
  const bool wants_time = std::exchange(report->wants_time, false);
  std::vector<ingest::LateMark> marks = std::exchange(report->late_marks, {});
  std::erase_if(marks, [&role](const ingest::LateMark& mark) {
    return std::ranges::count(role->keyspaces, mark.table.substr(0, mark.table.find('.'))) == 0;
  });
  co_await node_.service<ingest::LateReadings>().add_from_site(role->name, std::move(marks));
  if (report->update) report->update->boards.erase(kSetupBoard);
  ReportAnswer answer{.at = node_.env().clock.wall(), .authorities = authorities()};
  if (report->authorities.empty() || std::ranges::equal(answer.authorities, report->authorities, {}, short_hash))
    answer.authorities.clear();
  heard_at_[role->name] = answer.at;
  (void)co_await store(*role, *report, answer);
  co_await node_.service<DeliveryRecords>().add_report(role->name, delivery_in(*report, answer));
  // An older copy of the hub may have forgotten that a rollout was stopped. One site's claim does not delay the others' updates.
  const bool awaits_review = restores().needs_review && answer.restore.id != kNeverRestored;
  if ((report->update || report->setup) && on_report) on_report(role->name, *report);
  if (report->update && offer_update && !awaits_review)
    answer.update = co_await offer_update(role->name, *report->update);
  if (report->setup && offer_update && !awaits_review) answer.setup = co_await offer_update(role->name, *report->setup);
  if (report->setup && report->setup_details && order_trials)
    answer.trials = order_trials(role->name, *report->setup, answer.setup);
  if (report->allows_diagnosis)
    answer.diagnosis_request = (co_await exchange_diagnosis(node_, role->name, *report)).value_or(0);
  if (wants_time && node_.catalog().format() >= kHubTimeFormat && node_.time().is_trusted())
    answer.trusted_time = node_.time().now();
  co_return to_bytes(answer);
}

}  // namespace ringlet::fleet
