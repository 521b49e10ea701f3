// What a hub makes of its sites' lists of columns and column blocks.
#include <doctest/doctest.h>

#include "core/catalog/logins/site_logins.h"
#include "core/data/retention_limits.h"
#include "core/features/fleet/intake/site_schema.h"
#include "core/features/ingest/schema/names.h"
#include "tests/sim/hub_link.h"
#include "tests/sim/sim_calls.h"
#include "tests/sim/uplink_scene.h"

namespace ringlet::sim::uplink {
namespace {

const TypeRef kText = native_type(TypeKind::text), kInt = native_type(TypeKind::int_);

// The scene's target, with the sites north and south, which may use the keyspace k.
struct IntakeHub {
  Site& hub;

  Node& node() const { return hub.node.node(); }
  TableRef table(const std::string& name) const { return node().catalog().schema()->table("k", name); }
  UplinkDialer dialer() const {
    return hub_dialer({[&site = hub] { return &site.node.node(); }, hub.clients});
  }
  static UplinkSettings settings(const std::string& site) {
    return {.name = site,
            .to = {{site, 9042}},
            .user = "site/" + site,
            .password = site,
            .adds_columns = true,
            .site = site};
  }

  Task<void> start() const {
    hub.node.enable_services();
    co_await hub.start();
    CatalogCommand command{node().catalog().schema()->version, {PutRole{{RoleId{1}, "admin", true, true}}}};
    for (const char* site : {"north", "south"})
      command.changes.emplace_back(PutSite{std::make_shared<SiteRole>(SiteRole{site, {"k"}, site_secret_hash(site)})});
    CHECK(co_await node().catalog().propose(command));
  }
  // The cells of the answer.
  Task<Bytes> ask(std::string text) const {
    Executor& home = *Executor::current();
    co_await hub.world.shards.front()->hop();
    ClientState client{.identity = {kNodeItself}};
    const auto done = co_await node().processor(ShardId{0}).query(text, {}, client, {hub.world.clock});
    co_await home.hop();
    require_ok(done ? Status{} : fail(done.error()));
    const auto* rows = std::get_if<RowsResult>(&done->body);
    co_return rows != nullptr ? rows->cells : Bytes();
  }
  Task<Result<HubTable>> declare(std::string site, ColumnList list) const {
    list.columns.insert(list.columns.begin(), {{}, "p", kInt, ColumnKind::partition_key});
    CO_TRY(const ClientState client, co_await log_in_to(node(), "site/" + site, site));
    CO_TRY(const Bytes response, co_await call_node(node(), client, CallKind::columns, encode_column_list(list)));
    co_return decode_hub_table(response);
  }
};

Task<void> forward(Scene& scene, std::string site, std::string table) {
  UplinkSettings settings = IntakeHub::settings(site);
  settings.tables = {{"k", table, {"k", "t", {}}}};
  const auto added = co_await scene.uplinks().add(settings);
  require_ok(added ? Status{} : fail(added.error()));
}

TEST_SUITE("intake") {
  TEST_CASE("sim: rows of every kind reach a hub in blocks, with their timestamps, TTLs and tombstones") {
    play(1, [](Scene& scene) -> Task<void> {
      const IntakeHub hub{scene.target};
      co_await hub.start();
      scene.target.world.clock.jump_wall(seconds(7));  // as if each block took so long
      co_await scene.gateway.start();
      co_await scene.gateway.cql.make({kTable});
      co_await forward(scene, "north", "t");
      co_await scene.uplinks().begin(hub.dialer());
      for (int i = 0; i < 200; ++i)
        co_await scene.gateway.run(random_statement(scene.dice, scene.gateway.world.clock.wall().raw));
      co_await scene.gateway.cql.must(numbered(4, "expires") + " USING TTL 5000");
      CHECK(co_await scene.gets_through());
      scene.gateway.world.clock.jump_wall(seconds(7));
      co_await scene.gateway.sleep(micros(20'100'000 - scene.gateway.world.clock.wall().raw % 1'000'000));
      for (int p = 0; p <= 4; ++p) {
        const std::string select =
            "SELECT c, d, s, a, b, m, g, writetime(a), writetime(s), ttl(a), ttl(b) FROM k.t WHERE p = " +
            std::to_string(p);
        const auto here = co_await scene.gateway.cql.run(select);
        const bool is_equal =
            std::get<RowsResult>(here->body).cells == co_await hub.ask(select + " AND site = 'north'");
        CHECK_MESSAGE(is_equal, select);
      }
      co_await scene.end();
    });
  }

  TEST_CASE("sim: two sites that use a column with different types both deliver") {
    play(2, [](Scene& scene) -> Task<void> {
      const IntakeHub hub{scene.target};
      co_await hub.start();
      co_await scene.gateway.start();
      co_await scene.gateway.cql.make({"CREATE TABLE k.a (p int, c int, v double, w text, PRIMARY KEY (p, c))",
                                       "CREATE TABLE k.b (p int, c int, v text, w text static, PRIMARY KEY (p, c))"});
      co_await scene.uplinks().begin(hub.dialer());
      co_await forward(scene, "north", "a");
      co_await scene.gateway.cql.must("INSERT INTO k.a (p, c, v, w) VALUES (1, 1, 1.5, 'field')");
      CHECK(co_await scene.gets_through());
      co_await forward(scene, "south", "b");
      co_await scene.gateway.cql.must("INSERT INTO k.b (p, c, v, w) VALUES (1, 1, '8 bytes.', 'tag')");
      co_await scene.gateway.cql.must("INSERT INTO k.a (p, c, v) VALUES (1, 2, 2.5)");
      co_await scene.gateway.sleep(seconds(5));
      const Bytes rows = co_await hub.ask(R"(SELECT JSON site, v, "v::text" AS t, "w::tag" AS w FROM k.t)");
      for (const char* row : {R"("north", "v": 1.5, "t": null)", R"("north", "v": 2.5)",
                              R"("south", "v": null, "t": "8 bytes.", "w": "tag")"})
        CHECK_MESSAGE(rows.contains(row), rows);
      co_await scene.end();
    });
  }

  TEST_CASE("sim: each batch of a block is authorized, validated, indexed and logged like any write") {
    play(3, [](Scene& scene) -> Task<void> {
      const IntakeHub hub{scene.target};
      co_await hub.start();
      CHECK(co_await hub.declare("north", {"k", "t", {}, {{{}, "v", kText}}}));
      co_await hub.ask("CREATE INDEX ON k.t (v)");
      co_await hub.ask("ALTER TABLE k.t WITH cdc = true");
      std::vector<UplinkBatch> batches;
      const auto add = [&](const char* site, const char* value, int64_t days_ahead) {
        Bytes at;
        ByteWriter(at).big(scene.target.world.clock.wall().raw + days_ahead * 86'400'000'000);
        batches.push_back({{{"INSERT INTO k.t (site, p, v) VALUES (?, 1, ?) USING TIMESTAMP ?", {site, value, at}}},
                           1,
                           hub.table("t")});
      };
      add("north", "good", 0);
      add("south", "forged", 0);
      add("north", "\xFF", 0);
      add("north", "future", 30);
      const auto link = hub.dialer()(IntakeHub::settings("north"), ShardId{0});
      require_ok(co_await link->connect());
      require_ok(co_await static_cast<CqlTarget&>(*link).send(batches, kNever));
      for (const UplinkBatch& batch : batches) CHECK_EQ(batch.answer->has_value(), &batch == batches.data());
      for (const char* from : {"k.t", "k.t WHERE v = 'good'", "k.t_cdc_log"}) {
        const Bytes count = co_await hub.ask(std::string("SELECT JSON count(*) FROM ") + from);
        CHECK_MESSAGE(count.ends_with(": 1}"), from);
      }
      CHECK_FALSE(co_await link->call(CallKind::blocks, "nonsense", kNever));
      CHECK_FALSE(co_await link->call(static_cast<CallKind>(200), "", kNever));
      co_await scene.target.stop();
    });
  }

  TEST_CASE("sim: a hub logs a site's readings as columns, and still answers each batch") {
    play(3, [](Scene& scene) -> Task<void> {
      const IntakeHub hub{scene.target};
      co_await hub.start();
      CHECK(co_await hub.declare(
          "north",
          {"k", "t", {}, {{{}, "c", native_type(TypeKind::timestamp), ColumnKind::clustering}, {{}, "v", kText}}}));
      std::vector<UplinkBatch> batches(100, {.table = hub.table("t")});
      for (int32_t p = 0; p < 100; ++p)
        for (int64_t c = 1; c <= 20; ++c) {
          Bytes key, time;
          ByteWriter(key).big(p);
          ByteWriter(time).big(c);
          batches[p].statements.push_back({"INSERT INTO k.t (site, p, c, v) VALUES (?, ?, ?, ?) USING TIMESTAMP ?",
                                           {"north", key, time, "on", time}});
        }
      batches[1].statements.back().values[0] = "south";
      batches[2].statements.back().values[3] = "\xFF";
      batches[3].statements.back().values[3] = std::nullopt;
      const auto link = hub.dialer()(IntakeHub::settings("north"), ShardId{0});
      require_ok(co_await link->connect());
      const uint64_t before = hub.node().log().counts().records;
      require_ok(co_await static_cast<CqlTarget&>(*link).send(batches, kNever));
      CHECK_LT(hub.node().log().counts().records - before, batches.size() / 4);
      for (size_t p = 0; p < batches.size(); ++p) CHECK_EQ(batches[p].answer->has_value(), p != 1 && p != 2);
      const Bytes found = co_await hub.ask("SELECT JSON count(*) AS n, sum(writetime(v)) AS at FROM k.t");
      CHECK_MESSAGE(found.ends_with(R"({"n": 1960, "at": 20560})"), found);
      co_await scene.target.stop();
    });
  }

  TEST_CASE("sim: a hub creates a site's tables in its keyspaces only, with the hub's options and no grants") {
    play(4, [](Scene& scene) -> Task<void> {
      const IntakeHub hub{scene.target};
      co_await hub.start();
      const auto access = hub.node().catalog().schema()->access;
      for (const char* keyspace : {"other", "system", ""}) CHECK_FALSE(co_await hub.declare("north", {keyspace, "t"}));
      CHECK_FALSE(co_await hub.declare("north", {"k", "t (p int PRIMARY KEY); --"}));
      CHECK_FALSE(hub.node().catalog().schema()->keyspace("other"));

      co_await hub.ask("ALTER KEYSPACE k WITH retention = {'max_age': '1d'}");
      const std::string name = ingest::table_name("a.b"), odd = "x\" int); DROP";
      const Column time{{}, "time", native_type(TypeKind::timestamp), ColumnKind::clustering};
      const auto made = co_await hub.declare("north", {"k",
                                                       name,
                                                       {"other", "a.b"},
                                                       {time,
                                                        {{}, "nanos", kInt, ColumnKind::clustering},
                                                        {{}, odd, kInt},
                                                        {{}, "custom", custom_type("x', y 'z")}}});
      CHECK(made.value().lacks("custom"));
      CHECK(hub.table(name)->find(odd));
      CHECK_EQ(hub.table(name)->partition_key.front().name, "site");
      CHECK_EQ(retention_limits(hub.table(name)->options).max_age_seconds, 86400);
      CHECK_EQ(original_names(*hub.table(name)).measurement, "a.b");
      CHECK_EQ(original_names(*hub.table(name)).database, "");
      CHECK(hub.node().catalog().schema()->access->grants == access->grants);

      const auto keyed = co_await hub.declare("south", {"k", name});
      CHECK(hub.table(keyed.value().name)->clustering.empty());
      for (const TypeRef& field : {kInt, kText, kInt, kText})
        CHECK(co_await hub.declare("south",
                                   {"k", "u", {}, {{{}, "v", user_type("own", "place", {"x"}, {field}, true)}}}));
      CHECK_EQ(hub.table("u")->regulars.size(), 2);
      const Column narrow{{}, "v", user_type("own", "place", {"x"}, {kInt}, true)},
          wide{{}, "v", user_type("own", "place", {"x", "y", "z"}, {kInt, kText, kInt}, true)},
          wider{{}, "v", user_type("own", "place", {"x", "y", "z", "w"}, {kInt, kText, kInt, kInt}, true)};
      for (const Column& column : {wide, narrow})
        CHECK((co_await hub.declare("north", {"k", "u", {}, {column}})).value().renamed.empty());
      CHECK_EQ(hub.table("u")->find("v")->type->field_names.size(), 3);
      co_await hub.ask("CREATE TABLE k.own (p int PRIMARY KEY, v frozen<place>)");
      CHECK((co_await hub.declare("north", {"k", "u", {}, {wider}})).value().renamed.contains("v"));

      const TypeRef real = native_type(TypeKind::double_);
      CHECK(co_await hub.declare("north", {"k", "n", {}, {{{}, "v", real}}}));
      auto mixed = co_await hub.declare(
          "south", {"k", "n", {}, {{{}, "v", native_type(TypeKind::bigint)}, {{}, "v::float", real}}});
      CHECK_EQ(mixed.value().renamed["v"] + " " + mixed->renamed["v::float"], "v::bigint v");
      co_await scene.target.stop();
    });
  }

  TEST_CASE("sim: a site's quota of tables and columns outlasts a restart, and limits no other site") {
    play(5, [](Scene& scene) -> Task<void> {
      const IntakeHub hub{scene.target};
      co_await hub.start();
      ColumnList wide{"k", "wide"};
      for (size_t i = 0; i < kSiteColumnsOfTableMax; ++i) wide.columns.push_back({{}, "c" + std::to_string(i), kInt});
      for (size_t i = 1; i < kSiteTablesMax; ++i) CHECK(co_await hub.declare("north", {"k", "t" + std::to_string(i)}));
      CHECK(co_await hub.declare("north", wide));
      co_await scene.target.stop();
      co_await scene.target.start();
      const auto partial = co_await hub.declare("north", wide), refused = co_await hub.declare("north", {"k", "more"});
      CHECK((partial.value().lacks("c1023") && !partial->lacks("c0")));
      CHECK((!refused && refused.error().detail.contains("at most 200 tables")));
      const auto whole = co_await hub.declare("south", wide);
      CHECK(whole.value().renamed.empty());
      co_await hub.ask("DROP TABLE k.t1");
      CHECK(co_await hub.declare("north", {"k", "more"}));
      co_await scene.target.stop();
    });
  }

  TEST_CASE("sim: a node serves no calls before format version 3") {
    play(6, [](Scene& scene) -> Task<void> {
      scene.target.node.options().versions.supported = FormatVersion{2};
      scene.target.node.enable_services();
      co_await scene.target.start();
      Node& node = scene.target.node.node();
      CHECK_FALSE(node.calls().are_offered());
      const auto answer = co_await call_node(node, {}, CallKind::blocks, "");
      CHECK(answer.error().detail.contains("finalize"));
      co_await scene.target.stop();
    });
  }
}

}  // namespace
}  // namespace ringlet::sim::uplink
