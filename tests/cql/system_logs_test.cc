// The node's log, read as a table.
#include <doctest/doctest.h>

#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

TEST_SUITE("system logs") {
  TEST_CASE("system_views.system_logs has what the node logged, schema changes and who made them too") {
    with_node({.setup = {"CREATE TABLE t (k int PRIMARY KEY)"}}, [](NodeScene& scene) -> Task<void> {
      const auto rows = co_await scene.rows("SELECT logger, message FROM system_views.system_logs");
      const auto has = [&rows](std::string_view logger, std::string_view words) {
        return std::ranges::any_of(rows,
                                   [&](const Row& row) { return row[0].contains(logger) && row[1].contains(words); });
      };
      CHECK(has("node", "created a new, empty node"));
      CHECK(has("audit", "CREATE TABLE t"));
      (void)co_await scene.rows("INSERT INTO t (k) VALUES (1)");
      (void)co_await scene.rows("DROP TABLE t");
      const std::string dropped = scene.world.log.lines.back().text;
      CHECK(dropped.contains(" in test: DROP TABLE t; A snapshot of test.t is kept until "));
      CHECK(dropped.contains("ringlet restore dropped-"));
    });
  }

  TEST_CASE("damage that reads meet is told once, with the file's name and what to do") {
    with_node({.setup = {"CREATE TABLE t (k int PRIMARY KEY, v text)"}}, [](NodeScene& scene) -> Task<void> {
      for (int k = 0; k < 50; ++k) co_await scene.rows("INSERT INTO t (k, v) VALUES (" + std::to_string(k) + ", 'v')");
      co_await scene.flush("t");
      const std::string folder = sstable_folder(scene.node.catalog().schema()->table("test", "t")->id);
      const auto files = scene.world.disk.list(folder);
      REQUIRE(files);
      REQUIRE_EQ(files->size(), 1);
      scene.world.disk.flip_bit(folder + "/" + files->front(), 100, 3);
      for (int i = 0; i < 2; ++i) CHECK_EQ((co_await scene.error("SELECT * FROM t")).code, Errc::corrupt);
      const auto told = scene.world.log.warnings_of("storage");
      REQUIRE_EQ(told.size(), 1);
      CHECK(told.front().contains(files->front()));
      CHECK(told.front().contains("test.t is corrupt"));
      CHECK(told.front().contains("ringlet scrub"));
    });
  }
}
