// The roll-up of the combined simulation. An audit lets it catch up, and then judges all of its windows (combined_windows.h).
#include "core/features/rollup/rollups.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/combined_windows.h"
#include "tests/sim/figures.h"

namespace ringlet::sim::combined {
namespace {

constexpr int64_t kPassSeconds = 63;  // the longest time between two passes, and the grace after a window
constexpr int kPassesMax = 20;

class RollupFeature final : public Feature {
 public:
  explicit RollupFeature(Scene& scene)
      : scene_(scene),
        first_round_(scene.plan["rollup"] == "later" ? 1 + static_cast<int>(scene.below(kRounds / 2)) : 0) {
    note_log_bounds();
    scene.before_node_ends.emplace_back([this](Node& node) { incomplete_before_ += incomplete_on(node); });
  }

  Task<void> step(int round) override {
    note_log_bounds();
    if (round != first_round_) co_return;
    co_await scene_.join_background();
    RollupWish wish{"k", "t", static_cast<uint64_t>(window_seconds()), {"avg", "sum", "min", "max", "last"}, {}};
    if (scene_.plan["rollup columns"] == "named")
      for (const std::string& name : all_columns())
        if (name == "value" || scene_.chance(50)) wish.columns.push_back(name);
    named_ = {wish.columns.begin(), wish.columns.end()};
    scene_.trace("rollup add");
    co_await scene_.insist("rollup add", [&wish](Node& node) { return node.service<Rollups>().add(wish); });
    scene_.needs_change_log = true;
    facts_ = RollupFacts{.window_ms = window_seconds() * 1000, .added_at = scene_.now()};
  }

  Task<void> audit(bool /*is_last*/) override {
    if (!facts_) co_return;
    const int64_t began = scene_.now();
    co_await catch_up();
    facts_->caught_up.push_back({began, scene_.now()});
    note_log_bounds();
    facts_->may_drop_changes = had_short_log_;
    facts_->columns = all_columns();
    if (!named_.empty())
      std::erase_if(facts_->columns, [this](const std::string& name) { return !named_.contains(name); });
    const Rows windows = co_await scene_.read({"SELECT * FROM k." + rollup_table(scene_.plan)}, scene_.model);
    const Reading reading = scene_.reading_since(began);
    if (named_.empty()) check_tags(windows, reading);
    const WindowVerdict verdict = judge_windows(scene_.model, *facts_, windows);
    if (!verdict.wrong.empty()) scene_.violate("every acknowledged value is in its roll-up window", verdict.wrong);
    uint64_t incomplete = incomplete_before_;
    for (size_t m = 0; m < scene_.cluster.size(); ++m) incomplete += incomplete_on(scene_.cluster.node(m).node());
    if (!verdict.short_one.empty() && incomplete == 0)
      scene_.violate("a window that lacks values is counted as incomplete", verdict.short_one);
    add_figure("combined: exact columns of windows", verdict.exact);
    add_figure("combined: windows corrected by a deletion", verdict.corrected);
  }

 private:
  void note_log_bounds() { had_short_log_ |= scene_.plan["cdc"].contains("ttl"); }
  int64_t window_seconds() const { return scene_.plan.number("rollup seconds"); }

  static uint64_t incomplete_on(Node& node) {
    const std::vector<RollupStatus> all = node.service<Rollups>().status();
    return all.empty() ? 0 : all.front().incomplete_windows;
  }

  std::set<std::string> all_columns() const {
    std::set<std::string> names;
    for (const auto& [name, column] : scene_.model.columns)
      if (!column.is_static && column.type->kind != ColumnType::Kind::collection) names.insert(name);
    return names;
  }

  // A series with a window has the static values that its source is sure to have. Restored ones bypass the roll-up.
  void check_tags(const Rows& windows, const Reading& reading) {
    const Model& model = scene_.model;
    for (const auto& [key, row] : model.rows()) {
      if (key.time_ms != kStaticRow) continue;
      const auto window = windows.upper_bound(key);
      if (window == windows.end() || window->first.series != key.series) continue;
      for (const auto& [name, history] : row) {
        const std::string* const stored = value_in(windows, key, name);
        if (std::ranges::any_of(history, &Version::is_local) || model.allows(history, nullptr, reading)) continue;
        if (!model.allows(history, stored, reading))
          scene_.violate("a roll-up carries its series' tags", model.describe(key, name, stored));
      }
    }
  }

  // The windows that all nodes have written, and what some node has left to do.
  std::pair<uint64_t, std::string> progress() const {
    std::pair<uint64_t, std::string> sum;
    for (size_t m = 0; m < scene_.cluster.size(); ++m) {
      const std::vector<RollupStatus> all = scene_.cluster.node(m).node().service<Rollups>().status();
      const RollupStatus status = all.empty() ? RollupStatus{.state = "unknown"} : all.front();
      sum.first += status.written_windows;
      if (std::string_view(status.state) != "up to date" || status.open_windows != 0)
        sum.second = status.state + (", " + std::to_string(status.open_windows)) + " windows pending " + status.trouble;
      if (!status.gap.empty()) sum.second = status.gap;  // a failed ALTER is retried after a minute
    }
    return sum;
  }

  Task<void> catch_up() {
    for (int pass = 0; pass < kPassesMax; ++pass) {
      co_await scene_.skip(seconds(pass == 0 ? window_seconds() + kPassSeconds : kPassSeconds));
      for (uint64_t written = UINT64_MAX; std::exchange(written, progress().first) != progress().first;)
        co_await scene_.sleep(millis(700));
      if (progress().second.empty()) co_return;
    }
    scene_.violate("a roll-up catches up", progress().second);
  }

  Scene& scene_;
  const int first_round_;
  std::optional<RollupFacts> facts_;
  std::set<std::string> named_;
  bool had_short_log_ = false;
  uint64_t incomplete_before_ = 0;  // counted by nodes that have ended
};

}  // namespace

std::string rollup_table(const Plan& plan) { return "t_" + plan["rollup seconds"] + "s"; }

FeatureRef rollup_feature(Scene& scene, Writers& /*writers*/) {
  return scene.plan.has("rollup") ? std::make_unique<RollupFeature>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
