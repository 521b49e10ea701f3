// The mistaken retention of the combined simulation. The operator shortens it, the sensors go on, and the operator runs the printed undo.
#include <algorithm>

#include "core/features/backup/remote_backups.h"
#include "core/snapshot/ring_snapshots.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/figures.h"
#include "tests/sim/printed_undo.h"

namespace ringlet::sim::combined {
namespace {

constexpr int64_t kMistakenSeconds = 20;  // below every drawn max_age

class UndoFeature final : public Feature {
 public:
  UndoFeature(Scene& scene, Writers& writers) : scene_(scene), writers_(writers) {}

  Task<void> step(int round) override {
    if (round == 0 || !scene_.chance(10)) co_return;
    co_await scene_.heal();
    co_await scene_.sleep(seconds(1));  // for the last change of options to take effect
    std::ignore = scene_.reading_since(scene_.now());
    const Model before = scene_.model;
    const int64_t horizon = scene_.known_horizon();
    const std::string snapshot = co_await shorten();
    co_await writers_.write_round();
    co_await scene_.sleep(millis(static_cast<int64_t>(scene_.dice.below(3000))));
    if (snapshot.empty() || !co_await undo(snapshot))
      co_return co_await scene_.execute("ALTER TABLE k.t WITH retention = " +
                                        (scene_.plan.has("retention") ? scene_.plan["retention"] : "{}"));
    scene_.model.undo_retention(before);
    scene_.take_horizon_back(horizon);
    const int64_t began = scene_.now();
    const Rows rows = co_await scene_.read({"SELECT * FROM k.t"}, scene_.model);
    const std::string difference = scene_.model.first_difference(rows, scene_.reading_since(began));
    if (!difference.empty()) scene_.violate("an undo that names no gap is complete", difference);
    add_figure("combined: retentions undone");
  }

  Task<void> audit(bool /*is_last*/) override { co_return; }  // the other features judge what follows

 private:
  Task<std::string> shorten() {
    scene_.limits.max_age_seconds = kMistakenSeconds;
    std::string warnings;
    std::ignore = co_await scene_.select(
        {.text = "ALTER TABLE k.t WITH retention = {'max_age': '" + std::to_string(kMistakenSeconds) + "s'}",
         .warnings = &warnings});
    scene_.trace("the retention is shortened: " + warnings);
    co_return snapshot_named_in(warnings);
  }

  // False: it names a gap, as it may when some node keeps no automatic snapshots.
  Task<bool> undo(std::string snapshot) {
    scene_.trace("restore " + snapshot);
    scene_.has_merged = true;
    RestoredRing restored;
    co_await scene_.insist("the printed undo", [&](Node& node) -> Task<Status> {
      CO_TRY(restored, co_await node.service<RemoteBackups>().restore_snapshot({.snapshot = snapshot}));
      co_return Status{};
    });
    const auto is_doubt = [](const std::string& note) { return note.contains("may lack writes"); };
    co_return restored.gaps.empty() && std::ranges::none_of(restored.report.notes, is_doubt);
  }

  Scene& scene_;
  Writers& writers_;
};

}  // namespace

FeatureRef undo_feature(Scene& scene, Writers& writers) {
  return scene.plan.has("short retention") ? std::make_unique<UndoFeature>(scene, writers) : nullptr;
}

}  // namespace ringlet::sim::combined
