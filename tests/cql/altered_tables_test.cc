// Prepared statements whose table was altered meanwhile.
#include <doctest/doctest.h>

#include "tests/cql/with_node.h"
#include "tests/sim/payloads.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

struct PreparedSelect {
  explicit PreparedSelect(NodeScene& s) : scene(s), context{s.world.clock} { client.keyspace = "test"; }

  Task<void> prepare() {
    const auto result =
        co_await scene.node.processor(ShardId{0}).prepare("SELECT * FROM t", std::nullopt, client, context);
    REQUIRE(result.has_value());
    id = std::get<PreparedResult>(result->body).id;
  }
  Task<Result<QueryResult>> execute() {
    const QueryOptions options;
    co_return co_await scene.node.processor(ShardId{0}).execute(id, options, client, context);
  }

  NodeScene& scene;
  const RequestContext context;
  ClientState client;
  Bytes id;
};

Task<void> alter_and_execute(NodeScene& scene) {
  PreparedSelect select(scene);
  co_await select.prepare();
  (void)co_await scene.rows("ALTER TABLE t WITH comment = 'x'");
  (void)co_await scene.rows("CREATE TABLE other (k int PRIMARY KEY)");
  CHECK((co_await select.execute()).has_value());

  for (const std::string change : {"ALTER TABLE t ADD w int", "ALTER TABLE t DROP v", "ALTER TABLE t RENAME k TO kk"}) {
    CAPTURE(change);
    (void)co_await scene.rows(change);
    const auto refused = co_await select.execute();
    REQUIRE_FALSE(refused.has_value());
    CHECK_EQ(refused.error().code, Errc::unprepared);
    CHECK(has_payload(refused.error(), Unprepared{select.id}));
    co_await select.prepare();
    const auto answered = co_await select.execute();
    REQUIRE(answered.has_value());
    // Another client may have prepared before the change.
    CHECK(std::get<RowsResult>(answered->body).metadata_renewed);
  }
  (void)co_await scene.rows("DROP TABLE t");
  const auto gone = co_await select.execute();
  REQUIRE_FALSE(gone.has_value());
  CHECK_EQ(gone.error().code, Errc::unprepared);
}

}  // namespace

TEST_SUITE("altered_tables") {
  TEST_CASE("who executes what was prepared before its table's columns changed is told to prepare it again, once") {
    with_node({.setup = {"CREATE TABLE t (k int PRIMARY KEY, v int)"}}, alter_and_execute);
  }

  TEST_CASE("a column that is dropped and added again shows no old value, whichever shard holds the row") {
    const SceneOptions options{.shards = 3, .setup = {"CREATE TABLE t (k int PRIMARY KEY, v int, w int)"}};
    with_node(options, [](NodeScene& scene) -> Task<void> {
      for (int k = 0; k < 30; ++k)
        (void)co_await scene.rows("INSERT INTO t (k, v, w) VALUES (" + std::to_string(k) + ", 1, 1)");
      (void)co_await scene.rows("ALTER TABLE t DROP v");
      (void)co_await scene.rows("ALTER TABLE t ADD v int");
      CHECK_EQ((co_await scene.rows("SELECT count(v), count(w) FROM t")).front(), Row{"0", "30"});
    });
  }
}
