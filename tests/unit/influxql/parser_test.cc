// The statements of InfluxDB's clients and exports.
#include "core/influxql/parser.h"

#include <doctest/doctest.h>

#include "core/influxql/syntax.h"

namespace ringlet::influxql {
namespace {

std::string parsed(std::string_view text) {
  const auto statement = parse_database_statement(text);
  if (!statement) return "none";
  constexpr const char* kKinds[] = {"databases", "policies", "database", "policy"};
  return kKinds[static_cast<size_t>(statement->kind)] + (" " + statement->database + "/" + statement->policy) +
         (statement->has_options ? " with options" : "");
}

std::string problem_with(const std::string& text, std::string_view parameters = {}) {
  const auto all = parse(text, parameters);
  return !all ? all.error().detail : all->back().advice != nullptr ? all->back().advice : "";
}

std::string copies(std::string_view text, int count) {
  std::string all;
  while (count-- > 0) all += text;
  return all;
}

TEST_SUITE("influxql") {
  TEST_CASE("InfluxQL: a syntax error has InfluxDB's form") {
    CHECK_EQ(problem_with("SELECT v -- why\n  FORM m"),
             "error parsing query: found FORM, expected FROM at line 2, char 3");
    CHECK(problem_with("SELECT v FROM /(/").contains("error parsing regexp"));
    CHECK(problem_with("SELECT v FROM m WHERE h = 'a").contains("closing quote"));
    CHECK(problem_with("SELECT v FROM m tz('Mars')").contains("time zone Mars"));
  }

  TEST_CASE("InfluxQL: a parameter is one value, whatever it contains") {
    const auto all =
        parse("SELECT v FROM $m WHERE h = $h LIMIT $n", R"({"m": {"identifier": "a,b"}, "h": "' OR 1=1", "n": 3})");
    REQUIRE(all);
    const Query& query = *all->front().query;
    CHECK_EQ(query.from[0].name, "a,b");
    CHECK_EQ(query.where.args[1].text, "' OR 1=1");
    CHECK_EQ(query.rows.limit, 3);
    CHECK(problem_with("SELECT v FROM m WHERE h = $h").contains("missing parameter: h"));
    CHECK(problem_with("SHOW SERIES", "[]").contains("JSON object"));
  }

  TEST_CASE("InfluxQL: what is not supported names Ringlet's way") {
    CHECK(problem_with("SELECT v INTO b FROM a").contains("ringlet rollup"));
    CHECK(problem_with("SHOW SERIES; DROP CONTINUOUS QUERY q ON d").contains("ringlet rollup"));
    CHECK(problem_with("EXPLAIN SELECT v FROM m WHERE h =~ /';$/").contains("TRACING"));
    CHECK(problem_with("DROP DATABASE d").contains("DROP KEYSPACE"));
    CHECK(problem_with("CREATE USER u WITH PASSWORD 'p'").contains("ringlet role"));
    CHECK(problem_with("from(bucket: \"b\")").contains("Flux"));
  }

  TEST_CASE("InfluxQL: oversized queries name their limit, and long lists of choices pass") {
    for (const char* part : {"(", "- ", "abs(", "v + "})
      CHECK(problem_with("SELECT " + copies(part, 5000)).contains("nesting"));
    CHECK(problem_with(copies("SELECT v FROM (", 5000)).contains("subqueries"));
    CHECK(problem_with("SELECT " + copies("v,", 11'000)).contains("tokens"));
    CHECK(problem_with(std::string(300'000, ' ')).contains("query bytes"));
    CHECK(problem_with("SELECT v FROM /" + copies(".{999}", 50) + "/").contains("too large"));
    CHECK_EQ(problem_with("SELECT v FROM m WHERE " + copies("h = 'a' OR ", 1000) + "h =~ /^(" + copies("a\\.b|", 2000) +
                          "c)$/"),
             "");
  }

  TEST_CASE("InfluxQL: an export need not quote a database's name") {
    CHECK_EQ(parsed("CREATE DATABASE 1my-db.x WITH NAME select"), "database 1my-db.x/select");
    CHECK_EQ(parsed("CREATE DATABASE=1"), "none");
  }

  TEST_CASE("InfluxQL: names may be quoted, and keywords have any case") {
    CHECK_EQ(parsed(" show\tDatabases ;\n"), "databases /");
    CHECK_EQ(parsed("SHOW RETENTION POLICIES"), "policies /");
    CHECK_EQ(parsed(R"(SHOW RETENTION POLICIES ON "a;b")"), "policies a;b/");
    CHECK_EQ(parsed(R"(create database "my \"db\"";)"), "database my \"db\"/");
    CHECK_EQ(parsed(R"(CREATE DATABASE home WITH NAME "one year")"), "database home/one year");
    CHECK_EQ(parsed("CREATE DATABASE home WITH DURATION 1d NAME day"), "database home/day with options");
    CHECK_EQ(parsed("CREATE RETENTION POLICY y ON home DURATION 0s REPLICATION 1"), "policy home/y with options");
  }

  TEST_CASE("InfluxQL: a duration is never read as shorter than it is") {
    const auto duration = [](const char* text) {
      return parse_database_statement(std::string("ALTER RETENTION POLICY p ON d SHARD DURATION 1h DURATION ") + text)
          .value_or(Statement{})
          .duration_seconds;
    };
    CHECK(duration("1w1d1h1m1s") == 694861u);
    CHECK(duration("1500ms") == 2u);
    for (const char* text : {"inf", "0s", "18446744073709551615w"}) CHECK(duration(text) == 0u);
    for (const char* text : {"", "1", "d", "-1d", "1.5h", "6M", "1month", "9d DURATION 1s"})
      CHECK_FALSE(duration(text));
  }

  TEST_CASE("InfluxQL: other statements, and several, are not taken for one that is known") {
    for (const char* text :
         {"", ";", "CREATE DATABASE", "CREATE DATABASE a b", "CREATE DATABASE \"a", "CREATE DATABASE=1 5",
          "CREATE DATABASE a; DROP DATABASE b", "\"SHOW\" DATABASES", "SHOW DATABASES x", "SELECT 1"})
      CHECK_EQ(parsed(text), "none");
  }
}

}  // namespace
}  // namespace ringlet::influxql
