// Connects the parts. Evaluation, delivery, the journal, the history and the peers each have a task, so none that is stuck stops another.
// Without rules and destinations, no task has a timer.
#include "core/features/alerts/alerts.h"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>
#include <string_view>

#include "core/catalog/catalog_retry.h"
#include "core/catalog/entry_limits.h"
#include "core/features/alerts/dispatcher.h"
#include "core/features/alerts/edits.h"
#include "core/features/alerts/history.h"
#include "core/features/alerts/journal.h"
#include "core/features/alerts/late_row_watch.h"
#include "core/features/alerts/peers.h"
#include "core/features/alerts/table_pass.h"
#include "core/features/fleet/intake/delivery_records.h"
#include "core/features/ingest/service/late_readings.h"
#include "core/features/origins/disk_watch.h"
#include "core/features/origins/origin_watch.h"
#include "core/features/rollup/rollup_definition.h"
#include "core/features/uplink/records.h"
#include "core/node/upkeep/cache_loan.h"
#include "core/replication/rules/consistency.h"
#include "core/replication/rules/node_info.h"
#include "core/replication/rules/placement.h"

namespace ringlet::alerts {
namespace {

constexpr Duration kStoreWait = seconds(2), kStoreRetry = seconds(10), kReleaseEvery = seconds(1);
constexpr Duration kLateRowsEvery = seconds(3), kChooseTablesEvery = seconds(30);
constexpr int64_t kWindowWaitMillisMax = 300'000;
constexpr size_t kFindingsMax = 50'000, kListedMax = 1000;

// Decoding a thousand rules for each new tile or display link would cost more than the change itself. An uplink gives the site its name.
bool concerns_alerts(const CatalogEntries& before, const CatalogEntries& after) {
  const auto under = [](const CatalogEntries& entries, std::string_view prefix) {
    return std::ranges::subrange(entries.lower_bound(prefix), entries.end()) |
           std::views::take_while([prefix](const auto& entry) { return entry.first.starts_with(prefix); });
  };
  const std::array<std::string_view, 3> prefixes{kRulePrefix, kDestinationPrefix, kUplinkEntryPrefix};
  return &before != &after && std::ranges::any_of(prefixes, [&](std::string_view prefix) {
    return !std::ranges::equal(under(before, prefix), under(after, prefix));
  });
}

class AlertService final : public Alerts {
 public:
  AlertService(Node& node, std::shared_ptr<Sender> sender)
      : node_(node), dispatcher_(node, ledger_, peers_, std::move(sender), delivering_, [this] { follow_ledger(); }) {}

  Task<Status> start() override {
    configure();
    if (is_active())
      if (const Status loaded = co_await journal_.load(); !loaded)
        node_.env().log.error("alerts",
                              "cannot read the state of alerts, so they start over: " + loaded.error().detail);
    is_started_ = true;
    for (PeriodicTask* task : tasks()) task->start(PeriodicTask::FirstRun::after_pause);
    co_return Status{};
  }

  Task<void> stop() override {
    for (PeriodicTask* task : tasks()) task->stop();
    dispatcher_.stop();
    progress_.notify_all();
    co_return;
  }

  Task<Status> join() override {
    for (PeriodicTask* task : tasks()) co_await task->join();
    co_await requests_.join();
    co_await dispatcher_.join();
    co_await store();
    co_return Status{};
  }

  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override {
    if (before.format != after.format || concerns_alerts(*before.entries, *after.entries)) configure();
    if (is_active()) recording_.wake();
    co_return;
  }

  std::optional<PeerTag> message_tag() const override { return PeerTag::alerts; }

  Task<Bytes> answer(PeerRequest request) override {
    if (!is_started_ || exchanging_.is_stopping()) co_return Bytes();
    Bytes response = peers_.answer(request, [this](PeerMessage& asked, PeerMessage& answered) {
      if (asked.wants_details) answered.details = local_overview();
      if (asked.relay) answered.relay = dispatcher_.serve_relay(*asked.relay);
    });
    follow_ledger();
    co_return response;
  }

  Task<Status> add_destination(Destination destination, bool replaces) override {
    destination.id = new_id(node_.env());
    return edit([=, this](const Schema&, const CatalogEntries& all) -> Result<SetEntry> {
      TRY_STATUS(require_format(node_.catalog().format(), format_needed_by(destination), "such a destination"));
      return plan_destination(all, destination, replaces, room());
    });
  }
  Task<Status> remove_destination(std::string name) override {
    return edit([name](const Schema&, const CatalogEntries& all) { return plan_destination_removal(all, name); });
  }
  Task<Status> pause_destination(std::string name, bool is_paused) override {
    return edit([=](const Schema&, const CatalogEntries& all) { return plan_pause(all, name, is_paused); });
  }
  Task<Status> add_rule(Rule rule, bool replaces) override {
    rule.id = new_id(node_.env());
    rule.created_ms = now().ms;
    return edit([=, this](const Schema& schema, const CatalogEntries& all) -> Result<SetEntry> {
      TRY_STATUS(require_format(node_.catalog().format(), format_needed_by(rule), "such a rule"));
      TRY(SetEntry entry, plan_rule(all, rule, replaces, room()));
      TRY_STATUS(check_against(rule, schema));
      return entry;
    });
  }
  Task<Status> remove_rule(std::string name) override {
    return edit([name](const Schema&, const CatalogEntries& all) { return plan_rule_removal(all, name); });
  }
  Task<Status> mute(std::string name, int64_t for_ms, Tags tags) override {
    return edit([=, this](const Schema& schema, const CatalogEntries& all) -> Result<SetEntry> {
      if (!tags.empty()) TRY_STATUS(require_format(node_.catalog().format(), kPlantRulesFormat, "muting by tag"));
      TRY(const Rule rule, find_rule(all, name));
      TRY_STATUS(check_series_tags(rule, tags, schema));
      return plan_mute(all, name, now().ms, for_ms, tags);
    });
  }

  Task<Result<uint64_t>> dismiss(std::string name, std::optional<std::string> series, Tags tags) override {
    CO_TRY_STATUS(check_available());
    CO_TRY(const Rule rule, find_rule(*node_.catalog().entries(), name));
    CO_TRY_STATUS(check_series_tags(rule, tags, *node_.catalog().schema()));
    const uint64_t count = ledger_.dismiss(rule, series, now().ms, tags);
    if (series && count == 0)
      co_return fail(Errc::not_found, "the rule " + name + " has no alert for that series: see `ringlet alert`");
    requests_.enter();
    co_await peers_.exchange_with_all();
    co_await await_stored();
    requests_.leave();
    co_return count;
  }

  Task<Result<Attempt>> test(std::string name) override {
    CO_TRY_STATUS(check_available());
    CO_TRY(const Destination destination, find_destination(*node_.catalog().entries(), name));
    co_return co_await dispatcher_.test(destination);
  }

  Overview local_overview() const override {
    Overview overview{peers_.evaluator_address()};
    for (const Rule& rule : rules_) {
      RuleStatus& status = overview.rules.emplace_back();
      if (const auto found = evaluations_.find(rule.id); found != evaluations_.end()) status = found->second.status();
      status.rule = rule;
      status.is_muted = rule.is_muted(now().ms);
      status.ignores_hours = !rule.hours.empty() && !node_.time().is_trusted();
      std::erase_if(status.rule.mutes, [this](const Mute& mute) { return !mute.is_active(now().ms); });
      for (const auto& [series, alert] : ledger_.alerts(rule.id)) status.firing += alert.is_firing() ? 1 : 0;
    }
    overview.destinations = dispatcher_.statuses();
    return overview;
  }

  void for_each_firing(const Rule& rule, const std::function<void(const Change&)>& visit) const override {
    const int64_t now_ms = now().ms;
    for (const auto& [series, alert] : ledger_.alerts(rule.id)) {
      if (!alert.is_firing()) continue;
      Change shown = *alert.last;
      shown.is_muted = rule.is_muted(now_ms, series);
      visit(shown);
    }
  }

  Task<Overview> overview() override {
    Overview details;
    if (is_active()) details = co_await peers_.evaluator_details();
    follow_ledger();
    co_return overview_with(details);
  }

  Task<Result<std::vector<Change>>> history(std::string rule, uint32_t limit) override {
    return read_history(node_, std::move(rule), std::clamp<size_t>(limit, 1, kListedMax));
  }

  std::vector<std::string> failing_destinations() const override { return dispatcher_.problems(); }
  std::vector<std::string> skipping_rules() const override { return node_.service<LateRowWatch>().skipping(rules_); }

 private:
  std::array<PeriodicTask*, 5> tasks() { return {&exchanging_, &evaluating_, &delivering_, &storing_, &recording_}; }
  Now now() const { return now_on(clock_); }
  bool is_active() const { return !rules_.empty() || dispatcher_.has_destinations(); }
  bool watches_tables() const { return std::ranges::count(rules_, RuleKind::health, &Rule::kind) < std::ssize(rules_); }
  bool is_passive() const { return node_.info().is_witness || node_.info().is_export_only; }

  // --- settings ---

  EntryRoom room() const { return {node_.catalog().format(), node_.info().memory_bytes}; }

  Status check_available() const {
    if (is_passive()) return invalid("a witness or an export-only node has no alerts: use a data node");
    return require_format(node_.catalog().format(), kAlertsFormat, "an alert");
  }

  Task<Status> edit(EntryPlan plan) {
    CO_TRY_STATUS(check_available());
    co_return co_await change_entry(node_.catalog(), "an alert", std::move(plan));
  }

  void configure() {
    if (is_passive()) return;
    if (node_.catalog().format() >= kPlantRulesFormat) ledger_.extend();
    const bool was_active = is_active();
    const CatalogEntriesRef entries = node_.catalog().entries();
    const std::vector<Rule> former_rules = std::exchange(rules_, rules_in(*entries));
    rules_by_id_.clear();
    for (const Rule& rule : rules_) rules_by_id_.emplace(rule.id, &rule);
    if (peers_.is_evaluating())
      for (const Rule& former : former_rules) {
        const auto rule = rules_by_id_.find(former.id);
        if (rule == rules_by_id_.end())
          ledger_.end_rule(former, now().ms);
        else
          ledger_.change_destinations(former, *rule->second, now().ms);
      }
    const std::vector<Destination> destinations = destinations_in(*entries);
    if (ledger_.configure(rules_, destinations)) peers_.ask_for_everything();
    dispatcher_.configure(destinations);
    if (auto* const origins = node_.find_service<OriginWatch>()) {
      std::vector<ProgressWait> waits;
      for (const Rule& rule : rules_) {
        // An idle site must also confirm the end of a window. For a long one, its reports do.
        const TableRef table = node_.catalog().schema()->table(rule.keyspace, rule.table);
        const int64_t window_ms = table ? std::min(int64_t{1000} * rollup_seconds(*table), kWindowWaitMillisMax) : 0;
        if (rule.for_ms + window_ms > 0) waits.push_back({rule.keyspace, rule.for_ms + window_ms, rule.every_ms});
      }
      origins->set_waits(std::move(waits));
    }
    ask_for_late_marks();
    choose_tables_at_ = {};
    if (was_active || is_active())
      for (PeriodicTask* task : tasks()) task->wake();
  }

  // A reading needs a mark if it may be too old by the next pass.
  void ask_for_late_marks() {
    constexpr int64_t kLeastAgeMillis = 1000;
    auto* const late = node_.find_service<ingest::LateReadings>();
    if (late == nullptr) return;
    late->watched.clear();
    for (const Rule& rule : rules_) {
      if (rule.kind == RuleKind::health) continue;
      int64_t& age_ms =
          late->watched.try_emplace(rule.keyspace + '.' + rule.table, late->kUsualAgeMillis).first->second;
      age_ms = std::clamp(rule.late_ms - 2 * rule.every_ms, kLeastAgeMillis, age_ms);
      late->period = std::max(late->period, millis(2 * rule.every_ms));
    }
  }

  Overview overview_with(const Overview& details) const {
    Overview overview = local_overview();
    NewestChanges firing(kListedMax);
    std::map<Id, const RuleStatus*> their_rules;
    for (const RuleStatus& theirs : details.rules) their_rules[theirs.rule.id] = &theirs;
    for (RuleStatus& ours : overview.rules) {
      if (const RuleStatus* const theirs = their_rules[ours.rule.id])
        ours = {ours.rule,   ours.is_muted, theirs->evaluated_ms, theirs->series,    theirs->pending,
                ours.firing, theirs->error, theirs->skipped_rows, ours.ignores_hours};
      for_each_firing(ours.rule, [&firing](const Change& change) { firing.add(change); });
    }
    overview.firing = firing.take();
    std::map<std::string_view, const DestinationStatus*> their_destinations;
    for (const DestinationStatus& theirs : details.destinations) their_destinations[theirs.name] = &theirs;
    for (DestinationStatus& ours : overview.destinations)
      if (const DestinationStatus* const theirs = their_destinations[ours.name]) ours.attempts = theirs->attempts;
    return overview;
  }

  // --- keeping the ledger ---

  void follow_ledger() {
    if (std::exchange(followed_, ledger_.revision()) == ledger_.revision()) return;
    storing_.wake();
    if (!peers_.is_evaluating()) return;
    for (PeriodicTask* task : {&exchanging_, &recording_, &delivering_}) task->wake();
  }

  // A message should not be sent before its changes are safe, but a full disk or a lost peer must not hold it back.
  Task<void> await_stored() {
    follow_ledger();
    const uint64_t revision = ledger_.revision();
    const auto is_done = [&] {
      const bool is_recorded =
          history_fails_ || !peers_.is_evaluating() || ledger_.queue(kHistoryQueue).waiting.empty();
      return is_recorded && (journal_fails_ || journal_.stored_revision() >= revision) && peers_.have_merged(revision);
    };
    const Instant deadline = clock_.now() + kStoreWait;
    while (!is_done() && !storing_.is_stopping() && clock_.now() < deadline) co_await progress_.wait_until(deadline);
  }

  void note_outcome(const Status& outcome, bool& fails, PeriodicTask& task, const char* what) {
    if (!outcome && !fails && !task.is_stopping())
      node_.env().log.warning("alerts", std::string("cannot store the ") + what +
                                            " of alerts, which stays in memory meanwhile: " + outcome.error().detail);
    fails = !outcome;
    if (fails) task.run_by(clock_.now() + kStoreRetry);
    progress_.notify_all();
  }

  Task<void> store() { note_outcome(co_await journal_.store(), journal_fails_, storing_, "state"); }

  Task<void> record_history() {
    if (!peers_.is_evaluating() || (rules_.empty() && ledger_.queue(kHistoryQueue).waiting.empty())) co_return;
    note_outcome(co_await write_history(node_, ledger_), history_fails_, recording_, "history");
    follow_ledger();
  }

  Task<void> exchange() {
    if (is_active()) {
      exchanging_.run_by(clock_.now() + Peers::kExchangeEvery);
      // So many alerts take more than the slack of the memory plan.
      if (ledger_.item_count() > node_.info().memory_bytes / kMemoryPerSeries / 4) node_.service<CacheLoan>().request();
      if (watches_tables()) co_await disks_.look();
      co_await peers_.step();
    } else {
      peers_.resign();
    }
    if (std::exchange(was_evaluating_, peers_.is_evaluating()) != peers_.is_evaluating())
      for (PeriodicTask* task : tasks()) task->wake();
    if (peers_.is_evaluating() && evaluations_.size() < rules_.size()) evaluating_.wake();
    follow_ledger();
    progress_.notify_all();
  }

  // --- evaluation ---

  // Returns the evaluations that are due, by their table. Health rules have none, and so come first.
  std::map<std::string, std::vector<Evaluation*>> plan_pass() {
    std::erase_if(evaluations_, [this](const auto& entry) {
      const auto rule = rules_by_id_.find(entry.first);
      return !peers_.is_evaluating() || rule == rules_by_id_.end() ||
             rule->second->created_ms != entry.second.rule.created_ms;
    });
    std::map<std::string, std::vector<Evaluation*>> due;
    const Instant now = clock_.now();
    for (const Rule& rule : rules_) {
      if (!peers_.is_evaluating()) break;
      const bool is_health = rule.kind == RuleKind::health;
      SeriesRoom& room = is_health ? findings_room_ : series_room_;
      Evaluation& evaluation = evaluations_.try_emplace(rule.id, rule, ledger_, room).first->second;
      evaluation.rule = rule;
      if (evaluation.due <= now) due[is_health ? "" : rule.keyspace + '.' + rule.table].push_back(&evaluation);
    }
    return due;
  }

  // Hands the changes that a pass has made so far to the destinations.
  Task<void> release() {
    if (ledger_.revision() != released_) co_await await_stored();
    released_ = ledger_.revision();
    release_at_ = clock_.now() + kReleaseEvery;
    if (!delivering_.is_stopping()) dispatcher_.step(rules_, released_);  // before the pass overfills a queue
  }

  // Lets clients go first, and the history and the destinations keep up with a long pass.
  Task<void> pause() {
    co_await Executor::current()->yield_if_due();
    const auto is_behind = [this] { return ledger_.queue(kHistoryQueue).waiting.size() >= kWaitingMax; };
    if (!peers_.is_evaluating() || (clock_.now() < release_at_ && (history_fails_ || !is_behind()))) co_return;
    co_await release();
    history_fails_ = history_fails_ || is_behind();
  }

  OriginStates origins_of(const Rule& rule, const SiteDeliveries& sites, int64_t now_ms) const {
    const auto* const watch = node_.find_service<OriginWatch>();
    const TableRef table = node_.catalog().schema()->table(rule.keyspace, rule.table);
    if (watch == nullptr || !table) return {};
    return origin_states(watch->current()->of(table->id), watch->broker_backlogs(*table), sites, now_ms);
  }

  Task<void> evaluate_together(const std::vector<Evaluation*>& evaluations, const SiteDeliveries& sites) {
    co_await disks_.look();
    Now began = now();
    began.is_trusted = node_.time().is_trusted();
    for (Evaluation* evaluation : evaluations) evaluation->begin(began);
    if (evaluations.front()->rule.kind == RuleKind::health) {
      std::vector<std::string> unknown_nodes;
      const std::vector<Condition> findings = peers_.findings(unknown_nodes);
      for (Evaluation* evaluation : evaluations) evaluation->add_findings(findings, unknown_nodes);
    } else {
      TablePass pass{node_, began, evaluations, evaluating_.stop_flag(), [this] { return pause(); }, sites, disks_};
      pass.origins = origins_of(evaluations.front()->rule, sites, began.ms);
      co_await read_table(std::move(pass));
    }
    for (Evaluation* evaluation : evaluations) {
      if (evaluating_.is_stopping() || !peers_.is_evaluating()) break;
      while (evaluation->expire()) co_await pause();
      evaluation->end();
      co_await pause();
    }
  }

  Task<SiteDeliveries> watch_tables() {
    SiteDeliveries sites;
    if (auto* const records = node_.find_service<DeliveryRecords>(); records != nullptr && watches_tables())
      sites = co_await records->read();
    if (auto* const late = node_.find_service<ingest::LateReadings>(); late != nullptr && watches_tables())
      co_await late->refresh();
    node_.service<LateRowWatch>().choose_tables(rules_, sites);
    co_return sites;
  }

  Task<void> take_late_rows() {
    const LateRows late = co_await node_.service<LateRowWatch>().take();
    if (late.empty()) co_return;
    const RingRef ring = co_await node_.catalog().ring();
    const auto nodes = ring ? std::ranges::count(ring->nodes(), RingNode::State::normal, &RingNode::state) : 1;
    const SchemaRef schema = node_.catalog().schema();
    for (auto& [id, evaluation] : evaluations_) {
      const TableRef table = schema->table(evaluation.rule.keyspace, evaluation.rule.table);
      if (!table || !late.contains(table->id)) continue;
      const uint32_t factor = replication_factor(schema->keyspace(table->keyspace)->replication);
      evaluation.add_late_rows(late.at(table->id),
                               ledger_.is_extended() ? std::min(factor, static_cast<uint32_t>(nodes)) : 1);
    }
  }

  Task<void> pass_late_rows_on() {
    if (watches_tables()) evaluating_.run_by(clock_.now() + kLateRowsEvery);
    if (clock_.now() >= choose_tables_at_) {
      choose_tables_at_ = clock_.now() + kChooseTablesEvery;
      std::ignore = co_await watch_tables();
    }
    co_await node_.service<LateRowWatch>().send_to(peers_.evaluator_address());
  }

  Task<void> evaluate() {
    // The origins start later. Without them, the first pass would take the rows for complete.
    if (const auto* const watch = node_.find_service<OriginWatch>(); watch != nullptr && !watch->has_started())
      co_return evaluating_.run_by(clock_.now() + millis(20));
    const auto due = plan_pass();
    if (!peers_.is_evaluating()) co_return co_await pass_late_rows_on();
    // In this order, no row that a site has reported as delivered is missing from the pass.
    const SiteDeliveries sites = co_await watch_tables();
    co_await take_late_rows();
    released_ = ledger_.revision();
    release_at_ = clock_.now() + kReleaseEvery;
    for (auto table = due.begin(); table != due.end() && !evaluating_.is_stopping(); ++table)
      co_await evaluate_together(table->second, sites);
    co_await release();
    released_ = UINT64_MAX;
    for (const auto& [id, evaluation] : evaluations_) evaluating_.run_by(evaluation.due);
  }

  Task<void> deliver() {
    dispatcher_.step(rules_, released_);
    co_return;
  }

  Node& node_;
  const Clock& clock_ = node_.env().clock;
  Ledger ledger_{hash64(to_string(node_.info().host_id))};
  Journal journal_{node_.local(), ledger_};
  Peers peers_{node_, ledger_};
  DiskWatch disks_{node_};
  std::vector<Rule> rules_;
  std::map<Id, const Rule*> rules_by_id_;
  const size_t series_max_ = series_limit(node_.info().memory_bytes);
  SeriesRoom series_room_{series_max_, node_.info().memory_bytes / 16 * 7, series_max_ < series_limit(SIZE_MAX)};
  SeriesRoom findings_room_{std::min(kFindingsMax, series_max_ / 3), SIZE_MAX, series_max_ / 3 < kFindingsMax};
  std::map<Id, Evaluation> evaluations_;           // only plan_pass() adds and removes them
  uint64_t followed_ = 0, released_ = UINT64_MAX;  // revisions
  bool is_started_ = false, was_evaluating_ = false, journal_fails_ = false, history_fails_ = false;
  Instant release_at_{}, choose_tables_at_{};
  Event progress_;
  TaskGroup requests_;
  PeriodicTask exchanging_{clock_, PeriodicTask::kOnDemand, [this] { return exchange(); }};
  PeriodicTask evaluating_{clock_, PeriodicTask::kOnDemand, [this] { return evaluate(); }};
  PeriodicTask delivering_{clock_, PeriodicTask::kOnDemand, [this] { return deliver(); }};
  PeriodicTask storing_{clock_, PeriodicTask::kOnDemand, [this] { return store(); }};
  PeriodicTask recording_{clock_, PeriodicTask::kOnDemand, [this] { return record_history(); }};
  Dispatcher dispatcher_;
};

}  // namespace

std::unique_ptr<Alerts> make_alerts(Node& node, std::shared_ptr<Sender> sender) {
  node.add_service(std::make_unique<LateRowWatch>(node));
  return std::make_unique<AlertService>(node, std::move(sender));
}

}  // namespace ringlet::alerts
