// Gathers what history and verdict are made of.
#include "core/features/health/health_monitor.h"

#include <algorithm>
#include <utility>

#include "core/base/error_payload.h"
#include "core/base/must.h"
#include "core/base/numbers.h"
#include "core/data/retention_limits.h"
#include "core/env/run_on.h"
#include "core/features/health/card_life.h"
#include "core/features/health/disk_forecast.h"
#include "core/features/health/gateway_advice.h"
#include "core/features/health/member_findings.h"
#include "core/membership/formation.h"
#include "core/membership/membership.h"
#include "core/membership/missed_node.h"
#include "core/membership/peers.h"
#include "core/membership/recovery_plan.h"
#include "core/membership/repairs.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/ring_keys.h"
#include "core/node/startup/known_damage.h"
#include "core/node/upkeep/flash_meter.h"
#include "core/node/upkeep/healer.h"
#include "core/query/trouble_log.h"
#include "core/replication/rules/current_copies.h"
#include "core/snapshot/backups.h"
#include "core/storage/metadata/store_timer.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {
namespace {

constexpr Duration kSecond = seconds(1), kLookEvery = seconds(5);
constexpr Duration kLookLate = seconds(60);  // something does not answer: a disk, a shard
constexpr const char *kHistory = "health-history", *kWritten = "flash-written";  // u64, big-endian
constexpr Duration kStoreEvery = seconds(History::kSteps.back());

// In the log: what lasts, or comes and goes, is a line a day; what is told to be over may be told anew sooner.
constexpr Duration kTellAgain = seconds(86400), kTellAnew = seconds(600);

bool is_about_space(const Finding& finding) {
  return finding.code == "disk_full" || finding.code == "disk_guardrail" || finding.code == "disk_nearly_full";
}

// A full disk's finding names the same amount of space as the error of a rejected write.
void add_ways_to_space(Finding& finding, const Error& rejection, bool has_snapshots) {
  if (finding.code == "disk_full") {
    const auto* needed = rejection.payload.get<SpaceNeeded>();
    MUST(needed != nullptr);
    finding.means += " Writes resume automatically once " + std::to_string(needed->mebibytes) + " MiB are free.";
  }
  if (!has_snapshots) return;
  finding.todo = "Delete snapshots that you do not need. " + finding.todo;
  finding.action_label = "Choose snapshots to delete";
  finding.action_way = "#/backups";
}

// A node that has left its ring stops observing the ring, so these findings end without their cause ending.
bool is_about_ring(std::string_view code) {
  return code == "data_unavailable" || code == "majority_lost" || code == "clocks_differ";
}

void note_safety(const RingState& state, HealthFacts& facts) {
  facts.ring = assess_safety(state);
  facts.witness = assess_witness(state);
}

// A table with retention grows like any other until it reaches its limit, and then its size swings, so the disk's recent growth predicts
// nothing. On a node with such a table, the tables' own forecast replaces it.
Task<Status> forecast_with_retention(Node& node, HealthFacts& facts) {
  if (!facts.disk || !facts.disk_seconds_left) co_return Status{};
  std::vector<TableRef> tables;
  for (const SchemaRef schema = node.catalog().schema(); const auto& [name, keyspace] : schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) tables.push_back(table);
  const auto is_limited = [](const TableRef& table) { return retention_limits(table->options).any(); };
  if (std::ranges::none_of(tables, is_limited)) co_return Status{};
  std::map<TableId, TableCounts> counts;
  auto ask = [&counts](Shard& shard) -> Task<Status> {
    for (const auto& [id, of_shard] : shard.engine.table_counts()) add_up(counts[id], of_shard);
    co_return Status{};
  };
  CO_TRY_STATUS(co_await node.shards().run_on_all(ask));
  std::vector<TableGrowth> growth;
  growth.reserve(tables.size());
  for (const TableRef& table : tables) growth.push_back(table_growth(*table, counts[table->id], facts.now));
  facts.disk_seconds_left =
      days_until_full(growth, facts.disk->free_bytes).transform([](double days) { return days * 86400; });
  co_return Status{};
}

void note_histories(Peers& peers, const Ring& ring, const std::string& own_address, HealthFacts& facts) {
  const HistoryGuard& history = peers.fence().history();
  const auto add_addresses = [&ring](const auto& ids, std::vector<std::string>& addresses) {
    for (const NodeId& id : ids)
      if (const auto index = ring.find(id)) addresses.push_back(ring.node(*index).address);
  };
  if (history.is_copy()) facts.older_copies.push_back(own_address);
  add_addresses(history.abstaining_peers(), facts.older_copies);
  facts.has_diverged = history.split().has_diverged;
  add_addresses(history.split().other_side, facts.other_side);
  if (const auto rival = peers.fence().rival()) {
    facts.rival = rival->address;
    facts.was_rival_recovered = rival->was_recovered;
  }
}

}  // namespace

HealthMonitor::HealthMonitor(Node& node, HostProbe& probe, CertificateTeller certificate,
                             std::vector<FeatureHealth> features, EntryKinds entry_kinds)
    : PeriodicService(node.env().clock, kSecond, PeriodicTask::FirstRun::now),
      node_(node),
      probe_(probe),
      certificate_(std::move(certificate)),
      features_(std::move(features)),
      kinds_(describe_findings(features_)),
      entry_kinds_(entry_kinds),
      requests_(node.shards().count()) {}

Task<Status> HealthMonitor::join() {
  co_await task().join();
  if (has_loaded_history_) co_await store_history();  // an empty history must not replace the stored one
  co_return Status{};
}

// What an earlier run stored and nobody can read is no trouble: the charts begin anew.
Task<void> HealthMonitor::load_history() {
  stored_at_ = counted_at_;
  const auto written = co_await node_.local().setting(kWritten);
  if (written && *written && (*written)->size() == sizeof written_before_)
    written_ = written_before_ = load_big<uint64_t>((*written)->data());
  const auto stored = co_await node_.local().setting(kHistory);
  if (!stored || !*stored) co_return;
  if (auto history = History::decode(**stored, node_.env().clock.wall())) history_ = *std::move(history);
}

Task<void> HealthMonitor::store_history() {
  stored_at_ = counted_at_;
  Bytes written;
  ByteWriter(written).big(written_);
  (void)co_await node_.local().set_setting(kWritten, written);
  (void)co_await node_.local().set_setting(kHistory, history_.encode(node_.env().clock.wall()));
}

Task<void> HealthMonitor::run() {
  const Clock& clock = node_.env().clock;
  if (!has_loaded_history_) {
    counted_at_ = clock.now();
    co_await load_history();
    has_loaded_history_ = true;
    (void)co_await look();
  } else {
    co_await take_second();
    if (counted_at_ - stored_at_ >= kStoreEvery) co_await store_history();
    if (!task().is_stopping() && clock.now() - looked_at_ >= kLookEvery) (void)co_await look();
  }
  task().run_by(counted_at_ + kSecond);
}

Task<void> HealthMonitor::take_second() {
  StatementCounts all;
  std::vector<uint64_t> requests = requests_;
  auto ask = [&](Shard& shard) -> Task<Status> {
    const uint64_t by_now = shard.requests.regular + shard.requests.prepared;
    shard.requests.expect(by_now - std::exchange(requests[shard.id.raw], by_now));
    all.merge(shard.requests.statements.settled());
    co_return Status{};
  };
  const Status asked = co_await node_.shards().run_on_all(ask);
  Executor& home = *Executor::current();
  co_await node_.env().local.hop();
  const std::optional<uint64_t> memory = probe_.process_rss_bytes_now();
  const Result<DiskSpace> disk = node_.env().disk.space();
  co_await home.hop();
  const Instant now = node_.env().clock.now();
  const auto passed = static_cast<uint32_t>(std::max<int64_t>((now - counted_at_).nanos / kSecond.nanos, 1));
  counted_at_ = counted_at_ + seconds(passed);
  disk_space_ = disk ? std::optional(*disk) : std::nullopt;
  History::Sample sample;
  sample.memory_bytes = memory;
  if (disk) sample.disk_used_bytes = disk->total_bytes - disk->free_bytes;
  if (asked) {
    const StatementCounts news = all.since(std::exchange(counted_, all));
    sample.times = news.times();
    for (size_t i = 0; i < kFailureKinds; ++i) sample.failures[i] = news.failures(static_cast<FailureKind>(i));
    requests_ = std::move(requests);
  }
  history_.add(sample, passed);
}

Task<Result<Verdict>> HealthMonitor::look() {
  CO_TRY(const HealthFacts known, co_await facts());
  std::vector<Finding> of_features;
  for (const FeatureHealth& feature : features_) {
    for (const FeatureFinding& kind : feature.findings)
      if (kind.find != nullptr) add_finding(of_features, kind.code, kind.find(node_));
    if (feature.survey == nullptr) continue;
    std::vector<Finding> surveyed = co_await feature.survey(node_, known);
    for (Finding& found : surveyed) of_features.push_back(std::move(found));
  }
  Verdict verdict = judge(known, std::move(of_features));
  for (const FeatureHealth& feature : features_)
    if (feature.check != nullptr) verdict.checks.push_back(feature.check(node_));
  // Backups elsewhere come first, in the place that clients know.
  if (const auto backups = std::ranges::find(verdict.checks, std::string_view("Backups"), &HealthCheck::about);
      backups != verdict.checks.end())
    std::rotate(verdict.checks.begin() + 3, backups, backups + 1);
  const auto is_gateway = [this] { return node_.env().disk.exists("firmware/status").value_or(false); };
  if (!verdict.findings.empty() && co_await run_on(node_.env().local, is_gateway)) advise_for_gateway(verdict);
  advise_for_members(node_, verdict);
  if (std::ranges::any_of(verdict.findings, is_about_space)) {
    const auto has_any = [this] {
      const auto names = node_.env().disk.list("snapshots");
      return names && !names->empty();
    };
    const bool has_snapshots = co_await run_on(node_.env().local, has_any);
    for (Finding& finding : verdict.findings)
      if (is_about_space(finding)) add_ways_to_space(finding, node_.local().reserve().refusal(), has_snapshots);
  }
  remember(verdict);
  latest_ = verdict;
  looked_at_ = node_.env().clock.now();
  co_return verdict;
}

bool HealthMonitor::healthy() const {
  return looked_at_ != Instant{} && node_.env().clock.now() - looked_at_ < kLookLate &&
         latest_.local_fault() == nullptr;
}

// A finding holds since it was first there; what has gone and comes back begins anew.
void HealthMonitor::remember(Verdict& verdict) {
  const Timestamp now = node_.env().clock.wall();
  std::map<std::string, Timestamp> since;
  for (Finding& finding : verdict.findings) {
    const auto known = since_.find(finding.code);
    tell(finding);
    const Timestamp first = finding.since != Timestamp{} ? finding.since : known == since_.end() ? now : known->second;
    finding.since = since[finding.code] = first;
  }
  since_ = std::move(since);
  tell_ends();
}

void HealthMonitor::tell(const Finding& finding) {
  const auto kind =
      std::ranges::find(kinds_, finding.code, [](const FindingDescription& of) { return std::string_view(of.code); });
  if (kind == kinds_.end() || !kind->to_log) return;
  const Instant now = node_.env().clock.now();
  const auto told = told_.find(finding.code);
  if (told != told_.end() && now - told->second.at < (told->second.is_over ? kTellAnew : kTellAgain)) return;
  told_[finding.code] = {now};
  const std::string text = finding.title + " " + finding.means + " " + finding.todo;
  node_.env().log.write(finding.level == HealthLevel::bad ? LogLevel::error : LogLevel::warning, "health",
                        text.substr(0, text.size() - 1));  // a line of the log has no full stop
}

// A beginning that was told gets its end told, too.
void HealthMonitor::tell_ends() {
  for (const FindingDescription& kind : kinds_) {
    const auto told = told_.find(kind.code);
    if (kind.over == nullptr || told == told_.end() || told->second.is_over || since_.contains(kind.code)) continue;
    told->second.is_over = true;
    if (!since_.contains("left_ring") || !is_about_ring(kind.code)) node_.env().log.info("health", kind.over);
  }
}

Task<Result<HealthFacts>> HealthMonitor::facts() {
  HealthFacts facts;
  EngineCounts engine;
  auto ask = [&engine](Shard& shard) -> Task<Status> {
    add_up(engine, shard.engine.counts());
    co_return Status{};
  };
  CO_TRY_STATUS(co_await node_.shards().run_on_all(ask));
  facts.damaged_files = engine.damaged_sstables;
  facts.lost_files = engine.lost_sstables + node_.log().counts().lost_segments;
  facts.flush_error = engine.flush_error;
  facts.write_mismatches = engine.write_mismatches;
  facts.future_files = engine.future_sstables;
  if (facts.future_files > 0) node_.shards().future_data.note_here(node_.env().clock.now());
  const WrittenBytes written = node_.flash().written(engine);
  written_ = written_before_ + written.total();
  facts.flash_last_day = node_.flash().last_day(written).total();
  const BackupState backups = co_await node_.backups().state();
  facts.backups_on = backups.on;
  facts.backups_made = backups.linking;
  facts.backups_why = backups.why;
  facts.backups_since = backups.since;
  facts.backups_gap_why = backups.gap_why;
  facts.backups_gap_since = backups.gap_since;
  if (!node_.log().trouble().empty()) (void)co_await node_.log().sync();  // is it over? No client may be writing
  facts.write_error = node_.log().trouble();
  Executor& home = *Executor::current();
  co_await node_.env().local.hop();
  facts.disk = node_.env().disk.space();
  const auto there_still = node_.env().disk.exists(std::string(LocalStore::kFile));
  facts.data_gone = there_still && !*there_still;
  facts.data_moved = !node_.env().disk.in_place().value_or(true);
  facts.partition_was_damaged = node_.env().disk.exists("firmware/was-damaged").value_or(false);
  facts.memory_resident = probe_.process_rss_bytes_now();
  const std::optional<FlashCard> card = probe_.flash_card_now();
  if (const auto there = node_.env().disk.exists("quarantine"); there && *there)
    for (const std::string& name : node_.env().disk.list("quarantine").value_or(std::vector<std::string>{}))
      facts.quarantined_files += name.ends_with(kHealedSuffix) ? 0 : 1;
  co_await home.hop();
  if (card) {
    facts.card_used_percent = card->used_percent;
    facts.card_seconds_left = card_seconds_left(*card, written_, node_.flash().days());
  }
  if (const MissedNode& missed = node_.missed_node(); missed.is_closed())
    facts.looked_for = {missed.what_it_means(), missed.what_to_do()};
  if (Peers* const peers = node_.membership().peers()) {
    facts.stop_reason = peers->fence().stop_reason();
    facts.rejected_nodes = peers->fence().rejections();
    facts.overruled_clocks = peers->fence().overruled_clocks();
  }
  facts.is_export_only = node_.info().is_export_only;
  if (const RingRef ring = co_await node_.catalog().ring(); ring && !facts.is_export_only) {
    if (Peers* const peers = node_.membership().peers()) note_histories(*peers, *ring, node_.info().address, facts);
    facts.short_keyspaces = keyspaces_without_quorum(*node_.catalog().schema(), ring->nodes());
    std::erase(facts.short_keyspaces, "ringlet_alerts");  // it needs no quorum, and follows the size of the ring
    std::erase(facts.short_keyspaces, "ringlet_mqtt");    // likewise
    facts.has_left_ring = ring->has_left(node_.info().host_id) || node_.ring_keeper().was_let_go();
    for (const RingNode& other : ring->nodes()) {
      const RingKeeper::Sight sight = node_.ring_keeper().sight_of(other.id);
      if (sight.pace.is_slow()) facts.peer_disk_paces[other.address] = sight.pace;
      if (Peers* const peers = node_.membership().peers();
          peers != nullptr && other.id != node_.info().host_id &&
          (sight.pace.is_hung() || peers->fence().has_failing_log(other.id))) {
        facts.nodes_with_failing_log.push_back(other.address);
        facts.is_only_copy_failing |= is_only_current_copy(*ring, other.id);
      }
      if (Peers* const peers = node_.membership().peers();
          peers != nullptr && peers->fence().cannot_connect_here(other.id))
        facts.one_way_peers.push_back(other.address);
      if (sight.answers && std::abs(sight.clock_ahead_s) > std::abs(facts.other_time_ahead_s)) {
        facts.node_of_other_time = other.address;
        facts.other_time_ahead_s = sight.clock_ahead_s;
      }
      if (facts.has_left_ring || other.id == node_.info().host_id || sight.answers) continue;
      // A new node is in the ring before it listens.
      const bool is_new = (other.state == RingNode::State::joining || other.is_witness()) && !sight.is_logged_as_down;
      if (is_new && !sight.has_lost_data && node_.env().clock.now() < sight.changed_at + seconds(30)) continue;
      const bool is_rival = node_.membership().formation().is_rival(other);
      facts.silent_nodes.push_back(other.address + (is_rival              ? ", where a node of another ring runs"
                                                    : sight.has_lost_data ? ", which has lost its data"
                                                                          : ""));
    }
    if (const Repairs* repairs = node_.repairs();
        repairs != nullptr && !facts.has_left_ring && ring->nodes().size() > 1)
      note_safety(node_.ring_keeper().state_of(ring, repairs->unrepaired_replications()), facts);
  }
  ask_node(facts);
  CO_TRY_STATUS(co_await forecast_with_retention(node_, facts));
  co_return facts;
}

// Flash that failed once is watched for a week.
void HealthMonitor::note_crash(std::string report) {
  crash_ = std::move(report);
  crash_noted_at_ = node_.env().clock.now();
}

uint64_t HealthMonitor::failed_syncs() {
  const Instant now = node_.env().clock.now();
  const uint64_t count = node_.env().disk.failed_syncs();
  if (std::exchange(failed_syncs_, count) != count) sync_failed_at_ = now;
  return now - sync_failed_at_ < seconds(kFailedSyncToldDays * 86400) ? count : 0;
}

// What scrub lost of a table is told while there is that table: one that was dropped or emptied has another id, or none.
void HealthMonitor::ask_losses(HealthFacts& facts) const {
  Healer::Progress healing = node_.service<Healer>().progress();
  facts.healing = std::move(healing.gaps);
  facts.healing_problem = std::move(healing.problem);
  for (const DataLoss& loss : node_.known_damage().losses()) {
    if (loss.kind == DataLoss::Kind::log_hole) {
      facts.log_holes.push_back(loss.what);
      facts.log_holes_since = loss.at;
    } else if (loss.kind == DataLoss::Kind::rebuild) {
      facts.rebuilt_why = loss.what;
      facts.rebuilt_since = loss.at;
    } else if (const TableRef table = node_.catalog().schema()->table(loss.table)) {
      facts.scrub_losses.emplace_back(table->keyspace + "." + table->name, loss.what);
      facts.scrub_losses_since = loss.at;
    }
  }
}

std::vector<std::string> HealthMonitor::exposed_secrets() const {
  if (entry_kinds_.empty() || node_.membership().keys().list().removed().empty()) return {};
  return stored_secrets(entry_kinds_, *node_.catalog().entries());
}

// What can be had without waiting.
void HealthMonitor::ask_node(HealthFacts& facts) {
  facts.now = node_.time().now();
  facts.disk_percent_max = node_.info().guardrails.of(Guardrail::data_disk_usage_percentage).fail;
  facts.disk_full = node_.local().reserve().full();
  if (const auto pace = history_.disk_bytes_per_second(); pace && facts.disk)
    facts.disk_seconds_left = static_cast<double>(facts.disk->free_bytes) / *pace;
  facts.failed_syncs = failed_syncs();
  facts.disk_pace = disk_timer_of(node_.local()).pace();
  if (node_.env().clock.now() - crash_noted_at_ < seconds(kCrashShownDays * 86400)) facts.crash = crash_;
  ask_losses(facts);
  for (const KeyList& keys = node_.membership().keys().list(); const auto& [id, key] : keys.nodes) {
    if (!keys.is_removed(id)) continue;
    facts.removed_nodes.push_back(key.address);
    facts.is_ca_exposed |= key.is_signer;
  }
  facts.exposed_secrets = exposed_secrets();
  facts.clock_trusted = node_.time().is_trusted();
  facts.clock_behind = node_.time().is_behind_data();
  for (const auto& [id, horizon] : node_.shards()[ShardId{0}].horizons.current->by_table())
    if (const TableRef table = node_.catalog().schema()->table(id); table && is_in_future(horizon, facts.now))
      facts.future_horizons.push_back(table->keyspace + "." + table->name);
  facts.flash_budget = node_.flash().budget();
  if (const auto certificate = certificate_ ? certificate_() : std::nullopt) {
    facts.certificate_ends = certificate->ends;
    facts.certificate_brought = certificate->brought;
  }
  facts.timeouts = history_.sum_of_late(Series::timeouts);
  facts.late_nodes = node_.troubles().late_nodes(seconds(kRefusalSeconds));
  facts.refusals = history_.sum_of_late(Series::refusals);
  facts.memory_limit = node_.info().memory_bytes;
}

}  // namespace ringlet
