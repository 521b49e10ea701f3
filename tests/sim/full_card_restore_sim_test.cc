// Restores of a backup onto disks that have no room for a second copy of it.
#include <doctest/doctest.h>

#include "tests/sim/backup_store_scene.h"
#include "tests/sim/retention_scene.h"

namespace ringlet::sim::backup_store {
namespace {

constexpr uint64_t kCardBytes = 40u << 20;
constexpr size_t kCardRowBytes = 32u << 10;

// Without an image it writes `rows` rows, or as many as the cards take, and backs them up. With one it restores that.
Task<void> move_full_cards(SimCluster& cluster, int& rows, std::optional<DiskState>& image, uint64_t cut) {
  SimDisk store(cluster.scheduler, cluster.rng, {});
  for (size_t m = 0; m < cluster.size(); ++m) {
    cluster.world(m).disk.set_capacity(kCardBytes);
    cluster.node(m).set_log_segment_bytes(LogOptions{}.segment_bytes);  // the reserve is counted in segments
  }
  if (image) {
    store.crash();
    store.restart(*image);
  }
  std::vector<Table> tables(image ? 0 : 1, backed_up_table());
  co_await found_backed_up_ring(cluster, store, std::move(tables));
  if (!image) {
    MUST(co_await cluster.query(0, "CREATE TABLE k.r (p int, c int PRIMARY KEY, a int, pad blob)"));
    MUST(co_await cluster.query(
        0, "CREATE KEYSPACE single WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"));
    MUST(co_await cluster.query(0, "CREATE TABLE single.t (k int PRIMARY KEY)"));
    int written = 0;
    while (written < rows &&
           co_await cluster.query(0, retention::insert_reading(written, "", kCardRowBytes), Consistency::all))
      ++written;
    rows = written;
    require_ok(co_await cluster.ask(0, back_up_monday));
    image = survivor_of(store.state(), 1, {});
    co_await cluster.stop();
    co_return;
  }
  // The power fails once the download is complete, at that change of the last machine's disk.
  const size_t last = cluster.size() - 1;
  SimDisk& disk = cluster.world(last).disk;
  const auto job = [&] { return job_in(*cluster.node(last).node().catalog().entries()); };
  uint64_t changes = 0;
  disk.on_operation = [&](DiskOp op) {
    if (cut == 0 || !changes_the_medium(op) || !job() || job()->has_workers_left() || ++changes != cut) return;
    disk.crash();
    cluster.world(last).net.lose_power();
  };
  TaskGroup request;
  const auto ask = [&request](Node& node) -> Task<Status> {
    request.spawn(restore_in_background(node));
    co_return Status{};
  };
  require_ok(co_await cluster.ask(0, ask));
  while (request.running() > 0 && !disk.crashed()) co_await let_pass(cluster.world(0).clock, millis(100));
  disk.on_operation = nullptr;
  if (disk.crashed()) {
    co_await cluster.crash(last);
    co_await cluster.wake(last, cut);
  }
  while (request.running() > 0 || job()) co_await let_pass(cluster.world(0).clock, seconds(1));
  const BackupOutcome outcome = outcome_in(*cluster.node(last).node().catalog().entries()).value();
  CHECK_EQ(outcome.error, "");
  CHECK(outcome.missing.empty());
  // The write that found a card full may have reached another replica.
  const std::string count_rows = "SELECT count(*) FROM k.r WHERE c < " + std::to_string(rows) + " ALLOW FILTERING";
  for (size_t m = 0; m < cluster.size(); ++m) {
    const auto counted = co_await cluster.query(m, count_rows, Consistency::one);
    CHECK_EQ(counted ? std::to_string(numbers_in(*counted).front()) : counted.error().detail, std::to_string(rows));
  }
  co_await cluster.stop();
}

}  // namespace

TEST_CASE("sim: a backup of full cards restores onto as many empty ones of that size, also through a power cut") {
  struct Case {
    uint32_t machines;
    int rows;
    std::vector<uint64_t> cuts;
    uint32_t factor = machines;
  };
  for (Case one : {Case{1, INT_MAX, {0}}, Case{1, 640, {8, 30, 60, 90, 120}}, Case{3, 640, {0, 40}},
                   Case{3, INT_MAX, {40}, 2}, Case{3, INT_MAX, {0}, 1}}) {
    if (cut_stride() > 1 && one.machines > 1 && one.factor != 2) continue;  // one ring is enough for the sanitizer
    const ClusterOptions options{.machines = one.machines, .factor = one.factor};
    std::optional<DiskState> image;
    run_cluster(1, options, [&](SimCluster& cluster) { return move_full_cards(cluster, one.rows, image, 0); });
    REQUIRE_GE(static_cast<uint64_t>(one.rows) * kCardRowBytes, kCardBytes / 2);
    for (const uint64_t cut : one.cuts) {
      INFO(one.machines << " machines, factor " << one.factor << ", " << one.rows << " rows, cut " << cut);
      run_cluster(2, options, [&](SimCluster& cluster) { return move_full_cards(cluster, one.rows, image, cut); });
    }
  }
}

}  // namespace ringlet::sim::backup_store
