// A login that is limited to tag values must get the same answers whatever rows other customers have, and must not pay for those rows.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/influxql/parser.h"
#include "core/query/own_origins.h"
#include "tests/sim/fleet_of_series.h"

namespace ringlet::sim {
namespace {

using std::to_string;
using Transcript = std::vector<std::string>;

constexpr RoleId kOperator{1}, kCustomer{2};
constexpr int kOwnDevices = 24;

struct Answer {
  std::string rows;  // or the error
  bool has_failed = false;
  std::string rest;  // warnings, sizes of pages and paging states
};

class Customers : influxql::ResultSink {
 public:
  explicit Customers(FleetOfSeries& fleet) : fleet_(fleet) {}
  virtual ~Customers() = default;

  // The layouts of line protocol, of a hub, of a user's readings with an index, and of a table without readings.
  Task<void> create() {
    const std::string fields = "customer text STATIC, device text STATIC, i bigint, v double, ";
    co_await fleet_.change("CREATE TABLE k.line (series text, time timestamp, nanos int, " + fields +
                           "PRIMARY KEY (series, time, nanos))");
    co_await fleet_.change("CREATE TABLE k.hub (site text, series text, time timestamp, nanos int, " + fields +
                           "PRIMARY KEY ((site, series), time, nanos))");
    co_await fleet_.change(
        "CREATE TABLE k.own (customer text, device text, time timestamp, i bigint, v double, PRIMARY KEY ((device, "
        "customer), time))");
    co_await fleet_.change("CREATE INDEX ON k.own (i)");
    co_await fleet_.change(
        "CREATE TABLE k.flat (customer text, device text, time timestamp, i bigint, v double, PRIMARY KEY ((device, "
        "customer)))");
    require_ok(co_await fleet_.cluster.ask(0, [](Node& node) -> Task<Status> {
      const Role admin{.id = kOperator, .name = "operator", .login = true, .superuser = true};
      const Role customer{.id = kCustomer,
                          .name = "customer",
                          .login = true,
                          .member_of = {kOperator},
                          .only = {{{"customer", {"a", "ab"}}}}};
      CatalogCommand command{node.catalog().schema()->version, {PutRole{admin}, PutRole{customer}}};
      CO_TRY_STATUS(co_await node.catalog().propose(std::move(command)));
      co_return Status{};
    }));
    co_await fleet_.pass(seconds(2));
  }

  // Each device writes into all tables, and some then delete rows or give their static tag another customer's value.
  Task<void> fill(SeededRng& rng, std::vector<std::string> customers, int devices) {
    for (int number = 0; number < devices; ++number) {
      const std::string customer = customers[rng.below(customers.size())];
      const std::string device = "d" + to_string(number);
      const std::string series = "'customer=" + customer + ",device=" + device + "'";
      const std::string site = "'s" + to_string(number % 3) + "'";
      const std::string tags = "'" + customer + "', '" + device + "', ";
      std::string batch = "BEGIN UNLOGGED BATCH ";
      for (uint64_t rows = 1 + rng.below(4); rows > 0; --rows) {
        const std::string values = tags + to_string(1000 * rng.below(60)) + ", " + to_string(rng.below(20)) + ", " +
                                   to_string(rng.below(400)) + ".25);";
        batch +=
            "INSERT INTO k.line (series, nanos, customer, device, time, i, v) VALUES (" + series + ", 0, " + values;
        batch += "INSERT INTO k.hub (site, series, nanos, customer, device, time, i, v) VALUES (" + site + ", " +
                 series + ", 0, " + values;
        batch += "INSERT INTO k.own (customer, device, time, i, v) VALUES (" + values;
        if (rows == 1) batch += "INSERT INTO k.flat (customer, device, time, i, v) VALUES (" + values;
      }
      co_await change(batch + "APPLY BATCH");
      const std::string of_series = " WHERE series = " + series;
      const std::string other = customer == "a" ? "'b'" : "'a'";
      const uint64_t event = rng.below(8);
      if (event == 0) co_await change("DELETE FROM k.line" + of_series);
      if (event == 1) co_await change("DELETE FROM k.line" + of_series + " AND time < 30000");
      if (event == 2) co_await change("UPDATE k.line SET customer = " + other + of_series);
      if (event == 3) co_await change("UPDATE k.hub SET customer = " + other + of_series + " AND site = " + site);
    }
  }

  Task<void> change(std::string text) {
    const Answer answer = co_await cql(0, kOperator, std::move(text), Consistency::all, -1);
    REQUIRE_EQ(answer.rows, "");
    co_await fleet_.pass(millis(2));
  }

  Task<void> flush() {
    for (size_t machine = 0; machine < fleet_.cluster.size(); ++machine)
      for (const char* name : {"line", "hub", "own", "flat"})
        require_ok(co_await fleet_.cluster.ask(machine, [&](Node& node) {
          flushed_ = node.catalog().schema()->table("k", name);
          return fleet_.cluster.node(machine).flush(*flushed_);
        }));
    co_await fleet_.pass(seconds(5));
  }

  Task<Answer> cql(size_t machine, RoleId role, std::string text, Consistency level, int32_t page_rows) {
    Answer answer;
    const Status done = co_await fleet_.cluster.ask(machine, [&](Node& node) -> Task<Status> {
      ClientState client{.identity = {role, "somebody"}};
      for (std::optional<Bytes> page;;) {
        const QueryOptions options{.consistency = level, .page_size = page_rows, .paging_state = page};
        const RequestContext context = fleet_.cluster.node(machine).context();
        CO_TRY(const QueryResult result, co_await node.processor(ShardId{0}).query(text, options, client, context));
        const auto* rows = std::get_if<RowsResult>(&result.body);
        if (rows == nullptr) co_return Status{};
        for (const std::string& warning : result.warnings) answer.rest += warning;
        page = rows->paging_state;
        answer.rows += to_hex(rows->cells);
        answer.rest += to_string(rows->row_count) + " rows until " + to_hex(page.value_or("")) + ". ";
        if (!page) co_return Status{};
      }
    });
    answer.has_failed = !done;
    if (!done) answer.rows = done.error().detail;
    co_return answer;
  }

  Task<Answer> influxql(size_t machine, RoleId role, std::string text, Consistency level) {
    const auto statements = influxql::parse(text);
    REQUIRE_MESSAGE(statements.has_value(), text);
    Answer answer;
    const Status done = co_await fleet_.cluster.ask(machine, [&](Node& node) -> Task<Status> {
      MemoryBudget memory(64 << 20);
      RequestContext context = fleet_.cluster.node(machine).context();
      context.memory = &memory;
      const influxql::RunOptions options{
          .who = {role, "somebody"}, .database = "k", .level = level, .warnings = &answer.rest};
      co_return co_await influxql::run(node, statements->front(), options, *this, context);
    });
    answer.has_failed = !done;
    answer.rows = std::exchange(shown_, {}) + (done ? "" : done.error().detail);
    co_return answer;
  }

 private:
  Task<Status> write(const influxql::SeriesHead& head, bool begins_series,
                     std::span<const influxql::Value> rows) override {
    using enum influxql::ValueType;
    if (begins_series) shown_ += "\n" + head.name;
    for (size_t i = 0; begins_series && i < head.tags.size(); ++i) shown_ += " " + head.tags[i].second;
    for (const influxql::Value& value : rows) {
      shown_ += ',';
      if (value.type == text)
        shown_ += value.text();
      else if (!value.is_null())
        shown_ += value.type == real ? to_string(value.real()) : to_string(value.integer());
    }
    co_return Status{};
  }

  FleetOfSeries& fleet_;
  TableRef flushed_;
  std::string shown_;
};

std::string one_of(SeededRng& rng, std::vector<std::string> choices) { return choices[rng.below(choices.size())]; }

std::string random_cql(SeededRng& rng) {
  const std::string table = one_of(rng, {"line", "line", "hub", "own", "flat"});
  const std::string customer = one_of(rng, {"a", "ab", "b", "aa"});
  const std::string device = "d" + to_string(rng.below(kOwnDevices));
  const std::string series = "'customer=" + customer + ",device=" + device + "'";
  const std::string key = table == "line" ? "series" : table == "hub" ? "site, series" : "device, customer";
  const std::string of_key = table == "line"  ? "series IN (" + series + ", 'customer=a,device=" + device + "')"
                             : table == "hub" ? "site IN ('s0', 's1', 's2') AND series = " + series
                                              : "customer IN ('a', '" + customer + "') AND device = '" + device + "'";
  const std::string test =
      one_of(rng, {"", "", of_key, of_key, "customer = '" + customer + "'", "device = '" + device + "'",
                   "customer IN ('a', 'b')", "i = " + to_string(rng.below(20)), "v > 300",
                   "time >= 20000 AND time < 40000", "token(" + key + ") > 0"});
  const std::string from = " FROM k." + table + (test.empty() ? "" : " WHERE " + test);
  const std::string limit = one_of(rng, {"", "", " LIMIT 3", " LIMIT 20"});
  return one_of(rng, {"SELECT *" + from, "SELECT *" + from, "SELECT JSON time, v" + from + " PER PARTITION LIMIT 1",
                      "SELECT DISTINCT " + key + from, "SELECT count(*), sum(i), min(v), max(time)" + from,
                      "SELECT " + key + ", count(i), last(v)" + from + " GROUP BY " + key,
                      "SELECT customer, count(*), sum(v)" + from + " GROUP BY customer",
                      "SELECT floor(time, 10s), sum(i)" + from + " GROUP BY floor(time, 10s)",
                      "SELECT " + key + ", increase(v)" + from + " GROUP BY " + key,
                      "SELECT *" + from + " ORDER BY time DESC"}) +
         limit + " ALLOW FILTERING";
}

std::string random_influxql(SeededRng& rng) {
  const std::string from = " FROM " + one_of(rng, {"line", "line", "hub", "own", "flat", "/^(line|hub|own)$/"});
  const std::string customer = "customer = '" + one_of(rng, {"a", "ab", "b", "aa"}) + "'";
  const std::string device = "device = 'd" + to_string(rng.below(kOwnDevices)) + "'";
  const std::string test = one_of(rng, {"", "", customer, device, customer + " AND " + device,
                                        customer + " OR " + device, "customer =~ /b/", "customer != 'a'", "i > 15"});
  const std::string where = test.empty() ? "" : " WHERE " + test;
  const std::string minute = " WHERE time >= 0 AND time < 60s" + (test.empty() ? "" : " AND (" + test + ")");
  return one_of(
      rng,
      {"SELECT *" + from + where + " GROUP BY *", "SELECT count(i), sum(v), max(v)" + from + where,
       "SELECT last(v)" + from + where + " GROUP BY * SLIMIT 4 SOFFSET 1",
       "SELECT sum(i)" + from + minute + " GROUP BY time(20s), customer",
       "SELECT sum(n) FROM (SELECT count(i) AS n" + from + where + " GROUP BY device)", "SHOW SERIES" + from + where,
       "SHOW TAG VALUES" + from + " WITH KEY IN (customer, device, site)" + where, "SHOW TAG KEYS" + from + where,
       "SHOW MEASUREMENTS WITH MEASUREMENT =~ /^(line|hub|own)$/" + where, "SHOW FIELD KEYS" + from});
}

// Without other customers, an administrator must get the same rows as the customer, so a limit that hides too much fails too.
Transcript answers_of(uint64_t seed, int foreign_devices) {
  constexpr int kStatements = 60;
  const size_t machines = seed % 3 == 0 ? 3 : 1;
  Transcript transcript;
  int with_rows = 0;
  with_fleet_of_series(seed, {.machines = machines, .shards = 2, .factor = machines == 1 ? 1U : 2U},
                       [&](FleetOfSeries& fleet) -> Task<void> {
                         Customers customers(fleet);
                         SeededRng own(seed);
                         SeededRng foreign(~seed);
                         co_await customers.create();
                         for (const bool is_flushed : {true, false}) {
                           co_await customers.fill(own, {"a", "a", "ab"}, kOwnDevices);
                           co_await customers.fill(foreign, {"b", "aa", "A", "c"}, foreign_devices);
                           if (is_flushed) co_await customers.flush();
                         }
                         for (int i = 0; i < 2 * kStatements; ++i) {
                           const size_t machine = own.below(machines);
                           const Consistency level = own.below(2) == 0 ? Consistency::one : Consistency::quorum;
                           const auto page_rows = static_cast<int32_t>(own.below(3) == 0 ? 5000 : 1 + own.below(30));
                           const std::string text = i < kStatements ? random_cql(own) : random_influxql(own);
                           const auto ask = [&](RoleId role) {
                             return i < kStatements ? customers.cql(machine, role, text, level, page_rows)
                                                    : customers.influxql(machine, role, text, level);
                           };
                           const Answer answer = co_await ask(kCustomer);
                           with_rows += !answer.has_failed && !answer.rows.empty() ? 1 : 0;
                           transcript.push_back(text + ": " + answer.rows + " " + answer.rest);
                           if (foreign_devices > 0) continue;
                           const Answer of_operator = co_await ask(kOperator);
                           CHECK_MESSAGE(answer.rows == of_operator.rows, text);
                         }
                       });
  CHECK_GT(with_rows, kStatements);
  return transcript;
}

TEST_CASE("sim: a limited login gets the same answers whatever rows other customers have") {
  for (const uint64_t seed : seeds(3)) {
    CAPTURE(seed);
    const Transcript alone = answers_of(seed, 0);
    const Transcript among_others = answers_of(seed, seed % 2 == 0 ? 20 : 150);
    REQUIRE_EQ(alone.size(), among_others.size());
    for (size_t i = 0; i < alone.size(); ++i) CHECK_EQ(alone[i], among_others[i]);
  }
}

TEST_CASE("sim: a limited login is warned of its own sites only, and learns no name of a source") {
  with_fleet_of_series(1, {.machines = 1, .factor = 1}, [](FleetOfSeries& fleet) -> Task<void> {
    Customers customers(fleet);
    co_await customers.create();
    for (const char* key : {"'north', 'customer=a'", "'south', 'customer=b'"})
      co_await customers.change(std::string("INSERT INTO k.hub (site, series, time, nanos) VALUES (") + key +
                                ", 0, 0)");
    std::vector<Origin> late{{.kind = Origin::Kind::source, .name = "broker-of-b", .state = Origin::State::lagging}};
    for (const char* site : {"north", "south", "west"})
      late.push_back({.sites = {site}, .state = Origin::State::overdue});
    const TableOrigins all{{{std::make_shared<const OriginList>(late)}}};
    for (const auto& one : {std::pair("customer=a", "north"), std::pair("site=west", "west")}) {
      const TagLimit limit = limit_of_text(one.first).value();
      require_ok(co_await fleet.cluster.ask(0, [&](Node& node) -> Task<Status> {
        RequestContext context = fleet.cluster.node(0).context();
        context.only = &limit;
        CO_TRY(const TableOrigins own, co_await own_origins(all, false, node.coordinator(ShardId{0}),
                                                            node.catalog().schema()->table("k", "hub"), {}, context));
        const std::string warning = own.warning({0, 1000}, {});
        CHECK(warning.contains("the MQTT source"));
        for (const std::string name : {"north", "south", "west", "broker-of-b"})
          CHECK_EQ(warning.contains(name), name == one.second);
        co_return Status{};
      }));
    }
  });
}

TEST_CASE("sim: a limited login's queries read its own series, and few blocks of the others") {
  with_fleet_of_series(1, {.machines = 1, .factor = 1}, [](FleetOfSeries& fleet) -> Task<void> {
    co_await fleet.report(0, 8000, 0, 2);
    co_await fleet.flush(0);
    co_await fleet.pass(seconds(30));
    const TagLimit limit{{{"device", {"d17", "d4000"}}}};
    const auto blocks_for = [&fleet](std::string text, const TagLimit* only, uint32_t rows) -> Task<uint64_t> {
      uint64_t blocks = 0;
      require_ok(co_await fleet.cluster.ask(0, [&](Node& node) -> Task<Status> {
        RequestContext context = fleet.cluster.node(0).context();
        context.only = only;
        ClientState client;
        const auto before = fleet.cluster.node(0).counts().cache;
        CO_TRY(const QueryResult result, co_await node.processor(ShardId{0}).query(text, {}, client, context));
        CHECK_EQ(std::get<RowsResult>(result.body).row_count, rows);
        const auto after = fleet.cluster.node(0).counts().cache;
        blocks = after.hits + after.misses - before.hits - before.misses;
        co_return Status{};
      }));
      co_return blocks;
    };
    const uint64_t of_all = co_await blocks_for("SELECT count(*) FROM k.m", nullptr, 1);
    co_await blocks_for("SELECT * FROM k.m", &limit, 4);
    CHECK_LT(10 * co_await blocks_for("SELECT * FROM k.m", &limit, 4), of_all);
    CHECK_LT(10 * co_await blocks_for("SELECT count(*) FROM k.m", &limit, 1), of_all);
    CHECK_LT(10 * co_await blocks_for("SELECT kind, max(v) FROM k.m GROUP BY kind ALLOW FILTERING", &limit, 2), of_all);
  });
}

}  // namespace
}  // namespace ringlet::sim
