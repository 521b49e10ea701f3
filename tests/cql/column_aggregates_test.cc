// Aggregates over column blocks. A table without compression has none, so its twin's answers are those of single rows.
#include <doctest/doctest.h>

#include <random>

#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

constexpr int64_t kFirstMs = 1'767'225'600'000, kStepMs = 20'000;

std::string with_table(std::string text, const std::string& table) {
  for (size_t at = text.find('$'); at != std::string::npos; at = text.find('$', at)) text.replace(at, 1, table);
  return text;
}

Task<bool> warns_of(NodeScene& scene, std::string query, std::string words) {
  const std::vector<std::string> binds;
  const auto answer = co_await scene.statements.run(query, binds, std::nullopt);
  REQUIRE_MESSAGE(answer, query);
  co_return std::ranges::any_of(answer->warnings, [&](const std::string& one) { return one.contains(words); });
}

Task<int64_t> traced_number(NodeScene& scene, std::string query, std::string after) {
  const std::string trace = co_await scene.activities(co_await scene.traced(std::move(query)));
  const size_t at = trace.find(after);
  if (at == std::string::npos) co_return 0;
  std::string digits = trace.substr(at + after.size());
  std::erase(digits, ',');
  co_return std::stoll(digits);
}

class Twins {
 public:
  Twins(NodeScene& scene, uint64_t seed) : scene_(scene), rng_(seed), has_nanos_(seed % 3 == 0) {}

  Task<void> create() {
    const std::string table = std::string(
                                  "CREATE TABLE $ (k int, ts timestamp, nanos int, s int STATIC, d double, f float, i "
                                  "int, b bigint, m decimal, x text, "
                                  "gone int, PRIMARY KEY (k, ts") +
                              (has_nanos_ ? ", nanos" : "") + ")) WITH CLUSTERING ORDER BY (ts " +
                              pick({"ASC", "DESC"}) + (has_nanos_ ? ", nanos ASC)" : ")");
    co_await scene_.rows(with_table(table, "columns"));
    co_await scene_.rows(with_table(table, "rows") + " AND compression = {'enabled': false}");
  }

  Task<void> write(std::string statement) {
    co_await scene_.rows(with_table(statement, "columns"));
    co_await scene_.rows(with_table(statement, "rows"));
  }

  Task<void> flush() {
    co_await scene_.flush("columns");
    co_await scene_.flush("rows");
  }

  Task<void> insert(uint64_t k, uint64_t first, uint64_t count, uint64_t stride) {
    const std::string ttl = pick({"", "", "", " AND TTL 100", " AND TTL 100000"});
    const bool is_sparse = rng_() % 3 == 0, has_odd_ones = rng_() % 6 == 0, has_gone = rng_() % 4 == 0;
    for (uint64_t row = 0; row < count;) {
      std::string batch = "BEGIN UNLOGGED BATCH ";
      for (const uint64_t end = std::min(count, row + 25); row < end; ++row) {
        std::string names = "k, ts, nanos",
                    values = std::to_string(k) + ", " + time(first + row * stride) + ", " + number(2);
        const auto add = [&](const char* name, const std::string& value) {
          if (is_sparse && rng_() % 4 == 0) return;
          names += std::string(", ") + name;
          values += ", " + value;
        };
        const bool is_odd = has_odd_ones && rng_() % 40 == 0;
        add("d", is_odd ? pick({"NaN", "Infinity", "-Infinity", "-0.0", "1e300", "null"})
                        : pick({"", "-"}) + number(900) + "." + number(100));
        add("f", number(50) + "." + number(10));
        add("i", is_odd ? "2147483647" : pick({"", "-"}) + number(1000));
        add("b", is_odd ? "9223372036854775807" : number(uint64_t{1} << 62));
        add("m", number(30) + "." + number(100));
        add("x", pick({"'on'", "'off'", "''"}));
        if (has_gone) add("gone", "1");
        batch += "INSERT INTO $ (" + names + ") VALUES (" + values + ") USING TIMESTAMP " + stamp() + ttl + "; ";
      }
      co_await write(batch + "APPLY BATCH");
    }
  }

  // Changes that may overlap or hide what is in column blocks.
  Task<void> disturb() {
    const std::string k = number(3), older = std::to_string(1 + rng_() % clock_);
    const uint64_t at = rng_() % 300, kind = rng_() % 7;
    if (kind == 0) co_await write("DELETE FROM $ USING TIMESTAMP " + older + " WHERE k = " + k);
    if (kind == 1)
      co_await write("DELETE FROM $ USING TIMESTAMP " + older + " WHERE k = " + k + " AND ts > " + time(at) +
                     " AND ts < " + time(at + 90));
    if (kind == 2)
      co_await write("DELETE FROM $ USING TIMESTAMP " + stamp() + " WHERE k = " + k + " AND ts = " + time(at));
    if (kind == 3) co_await write("UPDATE $ USING TIMESTAMP " + stamp() + " SET s = 5 WHERE k = " + k);
    if (kind >= 4) co_await insert(rng_() % 3, at, kind == 4 ? 3 : 40, 1 + rng_() % 4);
  }

  std::string query() {
    std::string aggregates;
    const uint64_t style = rng_() % 6;
    for (uint64_t count = 1 + rng_() % 3; count > 0; --count) {
      const std::string any = pick({"d", "d", "f", "i", "b", "m", "x", "ts", "s"}),
                        numeric = pick({"d", "d", "f", "i", "b", "m"});
      const std::string call =
          style == 0   ? "first(" + any
          : style == 1 ? "last(" + any
                       : pick({"count(*", "count(" + any, "min(" + any, "max(" + any, "sum(" + numeric,
                               "avg(" + numeric, "sum(" + numeric, "avg(" + numeric, pick({"first(", "last("}) + any});
      aggregates += (aggregates.empty() ? "" : ", ") + call + ")";
    }
    const bool has_key = rng_() % 2 == 0;
    std::string where = has_key ? " WHERE k = " + number(3) : "";
    if (const uint64_t at = rng_() % 200; rng_() % 2 == 0)
      where += (has_key ? " AND ts >= " : " WHERE ts >= ") + time(at) + " AND ts <= " + time(at + rng_() % 200);
    for (uint64_t tests = rng_() % 4 / 2 * (1 + rng_() % 2), first = rng_() % 4; tests > 0; --tests) {
      const std::array<std::pair<const char*, std::string>, 4> limits{
          {{"d", pick({"0", "-0.0", "NaN", "Infinity", "850.5", "-400"})},
           {"f", number(50) + "." + number(10)},
           {"i", pick({"-900", "0", "2147483647"})},
           {"b", number(uint64_t{1} << 62)}}};
      const auto& [name, limit] = limits.at((first + tests) % limits.size());
      where += (where.empty() ? " WHERE " : " AND ") + (name + pick({" < ", " <= ", " > ", " >= ", " = "})) + limit;
    }
    const std::string floor =
        " GROUP BY k, floor(ts, " + pick({"1m", "7m", "1h", "1mo", "10m, '2025-12-31 23:57:00+0000'"}) + ")";
    const std::string groups = pick({"", " GROUP BY k", " GROUP BY k", floor, floor, floor, " GROUP BY k, ts"});
    const std::string order = has_key ? pick({"", " ORDER BY ts ASC", " ORDER BY ts DESC"}) : "";
    const std::string limit = groups.empty() ? "" : pick({"", "", "", " LIMIT 3", " PER PARTITION LIMIT 2"});
    return "SELECT " + pick({"", "k, ", "k, s, ", "ts, ", "floor(ts, 1m), ", "ts, nanos, ", "ts, d, "}) + aggregates +
           " FROM $" + where + groups + order + limit + " ALLOW FILTERING";
  }

  Task<void> compare(std::string query) {
    CAPTURE(query);
    const std::vector<std::string> binds;
    const auto page_rows = rng_() % 2 == 0 ? std::nullopt : std::optional(static_cast<uint32_t>(1 + rng_() % 30));
    const auto folded = co_await scene_.statements.run(with_table(query, "columns"), binds, page_rows);
    // One more aggregate, of a cast, keeps first() and last() from skipping rows.
    query.replace(query.find(" FROM"), 0, ", count(cast(k AS text))");
    auto expected = co_await scene_.statements.run(with_table(query, "rows"), binds, std::nullopt);
    if (!expected) {
      CHECK(expected.error().detail.contains("only static columns"));
      CHECK_FALSE(folded.has_value());
      co_return;
    }
    for (Row& row : expected->rows) row.pop_back();
    CHECK((folded && folded->rows == expected->rows));
  }

  std::string number(uint64_t below) { return std::to_string(rng_() % below); }

 private:
  std::string pick(std::initializer_list<std::string> choices) { return choices.begin()[rng_() % choices.size()]; }
  std::string stamp() { return std::to_string(++clock_); }
  static std::string time(uint64_t row) {
    return std::to_string(kFirstMs + kStepMs * static_cast<int64_t>(row) + static_cast<int64_t>(row * row % 5));
  }

  NodeScene& scene_;
  std::mt19937_64 rng_;
  const bool has_nanos_;
  uint64_t clock_ = 1;
};

Task<void> write_readings(NodeScene& scene) {
  for (int k = 0; k < 2; ++k)
    for (int row = 0; row < 1500;) {
      std::string batch = "BEGIN UNLOGGED BATCH ";
      for (const int end = row + 50; row < end; ++row)
        batch += "INSERT INTO t (k, ts, v) VALUES (" + std::to_string(k) + ", " +
                 std::to_string(kFirstMs + kStepMs * row) + ", " + std::to_string(row) + "); ";
      co_await scene.rows(batch + "APPLY BATCH");
    }
  co_await scene.flush("t");
}

const SceneOptions kReadingsScene{.setup = {"CREATE TABLE t (k int, ts timestamp, v double, PRIMARY KEY (k, ts))"}};

}  // namespace

TEST_SUITE("column aggregates") {
  TEST_CASE("aggregates over column blocks equal those over single rows") {
    int64_t rows_folded = 0;
    for (uint64_t seed = 1; seed <= 12; ++seed) {
      CAPTURE(seed);
      with_node({.shards = seed % 4 == 0 ? 2u : 1u}, [seed, &rows_folded](NodeScene& scene) -> Task<void> {
        Twins twins(scene, seed);
        co_await twins.create();
        for (uint64_t k = 0; k < 3; ++k) co_await twins.insert(k, 0, seed % 4 == 0 ? 500 : 300, 1);
        co_await twins.flush();
        for (int round = 0; round < 5; ++round) {
          for (int i = 0; i < 18; ++i) co_await twins.compare(twins.query());
          rows_folded += co_await traced_number(scene, "SELECT avg(d) FROM columns", "Aggregated ");
          CHECK_EQ(co_await traced_number(scene, "SELECT avg(d) FROM rows", "Aggregated "), 0);
          co_await twins.disturb();
          co_await twins.disturb();
          if (twins.number(2) == "0") co_await twins.flush();
          if (round == 2) co_await scene.pass(seconds(1000));
        }
        co_await twins.write("ALTER TABLE $ DROP gone");
        co_await twins.write("ALTER TABLE $ DROP i");
        co_await twins.write("ALTER TABLE $ ADD i int");
        co_await twins.compare("SELECT k, count(*), count(i), sum(d) FROM $ GROUP BY k");
      });
    }
    CHECK_GT(rows_folded, 10'000);
  }

  TEST_CASE("rows are folded from their columns, except where a newer write overlaps") {
    with_node(kReadingsScene, [](NodeScene& scene) -> Task<void> {
      co_await write_readings(scene);
      CHECK_GT(co_await traced_number(scene, "SELECT k, avg(v) FROM t GROUP BY k", "Aggregated "), 2990);
      co_await scene.rows("UPDATE t SET v = 2100 WHERE k = 1 AND ts = " + std::to_string(kFirstMs + kStepMs * 600));
      const std::vector<Row> expected = {{"1500", "750.5", "2100.0"}};
      CHECK_EQ(co_await scene.rows("SELECT count(*), avg(v), max(v) FROM t WHERE k = 1"), expected);
      CHECK_GT(co_await traced_number(scene, "SELECT count(*), avg(v) FROM t WHERE k = 1 GROUP BY k, floor(ts, 1h)",
                                      "Aggregated "),
               1450);
    });
  }

  TEST_CASE("a condition on a number is tested on the columns") {
    with_node(kReadingsScene, [](NodeScene& scene) -> Task<void> {
      co_await write_readings(scene);
      const std::string query = "SELECT count(*), min(v) FROM t WHERE v > 1400 AND v <= 1450 ALLOW FILTERING";
      const std::vector<Row> expected = {{"100", "1401.0"}};
      CHECK_EQ(co_await scene.rows(query), expected);
      CHECK_GT(co_await traced_number(scene, query, "Aggregated "), 2990);
    });
  }

  TEST_CASE("last() warns that it gives the oldest value of a table that sorts newest first") {
    SceneOptions options = kReadingsScene;
    options.setup.emplace_back(
        "CREATE TABLE d (k int, ts timestamp, v int, PRIMARY KEY (k, ts)) WITH CLUSTERING ORDER BY (ts DESC)");
    with_node(options, [](NodeScene& scene) -> Task<void> {
      const std::vector<std::string> binds;
      for (const std::string selection : {"last(v) FROM d", "first(v), last(v) FROM d", "last(v) FROM t"}) {
        const auto answer = co_await scene.statements.run("SELECT " + selection + " WHERE k = 1", binds, std::nullopt);
        CHECK_EQ(answer.value().warnings.size(), selection == "last(v) FROM d" ? 1 : 0);
      }
    });
  }

  TEST_CASE("a sum of integers warns if it has wrapped around, and only then") {
    SceneOptions options = kReadingsScene;
    options.setup.emplace_back("CREATE TABLE w (k int, ts timestamp, s smallint, b bigint, PRIMARY KEY (k, ts))");
    for (const char* row :
         {"1, 1, 30000, 9000000000000000000", "1, 2, 30000, 9000000000000000000", "1, 3, -30000, -9000000000000000000"})
      options.setup.push_back(std::string("INSERT INTO w (k, ts, s, b) VALUES (") + row + ")");
    with_node(options, [](NodeScene& scene) -> Task<void> {
      const std::vector<Row> as_in_cassandra = {{"-5536"}};
      CHECK_EQ(co_await scene.rows("SELECT sum(s) FROM w WHERE k = 1 AND ts < 3"), as_in_cassandra);
      for (const std::string sums : {"sum(s)", "sum(b)", "sum(s), median(s)", "sum(s + s - s)"}) {
        const std::string query = "SELECT " + sums + " FROM w WHERE k = 1";
        CHECK_MESSAGE(co_await warns_of(scene, query + " AND ts < 3", "wrapped around"), sums);
        CHECK_FALSE_MESSAGE(co_await warns_of(scene, query, "wrapped around"), sums);
      }
    });
  }

  TEST_CASE("a condition or an aggregated expression warns if its field has another column") {
    SceneOptions options = kReadingsScene;
    options.setup.emplace_back(
        R"(CREATE TABLE f (k int, ts timestamp, v bigint, "v::float" double, w int, PRIMARY KEY (k, ts)))");
    with_node(options, [](NodeScene& scene) -> Task<void> {
      for (const char* query : {"SELECT ts FROM f WHERE v > 5 ALLOW FILTERING", "SELECT sum(cast(v AS double)) FROM f",
                                "SELECT max(v * 2) FROM f", "SELECT sum(v) / 1000 FROM f"})
        CHECK_MESSAGE(co_await warns_of(scene, query, "the same field"), query);
      for (const char* query : {"SELECT v FROM f WHERE w > 5 ALLOW FILTERING", "SELECT sum(reading(v) * 2) FROM f",
                                R"(SELECT sum(v) + sum("v::float") FROM f)"})
        CHECK_FALSE_MESSAGE(co_await warns_of(scene, query, "the same field"), query);
    });
  }

  TEST_CASE("first() and last() read one row of each partition") {
    with_node(kReadingsScene, [](NodeScene& scene) -> Task<void> {
      co_await write_readings(scene);
      const std::vector<Row> expected = {{"1499.0"}, {"1499.0"}};
      CHECK_EQ(co_await scene.rows("SELECT last(v) FROM t GROUP BY k"), expected);
      CHECK_EQ(co_await traced_number(scene, "SELECT k, last(ts), last(v) FROM t GROUP BY k", "Read "), 2);
      CHECK_EQ(co_await traced_number(scene, "SELECT k, first(v) FROM t GROUP BY k", "Read "), 2);
    });
  }
}
