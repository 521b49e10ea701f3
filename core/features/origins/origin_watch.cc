// Each run builds everything again from the producers' memory. Only a hub reads a table, to learn what its other nodes have heard.
#include "core/features/origins/origin_watch.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/catalog/catalog.h"
#include "core/features/fleet/intake/delivery_records.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "core/features/rollup/rollup_definition.h"
#include "core/features/rollup/rollup_end.h"
#include "core/features/rollup/rollup_progress.h"
#include "core/features/rollup/rollups.h"
#include "core/features/uplink/uplinks.h"
#include "core/node/node.h"
#include "core/series/description.h"
#include "core/storage/shard/shard.h"

namespace ringlet {
namespace {

constexpr Duration kOriginsSettleWithin = seconds(5);  // after a start, in which a healthy source has caught up
constexpr Duration kConfirmPauseOfSite = seconds(5);   // well below the patience of a hub's rules
constexpr Duration kSiteDiskLookEvery = seconds(2), kHubRequestsLookEvery = seconds(10), kDiskOutageMin = seconds(3);
constexpr int64_t kSteadySiteLagMillis = 20'000;
constexpr int kRollupDepthMax = 8;

TableOrigins::Part part_for(const OriginListRef& list, const Table& table) {
  return {list, table_scope(table.keyspace, table.name), table_scope(table.keyspace, "")};
}

void add_if_fed(const OriginListRef& list, const Table& table, Origins& origins) {
  if (list->all().empty()) return;
  const TableOrigins::Part part = part_for(list, table);
  if (std::ranges::any_of(list->all(), [&part](const Origin& one) { return one.feeds(part.table, part.keyspace); }))
    origins.tables[table.id].parts.push_back(part);
}

bool has_new_rollup(const Schema& before, const Schema& after) {
  for (const auto& [name, keyspace] : after.keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) {
      if (rollup_seconds(*table) == 0) continue;
      if (const TableRef known = before.table(table->id); !known || rollup_seconds(*known) == 0) return true;
    }
  return false;
}

TimeSpans loss_of(const RollupLosses& losses, const TableId& target) {
  const auto found = losses.find(target);
  return found == losses.end() ? TimeSpans{} : TimeSpans{found->second};
}

// It stays overdue for good. The losses of its source's origins still count.
void add_removed_rollup(const Schema& schema, const Table& target, TimeSpans lost, Origins& origins) {
  const RollupEnd end = rollup_end(target).value();
  TableOrigins table{.window_ms = int64_t{1000} * end.every_seconds};
  std::vector<Origin> all{{.kind = Origin::Kind::removed_rollup,
                           .name = target.keyspace + '.' + target.name,
                           .state = Origin::State::overdue,
                           .through_ms = end.through_ms,
                           .live_ms = end.through_ms,
                           .lost = std::move(lost)}};
  TableRef source = schema.table(target.keyspace, rollup_source(target));
  for (int depth = 0; source && rollup_window_seconds(*source) != 0 && depth < kRollupDepthMax; ++depth)
    source = schema.table(source->keyspace, rollup_source(*source));
  if (const TableOrigins* present = source ? origins.of(source->id) : nullptr)
    present->visit(true, {}, [&all](const Origin& origin) {
      if (!origin.lost.empty())
        all.push_back({origin.kind,
                       origin.name,
                       origin.sites,
                       {},
                       Origin::State::current,
                       kOriginMillisMax,
                       kOriginMillisMax,
                       origin.lost});
    });
  table.parts.push_back(part_for(std::make_shared<const OriginList>(std::move(all)), target));
  origins.tables[target.id] = std::move(table);
}

// Sites that are up to date share the common hold, which keeps the progress of a large region small. `table` is here, `scope` at the hub.
void add_site_holds(const AlertHolds& holds, bool is_awaited, int64_t steady_ms, uint32_t table, uint32_t scope,
                    Upstream& upstream) {
  for (AlertHold hold : holds) {
    if (!hold.feeds(table)) continue;
    if (!hold.scopes.empty()) hold.scopes = {scope};
    if (hold.sites.size() == 1 && hold.scopes.empty() && hold.cause.empty() && hold.round_seconds == 0) {
      if (!is_awaited) continue;
      if (hold.live_ms >= steady_ms) hold.sites.clear();
    }
    upstream.add_hold(std::move(hold));
  }
}

// A hub without a waiting rule may get one at any moment, which then trusts the last progress. So that covers the sites that are sending.
bool is_site_awaited(const Origin& site, int64_t last_write_ms, int64_t round_ms, const ProgressRequest& hub,
                     int64_t now_ms) {
  if (site.state == Origin::State::unknown) return false;
  if (hub.wait_seconds == 0) return now_ms <= last_write_ms + (2 * (round_ms + kSteadySiteLagMillis));
  return site.live_ms <= last_write_ms + (int64_t{1000} * hub.wait_seconds);
}

AlertHold hold_of_origin(const Origin& origin, uint32_t scope) {
  if (!origin.is_behind()) return {.live_ms = origin.live_ms};
  return {.sites = origin.sites,
          .scopes = {scope},
          .live_ms = origin.live_ms,
          .cause = origin.kind == Origin::Kind::source ? origin.title() + " is not up to date" : ""};
}

void add_origin_watch(Node& node, const FeatureContext& /*context*/) {
  node.add_service(std::make_unique<OriginWatch>(node));
}

}  // namespace

OriginWatch::OriginWatch(Node& node)
    : node_(node),
      task_(node.env().clock, PeriodicTask::kOnDemand, [this] { return run(); }),
      disk_task_(node.env().clock, PeriodicTask::kOnDemand, [this] { return watch_disks(); }) {}

// The uplinks start later, so their first progress is held back already.
Task<Status> OriginWatch::start() {
  started_at_ = node_.env().clock.now();
  node_.service<RollupProgress>().on_change = [this] { run_soon(); };
  node_.service<DeliveryRecords>().on_change = [this] { run_soon(); };
  node_.service<ingest::MqttSources>().on_change = [this] { run_soon(); };
  const AccessRef access = node_.catalog().schema()->access;
  if (access && !access->sites.empty() && node_.is_alone()) co_await node_.service<DeliveryRecords>().refresh();
  co_await publish();
  has_started_ = true;
  task_.start(PeriodicTask::FirstRun::now);
  disk_task_.start(PeriodicTask::FirstRun::after_pause);
  disk_task_.run_by(started_at_ + kOriginsSettleWithin);
  co_return Status{};
}

Task<void> OriginWatch::stop() {
  task_.stop();
  disk_task_.stop();
  co_return;
}

Task<Status> OriginWatch::join() {
  co_await task_.join();
  co_await disk_task_.join();
  co_return Status{};
}

// A roll-up that another node has defined would otherwise lag here until the next minute.
Task<void> OriginWatch::on_catalog_change(const CatalogState& before, const CatalogState& after) {
  if (!node_.is_alone() && has_new_rollup(*before.schema, *after.schema)) node_.service<Rollups>().follow_schema();
  run_soon();
  disk_task_.run_by(node_.env().clock.now() + kOriginsSettleWithin);  // by then a new uplink has started
  co_return;
}

// The pause grows with the fleet, so that the work stays a small part of one core.
void OriginWatch::run_soon() { task_.run_by(published_at_ + millis(20 + static_cast<int64_t>(sites_))); }

void OriginWatch::set_waits(std::vector<ProgressWait> waits) {
  waits_ = std::move(waits);
  set_paces();
}

Task<void> OriginWatch::run() {
  const Clock& clock = node_.env().clock;
  const auto sites = static_cast<int64_t>(sites_);
  if (sites > 0 && clock.now() >= read_sites_at_) {
    read_sites_at_ = clock.now() + millis(3000 + (20 * sites));
    co_await node_.service<DeliveryRecords>().refresh();
  }
  co_await publish();
  if (sites_ > 0) task_.run_by(std::max(read_sites_at_, clock.now() + millis(100)));
  if (!origins_->tables.empty()) task_.run_by(clock.now() + seconds(60));
}

Task<OriginsRef> OriginWatch::refresh() {
  co_await node_.service<ingest::MqttSources>().hear_peers();
  if (sites_ > 0) co_await node_.service<DeliveryRecords>().refresh();
  co_await publish();
  co_return origins_;
}

Task<void> OriginWatch::publish() {
  const SchemaRef schema = node_.catalog().schema();
  const bool had_origins = !origins_->tables.empty();
  published_at_ = node_.env().clock.now();
  origins_ = std::make_shared<const Origins>(collect(*schema));
  pass_on(*schema);
  set_paces();
  if (!had_origins && origins_->tables.empty()) co_return;
  // Two calls may overlap, but each shard takes their visits in order.
  const OriginsRef published = origins_->tables.empty() ? nullptr : origins_;
  auto hand_over = [this, &published](Shard& shard) -> Task<void> {
    origins_in(node_.processor(shard.id)) = published;
    co_return;
  };
  co_await node_.shards().visit_all(hand_over);
}

Origins OriginWatch::collect(const Schema& schema) {
  const auto sources = std::make_shared<const OriginList>(node_.service<ingest::MqttSources>().origins());
  const auto sites = std::make_shared<const OriginList>(node_.service<DeliveryRecords>().origins());
  sites_ = schema.access ? schema.access->sites.size() : 0;
  Origins origins;
  std::vector<TableRef> removed;
  for (const auto& [name, keyspace] : schema.keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) {
      if (rollup_seconds(*table) != 0) {
        node_.service<RollupProgress>().rollups.try_emplace(table->id, RollupProgress::OfRollup{{published_at_}});
        continue;
      }
      if (rollup_end(*table)) removed.push_back(table);
      add_if_fed(sources, *table, origins);
      if (table->partition_key.size() < 2 || table->partition_key.front().name != series::kSiteColumn) continue;
      add_if_fed(sites, *table, origins);
      if (origins.tables.contains(table->id) && table->find(series::kSamplesColumn) != nullptr)
        origins.tables[table->id].window_ms =
            int64_t{1000} * node_.service<DeliveryRecords>().window_seconds(table->keyspace + '.' + table->name);
    }
  const RollupLosses losses = node_.service<Rollups>().losses();
  for (const TableRef& target : removed) add_removed_rollup(schema, *target, loss_of(losses, target->id), origins);
  add_rollups(schema, losses, origins);
  return origins;
}

// A roll-up is an origin of its table, and so are its source's origins: as its last pass saw them, and at their lowest since.
void OriginWatch::add_rollups(const Schema& schema, const RollupLosses& losses, Origins& origins) {
  auto& progress = node_.service<RollupProgress>().rollups;
  std::erase_if(progress, [&schema](const auto& one) {
    const TableRef target = schema.table(one.first);
    return !target || rollup_seconds(*target) == 0;
  });
  for (auto& [id, rollup] : progress) {
    const TableRef target = schema.table(id);
    TableOrigins table{rollup.finished.source.parts, int64_t{1000} * rollup_seconds(*target)};
    TableRef source = target;
    for (int depth = 0; source && rollup_seconds(*source) != 0 && depth < kRollupDepthMax; ++depth)
      source = schema.table(source->keyspace, rollup_source(*source));
    if (const TableOrigins* present = source && rollup_seconds(*source) == 0 ? origins.of(source->id) : nullptr) {
      table.parts.insert(table.parts.end(), present->parts.begin(), present->parts.end());
      if (rollup.follow_source(*present, published_at_) && !rollup.is_failing) node_.service<Rollups>().hurry(id);
    }
    std::vector<Origin> others = rollup.setback_origins();
    const Origin own{.kind = Origin::Kind::rollup,
                     .name = target->keyspace + '.' + target->name,
                     .state = rollup.state(published_at_),
                     .through_ms = rollup.finished.through_ms,
                     .live_ms = rollup.finished.through_ms,
                     .lost = loss_of(losses, id)};
    if (own.state == Origin::State::unknown) task_.run_by(rollup.finished.began + RollupProgress::kFirstPassWithin);
    others.push_back(own);
    table.parts.push_back(part_for(std::make_shared<const OriginList>(std::move(others)), *target));
    origins.tables[id] = std::move(table);
  }
}

// The hub's alerts wait for every source, but for a site or a roll-up only while it is behind or has just had rows. Otherwise one idle
// site would delay them until its next report.
void OriginWatch::pass_on(const Schema& schema) {
  const auto& records = node_.service<DeliveryRecords>();
  const bool is_settling = published_at_ < started_at_ + kOriginsSettleWithin;
  const int64_t now_ms = node_.env().clock.wall().raw / 1000, steady_ms = now_ms - kSteadySiteLagMillis;
  std::map<std::string, AlertHolds> site_holds;
  node_.service<Uplinks>().pass_on([&](const UplinkSettings& settings, const ProgressRequest& hub) {
    Upstream upstream{.is_known = sites_ == 0 || records.has_refreshed()};
    upstream.live_ms = disk_hold_.live_ms;
    upstream.add_hold(disk_hold_);
    if (origins_->tables.empty()) return upstream;
    for (const UplinkTable& forwarded : forwarded_tables(settings, schema)) {
      const TableRef table = schema.table(forwarded.keyspace, forwarded.table);
      const TableOrigins* const origins = table ? origins_->of(table->id) : nullptr;
      if (origins == nullptr) continue;
      const uint32_t scope = table_scope(forwarded.route.keyspace, forwarded.route.table);
      origins->visit(false, {}, [&](const Origin& origin) {
        const bool is_local = origin.sites.empty();
        // A roll-up's copy of its source's origins is up to a minute old, which must not delay the alerts on other tables.
        const bool is_copy = rollup_seconds(*table) != 0 && origin.kind != Origin::Kind::rollup;
        // A site's own holds stand for all origins below it.
        AlertHolds* holds = nullptr;
        if (!is_copy && origin.kind == Origin::Kind::site && origin.sites.size() == 1 && origin.name.empty() &&
            origin.state != Origin::State::unknown) {
          holds = &site_holds[origin.sites.front()];
          if (holds->empty()) *holds = records.holds_of(origin);
        }
        const int64_t round_ms = holds != nullptr ? int64_t{1000} * holds->front().round_seconds : 0;
        const bool is_awaited =
            is_local ? origin.kind == Origin::Kind::source
                     : is_site_awaited(origin, records.last_write_ms(origin.sites.front()), round_ms, hub, now_ms);
        // A first scan has no time at which to hold the alerts.
        const bool is_filling = origin.kind == Origin::Kind::rollup && origin.live_ms == kUnknownThrough;
        const bool has_ended = origin.kind == Origin::Kind::removed_rollup;
        const bool holds_alerts = !is_copy && !is_filling && !has_ended && (is_awaited || origin.is_behind());
        upstream.add(origin, scope, holds_alerts);
        if (is_copy ? origin.is_behind() : is_local && holds_alerts) upstream.add_hold(hold_of_origin(origin, scope));
        if (holds != nullptr)
          add_site_holds(*holds, holds_alerts, steady_ms, table_scope(table->keyspace, table->name), scope, upstream);
        if (is_settling && is_local && origin.state != Origin::State::current) upstream.is_known = false;
      });
    }
    return upstream;
  });
  if (is_settling && !origins_->tables.empty()) task_.run_by(started_at_ + kOriginsSettleWithin);
}

// A hub whose rules wait for this site must know when the site cannot store readings.
Task<void> OriginWatch::watch_disks() {
  const Clock& clock = node_.env().clock;
  const std::vector<ProgressRequest> hubs = node_.service<Uplinks>().hub_requests();
  const bool is_awaited = std::ranges::any_of(hubs, [](const ProgressRequest& hub) { return hub.wait_seconds > 0; });
  if (!hubs.empty()) {
    disk_task_.run_by(clock.now() + (is_awaited ? kSiteDiskLookEvery : kHubRequestsLookEvery));
    co_await disks_.look();
  }
  const IngestOutage& outage = disks_.outage(node_.is_alone() ? 1 : 2);
  const bool is_out = !hubs.empty() && outage.lasts(clock.now()) && outage.length >= kDiskOutageMin;
  if (disk_hold_.cause == (is_out ? outage.cause : "")) co_return;
  const int64_t began_ms = (clock.wall().raw / 1000) - ((clock.now() - outage.began_at).nanos / millis(1).nanos);
  disk_hold_ = is_out ? AlertHold{.live_ms = began_ms, .cause = outage.cause} : AlertHold{};
  run_soon();
}

// The rules of this node's hub wait for this node's origins too.
void OriginWatch::set_paces() {
  std::vector<ProgressWait> waits = waits_;
  Duration confirm_pause = ingest::kConfirmPauseMax;
  for (const ProgressRequest& hub : node_.service<Uplinks>().hub_requests()) {
    confirm_pause = std::min(confirm_pause, kConfirmPauseOfSite);
    if (hub.wait_seconds > 0)
      waits.push_back({{}, int64_t{1000} * hub.wait_seconds, int64_t{1000} * hub.check_seconds});
  }
  for (const ProgressWait& wait : waits_)
    confirm_pause = std::min(confirm_pause, millis(std::min(wait.every_ms, wait.for_ms / 4)));
  node_.service<ingest::MqttSources>().set_confirm_pause(confirm_pause);
  node_.service<DeliveryRecords>().waits = std::move(waits);
}

TimeSpans OriginWatch::broker_backlogs(const Table& table) const {
  return node_.service<ingest::MqttSources>().backlogs(table);
}

FeatureSpec origins_spec() { return {.add_services = add_origin_watch}; }

}  // namespace ringlet
