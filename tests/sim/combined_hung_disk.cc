// Disks of a ring hang, while clients of all nodes write and read one row in a keyspace of its own. Reads at QUORUM must never go back,
// and one hung disk must delay no other node. A short hang may also last into the round's other writes.
#include <algorithm>
#include <optional>
#include <string>

#include "tests/sim/combined_features.h"
#include "tests/sim/corruption.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/figures.h"

namespace ringlet::sim::combined {
namespace {

constexpr int64_t kHangMillis[] = {300, 1500, 4500};
constexpr int kHungRequests = 12;  // of each client

class HungDiskFeature final : public Feature {
 public:
  explicit HungDiskFeature(Scene& scene) : scene_(scene) {}

  Task<void> step(int round) override {
    if (round == 0) {
      co_await scene_.execute(
          "CREATE KEYSPACE IF NOT EXISTS cards WITH replication = {'class': 'SimpleStrategy', 'replication_factor': "
          "3}");
      co_await scene_.execute("CREATE TABLE IF NOT EXISTS cards.t (k int PRIMARY KEY, v int)");
    } else if (scene_.chance(20)) {
      co_await hang_under_clients(scene_.plan["hung disks"] == "two at times" && scene_.chance(60));
    } else if (scene_.chance(15)) {
      hang_beside_writes();
    }
  }

  Task<void> audit(bool /*is_last*/) override { co_return; }

 private:
  // With two hung disks, writes at ONE reach only the third, and a read must not show them before a second replica has them.
  Task<void> hang_under_clients(bool hangs_two) {
    co_await scene_.heal();
    co_await scene_.execute("SELECT v FROM cards.t WHERE k = 0");
    co_await scene_.sleep(seconds(2));  // a node that has just started is known to be up
    // A node that is healing counts toward no quorum, so beside it a quorum needs the hung one.
    bool is_any_healing = false;
    for (size_t machine = 0; machine < 3; ++machine)
      is_any_healing |= !co_await scene_.cluster.ask(machine, check_healed);
    const size_t first = scene_.below(3), well = (first + 1) % 3;
    const Duration time = millis(kHangMillis[scene_.below(std::size(kHangMillis))]);
    const Instant end = scene_.cluster.scheduler.now() + time;
    scene_.trace("the disk of node " + std::to_string(first) + (hangs_two ? " and another hang" : " hangs"));
    scene_.cluster.world(first).hang_disk(time);
    if (hangs_two) scene_.cluster.world((first + 2) % 3).hang_disk(Duration{time.nanos / 2});
    only_hung_ = hangs_two || is_any_healing ? std::nullopt : std::optional(first);
    floor_ = 0;  // a power cut may have emptied periodic logs since the last hang
    const Duration pause{time.nanos / kHungRequests};
    TaskGroup clients;
    clients.spawn(write(hangs_two ? well : scene_.below(3), hangs_two ? Consistency::one : Consistency::quorum, pause));
    for (size_t machine = 0; machine < 3; ++machine) clients.spawn(read(machine, pause));
    co_await clients.join();
    co_await Executor::current()->sleep_until(end + millis(50));
    add_figure("combined: hung disks");
  }

  // The model knows how much a periodic log may lose only if its fsyncs are quick.
  void hang_beside_writes() {
    const size_t machine = scene_.below(3);
    if (scene_.cluster.node(machine).options().log.mode == LogMode::periodic) return;
    const Duration time = millis(static_cast<int64_t>(scene_.below(1500)));
    scene_.trace("the disk of node " + std::to_string(machine) + " hangs beside the writes");
    scene_.cluster.world(machine).hang_disk(time);
    scene_.background.spawn(scene_.sleep(time));  // so that no time is skipped meanwhile
    add_figure("combined: hung disks");
  }

  Task<void> write(size_t machine, Consistency level, Duration pause) {
    for (int i = 0; i < kHungRequests; ++i) {
      const int64_t value = ++written_;
      const std::string number = std::to_string(value);
      const auto done = co_await request(
          machine, "UPDATE cards.t USING TIMESTAMP " + number + " SET v = " + number + " WHERE k = 0", level);
      if (done && level == Consistency::quorum) floor_ = std::max(floor_, value);
      co_await scene_.sleep(pause);
    }
  }

  Task<void> read(size_t machine, Duration pause) {
    for (int i = 0; i < kHungRequests; ++i) {
      const int64_t floor = floor_;
      if (const auto rows = co_await request(machine, "SELECT v FROM cards.t WHERE k = 0", Consistency::quorum)) {
        const std::vector<int64_t> cells = numbers_in(*rows);
        const int64_t shown = cells.empty() ? 0 : cells.front();
        if (shown < floor)
          scene_.violate("a read at QUORUM never goes back", "node " + std::to_string(machine) + " shows " +
                                                                 std::to_string(shown) + " after " +
                                                                 std::to_string(floor));
        floor_ = std::max(floor_, shown);
      }
      co_await scene_.sleep(pause);
    }
  }

  Task<Result<QueryResult>> request(size_t machine, std::string text, Consistency level) {
    const Instant began = scene_.cluster.scheduler.now();
    auto answer = co_await scene_.cluster.query(machine, text, level);
    // The hung node itself may have to store a retention horizon before it responds.
    if (only_hung_ && machine != *only_hung_ && (!answer || scene_.cluster.scheduler.now() - began > seconds(1)))
      scene_.violate("one hung disk slows no other node",
                     text + " through node " + std::to_string(machine) + (answer ? "" : ": " + answer.error().detail));
    co_return answer;
  }

  Scene& scene_;
  int64_t written_ = 0;  // the last value, which is its timestamp too
  int64_t floor_ = 0;    // the newest value that was acknowledged at QUORUM or has been read
  std::optional<size_t> only_hung_;
};

}  // namespace

FeatureRef hung_disk_feature(Scene& scene, Writers& /*writers*/) {
  return scene.cluster.size() > 1 && scene.plan.has("hung disks") ? std::make_unique<HungDiskFeature>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
