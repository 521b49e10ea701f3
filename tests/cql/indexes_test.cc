// Secondary indexes: that a query reads the rows that one finds, and not the table.
#include <doctest/doctest.h>

#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

constexpr int kRows = 60;

// A filter with two bits: one of the row's number, one of its partition's.
std::string filter_of(int number, int partition) {
  std::string bits(20, '0');
  const auto set = [&bits](int bit) { bits[static_cast<size_t>(bit / 4)] = static_cast<char>('0' + (1 << bit % 4)); };
  if (number >= 0) set(number);
  set(60 + partition);
  return "0x" + bits;
}

Task<void> fill(NodeScene& scene) {
  for (int i = 0; i < kRows; ++i) {
    const std::string number = std::to_string(i), partition = std::to_string(i % 20);
    (void)co_await scene.rows("INSERT INTO t (k, b, c, v, s, tags, filter, m) VALUES (1, " + partition + ", " + number +
                              ", " + number + ", " + partition + ", {'t" + number + "'}, " + filter_of(i, i % 20) +
                              ", {'a': " + number + "})");
  }
}

// As many live rows are looked at as are returned.
Task<void> check_reads(NodeScene& scene) {
  const std::string of_row = "filter = " + filter_of(42, 2), of_partition = "filter = " + filter_of(-1, 2);
  const std::pair<const char*, size_t> queries[] = {{of_row.c_str(), 1},
                                                    {of_partition.c_str(), 3},
                                                    {"v = 42", 1},
                                                    {"tags CONTAINS 't42'", 1},
                                                    {"m['a'] = 42", 1},
                                                    {"s = 2", 3},
                                                    {"v IN (42, 43, 99)", 2},
                                                    {"v > 57", 2},
                                                    {"v >= 10 AND v < 13", 3},
                                                    {"c = 42", 1},
                                                    {"c <= 4 AND v = 3", 1},
                                                    {"b = 2", 3},
                                                    {"s = 2 AND v = 42", 1},
                                                    {"v = 42 AND tags CONTAINS 't43'", 0}};
  for (const auto& [where, expected] : queries) {
    CAPTURE(where);
    const std::string query = std::string("SELECT c FROM t WHERE ") + where + " ALLOW FILTERING";
    CHECK_EQ((co_await scene.rows(query)).size(), expected);
    const std::string told = co_await scene.activities(co_await scene.traced(query));
    CAPTURE(told);
    CHECK_EQ(told.contains("Read " + std::to_string(expected) + " live row"), true);
  }
}

}  // namespace

TEST_SUITE("indexes") {
  TEST_CASE(
      "an index is listed as built once queries read by it, and stays listed while others are built and files merged") {
    for (const bool flushed : {false, true}) {
      CAPTURE(flushed);
      const SceneOptions options{
          .shards = 2, .setup = {"CREATE TABLE t (k int PRIMARY KEY, v int, w int)", "CREATE INDEX early ON t (w)"}};
      with_node(options, [flushed](NodeScene& scene) -> Task<void> {
        const std::string listed = "SELECT index_name FROM system.\"IndexInfo\" WHERE table_name = 'test'",
                          building =
                              "SELECT is_building FROM system_views.sai_column_indexes WHERE keyspace_name = 'test'";
        const std::vector<Row> early = {{"'early'"}}, both = {{"'early'"}, {"'late'"}};
        for (int i = 0; i < kRows; ++i)
          (void)co_await scene.rows("INSERT INTO t (k, v, w) VALUES (" + std::to_string(i) + ", " + std::to_string(i) +
                                    ", 1)");
        if (flushed) co_await scene.flush("t");
        scene.world.disk.plan({.kind = sim::FaultKind::io_error,
                               .op = sim::DiskOp::rename,
                               .for_good = true,
                               .path_contains = "sstables/"});
        (void)co_await scene.rows("CREATE INDEX late ON t (v) USING 'sai'");
        CHECK_EQ(co_await scene.rows(listed), early);
        CHECK_EQ(co_await scene.rows(building), std::vector<Row>{{"true"}});
        scene.world.disk.clear_faults();
        for (int looks = 0; looks < 1000 && co_await scene.rows(listed) == early; ++looks)
          co_await scene.pass(millis(100));
        CHECK_EQ(co_await scene.rows(listed), both);
        CHECK_EQ(co_await scene.rows(building), std::vector<Row>{{"false"}});
        CHECK((co_await scene.activities(co_await scene.traced("SELECT k FROM t WHERE v = 42")))
                  .contains("Read 1 live row"));
        (void)co_await scene.rows("INSERT INTO t (k, v, w) VALUES (1, 2, 3)");
        co_await scene.flush("t");
        const TableId id = scene.node.catalog().schema()->table("test", "t")->id;
        auto compact = [&id](Shard& shard) { return shard.engine.compact(id); };
        REQUIRE(co_await scene.node.shards().run_on_all(compact));
        CHECK_EQ(co_await scene.rows(listed), both);
      });
    }
  }

  TEST_CASE(
      "a query by an index reads the rows that it finds, in memory, in files, merged, and made before the index") {
    const SceneOptions options{.shards = 2,
                               .setup = {"CREATE TABLE t (k int, b int, c int, v int, s int static, tags set<text>, "
                                         "m map<text, int>, filter blob, PRIMARY KEY ((k, b), c))"}};
    with_node(options, [](NodeScene& scene) -> Task<void> {
      co_await fill(scene);
      for (const char* target : {"v", "s", "tags", "entries(m)", "b", "c"})
        (void)co_await scene.rows(std::string("CREATE INDEX ON t (") + target + ")");
      (void)co_await scene.rows("CREATE CUSTOM INDEX ON t (filter) USING 'BloomingIndex'");
      co_await scene.pass(seconds(1));
      co_await check_reads(scene);  // built behind
      co_await fill(scene);
      co_await check_reads(scene);  // in memory and in files
      co_await scene.flush("t");
      co_await check_reads(scene);
      const TableId table = scene.node.catalog().schema()->table("test", "t")->id;
      auto compact = [&table](Shard& shard) { return shard.engine.compact(table); };
      REQUIRE((co_await scene.node.shards().run_on_all(compact)).has_value());
      co_await check_reads(scene);
      co_await scene.pass(seconds(1));
      co_await check_reads(scene);  // from files that were made of the merged ones
    });
  }

  TEST_CASE("an index that ignores case, form or accents finds its rows without reading the table") {
    const std::string sai = " USING 'sai' WITH OPTIONS = ";
    const SceneOptions options{.setup = {"CREATE TABLE t (k int, c text, name text, word text, tags set<text>, l "
                                         "list<text>, m map<text, text>, PRIMARY KEY (k, c))",
                                         "CREATE INDEX exact ON t (name)",
                                         "CREATE INDEX ON t (tags)" + sai + "{'ascii': true}",
                                         "CREATE INDEX ON t (l)" + sai + "{'normalize': true, 'case_sensitive': false}",
                                         "CREATE INDEX ON t (keys(m))" + sai + "{'case_sensitive': false}",
                                         "CREATE INDEX ON t (values(m))" + sai + "{'case_sensitive': false}"}};
    with_node(options, [sai](NodeScene& scene) -> Task<void> {
      for (int i = 0; i < kRows; ++i) {
        const std::string text = "'Émile" + std::to_string(i) + "'";
        (void)co_await scene.rows("INSERT INTO t (k, c, name, word, tags, l, m) VALUES (" + std::to_string(i) + ", " +
                                  text + ", " + text + ", " + text + ", {" + text + "}, [" + text + "], {" + text +
                                  ": 'V" + std::to_string(i) + "'})");
        if (i == kRows / 2) co_await scene.flush("t");
      }
      (void)co_await scene.rows("DROP INDEX exact");
      (void)co_await scene.rows("CREATE INDEX ON t (name)" + sai + "{'case_sensitive': false}");
      for (const char* column : {"word", "c"})
        (void)co_await scene.rows(
            std::string("CREATE CUSTOM INDEX ON t (") + column +
            ") USING 'org.apache.cassandra.index.sasi.SASIIndex' WITH OPTIONS = {'case_sensitive': false}");
      co_await scene.pass(seconds(1));
      const std::tuple<const char*, size_t, int> queries[] = {
          // with the rows that are returned, and those that are read
          {"name = 'éMILE42'", 1, 1},
          {"name = 'emile42'", 0, 1},
          {"name IN ('Émile1', 'ÉMILE1', 'émile50')", 1, 2},
          {"tags CONTAINS 'Emile42'", 1, 1},
          {"l CONTAINS 'e\u0301mile7'", 1, 1},
          {"m CONTAINS KEY 'émile42'", 1, 1},
          {"m CONTAINS 'v42'", 1, 1},
          {"word LIKE 'éMile4%'", 11, 11},
          {"word LIKE 'émile4'", 1, 1},
          {"word LIKE '%E42'", 1, kRows},
          {"c LIKE 'émile42%'", 1, 1}};
      for (const auto& [where, returned, read] : queries) {
        const std::string query = std::string("SELECT k FROM t WHERE ") + where + " ALLOW FILTERING";
        CAPTURE(query);
        CHECK_EQ((co_await scene.rows(query)).size(), returned);
        const std::string told = co_await scene.activities(co_await scene.traced(query));
        CAPTURE(told);
        CHECK_EQ(told.contains("Read " + std::to_string(read) + " live row"), true);
      }
    });
  }

  TEST_CASE("of a wide partition a query reads what its indexes find, and of a small one all") {
    const SceneOptions options{
        .setup = {"CREATE TABLE w (k int, c int, v int, PRIMARY KEY (k, c))", "CREATE INDEX ON w (v)"}};
    with_node(options, [](NodeScene& scene) -> Task<void> {
      for (int i = 0; i < 1100; ++i) {
        (void)co_await scene.rows("INSERT INTO w (k, c, v) VALUES (1, " + std::to_string(i) + ", " +
                                  std::to_string(i % 110) + ")");
        if (i != 99 && i != 1099) continue;
        const std::string query = "SELECT c FROM w WHERE k = 1 AND v = 7";
        CHECK_EQ((co_await scene.rows(query)).size(), i == 99 ? 1 : 10);
        const std::string told = co_await scene.activities(co_await scene.traced(query));
        CAPTURE(told);
        CHECK_EQ(told.contains(i == 99 ? "Read 100 live rows" : "Read 10 live rows"), true);
      }
    });
  }

  TEST_CASE("pages of a query by an index begin where the last one ended, and a wide partition comes whole") {
    const SceneOptions options{
        .shards = 2, .setup = {"CREATE TABLE w (k int, c int, v int, PRIMARY KEY (k, c))", "CREATE INDEX ON w (v)"}};
    with_node(options, [](NodeScene& scene) -> Task<void> {
      for (int i = 0; i < 600; ++i)
        (void)co_await scene.rows("INSERT INTO w (k, c, v) VALUES (" + std::to_string(i % 2) + ", " +
                                  std::to_string(i) + ", " + std::to_string(i < 590 ? 7 : 8) + ")");
      const std::vector<std::string> binds;
      for (const bool flushed : {false, true}) {
        if (flushed) co_await scene.flush("w");
        for (const uint32_t page_rows : {7u, 100u, 1000u}) {
          CAPTURE(page_rows);
          const auto seven = co_await scene.statements.run("SELECT k, c FROM w WHERE v = 7", binds, page_rows);
          const auto all =
              co_await scene.statements.run("SELECT k, c FROM w WHERE c < 590 ALLOW FILTERING", binds, 5000);
          const auto range =
              co_await scene.statements.run("SELECT k, c FROM w WHERE v < 8 ALLOW FILTERING", binds, page_rows);
          REQUIRE(seven.has_value());
          REQUIRE(all.has_value());
          REQUIRE(range.has_value());
          CHECK_EQ(seven->rows.size(), 590);
          CHECK(seven->rows == all->rows);
          CHECK(range->rows == all->rows);
        }
      }
    });
  }
}
