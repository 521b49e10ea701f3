// The ring watches its freezers, and so may a hub whose table has another type for the value. The hub loses its link, its power and its
// free space. A ring has one hub, so a plan whose uplink goes to one has none here.
#include "tests/sim/combined_freezers.h"

#include <array>
#include <set>
#include <tuple>

#include "core/catalog/catalog_retry.h"
#include "core/features/fleet/sites/hub.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/node/own_tables.h"
#include "tests/sim/excursion_model.h"
#include "tests/sim/figures.h"
#include "tests/sim/hub_link.h"
#include "tests/sim/site.h"

namespace ringlet::sim::combined {
namespace {

class FreezersFeature final : public Feature {
 public:
  FreezersFeature(Scene& scene, const AlertReceiver& at_site) : scene_(scene), at_site_(at_site) {}

  Task<void> prepare() override {
    if (!scene_.plan.has("alerts at a hub") || (scene_.plan.has("uplink") && scene_.plan.has("uplink to a hub")))
      co_return;
    hub_.emplace(scene_.dice.below(UINT32_MAX), scene_.cluster.scheduler, scene_.cluster.network, "hub");
    at_hub_.connect(hub_->node, hub_->world);
    co_await hub_->start();
    const HubDoor door{[this] { return hub_->up && !is_cut_ ? &hub_->node.node() : nullptr; }, hub_->clients};
    for (size_t m = 0; m < scene_.cluster.size(); ++m) {
      UplinkDialer& dial = scene_.cluster.node(m).enable_services().dial_uplink;
      dial = [to_hub = hub_dialer(door), other = dial](const UplinkSettings& settings, ShardId shard) {
        return (settings.name == fleet::kHubUplink ? to_hub : other)(settings, shard);
      };
    }
  }
  Task<void> finish() override {
    if (hub_) co_await hub_->stop();
  }

  Task<void> step(int round) override {
    if (round == 0) co_await set_up();
    if (hub_ && round > 0 && scene_.chance(30)) co_await set_trouble(static_cast<Trouble>(scene_.below(4)));
    for (size_t rows = scene_.below(4); rows > 0; --rows) {
      co_await scene_.join_background();
      co_await scene_.sleep(millis(2));
      const std::string sensor = std::to_string(scene_.below(3));
      const int64_t time = scene_.now() / 1000;
      const int value = scene_.chance(50) ? ExcursionModel::kWarm : ExcursionModel::kCold;
      if (value == ExcursionModel::kWarm && !models_.front().is_warm(sensor) && scene_.chance(25)) {
        co_await write(sensor, time, ExcursionModel::kCold);  // to be overwritten after its evaluation
        co_await scene_.skip(seconds(5));
      }
      co_await write(sensor, time, value);
      readings_.emplace(sensor, time, value);
      for (ExcursionModel& model : models_) model.add(sensor, time, value, scene_.now() / 1000);
    }
  }

  Task<void> audit(bool is_last) override {
    if (!is_last) co_return;
    if (hub_) co_await set_trouble(Trouble::none);
    if (scene_.may_have_lost_unsynced) co_await exclude_lost_readings();
    co_await compare(at_site_, "a site");
    if (hub_) co_await compare(at_hub_, "a hub");
    add_figure("combined: changes of alerts at a hub", at_hub_.changes.size());
  }

 private:
  enum class Trouble : uint8_t { none, outage, full_disk, power_cut };

  Task<void> write(const std::string& sensor, int64_t time, int value) {
    return scene_.execute("INSERT INTO cold.f (s, at, v) VALUES ('" + sensor + "', " + std::to_string(time) + ", " +
                          std::to_string(value) + ")");
  }

  // A periodic log loses its last writes with the power.
  Task<void> exclude_lost_readings() {
    auto lost = readings_;
    const Records stored = co_await scene_.select({"SELECT s, at, v FROM cold.f"});
    for (const auto& row : stored) lost.erase({row.at("s"), integer_of(row.at("at")), integer_of(row.at("v"))});
    for (const auto& [sensor, time, value] : lost)
      for (ExcursionModel& model : models_) model.exclude(sensor);
    add_figure("combined: lost readings of freezers", lost.size());
  }

  Task<void> compare(const AlertReceiver& receiver, std::string who) {
    for (const ExcursionModel& model : models_) {
      for (int tries = 0; tries < 60 && !model.missed(receiver).empty(); ++tries) {
        co_await scene_.skip(seconds(60));
        co_await scene_.sleep(millis(500));
      }
      if (const std::string example = model.missed(receiver); !example.empty())
        scene_.violate(who + " reports every true excursion", example);
      if (const std::string example = model.invented(receiver); !example.empty())
        scene_.violate(who + " confirms only true excursions, and each once", example);
    }
  }

  Task<void> set_trouble(Trouble trouble) {
    constexpr const char* kNames[] = {"no trouble", "an outage", "a full disk", "a power cut"};
    scene_.trace(std::string("the hub has ") + kNames[static_cast<size_t>(trouble)]);
    is_cut_ = trouble == Trouble::outage;
    hub_->world.disk.clear_faults();
    if (trouble == Trouble::full_disk) hub_->world.disk.plan({.kind = FaultKind::no_space, .for_good = true});
    if (trouble == Trouble::power_cut) co_await hub_->lose_power(scene_.dice.next());
  }

  static std::string create_keyspace(const std::string& factor) {
    return "CREATE KEYSPACE IF NOT EXISTS cold WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
           factor + "}";
  }

  Task<Result<std::string>> set_up_hub(Node& node) {
    CO_TRY_STATUS(co_await propose_with_retry(node.catalog(), [](const Schema& schema) {
      return CatalogCommand{schema.version, {PutRole{{RoleId{1}, "admin", true, true}}}};
    }));
    CO_TRY_STATUS(co_await run_as_node(node, create_keyspace("1")));
    CO_TRY_STATUS(co_await run_as_node(
        node, "CREATE TABLE cold.f (site text, s text, at timestamp, v double, PRIMARY KEY ((site, s), at))"));
    auto& service = node.service<alerts::Alerts>();
    CO_TRY_STATUS(co_await service.add_destination({.name = "ops", .url = "http://localhost/"}, true));
    for (const ExcursionModel& model : models_)
      CO_TRY_STATUS(co_await service.add_rule(model.rule("cold", 300'000), true));
    co_return co_await node.service<fleet::Hub>().invite({.token = {"north", "", {{"hub"}}, {"cold"}, {}}});
  }

  Task<void> set_up() {
    co_await scene_.execute(create_keyspace(scene_.plan["nodes"]));
    co_await scene_.execute("CREATE TABLE IF NOT EXISTS cold.f (s text, at timestamp, v bigint, PRIMARY KEY (s, at))");
    for (const ExcursionModel& model : models_)
      co_await scene_.insist("freezers are watched", [&](Node& node) {
        return node.service<alerts::Alerts>().add_rule(model.rule("cold", 86'400'000), true);
      });
    if (!hub_) co_return;
    Executor& caller = *Executor::current();
    co_await hub_->world.shards.front()->hop();
    const Result<std::string> token = co_await set_up_hub(hub_->node.node());
    co_await caller.hop();
    if (!token) co_return scene_.violate("a hub can be set up", token.error().detail);
    const auto every = static_cast<uint64_t>(scene_.plan.number("alerts at a hub"));
    co_await scene_.insist("hub join",
                           [&](Node& node) { return node.service<fleet::HubClient>().join_hub({*token, every}); });
  }

  Scene& scene_;
  const AlertReceiver& at_site_;
  AlertReceiver at_hub_;
  std::array<ExcursionModel, 2> models_{ExcursionModel(0), ExcursionModel(60'000)};
  std::set<std::tuple<std::string, int64_t, int64_t>> readings_;  // sensor, time and value
  std::optional<Site> hub_;
  bool is_cut_ = false;
};

}  // namespace

FeatureRef freezers_feature(Scene& scene, const AlertReceiver& at_site) {
  return std::make_unique<FreezersFeature>(scene, at_site);
}

}  // namespace ringlet::sim::combined
