// Every kind of statement asked by a role that lacks each of the permissions it needs, and by one that has them.
#include <doctest/doctest.h>

#include "core/base/must.h"
#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

constexpr const char* kAdmin = "CREATE ROLE admin WITH SUPERUSER = true AND LOGIN = true AND PASSWORD = 'secret'";

struct Need {
  const char *permission, *resource;  // as GRANT has them
  const char* refusal;                // of who has all before it in the list
};
struct Rule {
  const char* statement;
  std::vector<Need> needs;
};

constexpr const char* kRefused = "User ann does not have sufficient privileges to perform the requested operation";

const std::vector<Rule> kRules = {
    {"SELECT * FROM t",
     {{"SELECT", "test.t", "User ann has no SELECT permission on <table test.t> or any of its parents"}}},
    {"SELECT count(*) FROM t GROUP BY v HAVING median(k) > 0 ORDER BY max(k) ALLOW FILTERING",
     {{"SELECT", "test.t", "no SELECT permission on <table test.t>"}}},
    {"SELECT count(*), max(v), token(k), ttl(v) FROM t",
     {{"SELECT", "KEYSPACE test", "no SELECT permission on <table test.t>"}}},
    {"INSERT INTO t (k, v) VALUES (1, 1)", {{"MODIFY", "test.t", "no MODIFY permission on <table test.t>"}}},
    {"INSERT INTO t JSON '{\"k\": 1}'", {{"MODIFY", "test.t", "no MODIFY permission on <table test.t>"}}},
    {"UPDATE t SET v = 2 WHERE k = 1",
     {{"MODIFY", "ALL TABLES IN KEYSPACE test", "no MODIFY permission on <table test.t>"}}},
    {"DELETE FROM t WHERE k = 1", {{"MODIFY", "ALL KEYSPACES", "no MODIFY permission on <table test.t>"}}},
    {"UPDATE c SET n = n + 1 WHERE k = 1", {{"MODIFY", "test.c", "no MODIFY permission on <table test.c>"}}},
    {"INSERT INTO t (k, v) VALUES (1, 1) IF NOT EXISTS",
     {{"MODIFY", "test.t", "no MODIFY permission on <table test.t>"},
      {"SELECT", "test.t", "no SELECT permission on <table test.t>"}}},
    {"BEGIN BATCH INSERT INTO t (k, v) VALUES (1, 1); INSERT INTO u (k, v) VALUES (1, 1); APPLY BATCH",
     {{"MODIFY", "test.t", "no MODIFY permission on <table test.t>"},
      {"MODIFY", "test.u", "no MODIFY permission on <table test.u>"}}},
    {"TRUNCATE t", {{"MODIFY", "test.t", "no MODIFY permission on <table test.t>"}}},
    {"USE test", {}},
    {"DESCRIBE KEYSPACE test", {}},
    {"SELECT * FROM system.local", {}},
    {"SELECT * FROM system.peers_v2", {}},
    {"SELECT * FROM system_schema.tables", {}},
    {"SELECT * FROM system_virtual_schema.tables", {}},
    {"SELECT * FROM system_traces.sessions", {}},
    {"SELECT * FROM system_views.clients",
     {{"SELECT", "system_views.clients", "no SELECT permission on <table system_views.clients>"}}},
    {"SELECT * FROM system_auth.roles",
     {{"SELECT", "system_auth.roles", "no SELECT permission on <table system_auth.roles>"}}},
    {"CREATE KEYSPACE IF NOT EXISTS test WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
     {{"CREATE", "ALL KEYSPACES", "no CREATE permission on <all keyspaces>"}}},
    {"ALTER KEYSPACE test WITH durable_writes = true",
     {{"ALTER", "KEYSPACE test", "no ALTER permission on <keyspace test>"}}},
    {"CREATE TABLE IF NOT EXISTS t (k int PRIMARY KEY)",
     {{"CREATE", "ALL TABLES IN KEYSPACE test", "no CREATE permission on <all tables in test>"}}},
    {"CREATE TYPE IF NOT EXISTS pair (a int)",
     {{"CREATE", "KEYSPACE test", "no CREATE permission on <all tables in test>"}}},
    {"ALTER TABLE t WITH comment = 'x'", {{"ALTER", "test.t", "no ALTER permission on <table test.t>"}}},
    {"ALTER TYPE pair RENAME a TO a", {{"ALTER", "KEYSPACE test", "no ALTER permission on <all tables in test>"}}},
    {"DROP TYPE IF EXISTS nope", {{"DROP", "KEYSPACE test", "no DROP permission on <all tables in test>"}}},
    {"DROP TABLE IF EXISTS nope", {{"DROP", "KEYSPACE test", "no DROP permission on <table test.nope>"}}},
    {"DROP KEYSPACE IF EXISTS nope", {{"DROP", "ALL KEYSPACES", "no DROP permission on <keyspace nope>"}}},
    {"CREATE INDEX ON t (v)", {{"ALTER", "test.t", "no ALTER permission on <table test.t>"}}},
    {"CREATE FUNCTION f (a int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return a;'",
     {{"CREATE", "ALL FUNCTIONS IN KEYSPACE test", "no CREATE permission on <all functions in test>"}}},
    {"GRANT SELECT ON t TO bob",
     {{"AUTHORIZE", "test.t", "no AUTHORIZE permission on <table test.t>"},
      {"SELECT", "test.t", "no SELECT permission on <table test.t>"}}},
    {"REVOKE SELECT ON KEYSPACE test FROM bob",
     {{"AUTHORIZE", "KEYSPACE test", "no AUTHORIZE permission on <keyspace test>"},
      {"SELECT", "KEYSPACE test", "no SELECT permission on <keyspace test>"}}},
    {"CREATE ROLE IF NOT EXISTS bob", {{"CREATE", "ALL ROLES", kRefused}}},
    {"CREATE USER IF NOT EXISTS bob", {{"CREATE", "ALL ROLES", kRefused}}},
    {"ALTER ROLE bob WITH LOGIN = true", {{"ALTER", "ROLE bob", kRefused}}},
    {"DROP ROLE IF EXISTS nope", {{"DROP", "ALL ROLES", kRefused}}},
    {"GRANT team TO bob", {{"AUTHORIZE", "ROLE team", kRefused}}},
    {"REVOKE team FROM bob", {{"AUTHORIZE", "ROLE team", kRefused}}},
    {"ADD IDENTITY IF NOT EXISTS 'spiffe://ring/bob' TO ROLE bob",
     {{"CREATE", "ALL ROLES", kRefused}, {"ALTER", "ROLE bob", kRefused}}},
    {"DROP IDENTITY IF EXISTS 'spiffe://ring/bob'", {{"DROP", "ROLE bob", kRefused}}},
    {"LIST ROLES", {}},
    {"LIST ROLES OF ann", {}},
    {"LIST ROLES OF bob", {{"DESCRIBE", "ALL ROLES", "You are not authorized to view roles granted to bob "}}},
    {"LIST ALL PERMISSIONS OF ann", {}},
    {"LIST ALL PERMISSIONS OF bob", {{"DESCRIBE", "ROLE bob", "You are not authorized to view bob's permissions"}}},
    {"LIST ALL PERMISSIONS", {{"DESCRIBE", "ALL ROLES", "You are not authorized to view everyone's permissions"}}},
};

// "" where the answer is that of somebody who may.
std::string refusal(const Result<Answer>& answer) {
  return !answer && answer.error().code == Errc::unauthorized ? answer.error().detail : "";
}

Task<void> check_rule(NodeScene& scene, const Rule& rule) {
  CAPTURE(rule.statement);
  for (const Need& need : rule.needs) {
    scene.statements.become("ann");
    const std::string refused = refusal(co_await scene.statements.run(rule.statement, {}, std::nullopt));
    CHECK_MESSAGE(refused.contains(need.refusal), refused, " instead of ", need.refusal);
    scene.statements.become("admin");
    (void)co_await scene.rows(std::string("GRANT ") + need.permission + " ON " + need.resource + " TO ann");
  }
  scene.statements.become("ann");
  CHECK_EQ(refusal(co_await scene.statements.run(rule.statement, {}, std::nullopt)), "");
  scene.statements.become("admin");
  for (const Need& need : rule.needs)
    (void)co_await scene.rows(std::string("REVOKE ") + need.permission + " ON " + need.resource + " FROM ann");
}

SceneOptions with_roles() {
  return {.setup = {"CREATE TABLE t (k int PRIMARY KEY, v int)", "CREATE TABLE u (k int PRIMARY KEY, v int)",
                    "CREATE TABLE c (k int PRIMARY KEY, n counter)", "CREATE TYPE pair (a int)", kAdmin}};
}

Task<void> make_others(NodeScene& scene) {
  scene.statements.become("admin");
  for (const char* role : {"ann", "bob", "team"}) (void)co_await scene.rows(std::string("CREATE ROLE ") + role);
}

}  // namespace

TEST_SUITE("permissions") {
  TEST_CASE("every kind of statement asks for its permissions, in order, and for no others") {
    with_node(with_roles(), [](NodeScene& scene) -> Task<void> {
      co_await make_others(scene);
      for (const Rule& rule : kRules) co_await check_rule(scene, rule);
    });
  }

  TEST_CASE("whoever makes a keyspace, a table or a role may do everything with it, and nothing with what was there") {
    with_node(with_roles(), [](NodeScene& scene) -> Task<void> {
      co_await make_others(scene);
      (void)co_await scene.rows("GRANT CREATE ON KEYSPACE test TO ann");
      (void)co_await scene.rows("GRANT CREATE ON ALL ROLES TO ann");
      scene.statements.become("ann");
      (void)co_await scene.rows("CREATE TABLE own (k int PRIMARY KEY)");
      (void)co_await scene.rows("INSERT INTO own (k) VALUES (1)");
      (void)co_await scene.rows("CREATE TABLE IF NOT EXISTS t (k int PRIMARY KEY)");
      CHECK_EQ((co_await scene.error("SELECT * FROM t")).code, Errc::unauthorized);
      (void)co_await scene.rows("CREATE ROLE child");
      (void)co_await scene.rows("GRANT child TO bob");
      (void)co_await scene.rows("DROP ROLE child");
    });
  }

  TEST_CASE("a table that is dropped takes its grants along, those left by a partial REVOKE too") {
    with_node(with_roles(), [](NodeScene& scene) -> Task<void> {
      co_await make_others(scene);
      (void)co_await scene.rows("GRANT SELECT ON t TO ann");
      (void)co_await scene.rows("GRANT MODIFY ON t TO ann");
      (void)co_await scene.rows("REVOKE MODIFY ON t FROM ann");
      (void)co_await scene.rows("DROP TABLE t");
      (void)co_await scene.rows("CREATE TABLE t (k int PRIMARY KEY)");
      scene.statements.become("ann");
      CHECK_EQ((co_await scene.error("SELECT * FROM t")).code, Errc::unauthorized);
    });
  }

  TEST_CASE("a permission on a change log is accepted with a warning that names the base table") {
    with_node(with_roles(), [](NodeScene& scene) -> Task<void> {
      co_await make_others(scene);
      (void)co_await scene.rows("CREATE TABLE logged (k int PRIMARY KEY) WITH cdc = true");
      for (const char* statement : {"GRANT SELECT ON logged_cdc_log TO ann", "REVOKE ALL ON logged_cdc_log FROM bob"}) {
        const auto answer = co_await scene.statements.run(statement, {}, std::nullopt);
        CHECK_EQ(
            answer.value().warnings.back(),
            "Permissions on the change log test.logged_cdc_log have no effect: a role can read it if it has SELECT "
            "on test.logged");
      }
      scene.statements.become("ann");
      CHECK_EQ((co_await scene.error("SELECT * FROM logged_cdc_log")).code, Errc::unauthorized);
    });
  }

  TEST_CASE("a role that can read traces cannot change them") {
    with_node(with_roles(), [](NodeScene& scene) -> Task<void> {
      co_await make_others(scene);
      (void)co_await scene.rows("GRANT MODIFY ON ALL KEYSPACES TO ann");
      const std::string statement =
          "DELETE FROM system_traces.sessions WHERE session_id = 11111111-2222-3333-4444-555555555555";
      (void)co_await scene.rows(statement);
      scene.statements.become("ann");
      CHECK_EQ((co_await scene.error(statement)).code, Errc::unauthorized);
    });
  }

  TEST_CASE("whoever has not logged in reads no traces, which hold what others asked") {
    with_node(with_roles(), [](NodeScene& scene) -> Task<void> {
      CHECK_EQ((co_await scene.error("SELECT * FROM system_traces.sessions")).code, Errc::unauthorized);
      scene.statements.become("admin");
      (void)co_await scene.rows("SELECT * FROM system_traces.sessions");
    });
  }

  TEST_CASE("who may alter all roles is no superuser by that, and becomes none") {
    with_node(with_roles(), [](NodeScene& scene) -> Task<void> {
      co_await make_others(scene);
      for (const char* permission : {"CREATE", "ALTER", "DROP", "AUTHORIZE"})
        (void)co_await scene.rows(std::string("GRANT ") + permission + " ON ALL ROLES TO ann");
      (void)co_await scene.rows("GRANT admin TO team");  // a superuser by inheritance
      scene.statements.become("ann");
      for (const char* statement :
           {"ALTER ROLE admin WITH PASSWORD = 'mine'", "ALTER ROLE team WITH LOGIN = true", "GRANT admin TO ann",
            "GRANT team TO ann", "REVOKE admin FROM team", "DROP ROLE admin", "DROP ROLE team",
            "ADD IDENTITY 'spiffe://ring/ann' TO ROLE admin", "CREATE ROLE x WITH SUPERUSER = true",
            "ALTER ROLE bob WITH SUPERUSER = true", "ALTER ROLE ann WITH SUPERUSER = true",
            "ALTER ROLE ann WITH LOGIN = true"}) {
        const Error error = co_await scene.error(statement);
        CHECK_MESSAGE(error.code == Errc::unauthorized, statement, ": ", error.detail);
      }
    });
  }

  TEST_CASE("somebody who can log in and do everything is always left") {
    with_node(with_roles(), [](NodeScene& scene) -> Task<void> {
      scene.statements.become("admin");
      (void)co_await scene.rows("CREATE ROLE second WITH SUPERUSER = true");  // but cannot log in
      for (const char* statement : {"ALTER ROLE admin WITH LOGIN = false", "ALTER ROLE admin WITH PASSWORD = ''"})
        CHECK((co_await scene.error(statement)).detail.contains("would leave no superuser"));
      scene.statements.become("second");
      for (const char* statement : {"DROP ROLE admin", "ALTER ROLE admin WITH SUPERUSER = false"})
        CHECK((co_await scene.error(statement)).detail.contains("would leave no superuser"));
      (void)co_await scene.rows("ALTER ROLE second WITH LOGIN = true AND PASSWORD = 'x'");
      (void)co_await scene.rows("DROP ROLE admin");
    });
  }

  TEST_CASE("the first role is an administrator: without passwords no other can be made, and no role be listed") {
    with_node({}, [](NodeScene& scene) -> Task<void> {
      CHECK((co_await scene.error("CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'x'"))
                .detail.contains("administrator"));
      CHECK_EQ((co_await scene.error("LIST ROLES")).code, Errc::unauthorized);
      (void)co_await scene.rows(kAdmin);
      CHECK_EQ((co_await scene.error("CREATE TABLE t (k int PRIMARY KEY)")).code, Errc::unauthorized);
      scene.statements.become("admin");
      const char* settings = "SELECT value FROM system_views.settings WHERE name = 'authenticator'";
      CHECK_EQ(co_await scene.rows(settings), std::vector<Row>{{"'PasswordAuthenticator'"}});
    });
  }
}
