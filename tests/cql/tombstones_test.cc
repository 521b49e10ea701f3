// Deleted and expired cells count as tombstones as deleted rows do: in warnings, failures and tracing, by every way to read.
#include <doctest/doctest.h>

#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

// In row 1: three deleted cells of which one is an element, an expiring one; row 2 has only two deleted cells; row 3 is deleted; the
// static row has one deleted cell of two. What is hidden in partition 2 is not met.
SceneOptions scene_with_dead_cells() {
  return {.setup = {"CREATE TABLE t (k int, c int, s int static, z int static, a int, b int, m map<int, int>, e int, "
                    "PRIMARY KEY (k, c))",
                    "INSERT INTO t (k, c, s, z, a, b, m, e) VALUES (1, 1, 1, 1, 1, 1, {1: 1, 2: 2}, 1)",
                    "DELETE a, b FROM t WHERE k = 1 AND c = 1", "DELETE m[1] FROM t WHERE k = 1 AND c = 1",
                    "UPDATE t USING TTL 100 SET e = 2 WHERE k = 1 AND c = 1",
                    "UPDATE t SET a = null, b = null WHERE k = 1 AND c = 2", "DELETE FROM t WHERE k = 1 AND c = 3",
                    "UPDATE t SET z = null WHERE k = 1", "INSERT INTO t (k, c, a, b) VALUES (2, 1, null, null)",
                    "INSERT INTO t (k, c, a, b) VALUES (2, 2, 1, 1)", "DELETE FROM t WHERE k = 2"},
          .tombstones = {.warn = 0, .fail = 100}};
}

Task<std::string> whole_warning_of(NodeScene& scene, std::string cql) {
  ClientState client;
  client.keyspace = "test";
  const RequestContext context{scene.world.clock};
  const QueryOptions options;
  const auto result = co_await scene.node.processor(ShardId{0}).query(cql, options, client, context);
  REQUIRE_MESSAGE(result.has_value(), cql << ": " << result.error().detail);
  co_return result->warnings.empty() ? "" : result->warnings.front();
}

// Up to where it names the query.
Task<std::string> warning_of(NodeScene& scene, std::string cql) {
  const std::string whole = co_await whole_warning_of(scene, cql);
  co_return whole.substr(0, whole.find(" for query " + cql + "; token "));
}

std::string met(int tombstones, int live_rows = 1) {
  return "Read " + std::to_string(live_rows) + " live rows and " + std::to_string(tombstones) + " tombstone cells";
}

Task<std::optional<Errc>> error_of(NodeScene& scene, std::string cql) {
  const std::vector<std::string> binds;
  const auto answer = co_await scene.statements.run(cql, binds, std::nullopt);
  co_return answer ? std::nullopt : std::optional(answer.error().code);
}

Task<void> flush(NodeScene& scene) {
  const TableId table = scene.node.catalog().schema()->table("test", "t")->id;
  REQUIRE((co_await scene.node.shards()[ShardId{0}].engine.flush(table)).has_value());
}

}  // namespace

TEST_SUITE("tombstones") {
  TEST_CASE("every deleted and every expired cell that a read meets is counted, whether it was asked for or not") {
    with_node(scene_with_dead_cells(), [](NodeScene& scene) -> Task<void> {
      for (int flushed = 0; flushed < 2; ++flushed) {
        CAPTURE(flushed);
        CHECK_EQ(co_await warning_of(scene, "SELECT a FROM t WHERE k = 1 AND c = 1"), met(3));
        CHECK_EQ(co_await warning_of(scene, "SELECT * FROM t WHERE k = 1 AND c = 1"), met(4));  // and the static one
        CHECK_EQ(co_await warning_of(scene, "SELECT * FROM t WHERE k = 1"), met(7));
        CHECK_EQ(co_await warning_of(scene, "SELECT * FROM t WHERE k = 2"), met(1, 0));
        CHECK_EQ(co_await warning_of(scene, "SELECT * FROM t WHERE k IN (1, 2) ORDER BY c"), met(8));
        CHECK_EQ(co_await warning_of(scene, "SELECT a FROM t"), met(8));
        co_await flush(scene);
      }
      co_await scene.pass(seconds(101));
      CHECK_EQ(co_await warning_of(scene, "SELECT a FROM t WHERE k = 1 AND c = 1"), met(4));
      CHECK_EQ(co_await warning_of(scene, "SELECT a FROM t WHERE k = 3"), "");
    });
  }

  TEST_CASE("a warning names the query, by 512 bytes of whole characters at most, and the token that was read last") {
    with_node(scene_with_dead_cells(), [](NodeScene& scene) -> Task<void> {
      const std::string cql = "SELECT a FROM t WHERE k IN (1, 2)", begins = met(8) + " for query ",
                        ends = "; token -3248873570005575792 (see tombstone_warn_threshold)";
      CHECK_EQ(co_await whole_warning_of(scene, cql), begins + cql + ends);
      std::string long_one = cql + " /* ";
      long_one.resize(511, 'x');
      CHECK_EQ(co_await whole_warning_of(scene, long_one + "é */"), begins + long_one + ends);
    });
  }

  TEST_CASE("the dead cells of one live row are enough to fail a read, by the long and the short way") {
    SceneOptions options = scene_with_dead_cells();
    options.tombstones = {.warn = 2, .fail = 2};
    with_node(options, [](NodeScene& scene) -> Task<void> {
      const std::string cql = "SELECT a FROM t WHERE k = 1 AND c = 1";
      const Error refused = co_await scene.error(cql);
      CHECK_EQ(refused.code, Errc::tombstones);
      CHECK(refused.detail.starts_with("Scanned over 3 tombstones during query '" + cql +
                                       "' (last scanned row token was -4069959284402364209); query aborted"));
      ClientState client;
      client.keyspace = "test";
      const RequestContext context{scene.world.clock};
      const std::string text = "SELECT a FROM t WHERE k = ? AND c = ?";
      QueryProcessor& processor = scene.node.processor(ShardId{0});
      const auto prepared = co_await processor.prepare(text, std::nullopt, client, context);
      REQUIRE(prepared.has_value());
      const Bytes one("\0\0\0\1", 4);
      QueryOptions bound;
      bound.values = {{BoundValue::Kind::bytes, one}, {BoundValue::Kind::bytes, one}};
      const Bytes id = std::get<PreparedResult>(prepared->body).id;
      const auto answer = co_await processor.execute(id, bound, client, context);
      REQUIRE(!answer.has_value());
      CHECK_EQ(answer.error().code, Errc::tombstones);
    });
  }

  TEST_CASE("in a table of readings, deleted cells count and expired ones do not") {
    const SceneOptions options{.setup = {"CREATE TABLE t (k int, at timestamp, a int, b int, PRIMARY KEY (k, at))",
                                         "INSERT INTO t (k, at, a, b) VALUES (1, 1, 1, null) USING TTL 5",
                                         "INSERT INTO t (k, at, b) VALUES (1, 2, null)",
                                         "UPDATE t USING TTL 5 SET a = 1 WHERE k = 1 AND at IN (2, 3)",
                                         "DELETE FROM t WHERE k = 1 AND at = 4"},
                               .tombstones = {.warn = 0, .fail = 100}};
    with_node(options, [](NodeScene& scene) -> Task<void> {
      co_await scene.pass(seconds(6));
      CHECK_EQ(co_await warning_of(scene, "SELECT * FROM t WHERE k = 1"), met(2));
    });
  }

  TEST_CASE("deleted partitions fail no scan, and deleted rows no query by an index") {
    SceneOptions options{
        .setup = {"CREATE TABLE t (k int, c int, v int, PRIMARY KEY (k, c))", "CREATE INDEX ON t (v)",
                  "DELETE FROM t WHERE k IN (1, 2, 3, 4, 5)", "UPDATE t SET v = 3 WHERE k = 0 AND c = 9"},
        .tombstones = {.warn = 2, .fail = 2}};
    with_node(options, [](NodeScene& scene) -> Task<void> {
      CHECK_EQ((co_await scene.rows("SELECT * FROM t")).size(), 1);
      (void)co_await scene.rows("UPDATE t SET v = 1 WHERE k = 0 AND c IN (1, 2, 3, 4, 5)");
      co_await flush(scene);
      (void)co_await scene.rows("DELETE FROM t WHERE k = 0 AND c IN (1, 2, 3, 4, 5)");
      CHECK_EQ((co_await scene.rows("SELECT * FROM t WHERE v = 1")).size(), 0);
      CHECK_EQ((co_await scene.rows("SELECT * FROM t WHERE k = 0 AND v = 3")).size(), 1);
      CHECK_EQ(co_await error_of(scene, "SELECT * FROM t WHERE k = 0"), Errc::tombstones);
    });
  }

  TEST_CASE("a write that reads first meets the same dead cells, each once; an increment counts none") {
    for (const uint32_t most : {3, 4, 5}) {
      SceneOptions options = scene_with_dead_cells();
      options.setup.push_back("ALTER TABLE t ADD l list<int>");
      options.setup.push_back("UPDATE t SET l = [1, 2] WHERE k = 1 AND c = 1");
      options.setup.push_back(
          "CREATE TABLE n (k int, c int, a counter, b counter, d counter, e counter, f counter, g counter, PRIMARY KEY "
          "(k, c))");
      options.setup.push_back(
          "UPDATE n SET a = a + 1, b = b + 1, d = d + 1, e = e + 1, f = f + 1, g = g + 1 WHERE k = 1 AND c = 1");
      options.setup.push_back("DELETE a, d, e, f, g FROM n WHERE k = 1 AND c = 1");
      options.tombstones = {.warn = 100, .fail = most};
      with_node(options, [most](NodeScene& scene) -> Task<void> {
        CAPTURE(most);
        // Three of the row and the static one.
        for (const char* cql :
             {"UPDATE t SET e = 3 WHERE k = 1 AND c = 1 IF e = 2", "UPDATE t SET l[0] = 7 WHERE k = 1 AND c = 1"}) {
          CAPTURE(cql);
          const std::string text = cql;
          const auto got = co_await error_of(scene, text);
          CHECK_EQ(got, most < 4 ? std::optional(Errc::tombstones) : std::nullopt);
        }
        const std::string increment = "UPDATE n SET b = b + 1 WHERE k = 1 AND c = 1";
        CHECK_EQ(co_await error_of(scene, increment), std::nullopt);
      });
    }
  }
}
