// A DELETE that loses to data from the future says so, and no other DELETE does.
#include <doctest/doctest.h>

#include "tests/sim/prepared_client.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim::future_deletion {
namespace {

Task<void> expect_warning(SimCluster& cluster, std::string text, bool is_expected) {
  for (size_t machine = 0; machine < cluster.size(); ++machine) {
    PreparedClient client;
    const auto answer = co_await client.run(cluster, machine, text, Consistency::one);
    REQUIRE_MESSAGE(answer, answer.error().detail);
    CHECK_MESSAGE(answer->warnings.size() == (is_expected ? 1 : 0), text, " through node ", machine);
    for (const std::string& warning : answer->warnings)
      CHECK((warning.contains("k.r did not remove") && warning.contains("`ringlet clock repair`")));
  }
}

// With one replica, most coordinators of a ring hold none of the data.
Task<void> delete_in_every_way(SimCluster& cluster) {
  std::vector<Table> tables = {table_of(1, "t", native_type(TypeKind::int_))};
  co_await cluster.found(std::move(tables));
  for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
  if (cluster.size() > 1) co_await settle(cluster, cluster.size());
  StatementScene scene{cluster};
  co_await scene.run(0,
                     "CREATE TABLE k.r (k int, c int, s int STATIC, v int, w int, m map<int, int>, l list<int>, "
                     "PRIMARY KEY (k, c))");
  for (const char* key : {"1, 1", "1, 5", "2, 5"})
    co_await scene.run(0, std::string("INSERT INTO k.r (k, c, w) VALUES (") + key + ", 1)");
  co_await scene.pass(seconds(10));
  for (size_t machine = 0; machine < cluster.size(); ++machine)
    CHECK_FALSE(cluster.node(machine).node().shards().future_data.is_anywhere(cluster.world(machine).clock));

  const int64_t future = cluster.world(0).clock.wall().raw + 7'200'000'000;
  co_await scene.run(0, "UPDATE k.r USING TIMESTAMP " + std::to_string(future) +
                            " SET s = 1, v = 1, m[1] = 1, l = [1] WHERE k = 1 AND c = 5");
  if (cluster.size() > 1) co_await scene.pass(seconds(150));  // then only the stored data can be the reason
  for (const char* rest : {"FROM k.r WHERE k = 2", "FROM k.r WHERE k = 1 AND c = 1", "FROM k.r WHERE k = 1 AND c < 5",
                           "w, m[2] FROM k.r WHERE k = 1 AND c = 5"})
    co_await expect_warning(cluster, std::string("DELETE ") + rest, false);
  for (const char* columns : {"v", "m[1]", "m", "l[0]", ""})
    co_await expect_warning(cluster, std::string("DELETE ") + columns + " FROM k.r WHERE k = 1 AND c = 5", true);
  for (const char* text :
       {"DELETE s FROM k.r WHERE k = 1", "DELETE FROM k.r WHERE k = 1 AND c > 1", "DELETE FROM k.r WHERE k IN (1, 2)",
        "BEGIN BATCH UPDATE k.t SET v = 1 WHERE k = 1; DELETE FROM k.r WHERE k = 1; APPLY BATCH"})
    co_await expect_warning(cluster, text, true);
  co_await scene.expect(0, "SELECT v FROM k.r", {1});
  co_await expect_warning(cluster, "DELETE FROM k.r USING TIMESTAMP " + std::to_string(future) + " WHERE k = 1", false);
  co_await scene.expect(0, "SELECT v FROM k.r", {});
}

}  // namespace

TEST_CASE("sim: a DELETE warns exactly if data from the future survives it, on one node and in a ring") {
  for (const size_t machines : {1, 3})
    run_cluster(1, {.machines = machines, .shards = 2, .factor = 1, .services = true}, delete_in_every_way);
}

}  // namespace ringlet::sim::future_deletion
