// A ring answers what a single node does: traces, scans at SERIAL, and DESCRIBE CLUSTER.
#include <doctest/doctest.h>

#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

// Returns the WHERE clause for its trace.
Task<std::string> run_traced(StatementScene& scene, std::string text) {
  std::string where;
  const auto run = [&](Node& node) -> Task<Status> {
    auto& processor = node.processor(ShardId{0});
    ClientState client;
    auto trace = processor.begin_trace(client);
    RequestContext context = scene.cluster.node(0).context();
    context.trace = trace.get();
    QueryOptions options;
    options.consistency = Consistency::all;
    CO_TRY_STATUS(co_await processor.query(text, options, client, context));
    where = " WHERE session_id = " + to_string(trace->session());
    processor.end_trace(std::move(trace));
    co_return Status{};
  };
  require_ok(co_await scene.cluster.ask(0, run));
  co_await scene.pass(seconds(1));
  co_return where;
}

size_t occurrences(const Result<QueryResult>& answer, const std::string& text) {
  require_ok(answer ? Status{} : fail(answer.error()));
  const Bytes& cells = std::get<RowsResult>(answer->body).cells;
  size_t count = 0;
  for (size_t at = cells.find(text); at != Bytes::npos; at = cells.find(text, at + 1)) ++count;
  return count;
}

}  // namespace

TEST_CASE("sim: every node returns a trace with the events of its replicas, also while another is down") {
  in_ring({.shards = 2}, [](StatementScene& scene) -> Task<void> {
    struct Traced {
      const char *statement, *event;
      size_t times;
    };
    co_await scene.run(0, "CREATE TABLE k.counts (k int PRIMARY KEY, n counter)");
    std::string where;
    for (const Traced traced : {Traced{"UPDATE k.t SET v = 1 WHERE k = 1", "Write received from", 2},
                                {"UPDATE k.t SET v = 2 WHERE k = 1 IF v = 1", "Paxos commit received from", 2},
                                {"UPDATE k.counts SET n = n + 1 WHERE k = 1", "Write received from", 2},
                                {"SELECT v FROM k.t WHERE k = 1", "from 1 memtable", 3}}) {
      where = co_await run_traced(scene, traced.statement);
      for (size_t machine = 0; machine < 3; ++machine) {
        const auto events = co_await scene.cluster.query(machine, "SELECT activity FROM system_traces.events" + where);
        CHECK_MESSAGE(occurrences(events, traced.event) == traced.times, std::string(traced.statement));
        CHECK_EQ((co_await scene.run(machine, "SELECT duration FROM system_traces.sessions" + where)).size(), 1);
      }
    }
    co_await scene.cluster.crash(2);
    co_await scene.expect(1, "SELECT count(*) FROM system_traces.sessions", {4});
    CHECK_EQ(occurrences(co_await scene.cluster.query(1, "SELECT activity FROM system_traces.events" + where),
                         "from 1 memtable"),
             2);
  });
}

TEST_CASE("sim: a scan at SERIAL returns each row once, however many have Paxos state") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    scene.be_patient(seconds(10));
    for (int k = 0; k < 1200; ++k)
      co_await scene.run(0, "INSERT INTO k.t (k, v) VALUES (" + std::to_string(k) + ", 1) IF NOT EXISTS");
    const Numbers all = co_await scene.run(0, "SELECT k FROM k.t");
    co_await scene.expect(1, "SELECT k FROM k.t", all, Consistency::serial);
    co_await scene.cluster.crash(2);
    co_await scene.expect(1, "SELECT k FROM k.t", all, Consistency::local_serial);
    co_await scene.cluster.crash(0);
    CHECK_FALSE(co_await scene.cluster.query(1, "SELECT k FROM k.t", Consistency::serial));
  });
}

TEST_CASE("sim: DESCRIBE CLUSTER names the replicas of every range of a ring") {
  in_ring({}, [](StatementScene& scene) -> Task<void> {
    const auto describe = [&](Node& node) -> Task<Status> {
      ClientState client;
      client.keyspace = "k";
      const RequestContext context = scene.cluster.node(0).context();
      const auto answer = co_await node.processor(ShardId{0}).query("DESCRIBE CLUSTER", {}, client, context);
      CHECK_EQ(occurrences(answer, "/" + scene.cluster.world(2).net.address() + ":"), 3 * 16);
      co_return Status{};
    };
    require_ok(co_await scene.cluster.ask(0, describe));
  });
}

}  // namespace ringlet::sim
