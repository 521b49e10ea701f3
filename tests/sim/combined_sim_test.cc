// The combined simulation: each seed draws options, settings, shapes and features together, and one model judges them all. README.md
// says how to add a dimension. This file connects it to the product's own lists of table options and node settings.
#include <doctest/doctest.h>

#include <cstdio>
#include <cstdlib>

#include "cli/serve/serve_settings.h"
#include "cli/version.h"
#include "core/query/ddl/scylla_options.h"
#include "core/query/ddl/table_options.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/setup_round_trip.h"

namespace ringlet {

// The simulated clock begins before any real build, so a simulated node has no build time.
BuildInfo build_info() { return {}; }

namespace sim::combined {
namespace {

constexpr size_t kShortSeeds = 55;
constexpr uint64_t kPairSeeds = 3000;

MachineSettings read_as_serve_does(const std::string& toml) {
  cli::ServeConfig config;
  require_ok(cli::read_settings(toml, "the drawn settings", config));
  auto options = cli::node_options(config);
  require_ok(options ? Status{} : fail(options.error()));
  return {*std::move(options), config.shards, config.telemetry, config.clock_trusted,
          cli::verify_every_seconds(config).value()};
}

// The names that CREATE TABLE asks for, without those of ScyllaDB that it only ignores.
std::set<std::string> table_option_names() {
  StatementProperties asked, ignored;
  TableOptions options;
  std::vector<std::string> warnings;
  require_ok(apply_table_properties(asked, options, warnings));
  ignore_scylla_properties(ignored, warnings);
  std::set<std::string> names = asked.known();
  for (const std::string& name : ignored.known()) names.erase(name);
  return names;
}

void check_drawn_or_left_out(Scope scope, std::set<std::string> names) {
  for (const Dimension& dimension : dimensions())
    if (dimension.scope == scope) CHECK_MESSAGE(names.erase(dimension.name) == 1, dimension.name << " does not exist");
  for (const auto& one : left_out(scope)) {
    CHECK_MESSAGE(names.erase(one.first) == 1, one.first << " is drawn too, or does not exist");
    CHECK_MESSAGE(!one.second.empty(), one.first << " needs a reason");
  }
  for (const std::string& name : names)
    FAIL_CHECK(name << " is not in tests/sim/combined_plan.cc: draw it, or list it in left_out() with the reason");
}

}  // namespace

TEST_SUITE("combined_sim") {
  TEST_CASE("sim: no acknowledged value is lost under any drawn combination of options and features") {
    std::vector<uint64_t> all = seeds(kShortSeeds);
    // The plans of these seeds have shown faults that the first few hundred do not reach.
    if (every_seed())
      all.insert(all.end(), {340, 1039, 1767, 1864, 2097, 3054, 3234, 3477, 4324, 5349, 5439, 5731, 5894, 9109, 10277,
                             10810, 13698, 17248, 17359});
    for (const uint64_t seed : all) {
      CatalogState catalog;
      std::string violation = run_seed(seed, read_as_serve_does, catalog);
      if (violation.empty())
        violation = setup_round_trip(seed, catalog, read_as_serve_does(Plan(seed).settings_file()));
      if (!violation.empty()) FAIL_CHECK("seed " << seed << ": " << violation);
    }
  }

  TEST_CASE("sim: the combined simulation draws every table option, or says why not") {
    check_drawn_or_left_out(Scope::option, table_option_names());
  }

  TEST_CASE("sim: the combined simulation draws every node setting, or says why not") {
    std::set<std::string> names = {"guardrails"};  // the file's one section; the plan takes its names from the product
    for (const cli::Setting& setting : cli::serve_settings()) names.insert(setting.name);
    check_drawn_or_left_out(Scope::setting, std::move(names));
  }

  // RINGLET_COMBINED_PAIRS="FIRST LAST" prints the table of those seeds.
  TEST_CASE("sim: the combined simulation draws every pair of values together") {
    const char* const given = std::getenv("RINGLET_COMBINED_PAIRS");
    size_t end = 0;
    const uint64_t first = given == nullptr ? 1 : std::stoull(given, &end);
    const PairCoverage coverage = pair_coverage(first, given == nullptr ? kPairSeeds : std::stoull(given + end));
    if (given != nullptr) std::puts(coverage.table.c_str());
    CHECK_MESSAGE(coverage.missing.empty(),
                  "never drawn: " << (coverage.missing.empty() ? "" : coverage.missing.front()));
  }
}

}  // namespace sim::combined
}  // namespace ringlet
