// Whoever writes last wins: clients that send timestamps and clients that do not, conditions, batches and imports, one after the other
// on the same rows, with clocks that are wrong by seconds or by years, and with what may happen in between.
#include <doctest/doctest.h>

#include <set>

#include "tests/sim/row_help.h"

namespace ringlet::sim {
namespace {

constexpr int64_t kSecond = 1'000'000, kDay = 86400 * kSecond, kYears = 3650 * kDay;

enum class Writer {
  driver,
  nobody_says,
  condition,
  condition_nobody_says,
  batch,
  batch_nobody_says,
  statement,
  import,
  old_data
};
constexpr Writer kWriters[] = {
    Writer::driver,  Writer::nobody_says,       Writer::condition, Writer::condition_nobody_says,
    Writer::batch,   Writer::batch_nobody_says, Writer::statement, Writer::import,
    Writer::old_data};
enum class Event { nothing, kill, power_cut, clean_stop, set_while_off, clock_is_set, clock_is_set_and_trusted };
constexpr Event kEvents[] = {Event::nothing,
                             Event::kill,
                             Event::power_cut,
                             Event::clean_stop,
                             Event::set_while_off,
                             Event::clock_is_set,
                             Event::clock_is_set_and_trusted};

bool is_one_of(Writer writer, std::initializer_list<Writer> some) {
  return std::ranges::find(some, writer) != some.end();
}

// What users expect, without a word of how it is done.
struct Case {
  Writer first, second;
  int64_t node_off;
  Event event;

  // USING TIMESTAMP is the client's own business: compared where all clocks are right. What is old on purpose can be told where they
  // are not wrong by years.
  bool has_answer() const {
    const bool meant = is_one_of(Writer::old_data, {first, second}) && std::abs(node_off) == kYears;
    return (node_off == 0 || !is_one_of(Writer::statement, {first, second})) && !meant;
  }
  bool second_wins() const {
    if (second == Writer::old_data) return first == Writer::old_data;  // last week's data
    // What is stored from the future stays there until it is brought down.
    const bool from_future = node_off == kYears && event == Event::clock_is_set_and_trusted;
    return !from_future ||
           !is_one_of(first, {Writer::nobody_says, Writer::condition_nobody_says, Writer::batch_nobody_says,
                              Writer::import}) ||
           is_one_of(second, {Writer::condition, Writer::condition_nobody_says});  // it has seen the first
  }
};

class Clients {
 public:
  Clients(SimWorld& world, int64_t node_off) : world_(world), driver_(world), node_off_(node_off) {
    driver_.options().info.built = world.clock.wall();
    world.clock.set_synchronized(false);
    world.clock.jump_wall(micros(node_off));
  }
  NodeDriver& driver() { return driver_; }

  Task<void> start() {
    require_ok(co_await driver_.start(world_.shards.size()));
    co_await run(
        "CREATE KEYSPACE IF NOT EXISTS k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
    co_await run("CREATE TABLE IF NOT EXISTS k.t (p int PRIMARY KEY, v text)");
    co_await run("CREATE TABLE IF NOT EXISTS k.c (p int PRIMARY KEY, n counter)");
    co_await live();
  }
  // Drivers are at work elsewhere for some seconds.
  Task<void> live() {
    for (int n = 0; n < 30; ++n) {
      co_await run("INSERT INTO k.t (p, v) VALUES (" + std::to_string(100000 + n) + ", 'x')", now());
      co_await Executor::current()->sleep_until(world_.clock.now() + millis(100));
    }
  }

  Task<void> write(Writer writer, int p, const std::string& value, bool exists) {
    const std::string key = std::to_string(p);
    const std::string insert = "INSERT INTO k.t (p, v) VALUES (" + key + ", '" + value + "')";
    const std::string update = "UPDATE k.t SET v = '" + value + "' WHERE p = " + key;
    const std::string condition = exists ? update + " IF EXISTS" : insert + " IF NOT EXISTS";
    const std::string batch = "BEGIN BATCH " + insert + "; " + update + "; APPLY BATCH";
    if (writer == Writer::driver) co_await run(update, now());
    if (writer == Writer::nobody_says) co_await run(update);
    if (writer == Writer::condition) co_await run(condition, now());
    if (writer == Writer::condition_nobody_says) co_await run(condition);
    if (writer == Writer::batch) co_await run(batch, now());
    if (writer == Writer::batch_nobody_says) co_await run(batch);
    if (writer == Writer::statement) co_await run(insert + " USING TIMESTAMP " + std::to_string(now()));
    if (writer == Writer::import) {
      const Bytes asked = co_await read("SELECT now() FROM system.local");
      co_await Executor::current()->sleep_until(world_.clock.now() + millis(1));
      const auto done = co_await attempt(insert, time_uuid_unix_micros(uuid_from_bytes(asked)), true);
      require_ok(done ? Status{} : fail(done.error()));
    }
    if (writer == Writer::old_data) co_await run(insert, now() - 7 * kDay);
    co_await Executor::current()->sleep_until(world_.clock.now() + millis(1));
  }

  Task<void> happen(Event event) {
    if (event == Event::clean_stop || event == Event::set_while_off) require_ok(co_await driver_.stop());
    if (event == Event::kill) co_await cut_power(world_, driver_, 1);
    if (event == Event::power_cut) co_await cut_power(world_, driver_, 0);
    if (event >= Event::set_while_off) {
      world_.clock.jump_wall(micros(-std::exchange(node_off_, 0)));
      world_.clock.set_synchronized(event == Event::clock_is_set_and_trusted);
    }
    if (!driver_.running()) co_await start();
    co_await Executor::current()->sleep_until(world_.clock.now() + seconds(31));  // the node looks at its clock
    co_await live();
  }

  Task<std::string> read(const std::string& text) {
    const QueryResult result = co_await run(text);
    const auto& rows = std::get<RowsResult>(result.body);
    co_return rows.row_count == 0 ? "nothing" : rows.cells.substr(4);
  }
  Task<QueryResult> run(std::string text, std::optional<int64_t> timestamp = {}) {
    auto done = co_await attempt(text, timestamp);
    if (!done) std::fprintf(stderr, "%s\n", text.c_str());
    require_ok(done ? Status{} : fail(done.error()));
    co_return *std::move(done);
  }
  Task<Result<QueryResult>> attempt(std::string text, std::optional<int64_t> timestamp = {},
                                    bool has_node_time = false) {
    const ShardId home{static_cast<uint16_t>(next_++ % world_.shards.size())};
    ClientState client;
    client.clock.has_node_time = has_node_time;
    QueryOptions options;
    options.timestamp = timestamp;
    const RequestContext context{world_.clock};
    Executor& caller = *Executor::current();
    co_await world_.shards[home.raw]->hop();
    auto done = co_await driver_.node().processor(home).query(text, options, client, context);
    co_await caller.hop();
    co_return done;
  }
  int64_t now() const { return world_.clock.wall().raw - node_off_; }

 private:
  SimWorld& world_;
  NodeDriver driver_;
  int64_t node_off_;
  size_t next_ = 0;
};

std::string name_of(const Case& c) {
  return std::to_string(static_cast<int>(c.first)) + " then " + std::to_string(static_cast<int>(c.second)) +
         ", event " + std::to_string(static_cast<int>(c.event)) + ", the node's clock off by " +
         std::to_string(c.node_off);
}

TEST_SUITE("clocks_sim") {
  TEST_CASE(
      "sim: who writes last wins, whoever it is, whatever the node's clock says and whatever happens in between") {
    for (const int64_t node_off : {int64_t{0}, 5 * kSecond, -5 * kSecond, kYears, -kYears}) {
      for (const Event event : kEvents) {
        run_sim(1 + static_cast<uint64_t>(event), {.shards = 2}, [&](SimWorld& world) -> Task<void> {
          Clients clients(world, node_off);
          co_await clients.start();
          std::vector<Case> cases;
          for (const Writer first : kWriters)
            for (const Writer second : kWriters) cases.push_back({first, second, node_off, event});
          for (size_t p = 0; p < cases.size(); ++p)
            co_await clients.write(cases[p].first, static_cast<int>(p), "first", false);
          co_await clients.run("UPDATE k.c SET n = n + 1 WHERE p = 1");
          co_await clients.happen(event);
          for (size_t p = 0; p < cases.size(); ++p)
            co_await clients.write(cases[p].second, static_cast<int>(p), "second", true);
          co_await clients.run("UPDATE k.c SET n = n + 1 WHERE p = 1");
          for (size_t p = 0; p < cases.size(); ++p) {
            if (!cases[p].has_answer()) continue;
            const std::string found = co_await clients.read("SELECT v FROM k.t WHERE p = " + std::to_string(p));
            CHECK_MESSAGE(found == (cases[p].second_wins() ? "second" : "first"), name_of(cases[p]));
          }
          CHECK_EQ(co_await clients.read("SELECT n FROM k.c WHERE p = 1"), std::string("\0\0\0\0\0\0\0\2", 8));
          require_ok(co_await clients.driver().stop());
        });
      }
    }
  }

  TEST_CASE("sim: kills do not let the node's time run ahead") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Clients clients(world, 0);
      co_await clients.start();
      for (int n = 0; n < 12; ++n) {
        co_await clients.write(Writer::nobody_says, n, "x", false);
        co_await cut_power(world, clients.driver(), 1);
        require_ok(co_await clients.driver().start(1));
      }
      co_await clients.write(Writer::condition_nobody_says, 50, "old", false);
      const Bytes written = co_await clients.read("SELECT writetime(v) FROM k.t WHERE p = 50");
      CHECK_LE(load_big<int64_t>(written.data()), clients.now());
      co_await clients.write(Writer::driver, 50, "new", true);
      CHECK_EQ(co_await clients.read("SELECT v FROM k.t WHERE p = 50"), "new");
      co_await clients.run("DELETE FROM k.t WHERE p = 50", clients.now());
      CHECK_EQ(co_await clients.read("SELECT v FROM k.t WHERE p = 50"), "nothing");
      require_ok(co_await clients.driver().stop());
    });
  }

  TEST_CASE("sim: a condition on a row from the future moves nobody's time but the row's") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Clients clients(world, 0);
      co_await clients.start();
      co_await clients.run("INSERT INTO k.t (p, v) VALUES (1, 'a') USING TIMESTAMP " +
                           std::to_string(clients.now() + 200 * kSecond));
      co_await clients.write(Writer::condition, 1, "b", true);
      CHECK_EQ(co_await clients.read("SELECT v FROM k.t WHERE p = 1"), "b");
      co_await clients.write(Writer::driver, 1, "c", true);
      CHECK_EQ(co_await clients.read("SELECT v FROM k.t WHERE p = 1"), "c");
      co_await clients.write(Writer::nobody_says, 2, "x", false);
      const Bytes written = co_await clients.read("SELECT writetime(v) FROM k.t WHERE p = 2");
      CHECK_LE(load_big<int64_t>(written.data()), clients.now());
      require_ok(co_await clients.driver().stop());
    });
  }

  TEST_CASE("sim: who writes after a client with a fast clock wins after a restart, too") {
    for (const Event event : {Event::kill, Event::power_cut, Event::clean_stop})
      run_sim(1, {.shards = 2}, [event](SimWorld& world) -> Task<void> {
        Clients clients(world, 0);
        co_await clients.start();
        co_await clients.run("CREATE TABLE k.other (p int PRIMARY KEY, v text)");
        const int64_t fast = clients.now() + 3000 * kSecond;
        for (const std::string insert :
             {"INSERT INTO k.other (p, v) VALUES (1, 'x')", "INSERT INTO k.t (p, v) VALUES (2, 'x')"})
          co_await clients.run(insert, fast);
        for (const int p : {1, 2, 3, 4}) co_await clients.write(Writer::nobody_says, p, "first", false);
        co_await clients.happen(event);
        for (const int p : {1, 2}) co_await clients.write(Writer::nobody_says, p, "last", true);
        for (const int p : {3, 4}) co_await clients.write(Writer::driver, p, "last", true);
        for (const int p : {1, 2, 3, 4})
          CHECK_EQ(co_await clients.read("SELECT v FROM k.t WHERE p = " + std::to_string(p)), "last");
        require_ok(co_await clients.driver().stop());
      });
  }

  TEST_CASE("sim: a logged batch of a client with a slow clock is there whole or not at all after a power cut") {
    for (const uint64_t seed : seeds(40))
      run_sim(seed, {.shards = 2}, [seed](SimWorld& world) -> Task<void> {
        constexpr int kPartitions = 6;
        Clients clients(world, 0);
        co_await clients.start();
        for (int p = 0; p < kPartitions; ++p) co_await clients.write(Writer::nobody_says, p, "old", false);
        std::string batch = "BEGIN BATCH ";
        for (int p = 0; p < kPartitions; ++p) batch += "UPDATE k.t SET v = 'new' WHERE p = " + std::to_string(p) + "; ";
        world.disk.plan(
            {.kind = FaultKind::crash, .op = seed % 2 == 0 ? DiskOp::write : DiskOp::sync, .nth = 1 + seed / 2 % 8});
        (void)co_await clients.attempt(batch + "APPLY BATCH", clients.now() - kSecond / 2);
        co_await cut_power(world, clients.driver(), seed);
        require_ok(co_await clients.driver().start(2));
        std::set<std::string> found;
        for (int p = 0; p < kPartitions; ++p)
          found.insert(co_await clients.read("SELECT v FROM k.t WHERE p = " + std::to_string(p)));
        CHECK_EQ(found.size(), 1);
        require_ok(co_await clients.driver().stop());
      });
  }

  TEST_CASE("sim: what was written in a future that was none loses to newer writes once it is brought down") {
    run_sim(1, {.shards = 2}, [](SimWorld& world) -> Task<void> {
      Clients clients(world, kYears);
      co_await clients.start();
      co_await clients.run("CREATE TABLE k.m (p int PRIMARY KEY, v text, s set<int>)");
      const Table table = *clients.driver().node().catalog().schema()->keyspace("k")->tables.at("m");
      for (const std::string value : {"z", "b", "a"}) {  // the last one must stay, though it is the smallest
        co_await clients.run("INSERT INTO k.m (p, v, s) VALUES (1, '" + value + "', {1, 2})");
        co_await clients.run("DELETE FROM k.m WHERE p = 2");
        co_await clients.run("INSERT INTO k.m (p, v) VALUES (2, '" + value + "')");
        require_ok(co_await clients.driver().flush(table));
      }
      co_await clients.happen(Event::clock_is_set_and_trusted);
      co_await clients.run("UPDATE k.m SET v = 'lost' WHERE p = 1", clients.now());
      CHECK_EQ(co_await clients.read("SELECT v FROM k.m WHERE p = 1"), "a");
      CHECK_GT(clients.driver().counts().future_sstables, 0);
      const auto done = co_await clients.driver().work_on_files(table, FileWork::timestamps);
      require_ok(done ? Status{} : fail(done.error()));
      CHECK_GE(done->rewritten, 3);
      CHECK_EQ(co_await clients.read("SELECT v FROM k.m WHERE p = 1"), "a");
      CHECK_EQ(co_await clients.read("SELECT v FROM k.m WHERE p = 2"), "a");
      CHECK_EQ((co_await clients.read("SELECT s FROM k.m WHERE p = 1")).size(), 20);  // both elements
      co_await Executor::current()->sleep_until(world.clock.now() + millis(1));
      co_await clients.run("UPDATE k.m SET v = 'new', s = {3} WHERE p = 1", clients.now());
      CHECK_EQ(co_await clients.read("SELECT v FROM k.m WHERE p = 1"), "new");
      CHECK_EQ((co_await clients.read("SELECT s FROM k.m WHERE p = 1")).size(), 12);
      require_ok(co_await clients.driver().stop());
    });
  }

  TEST_CASE(
      "sim: a column that is dropped and added again takes what drivers write then, where the node's clock is ahead") {
    for (const int64_t node_off : {5 * kSecond, kYears})
      run_sim(1, {.shards = 2}, [node_off](SimWorld& world) -> Task<void> {
        Clients clients(world, node_off);
        co_await clients.start();
        co_await clients.run("CREATE TABLE k.d (p int PRIMARY KEY, v text, x text)");
        co_await clients.run("INSERT INTO k.d (p, v, x) VALUES (1, 'v', 'old')", clients.now());
        co_await clients.run("ALTER TABLE k.d DROP x");
        co_await clients.run("ALTER TABLE k.d ADD x text");
        CHECK_EQ((co_await clients.read("SELECT x FROM k.d WHERE p = 1")).size(), 0);
        co_await clients.run("UPDATE k.d SET x = 'new' WHERE p = 1", clients.now());
        CHECK_EQ(co_await clients.read("SELECT x FROM k.d WHERE p = 1"), "new");
        require_ok(co_await clients.driver().stop());
      });
  }

  TEST_CASE("sim: data from the future is told of before it is flushed, also after a kill") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Clients clients(world, 0);
      co_await clients.start();
      CHECK_EQ(clients.driver().counts().future_sstables, 0);
      co_await clients.run("DELETE FROM k.t USING TIMESTAMP " + std::to_string(clients.now() + kYears) +
                           " WHERE p = 1");
      CHECK_EQ(clients.driver().counts().future_sstables, 1);
      co_await clients.happen(Event::kill);
      CHECK_EQ(clients.driver().counts().future_sstables, 1);
      require_ok(co_await clients.driver().stop());
    });
  }

  TEST_CASE("sim: timestamps from the far future are refused, while the clock is trusted") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Clients clients(world, 0);
      clients.driver().options().info.timestamp_ahead_seconds_max = 86400;
      co_await clients.start();
      const std::string insert = "INSERT INTO k.t (p, v) VALUES (1, 'x') USING TIMESTAMP ";
      co_await clients.run(insert + std::to_string(clients.now() + 2 * kDay));
      world.clock.set_synchronized(true);
      CHECK_FALSE(co_await clients.attempt(insert + std::to_string(clients.now() + 2 * kDay)));
      CHECK_FALSE(co_await clients.attempt("INSERT INTO k.t (p, v) VALUES (1, 'x')", clients.now() + 2 * kDay));
      co_await clients.run(insert + std::to_string(clients.now() + kDay / 2));
      require_ok(co_await clients.driver().stop());
    });
  }

  TEST_CASE("sim: what is to live for twenty years is there after 2038, and gone in its time") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Clients clients(world, 0);
      co_await clients.start();
      world.clock.set_synchronized(true);
      co_await clients.run("INSERT INTO k.t (p, v) VALUES (1, 'x') USING TTL 630720000");
      const TableId table = clients.driver().node().catalog().schema()->keyspace("k")->tables.at("t")->id;
      Engine& engine = clients.driver().node().shards()[ShardId{0}].engine;
      require_ok(co_await engine.flush(table));
      require_ok(co_await engine.compact(table));
      const std::string read = "SELECT v FROM k.t WHERE p = 1";
      const std::string there = co_await clients.read(read);
      CHECK_NE(there, "nothing");
      world.clock.jump_wall(seconds(int64_t{19} * 365 * 86400));
      CHECK_EQ(co_await clients.read(read), there);
      world.clock.jump_wall(seconds(int64_t{2} * 365 * 86400));
      CHECK_EQ(co_await clients.read(read), "nothing");
      require_ok(co_await clients.driver().stop());
    });
  }

  TEST_CASE("sim: a clock that leaps ahead for a moment takes nothing away") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Clients clients(world, 0);
      co_await clients.start();
      co_await clients.run("CREATE TABLE k.week (p int PRIMARY KEY, v text) WITH default_time_to_live = 604800");
      for (int p = 0; p < 50; ++p)
        co_await clients.run("INSERT INTO k.week (p, v) VALUES (" + std::to_string(p) + ", 'x')");
      const TableId week = clients.driver().node().catalog().schema()->keyspace("k")->tables.at("week")->id;
      Engine& engine = clients.driver().node().shards()[ShardId{0}].engine;
      require_ok(co_await engine.flush(week));
      const auto rows = [&]() -> Task<uint32_t> {
        const QueryResult result = co_await clients.run("SELECT p FROM k.week");
        co_return std::get<RowsResult>(result.body).row_count;
      };
      world.clock.jump_wall(seconds(30 * 86400));
      CHECK_EQ(co_await rows(), 0);  // hidden
      require_ok(co_await engine.compact(week));
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(1800));
      world.clock.jump_wall(seconds(-30 * 86400));
      CHECK_EQ(co_await rows(), 50);
      // So does a start in the future.
      require_ok(co_await clients.driver().stop());
      world.clock.jump_wall(seconds(3650 * 86400));
      require_ok(co_await clients.driver().start(1));
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(1800));
      require_ok(co_await clients.driver().stop());
      world.clock.jump_wall(seconds(-3650 * 86400));
      require_ok(co_await clients.driver().start(1));
      CHECK_EQ(co_await rows(), 50);
      // A clock that stays is right.
      world.clock.jump_wall(seconds(30 * 86400));
      co_await Executor::current()->sleep_until(world.clock.now() + seconds(2 * 3600));
      CHECK_EQ(co_await rows(), 0);
      CHECK_EQ(clients.driver().node().shards()[ShardId{0}].engine.sstables(week), 0);
      require_ok(co_await clients.driver().stop());
    });
  }
}

}  // namespace
}  // namespace ringlet::sim
