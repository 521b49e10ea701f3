// What was deleted stays deleted when old writes come late: for how long, through merges, and where a column was dropped.
#include <doctest/doctest.h>

#include <cstdlib>

#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

Task<void> flush(NodeScene& scene, std::string table) {
  const TableId id = scene.node.catalog().schema()->table("test", table)->id;
  REQUIRE((co_await scene.node.shards()[ShardId{0}].engine.flush(id)).has_value());
}
Task<void> compact(NodeScene& scene, std::string table) {
  const TableId id = scene.node.catalog().schema()->table("test", table)->id;
  REQUIRE((co_await scene.node.shards()[ShardId{0}].engine.compact(id)).has_value());
}

std::string insert_at(const std::string& table, int64_t micros) {
  return "INSERT INTO " + table + " (k, v) VALUES (1, 'old') USING TIMESTAMP " + std::to_string(micros);
}

// Of all ranges together, each of which is rounded.
Task<int> partitions_estimated(NodeScene& scene, std::string table) {
  int sum = 0;
  for (const Row& row : co_await scene.rows(
           "SELECT partitions_count FROM system.size_estimates WHERE keyspace_name = 'test' AND table_name = '" +
           table + "'"))
    sum += std::stoi(row[0]);
  co_return sum;
}

struct Grace {
  const char *table, *options;
  int64_t hours;  // after the deletion, until which a late write stays dead; -1: for ever
};
constexpr Grace kGraces[] = {{"by_default", "", 240},
                             {"short", "WITH gc_grace_seconds = 7200", 2},
                             {"at_once", "WITH tombstone_gc = {'mode': 'immediate'}", 1},
                             {"never", "WITH tombstone_gc = {'mode': 'disabled'}", -1}};

}  // namespace

TEST_SUITE("deletions") {
  TEST_CASE(
      "an old write that comes again after a DELETE stays dead for gc_grace_seconds, whatever is merged meanwhile") {
    SceneOptions options;
    for (const Grace& grace : kGraces)
      options.setup.push_back(std::string("CREATE TABLE ") + grace.table + " (k int PRIMARY KEY, v text) " +
                              grace.options);
    with_node(options, [](NodeScene& scene) -> Task<void> {
      const int64_t now = scene.world.clock.wall().raw;
      for (const Grace& grace : kGraces) {
        const std::string table = grace.table;
        (void)co_await scene.rows(insert_at(table, now - 1000000));
        (void)co_await scene.rows("DELETE FROM " + table + " USING TIMESTAMP " + std::to_string(now) + " WHERE k = 1");
      }
      for (const int64_t hours : {2, 239, 242}) {
        const int64_t until = now + hours * 3600 * 1000000 + 60000000;
        co_await scene.pass(Duration{(until - scene.world.clock.wall().raw) * 1000});
        for (const Grace& grace : kGraces) {
          const std::string table = grace.table, select = "SELECT v FROM " + table;
          CAPTURE(table);
          CAPTURE(hours);
          co_await compact(scene, table);
          (void)co_await scene.rows(insert_at(table, now - 1000000));
          const bool forgotten = grace.hours >= 0 && grace.hours <= hours;
          CHECK_EQ((co_await scene.rows(select)).size(), forgotten ? 1 : 0);
        }
      }
    });
  }

  TEST_CASE("size_estimates counts each live partition once, before any compaction") {
    for (const int partitions : {200, 3000}) {  // all are read, and a sample
      SceneOptions options;
      options.shards = 2;
      options.setup = {"CREATE TABLE e (k int, c int, PRIMARY KEY (k, c))"};
      with_node(options, [partitions](NodeScene& scene) -> Task<void> {
        std::string all = "0", half = "0";
        for (int k = 1; k < partitions; ++k) {
          all += "," + std::to_string(k);
          if (k == partitions / 2 - 1) half = all;
        }
        (void)co_await scene.rows("DELETE FROM e WHERE k IN (" + all + ")");
        for (int k = 0; k < partitions; ++k)
          (void)co_await scene.rows("INSERT INTO e (k, c) VALUES (" + std::to_string(k) + ", 1)");
        co_await flush(scene, "e");
        CHECK_LT(std::abs(co_await partitions_estimated(scene, "e") - partitions), partitions / 10);
        (void)co_await scene.rows("DELETE FROM e WHERE k IN (" + half + ")");
        co_await flush(scene, "e");
        CHECK_LT(std::abs(co_await partitions_estimated(scene, "e") - partitions / 2), partitions / 10);
        (void)co_await scene.rows("DELETE FROM e WHERE k IN (" + all + ")");
        CHECK_EQ(co_await partitions_estimated(scene, "e"), 0);
      });
    }
  }

  TEST_CASE("deleted partitions leave size_estimates with the merge that forgets their deletion") {
    SceneOptions options;
    options.setup = {"CREATE TABLE e (k int PRIMARY KEY) WITH tombstone_gc = {'mode': 'immediate'}"};
    with_node(options, [](NodeScene& scene) -> Task<void> {
      for (int k = 0; k < 200; ++k) (void)co_await scene.rows("INSERT INTO e (k) VALUES (" + std::to_string(k) + ")");
      co_await flush(scene, "e");
      CHECK_LT(std::abs(co_await partitions_estimated(scene, "e") - 200), 17);
      for (int k = 0; k < 100; ++k) (void)co_await scene.rows("DELETE FROM e WHERE k = " + std::to_string(k));
      co_await scene.pass(seconds(2 * 3600));
      co_await compact(scene, "e");
      CHECK_LT(std::abs(co_await partitions_estimated(scene, "e") - 100), 17);
    });
  }

  TEST_CASE(
      "a dropped column that is added again shows what was written after the drop, and a row of nothing else is gone") {
    SceneOptions options;
    options.setup = {"CREATE TABLE d (k int PRIMARY KEY, x int, y int)",
                     "UPDATE d USING TIMESTAMP 1000 SET x = 1, y = 1 WHERE k = 1",
                     "UPDATE d USING TIMESTAMP 3000 SET x = 3 WHERE k = 2",
                     "UPDATE d USING TIMESTAMP 1000 SET x = 1 WHERE k = 3"};
    for (const int merged : {0, 1, 2}) {  // in memory, in files, and purged
      with_node(options, [merged](NodeScene& scene) -> Task<void> {
        CAPTURE(merged);
        const auto settle = [&]() -> Task<void> {
          if (merged == 1) co_await flush(scene, "d");
          if (merged == 2) co_await compact(scene, "d");
        };
        co_await settle();
        (void)co_await scene.rows("ALTER TABLE d DROP x USING TIMESTAMP 2000");
        co_await settle();
        CHECK((co_await scene.rows("SELECT count(*) FROM d")) == std::vector<Row>{{"1"}});
        CHECK((co_await scene.rows("SELECT * FROM d")) == std::vector<Row>{{"1", "1"}});
        (void)co_await scene.rows("ALTER TABLE d ADD x int");
        CHECK((co_await scene.rows("SELECT k, x FROM d WHERE k IN (1, 2, 3)")) ==
              std::vector<Row>{{"1", "null"}, {"2", "3"}});
        (void)co_await scene.rows("UPDATE d USING TIMESTAMP 1500 SET x = 5 WHERE k = 3");  // comes late
        co_await settle();
        CHECK((co_await scene.rows("SELECT x FROM d WHERE k = 3")).empty());
        (void)co_await scene.rows("UPDATE d USING TIMESTAMP 2001 SET x = 6 WHERE k = 3");
        co_await settle();
        CHECK((co_await scene.rows("SELECT x FROM d WHERE k = 3")) == std::vector<Row>{{"6"}});
      });
    }
  }
}
