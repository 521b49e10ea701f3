// Corrupts the files of one node of a ring, once in a story. The other features go on while it heals, and their audits allow for no loss.
#include "tests/sim/combined_features.h"
#include "tests/sim/corruption.h"
#include "tests/sim/figures.h"
#include "tests/sim/storm.h"

namespace ringlet::sim::combined {
namespace {

class Corruption final : public Feature {
 public:
  explicit Corruption(Scene& scene) : scene_(scene), dice_(scene.dice.next()) {
    round_ = 4 + static_cast<int>(roll(dice_, kRounds - 6));
    machine_ = roll(dice_, scene.cluster.size());
    scene.before_node_starts.emplace_back([this](size_t m) {
      if (m == machine_ && std::exchange(is_due_, false)) corrupt(scene_.cluster.world(m).disk);
    });
  }

  Task<void> step(int round) override {
    if (round != round_) co_return;
    // A write at ONE that only this node has would be lost for good.
    co_await scene_.heal();
    co_await scene_.insist("a repair before the corruption", repair_everything);
    is_due_ = true;
    if (scene_.plan["corruption"].contains("log"))
      scene_.cluster.world(machine_).disk.crash();
    else
      scene_.restart(machine_);
    co_await scene_.heal();
    std::ignore = co_await scene_.cluster.ask(machine_, verify_all_files);
    has_struck_ = true;
  }

  Task<void> audit(bool is_last) override {
    constexpr Duration kHealsWithin = seconds(120);
    if (!has_struck_) co_return;
    SimCluster& cluster = scene_.cluster;
    if (is_last) std::ignore = co_await cluster.ask(machine_, verify_all_files);
    const Instant end = cluster.scheduler.now() + kHealsWithin;
    Status healed = co_await cluster.ask(machine_, check_healed);
    for (; !healed && cluster.scheduler.now() < end; healed = co_await cluster.ask(machine_, check_healed))
      co_await scene_.sleep(millis(500));
    if (!healed) scene_.violate("a corrupt node heals by itself", healed.error().detail);
  }

 private:
  void corrupt(SimDisk& disk) {
    const std::string& kind = scene_.plan["corruption"];
    const TableId table = scene_.table("t")->id;
    bool has_struck = false;
    if (kind == "bits of the log") {
      has_struck = flip_log_records(disk, dice_, 20);
    } else if (kind == "truncated log") {
      has_struck = truncate_log(disk, dice_);
    } else if (kind == "truncated sstable") {
      has_struck = truncate_sstable(disk, dice_, table);
    } else {
      disk.restart(0);
      has_struck = flip_sstable_bit(disk, dice_, table);
      disk.crash();
    }
    if (!has_struck) return;
    scene_.trace("node " + std::to_string(machine_) + " is corrupt: " + kind);
    add_figure("combined: corruptions");
  }

  Scene& scene_;
  Dice dice_;
  int round_ = 0;
  size_t machine_ = 0;
  bool is_due_ = false, has_struck_ = false;
};

}  // namespace

FeatureRef corruption_feature(Scene& scene, Writers& /*writers*/) {
  return scene.plan.has("corruption") && scene.cluster.size() > 1 ? std::make_unique<Corruption>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
