// What a statement may ask of a node's memory, and what it hears beyond that.
#include <doctest/doctest.h>

#include "core/query/select.h"
#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

const std::vector<std::string> kTable = {"CREATE TABLE t (k int, c int, v blob, PRIMARY KEY (k, c))",
                                         "INSERT INTO t (k, c, v) VALUES (1, 1, 0x00)"};

std::string insert_of(size_t bytes) {
  return "INSERT INTO t (k, c, v) VALUES (1, 1, 0x" + std::string(2 * bytes, '0') + ")";
}

Task<Result<QueryResult>> ask(NodeScene& scene, MemoryBudget& budget, std::string cql) {
  RequestContext context{scene.world.clock};
  context.memory = &budget;
  ClientState client;
  const QueryOptions options;
  co_return co_await scene.node.processor(ShardId{0}).query(cql, options, client, context);
}
Task<Result<QueryResult>> scan(NodeScene& scene, MemoryBudget& budget) {
  return ask(scene, budget, "SELECT * FROM test.t");
}

}  // namespace

TEST_SUITE("memory bounds") {
  TEST_CASE("a mutation over a sixteenth of the memory is refused, whole, and one below is taken") {
    with_node({.memory_bytes = 64u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      for (const char* condition : {"", " IF EXISTS"}) {
        const Error error = co_await scene.error("UPDATE t SET v = 0x" + std::string(8u << 20, '0') +
                                                 " WHERE k = 1 AND c = 1" + condition);
        CHECK_EQ(error.code, Errc::invalid);
        CHECK(error.detail.starts_with("Mutation of 41"));
        CHECK(error.detail.ends_with(" bytes is too large for the maximum size of 4194304"));
      }
      const Error error =
          co_await scene.error("BEGIN BATCH " + insert_of(1u << 20) + "; INSERT INTO t (k, c, v) VALUES " +
                               "(1, 2, 0x" + std::string(6u << 20, '0') + ") APPLY BATCH");
      CHECK(error.detail.contains("is too large for the maximum size of 4194304"));
      (void)co_await scene.rows(insert_of((4u << 20) - 1000));
      CHECK_EQ((co_await scene.rows("SELECT k FROM t")).size(), 1);
    });
  }

  TEST_CASE("a node of 256 MiB takes a mutation of nearly 16 MiB") {
    with_node({.memory_bytes = 256u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      const Bytes value((16u << 20) - 1000, 'v');
      QueryOptions options;
      options.values.push_back({BoundValue::Kind::bytes, value});
      ClientState client;
      const RequestContext context{scene.world.clock};
      const std::string insert = "INSERT INTO test.t (k, c, v) VALUES (2, 1, ?)";
      CHECK((co_await scene.node.processor(ShardId{0}).query(insert, options, client, context)).has_value());
      CHECK_EQ((co_await scene.rows("SELECT c FROM t WHERE k = 2")).size(), 1);
    });
  }

  TEST_CASE("scans and merges that let go of large rows until their turn find all of them, in order and up to date") {
    const std::vector<std::string> setup = {"CREATE TABLE w (k int, c int, s blob STATIC, v blob, PRIMARY KEY (k, c))"};
    for (const size_t shards : {1, 3})
      with_node({.shards = shards, .setup = setup}, [](NodeScene& scene) -> Task<void> {
        const auto large = [](char digit) { return "0x" + std::string(1'200'000, digit); };
        for (int k = 0; k < 6;
             ++k) {  // a partition begins with a large static row, a large row, a small row or a deletion
          const std::string key = " WHERE k = " + std::to_string(k);
          if (k == 3) (void)co_await scene.rows("DELETE FROM w" + key);
          if (k % 4 == 0) (void)co_await scene.rows("UPDATE w SET s = " + large('1') + key);
          if (k == 2) (void)co_await scene.rows("UPDATE w SET v = 0x00" + key + " AND c = 0");
          for (const char* c : {"1", "2"})
            (void)co_await scene.rows("UPDATE w SET v = " + large('2') + key + " AND c = " + c);
          if (k % 2 == 1) co_await scene.flush("w");
        }
        (void)co_await scene.rows("UPDATE w SET v = " + large('3') + " WHERE k = 1 AND c = 1");
        (void)co_await scene.rows("DELETE FROM w WHERE k = 5 AND c >= 1 AND c < 2");
        co_await scene.flush("w");
        for (int round = 0; round < 2; ++round) {  // before and after the files are merged
          CHECK_EQ((co_await scene.rows("SELECT k, c FROM w")).size(), 12);
          CHECK_EQ((co_await scene.rows("SELECT DISTINCT k FROM w")).size(), 6);
          CHECK_EQ((co_await scene.rows("SELECT k FROM w PER PARTITION LIMIT 1")).size(), 6);
          CHECK_EQ((co_await scene.rows("SELECT k FROM w WHERE c >= 2 ALLOW FILTERING")).size(), 6);
          CHECK_EQ((co_await scene.rows("SELECT k FROM w WHERE s = " + large('1') + " ALLOW FILTERING")).size(), 4);
          CHECK_EQ((co_await scene.rows("SELECT k FROM w WHERE v = " + large('2') + " ALLOW FILTERING")).size(), 10);
          CHECK_EQ((co_await scene.rows("SELECT k FROM w WHERE v = " + large('3') + " ALLOW FILTERING")).size(), 1);
          co_await scene.pass(seconds(60));
        }
      });
  }

  TEST_CASE("writes that build or read many times their own size count for that, and not all run at once") {
    const std::vector<std::string> setup = {"CREATE TABLE w (k int, c int, v blob, l list<int>, PRIMARY KEY (k, c))"};
    with_node({.setup = setup}, [](NodeScene& scene) -> Task<void> {
      const auto numbers = [](int first, int count) {
        std::string list = std::to_string(first);
        for (int i = 1; i < count; ++i) list += ", " + std::to_string(first + i);
        return "(" + list + ")";
      };
      const std::string set_value = "UPDATE test.w SET l = [1], v = 0x" + std::string(20'000, '0');
      const std::string set_element = "UPDATE test.w SET l[0] = 2";
      MemoryBudget budget(1u << 20);
      size_t done = 0, overloaded = 0;
      const auto write = [&](std::string cql) -> Task<void> {
        const auto result = co_await ask(scene, budget, std::move(cql));
        done += result ? 1 : 0;
        overloaded += !result && result.error().code == Errc::overloaded ? 1 : 0;
      };
      (void)co_await scene.rows(set_value + " WHERE c = 0 AND k IN " + numbers(0, 1000));
      for (const std::string& start : {set_value + " WHERE c = 0 AND k IN ", set_value + " WHERE k = 0 AND c IN ",
                                       set_element + " WHERE c = 0 AND k IN "}) {
        done = overloaded = 0;
        TaskGroup writing;
        for (int i = 0; i < 10; ++i) writing.spawn(write(start + numbers(i * 60, 60)));  // 600,000 bytes each
        co_await writing.join();
        CHECK_GE(done, 1);
        CHECK_LE(done, 2);
        CHECK_EQ(done + overloaded, 10);
        CHECK(!budget.short_of(budget.bytes()));
      }
      const auto refused = co_await ask(scene, budget, set_element + " WHERE c = 0 AND k IN " + numbers(0, 1000));
      REQUIRE(!refused);
      CHECK(refused.error().detail.ends_with("write fewer partitions per statement"));
    });
  }

  TEST_CASE("a scan that finds no memory waits for others to end, and is Overloaded when they do not") {
    for (const size_t shards : {1, 3})
      with_node({.shards = shards, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
        MemoryBudget budget(4u << 20);
        MemoryShare others(&budget);
        others.set(4u << 20);
        const Instant begun = scene.world.clock.now();
        const auto refused = co_await scan(scene, budget);
        REQUIRE(!refused);
        CHECK_EQ(refused.error().code, Errc::overloaded);
        CHECK(scene.world.clock.now() - begun >= seconds(kScanWaitSecondsMax));
        auto leave = [](NodeScene& s, MemoryShare& held) -> Task<void> {
          co_await s.pass(millis(10));
          held.set(0);
        };
        TaskGroup leaving;
        leaving.spawn(leave(scene, others));
        CHECK((co_await scan(scene, budget)).has_value());
        co_await leaving.join();
        CHECK(!budget.short_of(budget.bytes()));  // all of it came back
      });
  }

  TEST_CASE("who reads without pages what can never fit is told to use pages, not to try again") {
    with_node({.setup = kTable}, [](NodeScene& scene) -> Task<void> {
      for (int i = 0; i < 8; ++i)
        (void)co_await scene.rows("INSERT INTO t (k, c, v) VALUES (2, " + std::to_string(i) + ", 0x" +
                                  std::string(512u << 10, '0') + ")");
      MemoryBudget budget(2u << 20);
      const auto refused = co_await scan(scene, budget);
      REQUIRE(!refused);
      CHECK_EQ(refused.error().code, Errc::invalid);
      CHECK(refused.error().detail.ends_with(" KiB: use paging, or a LIMIT"));
    });
  }

  TEST_CASE("who asks for more of the nearest rows than fit is not told to use pages, which they never come in") {
    const std::vector<std::string> setup = {"CREATE TABLE n (k int PRIMARY KEY, e vector<float, 2>, v blob)",
                                            "CREATE INDEX ON n (e) USING 'sai'"};
    with_node({.setup = setup}, [](NodeScene& scene) -> Task<void> {
      (void)co_await scene.rows("UPDATE n SET e = [1, 0], v = 0x" + std::string(512u << 10, '0') +
                                " WHERE k IN (1, 2, 3, 4, 5, 6, 7, 8)");
      MemoryBudget budget(2u << 20);
      const auto refused = co_await ask(scene, budget, "SELECT * FROM test.n ORDER BY e ANN OF [1, 0] LIMIT 8");
      REQUIRE(!refused);
      CHECK(refused.error().detail.ends_with("select fewer rows or columns"));
    });
  }

  TEST_CASE(
      "a write of more small elements than the memory for requests can hold is refused before they are taken apart") {
    const std::vector<std::string> setup = {
        "CREATE TABLE m (k int PRIMARY KEY, m map<int, int>, f frozen<map<int, int>>)"};
    with_node({.setup = setup}, [](NodeScene& scene) -> Task<void> {
      const auto entries = [](int count) {
        std::string json;
        for (int i = 0; i < count; ++i) json += (i == 0 ? "{\"" : ", \"") + std::to_string(i) + "\": 1";
        return json + "}";
      };
      MemoryBudget budget(8u << 20);
      for (const char* column : {"m", "f"}) {
        const std::string name = column, insert = "INSERT INTO test.m ";
        for (const auto& [before, after] :
             {std::pair(insert + "JSON '{\"k\": 1, \"" + name + "\": ", std::string("}'")),
              std::pair(insert + "(k, " + name + ") VALUES (1, from_json('", std::string("'))"))}) {
          const auto refused = co_await ask(scene, budget, before + entries(50'000) + after);
          REQUIRE(!refused);
          CHECK_EQ(refused.error().code, Errc::invalid);
          CHECK(refused.error().detail.ends_with("memory for one request: send fewer elements per statement"));
          CHECK((co_await ask(scene, budget, before + entries(5'000) + after)).has_value());
        }
      }
    });
  }

  TEST_CASE("a scan counts for the files that it reads, and never for more than half of the memory") {
    with_node({.setup = kTable}, [](NodeScene& scene) -> Task<void> {
      const Table& table = *scene.node.catalog().schema()->table("test", "t");
      Coordinator& coordinator = scene.node.coordinator(ShardId{0});
      CHECK_EQ(coordinator.scan_bytes(table), 0);
      for (int i = 0; i < 3; ++i) {
        (void)co_await scene.rows("INSERT INTO t (k, c) VALUES (1, " + std::to_string(i) + ")");
        REQUIRE((co_await scene.node.shards()[ShardId{0}].engine.flush(table.id)).has_value());
      }
      CHECK(coordinator.scan_bytes(table) >= 3 * (128u << 10));
      MemoryBudget little(64u << 10);
      CHECK((co_await scan(scene, little)).has_value());
    });
  }
}
