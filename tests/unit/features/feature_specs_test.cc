// The descriptors of the features, and the texts of their findings.
#include <doctest/doctest.h>

#include <algorithm>

#include "core/features/alerts/alerts_spec.h"
#include "core/features/backup/backup_spec.h"
#include "core/features/features.h"
#include "core/features/fleet/sites/sites_spec.h"
#include "core/features/fleet/updates/updates_spec.h"
#include "core/features/ingest/ingest_spec.h"
#include "core/features/rollup/rollup_spec.h"
#include "core/features/uplink/uplink_spec.h"
#include "net/admin/metric_table.h"

namespace ringlet {

TEST_SUITE("feature specs") {
  TEST_CASE("every finding and section of metrics is listed once, without a node") {
    for (const FeatureSpec& feature : feature_specs()) {
      for (const FeatureFinding& kind : feature.health.findings) {
        CHECK_EQ(std::ranges::count(finding_codes(), std::string_view(kind.code)), 1);
        CHECK((kind.find != nullptr || feature.health.survey != nullptr));
      }
      for (const MetricSection& section : feature.metrics)
        CHECK_EQ(std::ranges::count(http::metric_sections(), section.heading, &MetricSection::heading), 1);
    }
  }

  TEST_CASE("a finding names its causes, and is absent without one") {
    for (const auto find : {uplinks_stuck, uplinks_lack_columns, uplink_losses, uplink_text_as_zero, rollout_stopped,
                            backups_failing, alerts::alerts_failing}) {
      CHECK_FALSE(find({}));
      const Finding found = find({"a: x", "b: y"}).value();
      CHECK(found.means.starts_with("a: x; b: y."));
      CHECK(found.level == HealthLevel::warn);
    }
    CHECK_FALSE(rollups_lack_columns({}));
    CHECK_EQ(rollups_lack_columns({{"k.t_60s: it lacks v", "Run it."}}).value().todo, "Run it.");
    CHECK_FALSE(fleet::sites_silent({}));
    CHECK_EQ(fleet::sites_silent({.silent = {"mill"}}).value().subjects.at(0), "mill");
  }

  TEST_CASE("the advice on a stopped roll-up waits for silent nodes") {
    HealthFacts facts;
    CHECK_FALSE(rollups_stopped({}, facts));
    CHECK(rollups_stopped({"k.t_60s: no change log"}, facts).value().todo.starts_with("Fix"));
    facts.silent_nodes = {"10.0.0.2"};
    CHECK(rollups_stopped({"k.t_60s: no change log"}, facts).value().todo.starts_with("Wait"));
  }

  TEST_CASE("rejected points are a warning with cause and fix, and topics without a rule only a note") {
    std::vector<ingest::RejectionCause> causes = {{"2 lines: a", "Fix it.", true}, {"1 line: b", "Fix it.", true}};
    CHECK(ingest::points_rejected(causes).value().level == HealthLevel::note);
    causes.back().is_unwanted = false;
    const Finding found = ingest::points_rejected(causes).value();
    CHECK(found.level == HealthLevel::warn);
    CHECK_EQ(found.means, "2 lines: a. 1 line: b.");
    CHECK(found.todo.starts_with("Fix it. For details"));
  }
}

}  // namespace ringlet
