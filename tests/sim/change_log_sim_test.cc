// A table WITH cdc, and a consumer that follows its log by a cursor for each stream, as web/docs/indexes.md#change-data-capture describes.
#include <doctest/doctest.h>

#include <map>
#include <set>

#include "tests/sim/sim_cluster.h"
#include "tests/sim/site.h"

namespace ringlet::sim {
namespace {

constexpr const char* kStreams = R"(SELECT DISTINCT "cdc$stream_id" FROM k.t_cdc_log)";

std::string insert(int64_t k, const std::string& text = "") {
  return "INSERT INTO k.t (k, v) VALUES (" + std::to_string(k) + ", '" + text + "')";
}

std::string changes_after(int64_t stream, int64_t position) {
  return R"(SELECT "cdc$position", k FROM k.t_cdc_log WHERE "cdc$stream_id" = )" + std::to_string(stream) +
         R"( AND "cdc$position" > )" + std::to_string(position);
}

std::set<int64_t> as_set(const std::vector<int64_t>& numbers) { return {numbers.begin(), numbers.end()}; }

struct Scene : LoneSite {
  using LoneSite::LoneSite;

  Task<void> begin(std::string cdc) {
    co_await site.start();
    const std::vector<std::string> tables = {"CREATE TABLE k.t (k int PRIMARY KEY, v text) WITH cdc = " + cdc};
    co_await site.cql.make(tables);
  }
  Task<void> flush(const char* name) {
    site.clients.enter();
    (void)co_await site.node.flush(*site.node.node().catalog().schema()->table("k", name));
    site.clients.leave();
  }
  Task<void> consume() {
    for (const int64_t stream : co_await site.numbers(kStreams)) {
      const auto cells = co_await site.numbers(changes_after(stream, cursors[stream]));
      for (size_t i = 0; i < cells.size(); i += 2) {
        cursors[stream] = cells[i];
        consumed.insert(cells[i + 1]);
      }
    }
  }

  std::map<int64_t, int64_t> cursors;
  std::multiset<int64_t> consumed;
  std::set<int64_t> acknowledged;
  int64_t written = 0;
};

Task<void> write_while_up(Scene& scene) {
  while (scene.site.up) {
    const int64_t k = ++scene.written;
    if (co_await scene.site.run(insert(k))) scene.acknowledged.insert(k);
    co_await scene.site.sleep(micros(static_cast<int64_t>(roll(scene.dice, 3000))));
  }
}

Task<void> flush_while_up(Scene& scene) {
  while (scene.site.up) {
    co_await scene.flush(roll(scene.dice, 2) == 0 ? "t" : "t_cdc_log");
    co_await scene.site.sleep(micros(static_cast<int64_t>(roll(scene.dice, 40'000))));
  }
}

enum class Durability : uint8_t { group, periodic, none };

Task<void> power_is_cut(Scene& scene, Durability durability, bool shards_change) {
  Site& site = scene.site;
  if (durability == Durability::periodic) site.node.options().log.mode = LogMode::periodic;
  co_await scene.begin("true");
  if (durability == Durability::none) co_await site.cql.must("ALTER KEYSPACE k WITH durable_writes = false");
  for (int life = 0; life < 8; ++life) {
    TaskGroup busy;
    for (int writer = 0; writer < 3; ++writer) busy.spawn(write_while_up(scene));
    busy.spawn(flush_while_up(scene));
    for (int look = 0; look < 3; ++look) {
      co_await scene.consume();
      co_await site.sleep(micros(static_cast<int64_t>(roll(scene.dice, 30'000))));
    }
    site.up = false;
    site.world.disk.crash();
    co_await site.stop(site.world.clock.now());
    co_await busy.join();
    site.world.restart(roll(scene.dice, 5));
    if (shards_change) site.shards = 1 + roll(scene.dice, 2);
    co_await site.start();

    const auto rows = as_set(co_await site.numbers("SELECT k FROM k.t"));
    const auto changes = co_await site.numbers("SELECT k FROM k.t_cdc_log");
    CHECK(as_set(changes) == rows);
    if (!shards_change) CHECK_EQ(changes.size(), rows.size());
    if (durability == Durability::group) CHECK(std::ranges::includes(rows, scene.acknowledged));
    co_await scene.consume();
    CHECK(std::ranges::includes(scene.consumed, rows));
    if (durability == Durability::group && !shards_change) CHECK_EQ(scene.consumed.size(), rows.size());
  }
  CHECK_GT(scene.acknowledged.size(), 20);
  co_await site.stop();
}

// The keys were written in their order, by one shard.
Task<size_t> check_only_the_beginning_is_lost(Scene& scene) {
  const auto kept = co_await scene.site.numbers("SELECT k FROM k.t_cdc_log");
  for (size_t i = 0; i < kept.size(); ++i) CHECK_EQ(kept[i], scene.written - static_cast<int64_t>(kept.size() - 1 - i));
  co_return kept.size();
}

Task<void> bounds_are_reached(Scene& scene) {
  Site& site = scene.site;
  site.shards = 1;
  co_await scene.begin("{'enabled': true, 'ttl': 3600, 'max_bytes': 150000}");
  const TableRef log = site.node.node().catalog().schema()->table("k", "t_cdc_log");
  while (scene.written < 200) {
    Bytes text(2000, '\0');  // that nothing makes smaller
    for (char& letter : text) letter = static_cast<char>('A' + roll(scene.dice, 50));
    co_await site.cql.must(insert(++scene.written, text));
    co_await scene.flush("t");
    co_await site.sleep(seconds(1));
    CHECK_LE(site.node.sstables(*log), 33);
  }
  const size_t kept = co_await check_only_the_beginning_is_lost(scene);
  CHECK_GT(kept, 30);
  CHECK_LT(kept, 100);
  co_await site.sleep(seconds(3000));
  co_await site.cql.must(insert(++scene.written));
  CHECK_EQ(co_await check_only_the_beginning_is_lost(scene), kept + 1);
  co_await site.sleep(seconds(1000));
  CHECK_LT(co_await check_only_the_beginning_is_lost(scene), 20);
  co_await site.sleep(seconds(3600));
  CHECK_EQ(co_await check_only_the_beginning_is_lost(scene), 0);
  CHECK_EQ((co_await site.numbers("SELECT k FROM k.t")).size(), scene.written);
  co_await site.stop();
}

Task<std::vector<int64_t>> numbers_at(SimCluster& cluster, size_t machine, std::string text) {
  const auto answer = co_await cluster.query(machine, std::move(text));
  require_ok(answer ? Status{} : fail(answer.error()));
  co_return numbers_in(*answer);
}

}  // namespace

TEST_CASE("sim: after a power cut a write and its change are both there or both gone, and a cursor skips nothing") {
  for (const uint64_t seed : seeds(12)) {
    Scene scene(seed);
    INFO(scene.note.text());
    scene.site.world.run(power_is_cut(scene, static_cast<Durability>(seed % 3), seed % 2 == 0));
  }
}

TEST_CASE("sim: a change log keeps to its bytes, its time and a few files, and only ever loses its beginning") {
  for (const uint64_t seed : seeds(1)) {
    Scene scene(seed);
    INFO(scene.note.text());
    scene.site.world.run(bounds_are_reached(scene));
  }
}

TEST_CASE("sim: in a ring each node's change log tells what that node holds, also what hints brought") {
  for (const uint64_t seed : seeds(2))
    run_cluster(seed, {.machines = 3, .shards = 2}, [seed](SimCluster& cluster) -> Task<void> {
      std::vector<Table> tables = {table_of(1, "t", native_type(TypeKind::text))};
      tables.front().options.cdc = true;
      co_await cluster.start(tables);
      std::set<int64_t> keys, streams;
      for (int64_t k = 1; k <= 40; ++k) {
        if (k == 20) co_await cluster.crash(2);
        co_await numbers_at(cluster, k % 2, insert(k));
        keys.insert(k);
      }
      co_await cluster.wake(2, seed);
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(120));
      for (size_t machine = 0; machine < cluster.size(); ++machine) {
        CHECK(as_set(co_await numbers_at(cluster, machine, "SELECT k FROM k.t_cdc_log")) == keys);
        streams.merge(as_set(co_await numbers_at(cluster, machine, kStreams)));
      }
      CHECK_EQ(streams.size(), 6);
    });
}

}  // namespace ringlet::sim
