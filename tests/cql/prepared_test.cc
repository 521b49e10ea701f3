// Prepared statements as clients meet them: within their bounds whatever is prepared, and right after the table has changed.
#include <doctest/doctest.h>
#include <malloc.h>

#include "core/node/memory_plan.h"
#include "core/query/prepared.h"
#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

const std::vector<std::string> kTable = {"CREATE TABLE t (k int, c int, v text, m map<int, int>, PRIMARY KEY (k, c))"};

// What the process has allocated. Where the allocator keeps no such count (sanitizers), it is 0.
size_t allocated_bytes() {
  const auto info = mallinfo2();
  return info.uordblks + info.hblkhd;
}

std::string repeated(const std::string& first, const std::string& more, size_t times) {
  std::string text = first;
  for (size_t i = 1; i < times; ++i) text += more;
  return text;
}

// Each kind of statement, made different from others of its kind by a number.
const std::vector<std::function<std::string(int)>> kKinds = {
    [](int i) {
      return "SELECT * FROM test.t WHERE k IN (" + repeated("?", ", ?", 2000) + ") AND c = " + std::to_string(i);
    },
    [](int i) { return "INSERT INTO test.t (k, c, v) VALUES (" + std::to_string(i) + ", 1, 'a reading')"; },
    [](int i) {
      return "INSERT INTO test.t (k, c, v) VALUES (" + std::to_string(i) + ", 1, '" + std::string(20'000, 'x') + "')";
    },
    [](int i) { return "SELECT " + repeated("v", ", v", 500) + " FROM test.t WHERE k = " + std::to_string(i); },
    [](int i) {
      return "UPDATE test.t SET m = {" + repeated("1: 2", ", 1: 2", 1000) +
             "} WHERE k = 1 AND c = " + std::to_string(i);
    },
    [](int i) {
      return "BEGIN BATCH " + repeated("", "INSERT INTO test.t (k, c, v) VALUES (?, ?, ?); ", 100) +
             "DELETE FROM test.t WHERE k = " + std::to_string(i) + " APPLY BATCH";
    },
};

Task<Result<PreparedResult>> prepare(NodeScene& scene, std::string text, ShardId shard = ShardId{0}) {
  const RequestContext context{scene.world.clock};
  ClientState client;
  CO_TRY(QueryResult result, co_await scene.node.processor(shard).prepare(text, std::nullopt, client, context));
  co_return std::get<PreparedResult>(std::move(result.body));
}

Task<Result<QueryResult>> execute(NodeScene& scene, BytesView id, ShardId shard = ShardId{0}) {
  const RequestContext context{scene.world.clock};
  ClientState client;
  const QueryOptions options;
  Executor& home = *Executor::current();
  co_await scene.node.shards()[shard].executor.hop();
  auto result = co_await scene.node.processor(shard).execute(id, options, client, context);
  co_await home.hop();
  co_return result;
}

}  // namespace

TEST_SUITE("prepared") {
  TEST_CASE("whatever is prepared, statements stay within their part of the memory") {
    with_node({.memory_bytes = 64u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      const MemoryPlan& plan = scene.node.memory_plan();
      const size_t bound = plan.plan_bytes + plan.prepared_text_bytes;
      for (const auto& kind : kKinds) {
        const size_t before = allocated_bytes();
        size_t text_bytes = 0;
        for (int i = 0; i < 4000 && text_bytes < (4u << 20) && i < 40'000'000 / static_cast<int>(kind(i).size() * 100);
             ++i) {
          const std::string text = kind(i);
          text_bytes += text.size();
          REQUIRE((co_await prepare(scene, text)).has_value());
        }
        CAPTURE(kind(0).substr(0, 60));
        CHECK_LE(allocated_bytes(), before + bound);
      }
    });
  }

  TEST_CASE("a batch of a thousand different texts finds room for its plans where memory is little") {
    with_node({.memory_bytes = 64u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      std::vector<std::string> texts;
      for (int i = 0; i < 1000; ++i) texts.push_back("INSERT INTO test.t (k, c) VALUES (1, " + std::to_string(i) + ")");
      BatchRequest batch;
      for (const std::string& text : texts) batch.statements.push_back({text, false, {}});
      MemoryBudget budget(5u << 20);  // of each of two shards
      RequestContext context{scene.world.clock};
      context.memory = &budget;
      ClientState client;
      const auto done = co_await scene.node.processor(ShardId{0}).batch(batch, client, context);
      CHECK_MESSAGE(done.has_value(), done.error().detail);
      CHECK_FALSE(budget.short_of(budget.bytes()));  // all of it came back
    });
  }

  TEST_CASE("a statement that was forgotten is unprepared, and one in use is not forgotten") {
    with_node({.memory_bytes = 64u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      const Bytes used = (co_await prepare(scene, "SELECT v FROM test.t WHERE k = 1")).value().id;
      const Bytes unused = (co_await prepare(scene, "SELECT v FROM test.t WHERE k = 2")).value().id;
      for (int i = 0; i < 100; ++i) {
        REQUIRE((co_await prepare(scene, kKinds[2](i))).has_value());
        REQUIRE((co_await execute(scene, used)).has_value());
      }
      const auto refused = co_await execute(scene, unused);
      REQUIRE_FALSE(refused);
      CHECK_EQ(refused.error().code, Errc::unprepared);
      CHECK_EQ((co_await prepare(scene, "SELECT v FROM test.t WHERE k = 2")).value().id, unused);
      CHECK((co_await execute(scene, unused)).has_value());
    });
  }

  TEST_CASE("a statement whose text is larger than all of that memory is refused") {
    with_node({.memory_bytes = 64u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      const auto refused =
          co_await prepare(scene, "INSERT INTO test.t (k, c, v) VALUES (1, 1, '" + std::string(1u << 20, 'x') + "')");
      REQUIRE_FALSE(refused);
      CHECK_EQ(refused.error().code, Errc::invalid);
      CHECK(refused.error().detail.contains(" bytes is larger than allowed maximum of "));
    });
  }

  TEST_CASE("a statement that was prepared again after its table changed runs on every shard") {
    with_node({.shards = 2, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      const std::string text = "INSERT INTO test.t (k, c) VALUES (1, 1)";
      const Bytes id = (co_await prepare(scene, text)).value().id;
      REQUIRE((co_await execute(scene, id, ShardId{1})).has_value());
      (void)co_await scene.rows("ALTER TABLE t ADD more int");
      CHECK_EQ((co_await execute(scene, id, ShardId{1})).error().code, Errc::unprepared);
      REQUIRE((co_await prepare(scene, text)).has_value());
      CHECK((co_await execute(scene, id, ShardId{1})).has_value());
    });
  }

  TEST_CASE(
      "who prepared before the table changed hears of the new columns from shards that did not know the statement") {
    with_node({.shards = 2, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      const std::string text = "SELECT * FROM test.t WHERE k = 1";
      const Bytes id = (co_await prepare(scene, text)).value().id;
      (void)co_await scene.rows("ALTER TABLE t ADD more int");
      CHECK_EQ((co_await execute(scene, id)).error().code, Errc::unprepared);
      for (const bool prepared_again : {false, true}) {
        if (prepared_again) REQUIRE((co_await prepare(scene, text)).has_value());
        const auto result = co_await execute(scene, id, ShardId{1});
        REQUIRE(result.has_value());
        CHECK(std::get<RowsResult>(result->body).metadata_renewed);
      }
      // As it was at first, which is not what the client knows that prepared in between.
      (void)co_await scene.rows("ALTER TABLE t DROP more");
      REQUIRE((co_await prepare(scene, text)).has_value());
      CHECK(std::get<RowsResult>((co_await execute(scene, id)).value().body).metadata_renewed);
    });
  }

  TEST_CASE("names without a keyspace mean the one that the statement was prepared in, whoever executes it") {
    const std::vector<std::string> setup = {
        "CREATE TABLE t (k int PRIMARY KEY)", "INSERT INTO t (k) VALUES (1)",
        "CREATE KEYSPACE other WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
        "CREATE TABLE other.t (k int PRIMARY KEY)", "INSERT INTO other.t (k) VALUES (1)"};
    with_node({.setup = setup}, [](NodeScene& scene) -> Task<void> {
      const RequestContext context{scene.world.clock};
      const QueryOptions options;
      QueryProcessor& processor = scene.node.processor(ShardId{0});
      ClientState client;
      client.keyspace = "test";
      for (const char* text : {"TRUNCATE t", "DROP TABLE t"}) {
        const auto prepared = co_await processor.prepare(text, std::nullopt, client, context);
        REQUIRE(prepared.has_value());
        ClientState another;
        another.keyspace = "other";
        const Bytes id = std::get<PreparedResult>(prepared->body).id;
        REQUIRE((co_await processor.execute(id, options, another, context)).has_value());
        CHECK_EQ((co_await scene.rows("SELECT * FROM other.t")).size(), 1);
      }
      CHECK((co_await scene.error("SELECT * FROM test.t")).detail.contains("does not exist"));
    });
  }

  TEST_CASE("values find their markers by name, tens of thousands too") {
    with_node({.setup = kTable}, [](NodeScene& scene) -> Task<void> {
      constexpr int kValues = 40'000;
      std::vector<std::string> names;
      std::vector<Bytes> values;
      std::string text = "INSERT INTO test.t (k, c, m) VALUES (1, 1, {";
      for (int i = 0; i < kValues; ++i) {
        names.push_back("value_" + std::to_string(i));
        ByteWriter(values.emplace_back()).big<int32_t>(-i);
        text += (i > 0 ? ", " : "") + std::to_string(i) + ": :" + names.back();
      }
      QueryOptions options;
      for (int i = kValues; i-- > 0;) {
        options.names.push_back(names[static_cast<size_t>(i)]);
        options.values.push_back({BoundValue::Kind::bytes, values[static_cast<size_t>(i)]});
      }
      const RequestContext context{scene.world.clock};
      ClientState client;
      REQUIRE((co_await scene.node.processor(ShardId{0}).query(text + "})", options, client, context)).has_value());
      const auto rows = co_await scene.rows("SELECT m[0], m[39999] FROM t WHERE k = 1");
      CHECK_EQ(rows, std::vector<Row>{{"0", "-39999"}});
    });
  }
}
