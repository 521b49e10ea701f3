// The site "north" tries every kind of statement, with every form of key and through every entrance, beside the site "south".
#include <doctest/doctest.h>

#include "core/catalog/logins/site_logins.h"
#include "core/cql/syntax/parser.h"
#include "core/features/fleet/intake/intake.h"
#include "core/features/fleet/intake/write_block.h"
#include "tests/cql/with_node.h"
#include "tests/sim/sim_calls.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

// $ stands for a restriction of the site, and @ for its name.
constexpr const char* kKeyed[] = {
    "SELECT * FROM t WHERE $ AND k = 1 AND c = 1",
    "SELECT JSON * FROM t WHERE $ AND k IN (1, 2)",
    "SELECT DISTINCT site, k, s FROM t WHERE $ AND k = 1",
    "SELECT * FROM t WHERE $ AND k IN (1, 2) ORDER BY c DESC",
    "SELECT max(v), count(*) FROM t WHERE $ AND k = 1",
    "SELECT v, count(*) FROM t WHERE $ AND k = 1 GROUP BY v ALLOW FILTERING",
    "SELECT * FROM single WHERE $",
    "INSERT INTO t (site, k, c, v) VALUES ('@', 1, 1, 'x')",
    "INSERT INTO single (site, v) VALUES ('@', 'x') USING TTL 100",
    R"(INSERT INTO t JSON '{"site": "@", "k": 1, "c": 1}')",
    "INSERT INTO t (site, k, c) VALUES ('@', 1, 1) IF NOT EXISTS",
    "UPDATE t SET v = 'x' WHERE site = '@' AND k = 1 AND c = 1 IF v = 'other'",
    "UPDATE t SET s = 'x' WHERE $ AND k = 1",
    "UPDATE t SET l = l - [1] WHERE $ AND k = 1 AND c = 1",
    "UPDATE counts SET n = n + 1 WHERE $",
    "DELETE FROM t WHERE site = '@' AND k = 1 AND c = 1 IF EXISTS",
    "DELETE v FROM t WHERE $ AND k = 1 AND c IN (1, 2)",
    "DELETE FROM t WHERE $ AND k = 1 AND c > 0",
    "DELETE FROM single WHERE $",
    "BEGIN BATCH DELETE FROM single WHERE site = 'north'; DELETE FROM t WHERE $ AND k = 1 APPLY BATCH",
    "BEGIN BATCH UPDATE single SET v = 'x' WHERE site = '@' IF v = 'other' APPLY BATCH",
};

constexpr const char* kForbidden[] = {
    "SELECT * FROM t",
    "SELECT count(*) FROM t",
    "SELECT DISTINCT site, k FROM t",
    "SELECT * FROM t WHERE site = 'north' ALLOW FILTERING",
    "SELECT * FROM single WHERE site > 'north' ALLOW FILTERING",
    "SELECT * FROM single WHERE token(site) >= token('north')",
    "SELECT * FROM t WHERE v = 'x'",
    "SELECT * FROM t_cdc_log",
    "SELECT * FROM second WHERE k = 'north' AND site = 'north'",
    "INSERT INTO second (k, site) VALUES ('north', 'north')",
    "DELETE FROM system_traces.sessions WHERE session_id = 11111111-2222-3333-4444-555555555555",
    "TRUNCATE t",
    "USE system_auth",
    "DESCRIBE KEYSPACES",
    "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
    "ALTER KEYSPACE test WITH durable_writes = false",
    "DROP KEYSPACE test",
    "CREATE TABLE own (site text PRIMARY KEY)",
    "ALTER TABLE t DROP l",
    "DROP TABLE t",
    "CREATE INDEX ON single (v)",
    "DROP INDEX IF EXISTS missing",
    "CREATE TYPE p (a int)",
    "ALTER TYPE p ADD b int",
    "DROP TYPE p",
    "CREATE MATERIALIZED VIEW m AS SELECT * FROM single WHERE v IS NOT NULL PRIMARY KEY (v, site)",
    "ALTER MATERIALIZED VIEW m WITH comment = ''",
    "DROP MATERIALIZED VIEW m",
    "CREATE FUNCTION f (a int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return a;'",
    "DROP FUNCTION f",
    "CREATE AGGREGATE a (int) SFUNC f STYPE int",
    "DROP AGGREGATE a",
    "CREATE TRIGGER g ON t USING 'G'",
    "DROP TRIGGER g ON t",
    "CREATE ROLE r",
    "ALTER ROLE 'site/north' WITH PASSWORD = 'x'",
    "DROP ROLE admin",
    "LIST ROLES",
    "GRANT SELECT ON t TO 'site/north'",
    "REVOKE SELECT ON t FROM admin",
    "LIST ALL PERMISSIONS",
    "GRANT admin TO 'site/north'",
    "REVOKE admin FROM 'site/north'",
    "ADD IDENTITY 'spiffe://a' TO ROLE admin",
    "DROP IDENTITY 'spiffe://a'",
};

constexpr const char* kOwnWrite = "INSERT INTO single (site, v) VALUES ('north', 'x')";

std::string filled(std::string text, const std::string& restriction, const std::string& name) {
  if (const size_t at = text.find('$'); at != text.npos) return text.replace(at, 1, restriction);
  return text.replace(text.find('@'), 1, name);
}

SiteRole site(const std::string& name) {
  return {name, {"test"}, site_secret_hash("secret of " + name), site_secret_hash("invitation")};
}

struct NeverEntered final : DirectWaiter {
  void written(const Status&) override {}
  void fetched(std::optional<BytesView>) override {}
  void timed_out(Error) override {}
};

struct Hub {
  NodeScene& scene;
  QueryProcessor& processor = scene.node.processor(ShardId{0});
  RequestContext context{scene.world.clock};
  ClientState north{};
  std::set<size_t> kinds{};  // of the statements that were tried

  Task<void> put(SiteRole role) {
    Catalog& catalog = scene.node.catalog();
    CatalogCommand command{catalog.schema()->version, {PutSite{std::make_shared<SiteRole>(std::move(role))}}};
    const auto done = co_await catalog.propose(std::move(command));
    MUST(done.has_value());
  }

  Task<ClientState> log_in(std::string name, std::string secret) {
    ClientState client = (co_await sim::log_in_to(scene.node, "site/" + name, secret)).value();
    client.keyspace = "test";
    co_return client;
  }

  Task<Result<QueryResult>> run(std::string text, QueryOptions options = {}) {
    co_return co_await processor.query(text, options, north, context);
  }

  Task<void> expect(std::string text, std::optional<Errc> error, QueryOptions options = {}) {
    check(text, co_await run(text, options), error);
  }

  static void check(const std::string& text, const Result<QueryResult>& done, std::optional<Errc> error) {
    std::string said = done ? "" : done.error().detail;
    CHECK_MESSAGE((error == (done ? std::nullopt : std::optional(done.error().code))), text, ": ", said);
    if (done) {
      if (const auto* rows = std::get_if<RowsResult>(&done->body)) said = rows->cells;
      for (const std::string& warning : done->warnings) said += warning;
    }
    CHECK_MESSAGE(!said.contains("south"), text);
  }

  // The administrator prepares the statement, so the site meets a plan that is cached already.
  Task<void> try_everywhere(std::string text, bool is_allowed) {
    const auto error = is_allowed ? std::nullopt : std::optional(Errc::unauthorized);
    co_await expect(text, error);
    const auto prepared = co_await processor.prepare(text, std::nullopt, scene.statements.client(), context);
    if (!prepared) co_return;  // the query has failed the test
    kinds.insert(cql::parse_statement(text)->statement.index());
    const Bytes id = std::get<PreparedResult>(prepared->body).id;
    const QueryOptions options;
    check(text, co_await processor.execute(id, options, north, context), error);
    static NeverEntered waiter;
    RowsResult rows;
    CHECK_MESSAGE((processor.execute_directly(id, options, north, waiter, rows) == QueryProcessor::Direct::declined),
                  text);
    if (!text.starts_with("INSERT") && !text.starts_with("UPDATE") && !text.starts_with("DELETE")) co_return;
    for (const bool by_id : {false, true}) {
      const BatchRequest batch{BatchRequest::Kind::unlogged, {{by_id ? id : text, by_id}}};
      check(text, co_await processor.batch(batch, north, context), error);
    }
  }

  Task<std::vector<Row>> rows_of_others() {
    std::vector<Row> all;
    for (const std::string table : {"t", "single", "counts", "second", "southern.t"})
      for (const Row& row : co_await scene.rows("SELECT * FROM " + table))
        if (row.front() != "'north'") all.push_back(row);
    co_return all;
  }
};

// Whatever the work does, the rows of others must stay as they were.
void with_hub(const std::function<Task<void>(Hub&)>& work) {
  const std::vector<std::string> setup = {
      ("CREATE TABLE t (site text, k int, c int, s text static, v text, l list<int>, PRIMARY KEY ((site, k), c)) WITH "
       "cdc = true"),
      "CREATE INDEX ON t (v)",
      "CREATE TABLE single (site text PRIMARY KEY, v text)",
      "CREATE TABLE counts (site text PRIMARY KEY, n counter)",
      "CREATE TABLE second (k text, site text, PRIMARY KEY ((k, site)))",
      "CREATE KEYSPACE southern WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
      "CREATE TABLE southern.t (site text PRIMARY KEY)",
      "INSERT INTO t (site, k, c, s, v, l) VALUES ('south', 1, 1, 'south', 'south', [1])",
      "INSERT INTO t (site, k, c, v) VALUES ('south', 1, 2, 'x')",
      "INSERT INTO single (site, v) VALUES ('south', 'south')",
      "UPDATE counts SET n = n + 1 WHERE site = 'south'",
      "CREATE ROLE admin WITH SUPERUSER = true AND LOGIN = true AND PASSWORD = 'secret'"};
  with_node({.shards = 2, .setup = setup}, [&work](NodeScene& scene) -> Task<void> {
    scene.statements.become("admin");
    Hub hub{scene};
    for (const char* name : {"north", "south"}) co_await hub.put(site(name));
    hub.north = co_await hub.log_in("north", "secret of north");
    const std::vector<Row> before = co_await hub.rows_of_others();
    co_await work(hub);
    const std::vector<Row> after = co_await hub.rows_of_others();
    CHECK((before == after));
  });
}

Task<void> try_statements(Hub& hub) {
  for (const char* text : kKeyed)
    for (const std::string name : {"north", "south", "nort", "north2", "North"})
      for (const std::string& restriction : {"site = '" + name + "'", "site IN ('north', '" + name + "')"})
        co_await hub.try_everywhere(filled(text, restriction, name), name == "north");
  for (const char* text : kForbidden) co_await hub.try_everywhere(text, false);
  CHECK_EQ(hub.kinds.size(), std::variant_size_v<cql::StatementVariant>);
}

Task<void> try_system_tables(Hub& hub) {
  const std::set<std::string> open = {"system.local", "system.peers", "system.peers_v2", "system_views.uplinks"};
  const SchemaRef all = with_system_keyspaces(hub.scene.node.catalog().schema());
  for (const auto& [keyspace, content] : all->keyspaces)
    for (const auto& [table, definition] : content->tables)
      if (is_system_keyspace(keyspace))
        co_await hub.try_everywhere("SELECT * FROM " + keyspace + ".\"" + table + "\"",
                                    keyspace.ends_with("_schema") || open.contains(keyspace + "." + table));
  const auto hidden = co_await hub.run("INSERT INTO southern.t (site) VALUES ('north')");
  CHECK(hidden.error().detail.contains("does not exist"));
}

Task<void> try_paging_states(Hub& hub) {
  const QueryOptions paged{.page_size = 1};
  const auto page = co_await hub.processor.query("SELECT * FROM t WHERE site = 'south' AND k = 1", paged,
                                                 hub.scene.statements.client(), hub.context);
  const Bytes state = std::get<RowsResult>(page->body).paging_state.value();
  for (const std::string selection : {"*", "max(v)", "DISTINCT site, k"})
    co_await hub.expect("SELECT " + selection + " FROM t WHERE site = 'north' AND k IN (1, 2)", Errc::protocol,
                        {.page_size = 1, .paging_state = state});
}

Task<void> try_column_block(Hub& hub) {
  serve_intake(hub.scene.node);
  const std::string text = "UPDATE test.single SET v = 'block' WHERE site = ?";
  const auto prepared = co_await hub.processor.prepare(text, std::nullopt, hub.north, hub.context);
  const BytesView id = std::get<PreparedResult>(prepared->body).id;
  const cassandra::Statement own{text, {"north"}}, foreign{text, {"south"}};
  UplinkBatch batches[] = {{{own}}, {{foreign}}, {{own, foreign}}};
  WriteBlockBuilder block;
  for (const UplinkBatch& batch : batches) CHECK(block.add(batch, std::vector(batch.statements.size(), id)));
  const auto response = co_await sim::call_node(hub.scene.node, hub.north, CallKind::blocks, block.finish(1));
  CHECK(decode_block_answers(response.value(), std::array{&batches[0], &batches[1], &batches[2]}));
  for (const UplinkBatch& batch : batches) CHECK_EQ(batch.answer.value().has_value(), &batch == &batches[0]);
}

}  // namespace

TEST_SUITE("site roles") {
  TEST_CASE("no statement of a site reads or changes another's rows, even if a superuser has the site's name") {
    with_hub([](Hub& hub) -> Task<void> {
      const Error refused = co_await hub.scene.error("GRANT SELECT ON t TO 'site/north'");
      CHECK(refused.detail.contains("exist"));
      (void)co_await hub.scene.rows("CREATE ROLE 'site/north' WITH SUPERUSER = true AND LOGIN = true");
      hub.north = co_await hub.log_in("north", "secret of north");
      co_await try_statements(hub);
      co_await try_system_tables(hub);
      co_await try_paging_states(hub);
      co_await try_column_block(hub);
    });
  }

  TEST_CASE("an invitation can only enrol, and a revoked site can do nothing") {
    with_hub([](Hub& hub) -> Task<void> {
      const ClientState enrolled = hub.north;
      co_await hub.try_everywhere(kOwnWrite, true);
      hub.north = co_await hub.log_in("north", "invitation");
      co_await hub.try_everywhere("SELECT * FROM system.local", false);
      for (size_t kind = 0; kind <= kCallKinds; ++kind) {
        const auto answer = co_await sim::call_node(hub.scene.node, hub.north, static_cast<CallKind>(kind), "");
        CHECK_EQ(answer.error().code == Errc::unauthorized, static_cast<CallKind>(kind) != CallKind::enrol);
      }
      co_await hub.expect(kOwnWrite, Errc::unauthorized);
      hub.north = enrolled;
      co_await hub.put({"north", {"test"}});
      CHECK_FALSE(hub.processor.is_current(enrolled.identity));
      co_await hub.try_everywhere(kOwnWrite, false);
      for (const char* secret : {"secret of north", "secret of south", "invitation", ""}) {
        const auto again = co_await sim::log_in_to(hub.scene.node, "site/north", secret);
        CHECK_FALSE(again.has_value());
      }
    });
  }

  TEST_CASE("a site's rows wait while they are too many or from the future, and those of others do not") {
    with_hub([](Hub& hub) -> Task<void> {
      constexpr int64_t kMinute = 60'000'000;
      const int64_t ahead = hub.scene.world.clock.wall().raw + 90 * kMinute;
      co_await hub.expect(kOwnWrite + (" USING TIMESTAMP " + std::to_string(ahead)), Errc::overloaded);
      co_await hub.expect(kOwnWrite, Errc::overloaded, {.timestamp = ahead});
      co_await hub.expect(kOwnWrite, {}, {.timestamp = ahead - 40 * kMinute});
      for (const ShardId shard : {ShardId{0}, ShardId{1}})  // the site's clock does not move the hub's timestamps
        CHECK_LT(hub.scene.node.shards()[shard].stamps.newest_ahead().raw, ahead - 80 * kMinute);

      SiteRole limited = site("north");
      limited.bytes_per_day = 1'000'000;
      co_await hub.put(limited);
      const std::string write =
          "UPDATE t SET s = '" + std::string(1000, 'x') + "' WHERE site = 'north' AND k IN (1, 2, 3, 4)";
      size_t accepted = 0;
      while (accepted < 1000 && co_await hub.run(write)) ++accepted;
      CHECK((accepted > 200 && accepted <= 250));
      hub.north = co_await hub.log_in("south", "secret of south");
      co_await hub.expect("UPDATE single SET v = 'south' WHERE site = 'south'", {});
      hub.north = co_await hub.log_in("north", "secret of north");
      co_await hub.expect(write, Errc::overloaded);
      CHECK(hub.scene.node.logins().sites().take_traffic().at(0).was_held_back);
      co_await hub.scene.pass(seconds(1500));
      co_await hub.expect(write, {});
    });
  }
}
