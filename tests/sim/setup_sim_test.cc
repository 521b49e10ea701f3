// Setup files on simulated nodes: power cuts, concurrent runs, and a node's own file.
#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <utility>

#include "core/base/json.h"
#include "core/catalog/logins/api_tokens.h"
#include "net/admin/setup/setup_export.h"
#include "net/admin/setup/setup_service.h"
#include "tests/sim/figures.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/setup_round_trip.h"

namespace ringlet::sim {
namespace {

constexpr const char* kOwnSetup = R"toml(
[[mqtt_rule]]
filter = "plant/{room}"
keyspace = "plant"
table = "readings"
[[table]]
cql = "ALTER TABLE plant.readings WITH retention = {'max_age': '30d'}"
[[alert]]
name = "quiet"
kind = "silent"
keyspace = "plant"
table = "readings"
for_seconds = 600
)toml";

std::string setup_of(SimCluster& cluster, size_t m) {
  const Catalog& catalog = cluster.node(m).node().catalog();
  return http::export_setup({catalog.schema(), nullptr, catalog.format(), catalog.entries()});
}

// The files that the owner would have.
http::SetupSecrets secret_files_of(const CatalogState& state) {
  http::SetupSecrets secrets;
  for (const http::SetupKind& kind : http::setup_kinds()) {
    if (kind.list == nullptr) continue;
    for (const http::JsonBody& rule : kind.list(state)) {
      for (const std::string_view field : http::hidden_fields(kind)) {
        const http::JsonBody& value = http::member_at(rule, field);
        const std::string name = http::secret_file_name({}, http::title_of(kind, rule), field);
        if (value.is_string())
          secrets[name] = kind.section == "token" ? token_secret(token_hash(name).substr(0, kTokenRandomBytes))
                                                  : value.get<std::string>();
      }
    }
  }
  return secrets;
}

Task<Status> start_setup(Node& node, http::SetupSources sources) {
  if (node.find_service<http::SetupService>() != nullptr) co_return Status{};
  http::add_setup(node, std::move(sources));
  co_return co_await node.services().start();
}

Task<void> apply_setup_on(SimCluster& cluster, size_t m, const http::SetupOrder& order, std::string& outcome) {
  const auto work = [&](Node& node) -> Task<Status> {
    CO_TRY_STATUS(co_await start_setup(node, {}));
    CO_TRY(const http::SetupReport report, co_await node.service<http::SetupService>().apply(order));
    outcome = in_a_row(report.changes);
    co_return Status{};
  };
  if (const Status done = co_await cluster.ask(m, work); !done) outcome = "failed: " + done.error().detail;
}

Task<void> apply_through_cut(SimCluster& cluster, uint64_t seed, const http::SetupOrder& order, const std::string& text,
                             std::string& violation) {
  SeededRng dice(seed);
  co_await cluster.found({});
  for (size_t m = 1; m < cluster.size(); ++m) co_await cluster.join(m);
  if (cluster.size() > 1) co_await settle(cluster, cluster.size());
  const std::string empty = setup_of(cluster, 0);
  const auto victim = static_cast<size_t>(dice.below(cluster.size()));
  cluster.world(victim).disk.plan({.nth = 1 + dice.below(uint64_t{8} << dice.below(4))});
  std::string outcome;
  TaskGroup runs;
  for (size_t m = 0; m < cluster.size(); ++m) runs.spawn(apply_setup_on(cluster, m, order, outcome));
  co_await runs.join();
  if (cluster.world(victim).disk.crashed()) add_figure("setup: runs that lost power");
  cluster.world(victim).disk.clear_faults();
  co_await cluster.crash(victim);
  co_await cluster.heal();
  if (cluster.size() > 1) co_await settle(cluster, cluster.size());
  if (const std::string left = setup_of(cluster, victim); left != empty && left != text)
    violation = "a power cut left\n" + left;
  co_await apply_setup_on(cluster, victim, order, outcome);
  co_await apply_setup_on(cluster, victim, order, outcome);
  if (!outcome.empty()) violation = "a repeated run reported " + outcome;
  for (size_t m = 0; m < cluster.size() && violation.empty(); ++m)
    if (setup_of(cluster, m) != text) violation = "the second export is\n" + setup_of(cluster, m);
}

Task<Status> serve_with_file(SimCluster& cluster, size_t m, const std::string& text) {
  return cluster.ask(m, [&text](Node& node) {
    return start_setup(node, {"setup.toml", [&text]() -> Result<std::string> { return text; }});
  });
}

Task<void> let_files_be_read(SimCluster& cluster) {
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(8));
}

}  // namespace

std::string setup_round_trip(uint64_t seed, const CatalogState& original, const combined::MachineSettings& settings) {
  const std::string text = http::export_setup(original);
  auto file = http::read_setup_file(text);
  if (!file) return file.error().detail + " in\n" + text;
  const http::SetupOrder order{*std::move(file), secret_files_of(original)};
  std::string violation;
  run_cluster(seed, {.machines = seed % 4 == 0 ? 3U : 1U, .factor = 1, .services = true}, [&](SimCluster& cluster) {
    for (size_t m = 0; m < cluster.size(); ++m) {
      cluster.node(m).options().info.data_center = settings.options.info.data_center;
      cluster.node(m).enable_services().open_store = [](const StoreAddress&,
                                                        const StoreUse&) -> Result<std::unique_ptr<ObjectStore>> {
        return fail(Errc::io, "the backup disk is absent");
      };
    }
    return apply_through_cut(cluster, seed, order, text, violation);
  });
  return violation.empty() ? "" : violation + "\nfor the setup\n" + text;
}

TEST_SUITE("setup_sim") {
  TEST_CASE("sim: a node's own setup file is applied whole after a power cut at any disk operation") {
    const std::string text = kOwnSetup;
    bool was_cut = true;
    for (uint64_t nth = 1; was_cut; ++nth) {
      run_cluster(nth, {.machines = 1, .factor = 1, .services = true}, [&](SimCluster& cluster) -> Task<void> {
        co_await cluster.found({});
        cluster.world(0).disk.plan({.nth = nth});
        std::ignore = co_await serve_with_file(cluster, 0, text);
        co_await Executor::current()->sleep_until(cluster.scheduler.now() + millis(50));
        was_cut = cluster.world(0).disk.crashed();
        cluster.world(0).disk.clear_faults();
        co_await cluster.crash(0);
        co_await cluster.heal();
        const std::string left = setup_of(cluster, 0);
        require_ok(co_await serve_with_file(cluster, 0, text));
        const std::string whole = setup_of(cluster, 0);
        CHECK((left == whole || !left.contains("[[")));
        CHECK((whole.contains("quiet") && whole.contains("'30d'")));
      });
    }
  }

  TEST_CASE("sim: a ring applies each content of its nodes' setup file once, and reports a bad one") {
    std::string text = kOwnSetup;
    run_cluster(1, {.machines = 2, .factor = 1, .services = true}, [&](SimCluster& cluster) -> Task<void> {
      const auto problem = [&] { return cluster.node(0).node().service<setup::Applier>().problem(); };
      co_await cluster.found({});
      require_ok(co_await serve_with_file(cluster, 0, text));
      const auto altered = co_await cluster.query(0, "ALTER TABLE plant.readings WITH retention = {'max_age': '9d'}");
      CHECK(altered);
      co_await cluster.crash(0);
      co_await cluster.wake(0, 1);
      co_await cluster.join(1);
      co_await settle(cluster, 2);
      for (size_t m = 0; m < 2; ++m) require_ok(co_await serve_with_file(cluster, m, text));
      co_await let_files_be_read(cluster);
      CHECK(setup_of(cluster, 1).contains("'9d'"));

      text += "to = ['nobody']\n";
      co_await let_files_be_read(cluster);
      CHECK(problem().starts_with("setup.toml, line 8: alert quiet"));
      CHECK(setup_of(cluster, 1).contains("'9d'"));

      text = std::string(kOwnSetup) + "every_seconds = 77\n";
      co_await let_files_be_read(cluster);
      CHECK(problem().empty());
      CHECK((setup_of(cluster, 1).contains("'30d'") && setup_of(cluster, 1).contains("= 77")));
    });
  }
}

}  // namespace ringlet::sim
