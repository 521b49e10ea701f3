// Plans run beside the shard. If another command commits meanwhile, the proposal fails and the file is planned again.
#include "net/admin/setup/setup_service.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/limits.h"
#include "core/base/utf8.h"
#include "core/catalog/logins/logins.h"
#include "core/catalog/logins/password_hash.h"
#include "core/data/keyspace_retention.h"
#include "core/env/run_on.h"
#include "core/features/alerts/destination.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/health/telemetry.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "core/node/client_events.h"
#include "core/node/node.h"
#include "core/node/schema_events.h"
#include "core/query/ddl/schema_statements.h"
#include "core/query/origins.h"
#include "core/snapshot/auto_snapshots.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/hub_limits.h"
#include "net/admin/setup/setup_export.h"
#include "net/admin/setup/way_back.h"

namespace ringlet::http {
namespace {

constexpr Duration kSetupReadEvery = seconds(5), kSetupSettlesIn = seconds(1), kSetupRetryMost = seconds(600),
                   kSetupStartWithin = seconds(15);
constexpr int kSetupPlansMax = 32;
constexpr size_t kSetupsWaitingMax = 4;

CatalogState settings_in(const Catalog& catalog) {
  return {catalog.schema(), nullptr, catalog.format(), catalog.entries()};
}

// `compared` has the stored hash with which each role's password was last compared.
Task<Status> hash_passwords(Node& node, SetupOrder& order, const Schema& schema,
                            std::map<std::string, std::string>& compared) {
  for (const SetupItem* item : order.file.section("role")) {
    if (item->secret_files.empty() || !order.secrets.contains(item->secret_files.at("password"))) continue;
    const std::string name = string_of(*item->body, "name"),
                      password = order.secrets.at(item->secret_files.at("password"));
    if (password.size() > kPasswordBytesMax || password.contains('\n') || password.contains('\0'))
      co_return item->error("the \"password\" must be one line of at most " + std::to_string(kPasswordBytesMax) +
                            " bytes");
    const Role* role = schema.access ? schema.access->find(name) : nullptr;
    const std::string stored = role == nullptr ? "" : role->password;
    if (compared.contains(name) && compared[name] == stored) continue;
    order.passwords[name] = compared[name] = stored;
    const auto is_unchanged = [&] { return is_password(password, stored, kHashRoundsLeast); };
    if (!stored.empty() && co_await run_on(node.env().hashing, is_unchanged)) continue;
    CO_TRY(order.passwords[name], co_await node.logins().hash(password));
  }
  co_return Status{};
}

// As ALTER does, this takes one snapshot for a keyspace's limits, and one for each table's own.
Task<Status> snapshot_expiring(Node& node, const Schema& before, const Schema& after, std::vector<std::string>& notes) {
  std::map<std::pair<std::string, std::string>, RetentionLimits> scopes;
  for (const auto& [name, keyspace] : before.keyspaces) {
    for (const auto& [table_name, table] : keyspace->tables) {
      const TableRef changed = after.table(name, table_name);
      const RetentionLimits limits = changed ? retention_limits(changed->options) : RetentionLimits{};
      if (is_tighter(limits, retention_limits(table->options)))
        scopes[{name, limits.is_shared && follows_keyspace(*table) ? "" : table_name}] = limits;
    }
  }
  for (const auto& [scope, limits] : scopes) {
    CO_TRY(std::string kept, co_await node.auto_snapshots().before_expiry({scope.first, scope.second}, limits));
    if (!kept.empty()) notes.push_back(std::move(kept));
  }
  co_return Status{};
}

std::unexpected<Error> rule_error(const SetupOrder& order, const SetupPlan::Rule& rule, const Error& error) {
  return rule.item->error(title_of(*rule.item->kind, *rule.body) + ": " + hide_secrets(error.detail, order.secrets));
}

Result<SetupOrder> order_from(const std::string& text, const std::string& site,
                              const SetupSources::ReadSecrets& read_secrets) {
  SetupOrder order;
  TRY(SetupTemplate read, read_setup_template(text));
  order.text = read.values ? fact_of({text, site}) : fact_of({text});
  TRY(order.file, file_for_site(std::move(read), site));
  if (!read_secrets) return order;
  TRY(order.secrets, read_secrets(order.file));
  return order;
}

}  // namespace

SetupService::SetupService(Node& node, SetupSources sources)
    : PeriodicService(node.env().clock, sources.read_file ? kSetupReadEvery : PeriodicTask::kOnDemand,
                      PeriodicTask::FirstRun::now),
      node_(node),
      sources_(std::move(sources)) {}

std::string SetupService::exported() const { return export_setup(settings_in(node_.catalog())); }

std::string SetupService::site() const {
  const auto* const client = node_.find_service<fleet::HubClient>();
  return client == nullptr ? "" : client->site();
}

std::vector<std::string> SetupService::differences() {
  const CatalogState state = settings_in(node_.catalog());
  if (state.schema != compared_.schema || state.entries != compared_.entries)
    differences_ = differences_from_stated(state);
  compared_ = state;
  return differences_;
}

Task<Result<SetupPlan>> SetupService::plan(const SetupOrder& order, const CatalogState& state) {
  const Planning planning = [&](const CatalogState& before, const setup::Surroundings& around) -> Result<SetupPlan> {
    TRY(SetupPlan planned, plan_setup(order, before, around));
    if (order.author != SetupAuthor::hub) return planned;
    if (!sources_.is_hub_admin) TRY_STATUS(check_hub_limits(order.file, before, planned.after));
    TRY_STATUS(plan_hub_records(order, before, around, planned));
    return planned;
  };
  co_return co_await plan_with(state, planning);
}

Task<Result<SetupPlan>> SetupService::plan_with(const CatalogState& state, const Planning& planning) {
  Env& env = node_.env();
  if (!rng_) rng_ = env.rng.stream("setup files");
  DataCenters centers;
  if (const RingRef ring = co_await node_.catalog().ring())
    for (const RingNode& member : ring->nodes())
      if (!member.is_witness()) ++centers[member.data_center];
  if (centers.empty()) centers[node_.info().data_center] = 1;
  Stamps stamps(env.clock, ShardId{0}, 1);  // only for the IDs of new tables
  const SchemaPlanning of_schema{"", std::move(centers), stamps, *rng_};
  const OriginsRef origins = origins_in(node_.processor(ShardId{0}));
  std::map<TableId, Timestamp> horizons;
  for (const auto& [name, keyspace] : state.schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      horizons[table->id] = node_.shards()[ShardId{0}].horizons.current->of(table->id);
  const size_t memory_bytes = node_.info().memory_bytes;
  const auto work = [&]() -> Result<SetupPlan> {
    TRY(const DiskSpace disk, env.disk.space());
    return planning(state, {of_schema, env.clock.wall(), disk.total_bytes, origins, horizons, memory_bytes});
  };
  co_return co_await run_on(env.asked, work);
}

Task<Status> SetupService::prepare(const SetupOrder& order, const SetupPlan& plan, const Schema& before,
                                   std::vector<std::string>& notes) {
  for (const SetupPlan::Rule& rule : plan.rules) {
    if (!rule.is_changed || rule.item->kind->probe == nullptr) continue;
    const Status probed = co_await rule.item->kind->probe(node_, *rule.body);
    if (probed) continue;
    if (probed.error().code == Errc::config) co_return rule_error(order, rule, probed.error());
    notes.push_back(rule_error(order, rule, probed.error()).error().detail);
  }
  co_return co_await snapshot_expiring(node_, before, *plan.after.schema, notes);
}

void SetupService::announce(const Schema& before, const Schema& after, const std::vector<std::string>& changes) {
  for (const SchemaChange& event : schema_events(before, after)) node_.client_events().announce(event);
  if (before.access != after.access) node_.client_events().announce_access_change();
  for (const std::string& change : changes) node_.env().log.info("setup", printable(change));
}

// For the end of a trial, whose caller tries again after a conflict.
Task<Result<SetupPlan>> SetupService::commit_plan(Planning planning) {
  const CatalogState state = settings_in(node_.catalog());
  CO_TRY(SetupPlan planned, co_await plan_with(state, planning));
  if (planned.command.changes.empty()) co_return planned;
  CO_TRY_STATUS(co_await snapshot_expiring(node_, *state.schema, *planned.after.schema, planned.changes));
  CO_TRY(const SchemaRef after, co_await node_.catalog().propose(std::move(planned.command)));
  announce(*state.schema, *after, planned.changes);
  for (const SetupPlan::Rule& rule : planned.rules)
    if (rule.item->kind->follow_up != nullptr && !task().is_stopping())
      std::ignore = co_await rule.item->kind->follow_up(node_, *rule.body);
  co_return planned;
}

// REQUIRES: turn_ is held.
Task<Result<SetupPlan>> SetupService::commit(SetupOrder& order, bool is_dry_run) {
  std::map<std::string, std::string> compared;
  std::vector<std::string> prepared, notes;
  for (int attempt = 0; attempt < kSetupPlansMax; ++attempt) {
    if (task().is_stopping()) co_return fail(Errc::cancelled, "the node is shutting down");
    const CatalogState state = settings_in(node_.catalog());
    CO_TRY_STATUS(co_await hash_passwords(node_, order, *state.schema, compared));
    CO_TRY(SetupPlan planned, co_await plan(order, state));
    if (is_dry_run || planned.command.changes.empty()) co_return planned;
    if (!planned.missing_consents.empty()) co_return invalid(planned.missing_consents.front());
    if (std::exchange(prepared, planned.changes) != planned.changes)
      CO_TRY_STATUS(co_await prepare(order, planned, *state.schema, notes));
    const Result<SchemaRef> after = co_await node_.catalog().propose(std::move(planned.command));
    if (!after && after.error().code == Errc::schema_conflict) continue;
    if (!after) co_return fail(after.error());
    announce(*state.schema, **after, planned.changes);
    planned.notes.insert(planned.notes.end(), notes.begin(), notes.end());
    co_return planned;
  }
  co_return fail(Errc::overloaded, "too many concurrent schema changes: try again");
}

Task<Result<SetupReport>> SetupService::apply(SetupOrder order, bool is_dry_run) {
  if (waiting_ == kSetupsWaitingMax)
    co_return fail(Errc::overloaded, "this node is applying other setup files: try again");
  ++waiting_;
  co_await turn_.acquire();
  Result<SetupPlan> done = co_await commit(order, is_dry_run);
  turn_.release();
  --waiting_;
  if (!done) co_return fail(done.error());
  if (order.text) end_first_attempt();
  // Unchanged rules too, because an earlier run may have been interrupted here.
  for (const SetupPlan::Rule& rule : done->rules) {
    if (is_dry_run || rule.item->kind->follow_up == nullptr) continue;
    if (task().is_stopping()) co_return fail(Errc::cancelled, "the node is shutting down");
    if (const Status followed = co_await rule.item->kind->follow_up(node_, *rule.body); !followed)
      done->notes.push_back(rule_error(order, rule, followed.error()).error().detail);
  }
  co_return SetupReport{std::move(done->changes), std::move(done->notes), std::move(done->missing_consents)};
}

Task<Result<std::vector<std::string>>> SetupService::go_back(std::vector<SetEntry> entries) {
  std::set<std::string> queued;
  if (const auto* const sources = node_.find_service<ingest::MqttSources>())
    for (const ingest::SourceOverview& one : sources->overview())
      if (!one.source.session.filters.empty() && (!one.status.is_subscribed || !one.status.error.empty()))
        queued.insert(one.source.name);
  Planning planning = [&](const CatalogState& state, const setup::Surroundings& around) {
    return plan_going_back(state, around, queued, entries);
  };
  CO_TRY(SetupPlan planned, co_await commit_plan(std::move(planning)));
  co_return std::move(planned.notes);
}

std::set<std::string> SetupService::awaited_rules() {
  if (const CatalogEntriesRef entries = node_.catalog().entries(); std::exchange(awaited_in_, entries) != entries)
    awaited_ = stated_in(*entries).awaited;
  return awaited_;
}

Task<Status> SetupService::retire_for(std::set<std::string> working) {
  Planning planning = [&working](const CatalogState& state, const setup::Surroundings& around) {
    return plan_retiring(state, around, working);
  };
  CO_TRY_STATUS(co_await commit_plan(std::move(planning)));
  co_return Status{};
}

Task<Status> SetupService::end_trial() {
  CO_TRY_STATUS(co_await commit_plan(plan_passing));
  co_return Status{};
}

Task<Status> SetupService::reach_destination(std::string name) {
  const std::vector<alerts::Destination> all = alerts::destinations_in(*node_.catalog().entries());
  const auto found = std::ranges::find(all, name, &alerts::Destination::name);
  if (found == all.end() || found->is_paused || !sources_.reach_destination) co_return Status{};
  co_return co_await sources_.reach_destination(*found);
}

Task<Result<setup::Outcome>> SetupService::apply_from_hub(setup::HubSetup setup) {
  const auto read = [&] { return order_from(setup.text, setup.site, sources_.read_hub_secrets); };
  CO_TRY(SetupOrder order, co_await run_on(node_.env().asked, read));
  order.author = SetupAuthor::hub;
  order.text.reset();
  order.file.revision = setup.revision;
  order.is_first_of_key = setup.is_first_of_key;
  order.trial = std::move(setup.trial);
  auto addresses = order.file.hub_addresses;
  CO_TRY(SetupReport report, co_await apply(std::move(order)));
  co_return setup::Outcome{std::move(report.changes), std::move(report.notes), std::move(addresses)};
}

Task<Status> SetupService::start() {
  CO_TRY_STATUS(co_await PeriodicService::start());
  if (sources_.read_file && !has_attempted_)
    (void)co_await attempted_.wait_until(node_.env().clock.now() + kSetupStartWithin);
  co_return Status{};
}

void SetupService::end_first_attempt() {
  has_attempted_ = true;
  attempted_.notify_all();
}

Task<void> SetupService::run() {
  if (!sources_.read_file) co_return;
  if (auto* const telemetry = node_.find_service<Telemetry>(); telemetry != nullptr && !has_attempted_)
    co_await telemetry->wait_for_first_reading();  // the file may refer to its tables
  if (const Status done = co_await apply_own_file(); !done && !task().is_stopping()) {
    const std::string problem = printable(with_file_name(done.error().detail, sources_.name));
    if (std::exchange(problem_, problem) != problem)
      node_.env().log.warning("setup", "the setup file was not applied: " + problem);
  }
  end_first_attempt();
}

Task<Status> SetupService::apply_own_file() {
  Env& env = node_.env();
  const auto read = [this, name = site()]() -> Result<SetupOrder> {
    TRY(const std::string text, sources_.read_file());
    return order_from(text, name, sources_.read_secrets);
  };
  CO_TRY(SetupOrder order, co_await run_on(env.asked, read));
  setup::Content content{*order.text};
  for (const auto& [name, secret] : order.secrets)
    content.secrets.insert(fact_of({node_.info().host_id.bytes(), name, secret}));
  if (std::exchange(seen_, content) != content) {
    retry_pause_ = kSetupSettlesIn;
    retry_at_ = env.clock.now() + (has_attempted_ ? kSetupSettlesIn : Duration{});  // an editor may still be writing
    task().run_by(retry_at_);
  }
  if (settled_ == content) problem_.clear();
  if (settled_ == content || env.clock.now() < retry_at_) co_return Status{};
  retry_pause_ = std::min(kSetupRetryMost, Duration{2 * retry_pause_.nanos});
  retry_at_ = env.clock.now() + retry_pause_;

  CO_TRY(const auto stored, co_await node_.local().setting(setup::kContentSetting));
  CO_TRY(const setup::Record record, setup::record_in(*node_.catalog().entries()));
  std::optional<setup::Content> applied;
  if (const auto decoded = setup::decode_content(stored.value_or(""))) applied = *decoded;
  const bool is_new = setup::is_new_content(content, applied, record);
  if (is_new) {
    CO_TRY(const SetupReport report, co_await apply(std::move(order)));
    for (const std::string& note : report.notes) env.log.warning("setup", note);
    env.log.info("setup", "applied " + sources_.name);
  }
  if (is_new || !applied || applied->text != content.text)
    CO_TRY_STATUS(co_await node_.local().set_setting(setup::kContentSetting, setup::encode_content(content)));
  settled_ = content;
  problem_.clear();
  co_return Status{};
}

SetupService& add_setup(Node& node, SetupSources sources) {
  SetupService& service = node.add_service(std::make_unique<SetupService>(node, std::move(sources)));
  node.services().add_steps<setup::Applier>(service, {});
  return service;
}

}  // namespace ringlet::http
