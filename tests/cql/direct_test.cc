// The short way of prepared statements: it answers what the long way answers, or declines.
#include <doctest/doctest.h>

#include <functional>

#include "core/features/features.h"
#include "core/node/node_options.h"
#include "tests/cql/statement_node.h"
#include "tests/sim/sim_world.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

using Work = std::function<Task<void>(sim::SimWorld&, Node&, StatementNode&)>;

Task<void> on_node(sim::SimWorld& world, const Work& work) {
  NodeOptions options;
  options.memory_bytes = 128u << 20;
  options.info.tombstones = {.warn = 2, .fail = 3};
  auto node = co_await start_node(world.env, std::move(options));
  REQUIRE(node.has_value());
  StatementNode statements(**node);
  co_await work(world, **node, statements);
  const Instant deadline = world.clock.now() + seconds(60);
  CHECK((co_await (*node)->stop(deadline)).has_value());
}

void with_node(const Work& work) {
  const sim::Scenario scenario = [&](sim::SimWorld& world) { return on_node(world, work); };
  for (const size_t shards : {1, 3}) sim::run_sim(1, sim::WorldOptions{.shards = shards}, scenario);
}

Task<void> run_all(StatementNode& statements, std::vector<const char*> texts) {
  for (const char* text : texts) {
    const auto done = co_await statements.run(text, {}, std::nullopt);
    REQUIRE_MESSAGE(done.has_value(), std::string(text) << ": " << done.error().detail);
  }
}

class Told final : public DirectWaiter {
 public:
  void written(const Status& status) override {
    outcome = status;
    told.notify_all();
  }
  void fetched(std::optional<BytesView> found) override {
    row = found;
    told.notify_all();
  }
  std::optional<Bytes> row;
  std::optional<Status> outcome;
  Event told;
};

Bytes int_bytes(int32_t value) {
  Bytes bytes;
  ByteWriter(bytes).big<int32_t>(value);
  return bytes;
}

struct Prepared {
  Prepared(sim::SimWorld& w, Node& node) : world(w), processor(node.processor(ShardId{0})), context{w.clock} {
    client.keyspace = "test";
  }
  Task<Bytes> prepare(std::string text) {
    const auto result = co_await processor.prepare(text, std::nullopt, client, context);
    REQUIRE_MESSAGE(result.has_value(), text << ": " << result.error().detail);
    co_return std::get<PreparedResult>(result->body).id;
  }
  Task<QueryProcessor::Direct> read(BytesView id, const QueryOptions& options) {
    messages.clear();
    processor.expect(id, {});  // hints change no result, whether they are valid or not
    processor.expect(id, options.values);
    auto how = processor.execute_directly(id, options, client, told, rows);
    if (how == QueryProcessor::Direct::fetching) {
      co_await told.told.wait();
    } else if (how != QueryProcessor::Direct::blocked) {
      co_return how;
    }
    if (how == QueryProcessor::Direct::blocked || !told.row || !processor.finish_read(told, *told.row, client, rows)) {
      ++continued;
      const auto result = co_await processor.continue_read(told, client, context);
      if (result) rows = std::get<RowsResult>(result->body);
      messages = result ? result->warnings : std::vector{result.error().detail};
    }
    co_return QueryProcessor::Direct::rows;
  }
  static QueryOptions bound(const std::vector<Bytes>& values) {
    QueryOptions options;
    for (const Bytes& value : values) options.values.push_back({BoundValue::Kind::bytes, value});
    return options;
  }

  sim::SimWorld& world;
  QueryProcessor& processor;
  ClientState client;
  RequestContext context;
  Told told;
  RowsResult rows;
  std::vector<std::string> messages;  // the last read's warnings, or its error
  int continued = 0;
};

Task<void> compare_reads(sim::SimWorld& world, Node& node, StatementNode& statements) {
  co_await run_all(
      statements,
      {"CREATE KEYSPACE test WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "USE test",
       "CREATE TABLE t (k int, c decimal, s int static, v text, m map<int, int>, n int, PRIMARY KEY (k, c))",
       "INSERT INTO t (k, c, s, v, m, n) VALUES (1, 1.5, 10, 'a', {1: 2}, 7)",
       "INSERT INTO t (k, c, v) VALUES (1, 1.50, 'b')", "INSERT INTO t (k, c) VALUES (1, 2)",
       "INSERT INTO t (k, s) VALUES (2, 20)", "INSERT INTO t (k, c, v) VALUES (3, 1, 'gone')",
       "DELETE FROM t WHERE k = 3", "INSERT INTO t (k, c, v, n) VALUES (4, 1, 'part', 1)",
       "DELETE n FROM t WHERE k = 4 AND c = 1", "INSERT INTO t (k, c, v) VALUES (5, 1, 'short') USING TTL 1000",
       "INSERT INTO t (k, c, v) VALUES (6, 1, 'x')", "DELETE FROM t WHERE k = 6 AND c > 0",
       "UPDATE t SET v = 'only a cell' WHERE k = 7 AND c = 1"});
  Prepared with(world, node);
  const char* const kTexts[] = {"SELECT * FROM t WHERE k = ? AND c = ?", "SELECT v, s FROM t WHERE k = ? AND c = ?",
                                "SELECT s, n FROM t WHERE k = ? AND c = ?", "SELECT c, m FROM t WHERE c = ? AND k = ?"};
  std::vector<Bytes> clustering;
  for (const BytesView bytes : {BytesView("\0\0\0\1\x0F", 5), BytesView("\0\0\0\2\0\x96", 6),
                                BytesView("\0\0\0\0\1", 5), BytesView("\0\0\0\0\2", 5), BytesView("\0\0\0\0\x63", 5)})
    clustering.emplace_back(bytes);
  int direct = 0;
  for (const bool flushed : {false, true}) {
    if (flushed) {
      const auto tables = node.shards()[ShardId{0}].engine.table_counts();
      for (const auto& [id, counts] : tables) {
        auto flush = [&](Shard& shard) { return shard.engine.flush(id); };
        CHECK((co_await node.shards().run_on_all(flush)).has_value());
      }
    }
    for (const std::string text : kTexts) {
      const Bytes id = co_await with.prepare(text);
      const bool key_last = text.contains("WHERE c");
      for (int32_t k = 0; k < 8; ++k)
        for (const Bytes& c : clustering) {
          const std::vector<Bytes> values = key_last ? std::vector{c, int_bytes(k)} : std::vector{int_bytes(k), c};
          const QueryOptions options = Prepared::bound(values);
          const auto expected = co_await with.processor.execute(id, options, with.client, with.context);
          if (!expected) FAIL_CHECK(expected.error().detail);
          if (!expected) continue;
          const auto how = co_await with.read(id, options);
          if (how == QueryProcessor::Direct::declined) continue;
          ++direct;
          const auto& rows = std::get<RowsResult>(expected->body);
          CAPTURE(text);
          CAPTURE(k);
          CHECK_EQ(to_hex(with.rows.cells), to_hex(rows.cells));
          CHECK_EQ(with.rows.row_count, rows.row_count);
          CHECK_EQ(with.rows.metadata->id, rows.metadata->id);
          CHECK_FALSE(with.rows.paging_state.has_value());
        }
    }
  }
  CHECK_GT(direct, 100);
}

// Each table has one block in one file, which no read has brought into the cache.
Task<void> read_uncached_rows(sim::SimWorld& world, Node& node, StatementNode& statements) {
  co_await run_all(statements,
                   {"CREATE KEYSPACE test WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"});
  Prepared with(world, node);
  for (int32_t k = 0; k < 8; ++k) {
    const std::string table = "t" + std::to_string(k);
    const std::string create =
        "CREATE TABLE test." + table + " (k int, c int, s int static, v int, PRIMARY KEY (k, c))";
    const std::string insert =
        "INSERT INTO test." + table + " (k, c, s, v) VALUES (" + std::to_string(k) + ", 1, 2, 3)";
    REQUIRE((co_await statements.run(create, {}, std::nullopt)).has_value());
    REQUIRE((co_await statements.run(insert, {}, std::nullopt)).has_value());
    const TableId table_id = node.catalog().schema()->table("test", table)->id;
    auto flush = [&](Shard& shard) { return shard.engine.flush(table_id); };
    REQUIRE((co_await node.shards().run_on_all(flush)).has_value());

    const Bytes id = co_await with.prepare("SELECT k, c, s, v FROM " + table + " WHERE k = ? AND c = ?");
    const std::vector<Bytes> values{int_bytes(k), int_bytes(1)};
    const QueryOptions options = Prepared::bound(values);
    const uint64_t reads_before = node.shards()[ShardId{0}].engine.counts().reads;
    REQUIRE(co_await with.read(id, options) == QueryProcessor::Direct::rows);
    CHECK_LE(node.shards()[ShardId{0}].engine.counts().reads - reads_before, 1);
    const auto expected = co_await with.processor.execute(id, options, with.client, with.context);
    CHECK_EQ(with.rows.row_count, 1);
    CHECK_EQ(to_hex(with.rows.cells), to_hex(std::get<RowsResult>(expected->body).cells));
  }
  CHECK_GT(with.continued, 0);  // the simulated page cache serves the others
}

Task<void> read_unusual_rows(sim::SimWorld& world, Node& node, StatementNode& statements) {
  const std::string medium = "INSERT INTO t (k, c, v) VALUES (0, 1.5, '" + std::string(70'000, 'v') + "')";
  const std::string large = "INSERT INTO t (k, c, v) VALUES (1, 1.5, '" + std::string(900'000, 'v') + "')";
  co_await run_all(statements,
                   {"CREATE KEYSPACE test WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
                    "USE test", "CREATE TABLE t (k int, c decimal, v text, x int, y int, z int, PRIMARY KEY (k, c))",
                    medium.c_str(), large.c_str(), "INSERT INTO t (k, c, v) VALUES (2, 1.500, 'other bytes')",
                    "INSERT INTO t (k, c, x, y, z) VALUES (3, 1.5, null, null, null)",
                    "INSERT INTO t (k, c, v, x, y, z) VALUES (4, 1.5, null, null, null, null)"});
  Prepared with(world, node);
  const Bytes id = co_await with.prepare("SELECT * FROM t WHERE k = ? AND c = ?");
  const TableId table_id = node.catalog().schema()->table("test", "t")->id;
  auto flush = [&](Shard& shard) { return shard.engine.flush(table_id); };
  for (int32_t step = 0; step < 10; ++step) {
    CAPTURE(step);
    if (step == 5) REQUIRE((co_await node.shards().run_on_all(flush)).has_value());
    const std::vector<Bytes> values{int_bytes(step % 5), Bytes("\0\0\0\1\x0F", 5)};
    const QueryOptions options = Prepared::bound(values);
    const uint64_t reads_before = node.shards()[ShardId{0}].engine.counts().reads;
    CHECK(co_await with.read(id, options) == QueryProcessor::Direct::rows);
    CHECK_LE(node.shards()[ShardId{0}].engine.counts().reads - reads_before, 1);
    const auto expected = co_await with.processor.execute(id, options, with.client, with.context);
    CHECK_EQ(expected.has_value(), step % 5 != 4);
    CHECK_EQ(with.messages.size(), step % 5 < 3 ? 0 : 1);
    CHECK(with.messages == (expected ? expected->warnings : std::vector{expected.error().detail}));
    if (expected) CHECK((with.rows.cells == std::get<RowsResult>(expected->body).cells));
  }
}

Task<void> write_directly(sim::SimWorld& world, Node& node, StatementNode& statements) {
  co_await run_all(
      statements,
      {"CREATE KEYSPACE test WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "USE test",
       "CREATE KEYSPACE fast WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1} AND "
       "durable_writes = false",
       "CREATE TABLE t (k int PRIMARY KEY, v int)", "CREATE TABLE fast.t (k int PRIMARY KEY, v int)",
       "CREATE TABLE gone (k int PRIMARY KEY, v int)"});
  Prepared with(world, node);
  const auto write = [&with](Bytes id, int32_t k, int32_t v) -> Task<std::optional<Status>> {
    const std::vector<Bytes> values{int_bytes(k), int_bytes(v)};
    const QueryOptions options = Prepared::bound(values);
    with.told.outcome.reset();
    if (with.processor.execute_directly(id, options, with.client, with.told, with.rows) !=
        QueryProcessor::Direct::entered)
      co_return std::nullopt;
    while (!with.told.outcome) co_await with.told.told.wait();
    co_return with.told.outcome;
  };
  for (const std::string table : {"t", "fast.t"}) {
    const Bytes id = co_await with.prepare("INSERT INTO " + table + " (k, v) VALUES (?, ?)");
    for (int32_t k = 0; k < 100; ++k) {
      const auto told = co_await write(id, k, k * 2);
      REQUIRE(told.has_value());
      CHECK(told->has_value());
    }
    const auto sum = co_await statements.run("SELECT count(*), sum(v) FROM " + table, {}, std::nullopt);
    REQUIRE(sum.has_value());
    CHECK_EQ(sum->rows.front(), Row{"100", "9900"});
  }
  const Bytes id = co_await with.prepare("INSERT INTO gone (k, v) VALUES (?, ?)");
  co_await run_all(statements, {"DROP TABLE gone"});
  CHECK_FALSE((co_await write(id, 1, 1)).has_value());

  world.disk.plan({.kind = sim::FaultKind::stall, .op = sim::DiskOp::sync, .for_good = true});
  const Bytes slow = co_await with.prepare("INSERT INTO t (k, v) VALUES (?, ?)");
  for (uint32_t k = 0; k < RequestCounts::kTimedOneInDirect && world.log.warnings_of("query").empty(); ++k)
    co_await write(slow, 1, 1);
  const auto told = world.log.warnings_of("query");
  REQUIRE_FALSE(told.empty());
  CHECK(told.front().contains("INSERT INTO t "));
}

Task<void> write_both_ways(sim::SimWorld& world, Node& node, StatementNode& statements) {
  co_await run_all(statements,
                   {"CREATE KEYSPACE test WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
                    "CREATE TABLE test.t (k int PRIMARY KEY)"});
  Prepared with(world, node);
  const Bytes insert = co_await with.prepare("INSERT INTO t (k) VALUES (?)"),
              remove = co_await with.prepare("DELETE FROM t WHERE k = ?");
  for (int32_t k = 0; k < 20; ++k) {
    const std::vector<Bytes> values{int_bytes(k)};
    const QueryOptions options = Prepared::bound(values);
    with.told.outcome.reset();
    REQUIRE(with.processor.execute_directly(insert, options, with.client, with.told, with.rows) ==
            QueryProcessor::Direct::entered);
    CHECK((co_await with.processor.execute(remove, options, with.client, with.context)).has_value());
    while (!with.told.outcome) co_await with.told.told.wait();
  }
  const auto left = co_await statements.run("SELECT count(*) FROM test.t", {}, std::nullopt);
  CHECK_EQ(left->rows.front(), Row{"0"});
}

}  // namespace

TEST_SUITE("direct") {
  TEST_CASE("a write with large values in its text goes the long way, which counts their copies") {
    with_node([](sim::SimWorld& world, Node& node, StatementNode& statements) -> Task<void> {
      co_await run_all(statements, {"CREATE KEYSPACE test WITH replication = {'class': 'SimpleStrategy'}",
                                    "CREATE TABLE test.t (k int PRIMARY KEY, v text)"});
      Prepared with(world, node);
      const Bytes id = co_await with.prepare("INSERT INTO t (k, v) VALUES (1, '" + std::string(50'000, 'v') + "')");
      const auto how = with.processor.execute_directly(id, QueryOptions{}, with.client, with.told, with.rows);
      CHECK(how == QueryProcessor::Direct::declined);
      if (how == QueryProcessor::Direct::entered) co_await with.told.told.wait();
    });
  }

  TEST_CASE("a write the long way overtakes none that was sent before it the short way") { with_node(write_both_ways); }
  TEST_CASE("a read of one row that has to wait for the disk continues, and does not start again") {
    with_node(read_uncached_rows);
  }
  TEST_CASE("a large row, a tombstone warning and a tombstone failure take one read, and give what execute() gives") {
    with_node(read_unusual_rows);
  }
  TEST_CASE("reading one row the short way gives what the long way gives, from memtables and from sstables") {
    with_node(compare_reads);
  }
  TEST_CASE(
      "a write the short way is there once its waiter is told, in the log where it was slow, and declined where its "
      "table is gone") {
    with_node(write_directly);
  }
}
