// The story of one seed: rounds of idle time, trouble, a step of each feature and writes, with an audit now and then.
#include "tests/sim/combined_features.h"
#include "tests/sim/figures.h"

namespace ringlet::sim::combined {
namespace {

// In the order of their steps and audits. Audits wait until a corrupt node has healed. Then comes the table, because it creates k.t.
constexpr FeatureRef (*kFeatures[])(Scene&, Writers&) = {
    corruption_feature, table_feature,  rollup_feature,   uplink_feature,       url_uplink_feature,
    backup_feature,     undo_feature,   meter_feature,    housekeeping_feature, devices_feature,
    source_feature,     alerts_feature, overview_feature, hung_disk_feature};

constexpr int64_t kIdleSeconds[] = {0, 0, 1, 4, 15, 70, 200, 900};
constexpr size_t kShardsDrawnMax = 2;

Task<void> audit_all(Scene& scene, const std::vector<FeatureRef>& features, bool is_last) {
  scene.trace("audit");
  for (const FeatureRef& feature : features) {
    co_await scene.heal();
    if (!scene.has_failed()) co_await feature->audit(is_last);
  }
}

// It comes last, because a dead node takes its uplink's backlog and its counters with it.
Task<void> change_topology(Scene& scene, Writers& writers, const std::vector<FeatureRef>& features) {
  const std::string& written = scene.plan["last replication factor"];
  const int64_t factor = written == "'auto'" ? 3 : scene.plan.number("last replication factor");
  const int64_t nodes = scene.plan.number("exchanged nodes");
  co_await scene.execute(
      "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " + written + "}");
  for (const FeatureRef& feature : features) co_await feature->before_exchange();
  co_await writers.write_round();
  const bool is_corrupted = factor > 1 && scene.plan["names"] == "--members" && scene.plan.has("corrupt metadata");
  for (size_t m = 1; std::cmp_less_equal(m, nodes) && !scene.has_failed(); ++m)
    co_await (is_corrupted ? scene.corrupt_metadata(m) : scene.exchange_node(m, factor > 1 && scene.chance(50)));
  for (const FeatureRef& feature : features)
    if (!scene.has_failed()) co_await feature->after_exchange(nodes >= factor);
}

Task<void> tell_story(Scene& scene, Writers& writers, const std::vector<FeatureRef>& features, CatalogState& catalog) {
  for (int round = 0; round < kRounds && !scene.has_failed(); ++round) {
    if (round > 0) co_await scene.draw_trouble();
    if (round > 0) co_await scene.skip(seconds(kIdleSeconds[scene.below(std::size(kIdleSeconds))]));
    for (const FeatureRef& feature : features)
      if (!scene.has_failed()) co_await feature->step(round);
    co_await writers.write_round();
    co_await scene.sleep(millis(static_cast<int64_t>(scene.dice.below(600))));
    if (scene.chance(12)) co_await audit_all(scene, features, false);
  }
  co_await audit_all(scene, features, true);
  co_await scene.heal();
  if (!scene.has_failed()) {
    const Catalog& last = scene.cluster.node(0).node().catalog();
    catalog = {last.schema(), nullptr, last.format(), last.entries()};
  }
  if (scene.cluster.size() > 1 && !scene.has_failed()) co_await change_topology(scene, writers, features);
  for (const FeatureRef& feature : features)
    if (!scene.has_failed()) co_await feature->epilogue();
}

Task<void> play(SimCluster& cluster, uint64_t seed, const ReadSettings& read_settings, std::string& violation,
                CatalogState& catalog) {
  Scene scene(cluster, seed, read_settings);
  Writers writers(scene);
  std::vector<FeatureRef> features;
  for (const auto make : kFeatures)
    if (FeatureRef feature = make(scene, writers)) features.push_back(std::move(feature));
  for (const FeatureRef& feature : features) co_await feature->prepare();
  co_await scene.start_machines();
  TaskGroup story;
  story.spawn(tell_story(scene, writers, features, catalog));
  co_await scene.keep_watch(story);
  co_await cluster.stop();
  for (const FeatureRef& feature : features) co_await feature->finish();
  if (writers.unacknowledged > writers.acknowledged)
    scene.violate("most writes are acknowledged", std::to_string(writers.unacknowledged) + " were not");
  violation = scene.violation;
}

}  // namespace

std::string run_seed(uint64_t seed, const ReadSettings& read_settings, CatalogState& catalog) {
  const Plan plan(seed);
  const auto machines = static_cast<uint32_t>(plan.number("nodes"));
  std::string violation;
  run_cluster(seed, {.machines = machines, .shards = kShardsDrawnMax, .factor = machines},
              [&](SimCluster& cluster) { return play(cluster, seed, read_settings, violation, catalog); });
  add_figure("combined: seeds");
  return violation.empty() ? "" : violation + "\n  plan: " + plan.text();
}

}  // namespace ringlet::sim::combined
