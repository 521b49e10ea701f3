// Every step compares the catalog with what should be, so it does not matter where an earlier run was interrupted.
#include "core/features/fleet/sites/hub_client.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "core/catalog/catalog_retry.h"
#include "core/catalog/logins/site_logins.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/features/fleet/sites/diagnosis.h"
#include "core/features/fleet/sites/hub_addresses.h"
#include "core/features/health/health_monitor.h"
#include "core/features/ingest/service/late_readings.h"
#include "core/features/uplink/uplinks.h"
#include "core/membership/ring_keeper.h"

namespace ringlet::fleet {
namespace {

constexpr const char* kKnownRestoreSetting = "hub-restore";
constexpr Duration kCallTimeout = seconds(60), kFindingsPause = seconds(10), kOlderHubPause = seconds(21600);
constexpr Duration kMarksPause = seconds(30);  // between reports that only late readings ask for
constexpr Duration kAskedPause = seconds(30);  // between those that the hub asks for
constexpr uint64_t kFirstRetrySeconds = 15, kFirstRejectedSeconds = 120, kRejectedSecondsMax = uint64_t{4} * 3600;
constexpr uint64_t kHubGatherSeconds = 5;
constexpr uint32_t kFailuresBeforeFinding = 7;  // about a quarter of an hour

bool is_rejection(const Status& outcome) {
  return !outcome && (outcome.error().code == Errc::bad_credentials || outcome.error().code == Errc::unauthorized);
}

std::unexpected<Error> not_joined() {
  return fail(Errc::invalid,
              "this node has not joined a hub: run `ringlet hub join` with a token from `ringlet site add`");
}

std::string bundle_of(const std::vector<std::string>& authorities) {
  std::string bundle;
  for (const std::string& pem : authorities) bundle += pem;
  return bundle;
}

// What the operator has set for an existing uplink stays, unless the join names it.
UplinkSettings uplink_for(const HubLinkEntry& entry, UplinkSettings settings = {}) {
  const SiteToken& token = entry.token;
  settings.name = kHubUplink;
  settings.site = token.site;
  settings.to = token.hosts;
  settings.user = std::string(kSiteLoginPrefix) + token.site;
  settings.copies += settings.password != entry.new_secret;
  settings.password = entry.new_secret;
  settings.tls = settings.adds_columns = true;
  settings.authority = bundle_of(token.authorities);
  settings.every_seconds = entry.every_seconds.value_or(settings.every_seconds);
  std::erase_if(settings.tables, [&](const UplinkTable& table) {
    return std::ranges::count(token.keyspaces, table.route.keyspace) == 0;
  });
  const std::string all(kAllTables);
  for (const std::string& keyspace : token.keyspaces)
    if (std::ranges::count(settings.tables, keyspace, &UplinkTable::keyspace) == 0)
      settings.tables.push_back({keyspace, all, {keyspace, all, {}}});
  return settings;
}

std::vector<std::string> unsent_tables_of(const Schema& schema, const SiteToken& token) {
  std::vector<std::string> unsent;
  for (const std::string& name : token.keyspaces)
    if (const KeyspaceRef keyspace = schema.keyspace(name))
      for (const auto& [key, table] : keyspace->tables)
        if (!is_change_log(table->id) && !is_set_aside(table->name) && !fits_wildcard(*table))
          unsent.push_back(name + "." + table->name);
  return unsent;
}

// A report that arrives disproves `hub_unreachable`.
std::vector<SiteFinding> findings_of(const Node& node) {
  std::vector<SiteFinding> findings;
  for (const Finding& finding : node.service<HealthMonitor>().latest().findings)
    if (finding.level != HealthLevel::note && finding.code != "hub_unreachable")
      findings.push_back({finding.code, finding.title, finding.level, without_values(finding.means)});
  return findings;
}

std::string finding_codes_of(const Node& node, bool are_bad) {
  std::string codes;
  for (const SiteFinding& finding : findings_of(node))
    if ((finding.level == HealthLevel::bad) == are_bad) codes += finding.code;
  return codes;
}

uint64_t backlog_rows_in(const UplinkReport& report, bool is_ring) {
  return is_ring ? (report.waiting_thousandths + 999) / 1000 : report.waiting_rows;
}

// Any release of a hub lists the finding.
void add_farewell(SiteReport& report, const std::string& site, uint64_t rows) {
  if (report.backlog_rows == 0) report.backlog_rows = rows;  // other nodes have them
  report.findings.insert(
      report.findings.begin(),
      {kSiteLeft, "It has left the hub, and gave up " + counted(rows, "row") + ".", HealthLevel::warn,
       "Run `ringlet site revoke " + site + "` and `ringlet site noted " + site + "`."});
  limit_report(report);
}

SiteReport describe(Node& node, const RingRef& ring, const std::vector<Uplinks::Line>& uplinks) {
  SiteReport report{.node = short_hash(to_string(node.info().host_id)),
                    .version = node.info().version,
                    .findings = findings_of(node),
                    .clock = to_seconds(node.env().clock.wall())};
  if (ring)
    for (const RingNode& peer : ring->nodes())
      if (peer.id != node.info().host_id) report.peers.push_back(short_hash(to_string(peer.id)));
  for (const Uplinks::Line& line : uplinks) {
    if (line.settings->name != kHubUplink) continue;
    report.serials = line.report.serials;
    report.newest = line.report.newest_sent;
    report.backlog_rows = backlog_rows_in(line.report, ring != nullptr);
    report.lost_rows = line.report.losses.rows + line.report.refused_rows;
  }
  const DiskSpace disk = node.service<HealthMonitor>().disk_space().value_or(DiskSpace{});
  report.disk_free_bytes = disk.free_bytes;
  report.disk_total_bytes = disk.total_bytes;
  limit_report(report);
  return report;
}

// If the hub's clock is before its own backup, nothing is known, and the result covers everything.
Duration time_since_restored_state(const ReportAnswer& answer) {
  constexpr int64_t kCenturySeconds = int64_t{36500} * 86400;
  const int64_t ago = answer.at.raw / 1'000'000 - answer.restore.to.raw / 1'000'000;
  return seconds(ago <= 0 || answer.restore.to.raw <= 0 ? kCenturySeconds : std::min(ago, kCenturySeconds));
}

}  // namespace

HubClient::HubClient(Node& node, UplinkDialer dialer)
    : node_(node),
      dialer_(std::move(dialer)),
      dice_(node.env().rng.stream("hub reports")),
      task_(node.env().clock, PeriodicTask::kOnDemand, [this] { return run(); }) {}

Task<Status> HubClient::start() {
  ring_ = co_await node_.catalog().ring();
  read_entries();
  if (!link_.token.site.empty()) {
    CO_TRY(const auto stored, co_await node_.local().setting(kKnownRestoreSetting));
    ByteReader in(stored ? BytesView(*stored) : BytesView());
    known_restore_ = in.unsigned_vint();
    last_stored_ = Timestamp{in.big<int64_t>()};
  }
  task_.start(PeriodicTask::FirstRun::now);
  co_return Status{};
}

Task<void> HubClient::stop() {
  task_.stop();
  if (target_) target_->stop();
  co_return;
}

Task<Status> HubClient::join() {
  co_await task_.join();
  co_await waiting_.join();
  target_.reset();
  node_.env().clock.set_hub_time(std::nullopt);
  co_return Status{};
}

Task<void> HubClient::on_catalog_change(const CatalogState& /*before*/, const CatalogState& after) {
  ring_ = after.ring;
  read_entries();
  co_return;
}

void HubClient::read_entries() {
  const auto read = [this](const char* name, HubLinkEntry& entry, Attempts& attempts) {
    const std::string before = entry.token.secret;
    entry = entry_or_empty<HubLinkEntry>(*node_.catalog().entries(), name);
    if (entry.token.secret == before) return;
    if (&entry == &link_) {  // it may be another hub, or none
      last_stored_ = Timestamp{0};
      node_.env().clock.set_hub_time(std::nullopt);
    }
    attempts = {.due = node_.env().clock.now() + around(std::min(entry.report_seconds, kFirstRetrySeconds))};
    task_.run_by(attempts.due);
  };
  read(kHubLinkEntry, link_, reports_);
  read(kJoiningEntry, joining_, joins_);
  node_.service<ingest::LateReadings>().forwarded = link_.token.keyspaces;
}

std::optional<UplinkSettings> HubClient::uplink() const {
  const CatalogEntriesRef entries = node_.catalog().entries();
  const auto entry = entries->find(std::string(kUplinkEntryPrefix) + kHubUplink);
  if (entry == entries->end()) return std::nullopt;
  return decode_uplink_entry(entry->second).value_or(UplinkSettings{});
}

bool HubClient::is_joined() const {
  return !link_.token.site.empty() && uplink().value_or(UplinkSettings{}).site == link_.token.site;
}

bool HubClient::is_reporter() const {
  if (!ring_) return true;
  for (const RingNode& node : ring_->nodes()) {
    if (node.id == node_.info().host_id) return true;
    if (node.state == RingNode::State::normal && node_.ring_keeper().sight_of(node.id).answers) break;
  }
  return false;
}

HubStatus HubClient::status() const {
  const bool is_joining = !joining_.token.site.empty();
  if (!is_joining && !is_joined()) return {.farewell = farewell_};
  const SiteToken& token = (is_joining ? joining_ : link_).token;
  const Attempts& attempts = is_joining ? joins_ : reports_;
  return {attempts.is_rejected ? "rejected"
          : is_joining         ? "joining"
                               : "joined",
          token.site,
          attempts.trouble,
          is_joining ? token.hosts : uplink()->to,
          token.keyspaces,
          last_answer_,
          unsent_tables_of(*node_.catalog().schema(), token)};
}

std::string HubClient::lasting_trouble() const {
  const Attempts& attempts = joining_.token.site.empty() ? reports_ : joins_;
  return attempts.is_rejected || attempts.failures >= kFailuresBeforeFinding ? status().trouble : "";
}

// --- timers and the connection ------------------------------------------------------------------------------------------

Duration HubClient::around(uint64_t whole_seconds) {
  return millis(static_cast<int64_t>(whole_seconds * 750 + dice_->below(whole_seconds * 500)));
}

void HubClient::schedule(Attempts& attempts, const Status& outcome) {
  const uint64_t usual = (&attempts == &joins_ ? joining_ : link_).report_seconds;
  const bool is_rejected = is_rejection(outcome);
  const uint32_t earlier = is_rejected == attempts.is_rejected ? std::min(attempts.failures, 16u) : 0;
  const uint64_t pause = outcome       ? usual
                         : is_rejected ? std::min(kFirstRejectedSeconds << earlier, kRejectedSecondsMax)
                                       : std::min(kFirstRetrySeconds << earlier, 2 * usual);
  attempts = {node_.env().clock.now() + around(pause), outcome ? 0 : earlier + 1,
              outcome ? "" : printable(outcome.error().detail), is_rejected};
  task_.run_by(attempts.due);
}

Task<void> HubClient::run() {
  const Instant now = node_.env().clock.now();
  if (!joining_.token.site.empty() && now >= joins_.due) (void)co_await in_turn(finish_join());
  if (!joining_.token.site.empty()) task_.run_by(joins_.due);
  if (link_.token.site.empty()) co_return;
  task_.run_by(now + kFindingsPause);
  if (!is_joined()) co_return;
  for (const bool are_bad : {false, true}) {
    Reported& reported = reported_[are_bad];
    if (last_answer_.raw == 0 || now < reported.early_after || reported.codes == finding_codes_of(node_, are_bad))
      continue;
    reported.early_after = now + around(link_.report_seconds);  // a finding that flaps at most doubles the reports
    is_report_wanted_ = true;
  }
  if (now >= std::max({details_after_, time_after_, marks_after_}) &&
      node_.service<ingest::LateReadings>().has_news_for_hub()) {
    marks_after_ = now + kMarksPause;
    is_report_wanted_ = true;
  }
  // The uplink has reached the hub, so earlier failures are no reason to wait.
  if (now >= asked_after_ && node_.service<Uplinks>().take_report_request(kHubUplink)) {
    asked_after_ = now + kAskedPause;
    reports_.due = now;
  }
  if (now >= reports_.due) (void)co_await in_turn(report());
  if (std::exchange(is_report_wanted_, false) && reports_.failures == 0)
    reports_.due = std::min(reports_.due, now + around(2));
  task_.run_by(reports_.due);
}

void HubClient::report_soon() {
  is_report_wanted_ = true;
  task_.wake();
}

Task<Status> HubClient::in_turn(Task<Status> work) {
  waiting_.enter();
  co_await turn_.acquire();
  Status done = fail(Errc::cancelled, "the node is shutting down");
  if (!task_.is_stopping()) done = co_await std::move(work);
  turn_.release();
  waiting_.leave();
  co_return done;
}

// Replaces the message with its answer. The connection stays open, because a handshake costs as much as ten reports.
Task<Status> HubClient::exchange(std::optional<UplinkSettings> settings, CallKind kind, Bytes& message) {
  if (!settings) co_return not_joined();
  if (!dialer_ || task_.is_stopping()) co_return fail(Errc::unavailable, "this node is not connecting to others");
  if (!target_ || dialed_ != *settings) {
    target_.reset();
    dialed_ = *std::move(settings);
    target_ = dialer_(dialed_, ShardId{0});
    counted_bytes_ = 0;
  }
  Result<Bytes> answer;
  if (const Status connected = co_await target_->connect(); !connected) {
    answer = fail(connected.error());
    // A certificate that does not verify is no rejection by the hub.
    if (answer.error().code == Errc::unauthorized) answer.error().code = Errc::unavailable;
  } else {
    has_sent_secret_ |= kind == CallKind::enrol;
    answer = co_await target_->call(kind, message, node_.env().clock.now() + kCallTimeout);
  }
  const uint64_t bytes = target_->wire_bytes();
  node_.service<Uplinks>().count_bytes(kHubUplink, bytes - std::exchange(counted_bytes_, bytes));
  CO_TRY(message, std::move(answer));
  co_return Status{};
}

Task<Result<Bytes>> HubClient::call(CallKind kind, Bytes payload) {
  CO_TRY_STATUS(co_await in_turn(exchange(is_joined() ? uplink() : std::nullopt, kind, payload)));
  co_return payload;
}

// --- joining and leaving ------------------------------------------------------------------------------------------------

Task<Status> HubClient::set_entries(std::vector<CatalogChange> changes) {
  return propose_with_retry(node_.catalog(), [changes = std::move(changes)](const Schema& schema) {
    return CatalogCommand{schema.version, changes};
  });
}

Task<Status> HubClient::join_hub(JoinRequest request) { return in_turn(begin_join(std::move(request))); }

Result<HubLinkEntry> HubClient::plan_join(const JoinRequest& request) const {
  TRY_STATUS(require_format(node_.catalog().format(), kSitesFormat, "joining a hub"));
  TRY(SiteToken token, parse_site_token(request.token));
  if (request.report_seconds == 0 || request.report_seconds > kReportSecondsMax ||
      request.every_seconds > kUplinkEverySecondsMax)
    return fail(Errc::invalid, "--every must be at most 12h, and --report-every between 1s and 1d");
  if (const SiteRoleRef own = find_site(*node_.catalog().schema(), token.site);
      own && own->invitation_hash == site_secret_hash(token.secret))
    return fail(Errc::invalid, "this node is the hub that issued the token: run the command on the site");
  const std::optional<UplinkSettings> existing = uplink();
  if (existing && existing->site != token.site)
    return fail(Errc::exists, is_joined()
                                  ? "this node is the site " + existing->site + ": run `ringlet hub leave` first"
                                  : "there is another uplink named hub: remove it first");
  if (!existing && entries_under(*node_.catalog().entries(), kUplinkEntryPrefix).size() >= kUplinksMax)
    return fail(Errc::invalid, "there is no room for the uplink to the hub: remove another one first");
  std::string secret = token.secret == joining_.token.secret ? joining_.new_secret : to_hex(node_.env().rng.secret(24));
  return HubLinkEntry{std::move(token), std::move(secret), request.every_seconds, request.report_seconds};
}

Task<Status> HubClient::begin_join(JoinRequest request) {
  CO_TRY(const HubLinkEntry entry, plan_join(request));
  if (is_joined() && entry.token.secret == link_.token.secret)
    co_return reports_.is_rejected ? co_await report() : Status{};
  const bool is_repeated = entry.token.secret == joining_.token.secret;
  const SetEntry undo{kJoiningEntry,
                      joining_.token.site.empty() || is_repeated ? std::nullopt : std::optional(to_bytes(joining_))};
  CO_TRY_STATUS(co_await set_entries({SetEntry{kJoiningEntry, to_bytes(entry)}}));
  has_sent_secret_ = is_repeated || !node_.is_alone();  // the other nodes try too
  Status joined = co_await finish_join();
  if (joined) co_return joined;
  if (is_rejection(joined) || (!request.keeps_trying && !has_sent_secret_)) {
    CO_TRY_STATUS(co_await set_entries({undo}));
    if (!is_rejection(joined)) joined.error().detail += ". The token is unused; --keep-trying waits for the hub";
    co_return joined;
  }
  if (request.keeps_trying) co_return Status{};
  co_return fail(Errc::unavailable,
                 joined.error().detail + ". The node keeps trying, and `ringlet hub` shows the result");
}

// If the invitation is gone, an earlier attempt may have used it. The site's own secret then works.
Task<Status> HubClient::enrol(UplinkSettings settings, std::string invitation) {
  Bytes message = site_secret_hash(settings.password);
  UplinkSettings invited = settings;
  invited.password = std::move(invitation);
  Status done = co_await exchange(std::move(invited), CallKind::enrol, message);
  if (!done && (is_rejection(done) || has_sent_secret_)) {
    Status confirmed = co_await exchange(std::move(settings), CallKind::enrol, message);
    if (confirmed || is_rejection(done)) done = std::move(confirmed);
  }
  if (done) co_return done;
  if (!is_rejection(done)) co_return fail(Errc::unavailable, "the hub was not reached: " + done.error().detail);
  co_return fail(
      Errc::unauthorized,
      "the hub rejected the token, which was used, revoked or has expired: get a new one with `ringlet site add`");
}

Task<Status> HubClient::finish_join() {
  HubLinkEntry entry = joining_;
  if (entry.token.site.empty()) co_return Status{};
  Status done = co_await enrol(uplink_for(entry), entry.token.secret);
  if (joining_.new_secret != entry.new_secret) co_return done;  // another node has finished it, or has left the hub
  Uplinks& uplinks = node_.service<Uplinks>();
  Uplinks::Edit edit = [&entry](UplinkSettings& settings) {
    settings = uplink_for(entry, settings);
    return Status{};
  };
  if (done && uplink()) {
    done = co_await uplinks.change(kHubUplink, std::move(edit));
  } else if (done) {
    UplinkSettings settings = uplink_for(entry);
    if (!entry.every_seconds && node_.catalog().format() >= kUrlUplinksFormat)
      settings.gather_seconds = kHubGatherSeconds;
    if (const auto added = co_await uplinks.add(std::move(settings)); !added) done = fail(added.error());
  }
  entry.new_secret.clear();
  if (done)
    done = co_await set_entries({SetEntry{kJoiningEntry, std::nullopt}, SetEntry{kHubLinkEntry, to_bytes(entry)}});
  schedule(joins_, done);
  if (!done) co_return done;
  node_.env().log.info("fleet", "joined the hub as the site " + entry.token.site);
  (void)co_await report();
  // That report has the stored rows as a backlog, which should not stay on the hub's list for a whole interval.
  reports_.due = std::min(reports_.due, node_.env().clock.now() + around(2 * kFirstRetrySeconds));
  co_return done;
}

Task<Status> HubClient::leave() { return in_turn(remove_link()); }

Task<Status> HubClient::remove_link() {
  const std::string site = (link_.token.site.empty() ? joining_ : link_).token.site;
  if (site.empty()) co_return not_joined();
  farewell_ = {};
  if (uplink().value_or(UplinkSettings{}).site == site) {
    if (const auto lines = co_await node_.service<Uplinks>().ring_report())
      for (const Uplinks::Line& line : *lines)
        if (line.settings->name == kHubUplink) farewell_.rows = backlog_rows_in(line.report, ring_ != nullptr);
    if (farewell_.rows > 0 && is_joined()) farewell_.has_told_hub = (co_await send_report(farewell_.rows)).has_value();
    CO_TRY_STATUS(co_await node_.service<Uplinks>().remove(kHubUplink));
    if (farewell_.rows > 0)
      node_.env().log.warning(
          "fleet", "left the hub, and gave up " + counted(farewell_.rows, "row") + " that it had not received");
  }
  target_.reset();
  last_answer_ = Timestamp{0};
  co_return co_await set_entries({SetEntry{kJoiningEntry, std::nullopt}, SetEntry{kHubLinkEntry, std::nullopt},
                                  SetEntry{kHubMoveEntry, std::nullopt}});
}

// --- reports ------------------------------------------------------------------------------------------------------------

Task<Status> HubClient::report_now() {
  details_after_ = time_after_ = retry_move_after_ = {};
  return in_turn(joining_.token.site.empty() ? report() : finish_join());
}

Task<Status> HubClient::report() {
  if (!is_joined()) co_return not_joined();
  const std::vector<std::string> trusted = link_.token.authorities;
  const UplinkSettings settings = *uplink();
  Status done = co_await send_report();
  // The hub may have closed the idle connection just then, as it does for a revoked site. A new connection gets its real answer.
  if (!done && done.error().code == Errc::io && reports_.failures == 0) done = co_await send_report();
  // One failure is no reason to leave the addresses that a setup has given.
  const bool has_moved = move().to == settings.to;
  if (has_moved ? !done && reports_.failures > 0 : !done || node_.env().clock.now() >= retry_move_after_)
    if (co_await try_other_addresses()) done = co_await send_report();
  if (done && diagnosis_request_ != 0) done = co_await send_report();
  bool was_rejected = reports_.is_rejected;
  // A hub that was rebuilt from a backup from before the join has the open invitation again.
  if (is_rejection(done)) was_rejected = (co_await enrol(settings, link_.token.secret)).has_value();
  if (is_rejection(done) ? was_rejected : trusted != link_.token.authorities) done = co_await send_report();
  if (is_rejection(done))
    done =
        fail(Errc::unauthorized,
             "the hub rejects this site, which was revoked or replaced: it needs a new token from `ringlet site add`");
  schedule(reports_, done);
  if (done && was_rejected && uplink() == settings && !settings.paused)
    (void)co_await node_.service<Uplinks>().pause(kHubUplink, false);  // ends its back-off
  co_return done;
}

void HubClient::add_details(SiteReport& report, const UplinkSettings& settings) {
  for (const UplinkHost& host : settings.to) report.dialed.push_back(dialed_address(host));
  if (setup_status && is_reporter()) report.setup = setup_status();
  report.allows_diagnosis = diagnose != nullptr;
  report.diagnosis_request = std::exchange(diagnosis_request_, 0);
  if (report.diagnosis_request != 0)
    report.diagnosis = diagnoses_.take(node_.env().clock.now())
                           ? diagnose()
                           : "This node has sent all 24 diagnoses of a day. Ask again tomorrow.";
}

// A report says enough unless rows wait or are lost, or the node has origins of its own. The uplink may be unable to say so itself.
Task<void> HubClient::send_progress(const SiteReport& report) {
  std::optional<SiteProgress> progress = node_.service<Uplinks>().progress(kHubUplink);
  if (!progress || !progress->details) co_return;
  if (report.backlog_rows == 0 && report.lost_rows == 0 && !progress->details->has_origins) co_return;
  progress->details->is_of_report = true;
  Bytes message = encode_site_progress(*progress);
  std::ignore = co_await exchange(uplink(), CallKind::progress, message);
}

Task<Status> HubClient::send_report(uint64_t rows_given_up) {
  CO_TRY(const std::vector<Uplinks::Line> uplinks, co_await node_.service<Uplinks>().report());
  std::ignore = node_.service<Uplinks>().take_report_request(kHubUplink);  // this is that report
  if (run_ == 0) run_ = short_hash(node_.env().rng.secret(8));
  SiteReport report = describe(node_, ring_, uplinks);
  if (rows_given_up > 0) add_farewell(report, link_.token.site, rows_given_up);
  if (reports_.failures == 0) co_await send_progress(report);
  report.run = run_;
  report.last_answer = last_answer_;
  report.last_stored = last_stored_;
  report.next_seconds = link_.report_seconds;
  report.known_restore = known_restore_;
  if (link_.token.follows_ca)
    for (const std::string& pem : link_.token.authorities) report.authorities.push_back(short_hash(pem));
  if (update_status && is_reporter()) report.update = update_status();
  for (const bool are_bad : {false, true}) reported_[are_bad].codes = finding_codes_of(node_, are_bad);
  const std::optional<UplinkSettings> settings = uplink();
  if (settings && node_.catalog().format() >= kManagedSitesFormat && node_.env().clock.now() >= details_after_)
    add_details(report, *settings);
  else
    reduce_to_version_1(report);
  report.wants_time =
      node_.catalog().format() >= kHubTimeFormat && node_.env().clock.now() >= std::max(details_after_, time_after_);
  if (report.wants_time && report.setup && setup_details) report.setup_details = setup_details();
  auto& late = node_.service<ingest::LateReadings>();
  if (report.wants_time && report.diagnosis.empty()) {
    co_await late.refresh();
    report.late_marks = late.marks_for_hub();
  }
  Bytes message = to_bytes(report);
  Status sent = co_await exchange(settings, CallKind::report, message);
  // A hub does not announce its release. One of 0.4.0 rejects versions 3 and 4, one of 0.3.0 also 2, and both keep the connection open.
  if (!sent && sent.error().code == Errc::invalid && std::exchange(report.wants_time, false)) {
    report.setup_details.reset();
    message = to_bytes(report);
    sent = co_await exchange(settings, CallKind::report, message);
    if (sent) time_after_ = node_.env().clock.now() + kOlderHubPause;
  }
  if (!sent && sent.error().code == Errc::invalid && needs_version_2(report)) {
    reduce_to_version_1(report);
    message = to_bytes(report);
    sent = co_await exchange(settings, CallKind::report, message);
    if (sent) details_after_ = node_.env().clock.now() + kOlderHubPause;
  }
  if (!sent) co_return sent;
  CO_TRY(ReportAnswer answer, from_bytes<ReportAnswer>(message));
  last_answer_ = answer.at;
  node_.env().clock.set_hub_time(answer.trusted_time);
  if (report.wants_time)
    late.hub_has(report.late_marks, report.backlog_rows == 0 ? 1000 * report.clock.raw : report.newest.raw / 1000);
  if (report.update && on_offer) on_offer(answer.update);
  if (report.setup && on_setup_offer) on_setup_offer(answer.setup, answer.trials);
  diagnosis_request_ = report.allows_diagnosis ? answer.diagnosis_request : 0;
  if (reports_.failures > 0) co_await send_progress(report);  // only now, so that an outage costs no second attempt
  co_return co_await follow(std::move(answer));
}

// Each effect is durable before the record that tells the hub of it.
Task<Status> HubClient::follow(ReportAnswer answer) {
  Uplinks& uplinks = node_.service<Uplinks>();
  HubLinkEntry link = link_;
  // A node of the hub that has not heard of the prepared CA yet must not take it away again.
  const std::string offered = bundle_of(answer.authorities);
  if (is_joined() && link.token.follows_ca && !bundle_of(link.token.authorities).starts_with(offered)) {
    Uplinks::Edit trust = [&offered](UplinkSettings& settings) {
      settings.authority = offered;
      return Status{};
    };
    CO_TRY_STATUS(co_await uplinks.change(kHubUplink, std::move(trust)));
    link.token.authorities = answer.authorities;
    CO_TRY_STATUS(co_await set_entries({SetEntry{kHubLinkEntry, to_bytes(link)}}));
  }
  if (answer.restore.id == 0) co_return Status{};
  const bool is_new = answer.restore.id != known_restore_;
  if (is_new && answer.restore.to != Timestamp{INT64_MAX}) {
    CO_TRY_STATUS(co_await uplinks.resend(kHubUplink, answer.restore.id, time_since_restored_state(answer)));
    node_.env().log.info("fleet", "the hub was restored, so the rows that it may have lost are sent again");
    report_soon();  // which ends the hub's doubt
  }
  Bytes known;
  ByteWriter(known).unsigned_vint(answer.restore.id);
  ByteWriter(known).big(answer.at.raw);
  last_stored_ = answer.at;
  Status stored = co_await node_.local().set_setting(kKnownRestoreSetting, std::move(known));
  if (!stored && is_new) co_return stored;
  known_restore_ = answer.restore.id;
  co_return Status{};
}

}  // namespace ringlet::fleet
