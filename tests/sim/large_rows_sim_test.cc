// Large rows in a ring. They wait for memory at several places, and no combination of requests may wait in a circle or get a wrong row.
#include <doctest/doctest.h>

#include "core/base/error_payload.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

using std::to_string;

constexpr size_t kValueBytes = size_t{600} << 10;

std::string update_of(int key, int version, size_t bytes) {
  return "UPDATE k.w SET v = " + to_string(version) + ", t = '" + std::string(bytes, static_cast<char>('a' + version)) +
         "' WHERE k = " + to_string(key);
}

Task<void> expect_row(StatementScene& scene, size_t machine, int key, int version, Consistency level) {
  const auto answer = co_await scene.cluster.query(machine, "SELECT t FROM k.w WHERE k = " + to_string(key), level);
  require_ok(answer ? Status{} : fail(answer.error()));
  const auto& rows = std::get<RowsResult>(answer->body);
  CHECK_MESSAGE(rows.row_count == 1, "row ", key, " through node ", machine);
  CHECK(rows.cells.ends_with(std::string(kValueBytes, static_cast<char>('a' + version))));
}

// A turn that waits for memory for over a second may be overtaken, and its outcome is then unknown. A client repeats such a write.
Task<void> write_if_exists(StatementScene& scene, size_t machine, int key, int version) {
  constexpr int kAttemptsMax = 3;
  for (int attempt = 1;; ++attempt) {
    auto answer =
        co_await scene.cluster.query(machine, update_of(key, version, kValueBytes) + " IF EXISTS", Consistency::quorum);
    if (!answer && attempt < kAttemptsMax && answer.error().code == Errc::timeout &&
        timeout_of(answer.error()).outcome_unknown)
      continue;
    require_ok(answer ? Status{} : fail(answer.error()));
    CHECK(numbers_in(*answer) == Numbers{1});
    co_return;
  }
}

// A budget this small admits about one such row at a time.
Task<void> start_small(StatementScene& scene) {
  co_await scene.run(0, "CREATE TABLE k.w (k int PRIMARY KEY, v int, t text)");
  for (size_t machine = 0; machine < scene.cluster.size(); ++machine) {
    scene.cluster.node(machine).options().memory_bytes = size_t{56} << 20;
    co_await scene.cluster.shut_down(machine);
    co_await scene.cluster.heal();
  }
  scene.be_patient(seconds(10));
}

}  // namespace

TEST_CASE(
    "sim: a read that expects a small row and meets a large one returns it, and repairs the replica that lacks it") {
  in_ring({.shards = 2}, [](StatementScene& scene) -> Task<void> {
    co_await start_small(scene);
    for (int key = 0; key < 6; ++key) {
      co_await scene.run(0, update_of(key, 0, 1), Consistency::all);
      for (int i = 0; i < 60; ++i) co_await scene.expect(1, "SELECT v FROM k.w WHERE k = " + to_string(key), {0});
      co_await scene.write_alone(0, update_of(key, 1, kValueBytes));
      co_await expect_row(scene, 1, key, 1, Consistency::all);
      co_await expect_row(scene, 2, key, 1, Consistency::one);
    }
  });
}

TEST_CASE("sim: large writes, conditional writes, serial reads and scans through all nodes at once all end") {
  in_ring({.shards = 2}, [](StatementScene& scene) -> Task<void> {
    co_await start_small(scene);
    for (int key = 0; key < 3; ++key) co_await scene.run(0, update_of(key, 0, kValueBytes), Consistency::all);
    for (int version = 1; version <= 3; ++version) {
      TaskGroup clients;
      for (size_t machine = 0; machine < 3; ++machine) {
        const int key = static_cast<int>(machine);
        clients.spawn(write_if_exists(scene, machine, key, version));
        clients.spawn(write_if_exists(scene, machine, 0, version));
        clients.spawn(scene.expect(machine, update_of(10 + key, version, kValueBytes), {}));
        clients.spawn(scene.expect(machine, "SELECT k FROM k.w WHERE k = 1", {1}, Consistency::serial));
        clients.spawn(scene.expect(machine, "SELECT count(t) FROM k.w WHERE k IN (0, 1, 2)", {3}));
      }
      co_await clients.join();
      co_await scene.expect(1, "SELECT count(t) FROM k.w", {6}, Consistency::all);
      for (const int key : {0, 1, 2, 10, 11, 12}) co_await expect_row(scene, 2, key, version, Consistency::quorum);
    }
  });
}

TEST_CASE("sim: large rows reach a node that was down by hints, and a replacement by streaming") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    co_await start_small(scene);
    co_await scene.cluster.crash(2);
    for (int key = 0; key < 4; ++key) {
      co_await scene.run(0, update_of(key, 1, 2 * kValueBytes) + (key % 2 == 0 ? "" : " IF v = null"));
      co_await scene.pass(seconds(3));
    }
    co_await scene.cluster.heal();
    co_await scene.pass(seconds(20));
    for (int key = 0; key < 4; ++key) co_await expect_row(scene, 2, key, 1, Consistency::one);
    co_await scene.replace(1);
    for (int key = 0; key < 4; ++key) co_await expect_row(scene, 1, key, 1, Consistency::one);
  });
}

}  // namespace ringlet::sim
