// The statements of InfluxDB's clients and exports.
#include "core/features/ingest/influxql.h"

#include <doctest/doctest.h>

namespace ringlet::ingest {
namespace {

std::string parsed(std::string_view text) {
  const auto statement = parse_influxql(text);
  if (!statement) return "none";
  constexpr const char* kKinds[] = {"databases", "policies", "database", "policy"};
  return kKinds[static_cast<size_t>(statement->kind)] + (" " + bucket_name(statement->database, statement->policy)) +
         (statement->has_options ? " with options" : "");
}

TEST_SUITE("ingest") {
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
      return parse_influxql(std::string("ALTER RETENTION POLICY p ON d SHARD DURATION 1h DURATION ") + text)
          .value_or(InfluxStatement{})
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
}  // namespace ringlet::ingest
