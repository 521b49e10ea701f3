// What roll-ups compute, and what they keep when the source's values expire or are deleted.
#include "core/features/rollup/rollups.h"

#include <doctest/doctest.h>

#include "tests/cql/rollup_plant.h"

namespace ringlet::cqltest::rolled {
namespace {

// As release 0.1.0 creates it.
constexpr const char* kOldTarget =
    "CREATE TABLE r_60s (d int, ts timestamp, samples bigint, temp_sum double, PRIMARY KEY (d, ts))";

std::string set_vib(int ms, int vib, int ttl) {
  return "UPDATE r USING TTL " + std::to_string(ttl) + " SET vib = " + std::to_string(vib) +
         " WHERE d = 1 AND ts = " + std::to_string(ms);
}

}  // namespace

TEST_SUITE("rollups") {
  TEST_CASE("a column's history stays when some or all of its values expire before their rows") {
    for (const bool is_old : {false, true}) {
      CAPTURE(is_old);
      std::vector<std::string> setup = {kReadings, insert(1, 10), insert(2, 20), set_vib(1, 9, 300),
                                        set_vib(2, 1, 900)};
      if (is_old) setup.emplace_back(kOldTarget);
      with_plant(setup, [](const Plant& plant) -> Task<void> {
        const char* select = "SELECT samples, temp_max, vib_avg, vib_max FROM r_60s";
        co_await plant.add("r");
        CHECK_EQ(co_await plant.shown(select), "2 20 5.0 9");
        co_await plant.scene.pass(seconds(200));
        co_await plant.add("r");
        CHECK_EQ(co_await plant.shown(select), "2 20 5.0 9");
        co_await plant.run(insert(3, 30));  // a late row still counts for the other column
        co_await plant.settle();
        CHECK_EQ(co_await plant.shown(select), "3 30 5.0 9");
        co_await plant.scene.pass(seconds(900));
        co_await plant.add("r");
        CHECK_EQ(co_await plant.shown(select), "3 30 5.0 9");
        CHECK_EQ(plant.status().incomplete_windows, 0);
      });
    }
  }

  TEST_CASE("a series that never sends a field leaves no tombstones, so its windows stay readable") {
    SceneOptions options{.setup = {kReadings}, .tombstones = {.warn = 10, .fail = 20}};
    constexpr int kWindows = 30;
    for (int window = 0; window < kWindows; ++window) options.setup.push_back(insert(window * 60'000, window));
    with_node(options, [](NodeScene& scene) -> Task<void> {
      Rollups rollups(scene.node);
      rollups.start();
      const Plant plant{scene, rollups};
      co_await plant.add("r");
      CHECK_EQ(co_await plant.shown("SELECT count(temp_max), count(vib_max) FROM r_60s WHERE d = 1"), "30 0");
      co_await rollups.stop();
    });
  }

  TEST_CASE("late rows do not replace history that was deleted, however many they are, and are reported") {
    for (const char* loss :
         {"TRUNCATE r", "DELETE FROM r WHERE d = 1 AND ts > 0 AND ts < 3", "DELETE FROM r WHERE d = 1"})
      for (const int late : {1, 5}) {
        CAPTURE(std::string(loss));
        CAPTURE(late);
        with_plant({kReadings, insert(1, 10), insert(2, 50), insert(3, 30)}, [=](const Plant& plant) -> Task<void> {
          co_await plant.add("r");
          co_await plant.run(loss);
          for (int i = 0; i < late; ++i) co_await plant.run(insert(10 + i, 1));
          co_await plant.settle();
          CHECK_EQ(co_await plant.shown("SELECT temp_sum, temp_min, temp_max FROM r_60s"), "90 10 50");
          CHECK_EQ(plant.status().incomplete_windows, 1);
          CHECK(plant.status().warning.contains("late values were not added"));
        });
      }
  }

  TEST_CASE("corrected and late readings are both taken while nothing is lost") {
    with_plant({kReadings, insert(1, 10), insert(2, 50), insert(3, 30)}, [](const Plant& plant) -> Task<void> {
      co_await plant.add("r");
      for (const std::string& statement : {insert(1, 11), insert(2, 20), insert(4, 40)}) co_await plant.run(statement);
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT samples, temp_sum, temp_max FROM r_60s"), "4 101 40");
      co_await plant.run(insert(5, 1, "USING TIMESTAMP 1000"));
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT samples, temp_sum FROM r_60s"), "5 102");
      CHECK_EQ(plant.status().warning, "");
    });
  }

  TEST_CASE("sums of integers and decimals are exact, and a table of doubles keeps its types") {
    std::vector<std::string> setup = {
        "CREATE TABLE n (d int, ts timestamp, b bigint, i int, m decimal, wide decimal, PRIMARY KEY (d, ts))",
        "CREATE TABLE n_30s (d int, ts timestamp, samples bigint, m_sum double, PRIMARY KEY (d, ts))"};
    for (const char* rest : {"1, 1e20000", "2, 1e-20000", "3, 1"})
      setup.push_back(
          std::string("INSERT INTO n (d, b, i, m, ts, wide) VALUES (1, 9223372036854775807, 2147483647, 0.1, ") + rest +
          ")");
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      co_await plant.add("n");
      CHECK_EQ(co_await plant.shown("SELECT b_sum, i_sum, m_sum, m_avg, wide_sum FROM n_60s"),
               "27670116110564327421 6442450941 0.3 0.1 null");
      CHECK(plant.status().warning.contains("the sum of wide has too many digits"));
      co_await plant.add("n", 30);
      CHECK_EQ(co_await plant.shown("SELECT m_sum FROM n_30s"), "0.3");
      CHECK_EQ(
          co_await plant.shown("SELECT type FROM system_schema.columns WHERE keyspace_name = 'test' AND table_name = "
                               "'n_30s' AND column_name IN ('m_sum', 'rollup_tally')"),
          "'double'");
    });
  }

  TEST_CASE("a roll-up of a roll-up has the mean, count, extremes and sum of the raw samples") {
    std::vector<std::string> setup = {kReadings, insert(60'000, 100), set_vib(60'000, 8, 0), insert(7'200'000, 21)};
    for (int i = 0; i < 9; ++i) setup.push_back(insert(i, 0));
    for (int i = 0; i < 3; ++i) setup.push_back(set_vib(i, 0, 0));
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      co_await plant.add("r");
      co_await plant.add("r_60s", 3600);
      co_await plant.add("r_60s_3600s", 86400);
      CHECK_EQ(
          co_await plant.shown("SELECT samples, temp_avg_avg, temp_min_min, temp_max_max, temp_sum_sum, vib_avg_avg "
                               "FROM r_60s_3600s"),
          "10 10.0 0 100 100 2.0; 1 21.0 21 21 21 null");
      CHECK_EQ(co_await plant.shown("SELECT samples, temp_avg_avg_avg, vib_avg_avg_avg FROM r_60s_3600s_86400s"),
               "11 11.0 2.0");
      co_await plant.add("r_60s", 90);
      CHECK(plant.rollups.status().back().warning.contains("no multiple"));
    });
  }

  TEST_CASE("samples that expire before their window ends are reported, and others are not") {
    for (const int ttl : {5, 200})
      for (const bool of_column : {false, true}) {
        CAPTURE(ttl);
        CAPTURE(of_column);
        with_plant({kReadings}, [=](const Plant& plant) -> Task<void> {
          co_await plant.add("r");
          const int64_t now_ms = plant.scene.world.clock.wall().raw / 1000;
          co_await plant.scene.pass(millis(63'000 - now_ms % 60'000));
          for (int i = 0; i < 19; ++i) {
            const std::string ts = std::to_string(plant.scene.world.clock.wall().raw / 1000);
            const std::string usings = " USING TTL " + std::to_string(ttl);
            co_await plant.run("INSERT INTO r (d, ts, temp) VALUES (1, " + ts + ", 1)" + (of_column ? "" : usings));
            if (of_column) co_await plant.run("UPDATE r" + usings + " SET vib = 1 WHERE d = 1 AND ts = " + ts);
            co_await plant.scene.pass(seconds(3));
          }
          co_await plant.settle();
          CHECK_EQ(plant.status().incomplete_windows, ttl == 5 ? 1 : 0);
          CHECK_EQ(plant.status().warning.contains("a TTL of 5 s expired"), ttl == 5);
          if (ttl != 5) CHECK_EQ(co_await plant.shown("SELECT samples FROM r_60s"), "19");
        });
      }
  }

  TEST_CASE("a bigint is a time in milliseconds, or in the unit that is given") {
    const std::vector<std::string> setup = {
        "CREATE TABLE kv (key text, partition bigint, ts bigint, long_v bigint, PRIMARY KEY ((key, partition), ts))",
        "CREATE TABLE two (d int, sensor bigint, at bigint, v int, PRIMARY KEY (d, sensor, at))"};
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      co_await plant.add("kv");
      for (const char* ts : {"-1", "1000", "59999", "60000", "9223372036854775807"})
        co_await plant.run(std::string("INSERT INTO kv (key, partition, ts, long_v) VALUES ('t', 0, ") + ts + ", 2)");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT toUnixTimestamp(ts), long_v_sum FROM kv_60s"), "-60000 2; 0 4; 60000 2");
      co_await plant.add("kv", 1, "us");
      co_await plant.add("kv", 1);
      CHECK_EQ(co_await plant.shown("SELECT toUnixTimestamp(ts), samples FROM kv_1s"), "-1000 1; 0 3");

      RollupWish wish{"test", "two", 60, {"max"}, {}, "", "s"};
      CHECK((co_await plant.rollups.add(wish)).error().detail.contains("--time"));
      wish.time = "at";
      CHECK((co_await plant.rollups.add(wish)).has_value());
      co_await plant.run("INSERT INTO two (d, sensor, at, v) VALUES (1, 7, 125, 3)");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT sensor, toUnixTimestamp(at), v_max FROM two_60s"), "7 120000 3");
    });
  }

  TEST_CASE("a roll-up and a roll-up of it take a later column and later tags, and rewrite no other window") {
    const std::vector<std::string> setup = {kReadings, insert(1, 10), insert(60'000, 20),
                                            "INSERT INTO r (d, ts, temp) VALUES (2, 1, 5)"};
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      co_await plant.add("r");
      co_await plant.add("r_60s", 3600);
      co_await plant.run("ALTER TABLE r ADD (co2 int, hall int STATIC)");
      co_await plant.run("UPDATE r SET co2 = 400 WHERE d = 1 AND ts = 1");
      co_await plant.run("UPDATE r SET hall = 7 WHERE d = 2");
      co_await plant.run("UPDATE r SET hall = 9 WHERE d = 3");  // a series without rows
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT temp_max, co2_avg FROM r_60s WHERE d = 1"), "10 400.0; 20 null");
      CHECK_EQ(plant.status().written_windows, 4);
      CHECK_EQ(co_await plant.shown("SELECT co2_avg_avg FROM r_60s_3600s WHERE d = 1"), "400.0");
      CHECK_EQ(co_await plant.shown("SELECT d, temp_max_max FROM r_60s_3600s WHERE hall = 7 ALLOW FILTERING"), "2 5");
      CHECK_EQ(co_await plant.shown("SELECT count(*) FROM r_60s"), "3");

      co_await plant.run("UPDATE r SET hall = 8 WHERE d = 2");
      co_await plant.run("INSERT INTO r (d, ts, temp, hall) VALUES (1, 1, 10, 6)");  // the window stays as it is
      co_await plant.run("INSERT INTO r (d, ts, temp) VALUES (3, 1, 1)");
      co_await plant.settle();
      const char* halls = "SELECT DISTINCT d, hall FROM r_60s WHERE d IN (1, 2, 3)";
      CHECK_EQ(co_await plant.shown(halls), "1 6; 2 8; 3 9");
      co_await plant.run("DELETE FROM r WHERE d = 2");
      co_await plant.run("INSERT INTO r (d, ts, temp) VALUES (2, 60000, 1)");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown(halls), "1 6; 2 8; 3 9");
      CHECK_EQ(plant.status().incomplete_windows, 0);
    });
  }

  TEST_CASE("a column that is dropped from the source keeps its history, and one dropped from the roll-up stays away") {
    with_plant({kReadings, insert(1, 10), set_vib(1, 3, 0)}, [](const Plant& plant) -> Task<void> {
      co_await plant.add_columns({});
      co_await plant.run("ALTER TABLE r DROP vib");
      co_await plant.run(insert(2, 20));
      co_await plant.settle();
      co_await plant.run("ALTER TABLE r ADD vib int");
      co_await plant.run("ALTER TABLE r_60s DROP temp_max");
      co_await plant.run(set_vib(60'000, 1, 0));
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT samples, vib_max FROM r_60s"), "2 3; 1 1");
      CHECK_FALSE((co_await plant.columns_of("r_60s")).contains("temp_max"));
      CHECK_EQ(plant.status().gap, "");
    });
  }

  TEST_CASE("tags and aggregates whose names collide get a suffix") {
    const std::vector<std::string> setup = {
        "CREATE TABLE r (a_max int, ts timestamp, a int, samples int STATIC, b_max int STATIC, PRIMARY KEY (a_max, "
        "ts))"};
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      co_await plant.add_columns({});
      co_await plant.run("ALTER TABLE r ADD (b int, c int, c_max int STATIC)");
      co_await plant.run("INSERT INTO r (a_max, ts, a, samples, b, b_max, c, c_max) VALUES (1, 0, 2, 3, 4, 5, 6, 7)");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown(R"(SELECT samples, "a_max::field", "samples::tag", "b_max::field", b_max, c_max, )"
                                    R"("c_max::tag" FROM r_60s)"),
               "1 2 3 4 5 6 7");
    });
  }

  TEST_CASE("a roll-up takes the columns that a guardrail allows, names the others, and goes on") {
    Guardrails guardrails;
    REQUIRE(guardrails.set(Guardrail::columns_per_table, {.fail = 17}).has_value());
    const auto work = [](const Plant& plant) -> Task<void> {
      co_await plant.add("r");
      co_await plant.run("ALTER TABLE r ADD (a int, b int)");
      co_await plant.run("INSERT INTO r (d, ts, temp, a, b) VALUES (1, 0, 1, 2, 3)");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT temp_max, a_max FROM r_60s"), "1 2");
      CHECK_EQ(plant.status().missing_columns, std::vector<std::string>{"b"});
      CHECK(plant.status().gap.contains("Guardrail"));
      co_await plant.run("ALTER TABLE r_60s DROP (vib_avg, vib_sum, vib_min, vib_max)");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT b_max FROM r_60s"), "3");
      CHECK_EQ(plant.status().gap, "");
    };
    with_plant({kReadings}, work, guardrails);
  }

  TEST_CASE("a roll-up stops taking new columns only when all of its columns are named") {
    with_plant({kReadings}, [](const Plant& plant) -> Task<void> {
      co_await plant.add_columns({});
      co_await plant.add_columns({"temp"}, "sum");
      co_await plant.run("ALTER TABLE r ADD a int");
      co_await plant.settle();
      co_await plant.add_columns({"a", "temp", "vib"});
      co_await plant.run("ALTER TABLE r ADD (b int, hall int STATIC)");
      co_await plant.settle();
      CHECK_EQ(co_await plant.columns_of("r_60s"),
               "'a_max'; 'd'; 'rollup_tally'; 'samples'; 'temp_max'; 'temp_sum'; 'ts'; 'vib_max'");
      CHECK_EQ(plant.status().gap, "");
    });
  }

  TEST_CASE("a roll-up whose source was created again resumes by either advice, also with another type") {
    for (const bool alters : {false, true})
      with_plant({kReadings, insert(1, 10)}, [alters](const Plant& plant) -> Task<void> {
        co_await plant.add_columns({});
        co_await plant.run("DROP TABLE r");
        co_await plant.run("CREATE TABLE r (d int, ts timestamp, temp double, co2 int, PRIMARY KEY (d, ts))");
        co_await plant.run("INSERT INTO r (d, ts, temp, co2) VALUES (1, 60000, 1.5, 400)");
        co_await plant.settle();
        CHECK_EQ(plant.status().trouble,
                 "test.r has no change log: run `ringlet rollup add test.r --every 60s --keep max`, or `ALTER TABLE "
                 "test.r WITH cdc = true`");
        if (alters) co_await plant.run("ALTER TABLE test.r WITH cdc = true");
        if (!alters) co_await plant.add_columns({});
        co_await plant.settle();
        CHECK_EQ(co_await plant.shown(R"(SELECT temp_max, "temp_max::field", co2_max FROM r_60s)"),
                 "10 null null; null 1.5 400");
        CHECK_EQ(plant.status().trouble, "");
      });
  }

  TEST_CASE("deleted rows and cells leave their window and its chained window, and later corrections still work") {
    const std::vector<std::string> setup = {kReadings,     insert(1, 20), insert(2, 85),    insert(3, 90),
                                            insert(4, 10), insert(5, 70), set_vib(1, 7, 0), insert(60'000, 99)};
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      const char* select = "SELECT samples, temp_sum, temp_max, vib_max FROM r_60s";
      co_await plant.add("r");
      co_await plant.add("r_60s", 3600);
      co_await plant.run("DELETE FROM r WHERE d = 1 AND ts IN (2, 3, 9, 60000)");
      co_await plant.run("DELETE vib FROM r WHERE d = 1 AND ts = 1");
      co_await plant.run(insert(4, 11));
      co_await plant.run(insert(6, 1));
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown(select), "4 102 70 null");
      CHECK_EQ(co_await plant.shown("SELECT samples, temp_avg_avg, vib_max_max FROM r_60s_3600s"), "4 25.5 null");
      co_await plant.run("UPDATE r SET temp = null WHERE d = 1 AND ts = 5");
      co_await plant.settle();
      co_await plant.run(insert(1, 21));
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown(select), "4 33 21 null");
      CHECK_EQ(plant.status().incomplete_windows, 0);
    });
  }

  TEST_CASE("a window whose readings were all written again takes a reading with an old timestamp") {
    with_plant({kReadings, insert(1, 1), insert(2, 2)}, [](const Plant& plant) -> Task<void> {
      co_await plant.add("r");
      for (const std::string& statement : {insert(1, 1), insert(2, 2), insert(3, 9, "USING TIMESTAMP 1000")})
        co_await plant.run(statement);
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT samples, temp_avg FROM r_60s"), "3 4.0");
    });
  }

  TEST_CASE("a single deletion does not take other history with it") {
    for (const char* loss : {"DELETE FROM r WHERE d = 1 AND ts <= 1", "DELETE FROM r WHERE d = 1 AND ts IN (1, 3)",
                             "INSERT INTO r (d, ts, temp) VALUES (1, 3, 30) USING TTL 1"})
      with_plant({kReadings, insert(1, 10), insert(2, 50), insert(3, 30)}, [=](const Plant& plant) -> Task<void> {
        co_await plant.add("r");
        co_await plant.run(loss);
        co_await plant.run("DELETE FROM r WHERE d = 1 AND ts IN (2, 7, 8)");
        co_await plant.settle();
        CHECK_EQ(co_await plant.shown("SELECT samples, temp_sum FROM r_60s"), "3 90");
      });
  }

  TEST_CASE("deleting a value of a window's only row after its expiry removes that value and nothing else") {
    const std::vector<std::string> setup = {kReadings,
                                            "ALTER TABLE r ADD room text STATIC",
                                            "INSERT INTO r (d, room) VALUES (1, 'a')",
                                            insert(1, 10, "USING TTL 200"),
                                            insert(60'000, 20, "USING TTL 200"),
                                            set_vib(60'000, 7, 200),
                                            insert(120'000, 30, "USING TTL 200")};
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      co_await plant.run(insert(-1, 5));
      co_await plant.add("r");
      co_await plant.settle();
      co_await plant.run("DELETE temp FROM r WHERE d = 1 AND ts IN (1, 60000)");
      co_await plant.run("DELETE FROM r WHERE d = 1 AND ts = 120000");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT room, samples, temp_max, vib_max FROM r_60s"),
               "'a' 1 5 null; 'a' 1 null null; 'a' 1 null 7");
    });
  }

  TEST_CASE("a deletion need not name the nanoseconds, and expired tags come from the tag set") {
    std::vector<std::string> setup = {
        "CREATE TABLE r (series text, time timestamp, nanos int, room text STATIC, v int, PRIMARY KEY (series, time, "
        "nanos))"};
    for (const char* values : {"1, 777, 90", "2, 0, 80", "0, 5, 1"})
      setup.push_back(std::string("INSERT INTO r (series, time, nanos, v) VALUES ('room=a', ") + values + ")");
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      co_await plant.add("r");
      co_await plant.run("DELETE FROM r WHERE series = 'room=a' AND time IN (1, 2)");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT room, samples, v_max FROM r_60s"), "'a' 1 1");
      co_await plant.run("DELETE FROM r WHERE series = 'room=a' AND time = 0 AND nanos <= 5");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT v_max FROM r_60s"), "1");
    });
  }

  TEST_CASE("aggregates cover all numeric and boolean columns of a field, also in a chained roll-up") {
    const std::vector<std::string> setup = {
        "CREATE TABLE r (d int, ts timestamp, i bigint, t text, b boolean, PRIMARY KEY (d, ts))",
        "INSERT INTO r (d, ts, i, t, b) VALUES (1, 0, 8, 'unavailable', false)",
        "INSERT INTO r (d, ts, i, t, b) VALUES (1, 60000, 1, 'unavailable', true)"};
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      co_await plant.add("r");
      co_await plant.add_columns({}, "last");
      co_await plant.add("r_60s", 3600);
      co_await plant.run(R"(ALTER TABLE r ADD ("i::float" double, "t::bigint" bigint, "b::float" double))");
      const std::string into = R"(INSERT INTO r (d, ts, i, "i::float", "t::bigint", "b::float") VALUES )";
      for (const char* values :
           {"(1, 60001, null, 4.5, 2, 3)", "(1, 60002, 2, 2, 4, 5)", "(1, 120000, null, 0.5, 9, 1)"})
        co_await plant.run(into + values);
      co_await plant.settle();
      CHECK_EQ(
          co_await plant.shown(R"(SELECT i_avg, "i::float_min", i_min, "i::float_max", i_max, t_avg, t_last, b_avg )"
                               "FROM r_60s WHERE d = 1 AND ts = 60000"),
          "2.5 1.0 1 4.5 null 3.0 'unavailable' 3.0");
      CHECK_EQ(co_await plant.shown(R"(SELECT i_avg_avg, "i::float_max_max", t_avg_avg, b_avg_avg FROM r_60s_3600s)"),
               "3.2 8.0 5.0 2.0");
      co_await plant.run(R"(DELETE "i::float" FROM r WHERE d = 1 AND ts = 60001)");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT i_avg, i_max FROM r_60s WHERE d = 1 AND ts = 60000"), "1.5 2");
      for (const RollupStatus& status : plant.rollups.status()) CHECK_EQ(status.warning, "");
    });
  }

  TEST_CASE("a roll-up of named columns reads a later sibling, and says what its columns cannot hold") {
    with_plant({kReadings, insert(1, 10)}, [](const Plant& plant) -> Task<void> {
      for (const char* keep : {"avg", "max"}) co_await plant.add_columns({"temp"}, keep);
      co_await plant.run(R"(ALTER TABLE r ADD "temp::float" double)");
      co_await plant.run(R"(INSERT INTO r (d, ts, "temp::float") VALUES (1, 2, 10.5))");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT temp_avg, temp_max FROM r_60s"), "10.25 null");
      CHECK(plant.status().warning.contains("`ringlet rollup add` again"));
      co_await plant.add_columns({"temp"});
      CHECK_EQ(co_await plant.shown(R"(SELECT "temp::float_max" FROM r_60s)"), "10.5");
    });
  }

  TEST_CASE("a new roll-up keeps series apart that differ after the time, and an existing one keeps its key") {
    std::vector<std::string> setup = {
        "CREATE TABLE r (d int, ts timestamp, seq int, ch int, v int, PRIMARY KEY (d, ts, seq, ch))"};
    for (const char* values : {"1, 1, 1, 5", "1, 2, 2, 900", "2, 3, 1, 7", "2, 4, 2, 902", "60000, 5, 1, 9"})
      setup.push_back(std::string("INSERT INTO r (d, ts, seq, ch, v) VALUES (1, ") + values + ")");
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      co_await plant.add("r", 30);
      co_await plant.run("ALTER TABLE r WITH series = {'key': 'd, ch'}");
      co_await plant.add("r");
      co_await plant.add("r_60s", 3600);
      CHECK_EQ(co_await plant.shown("SELECT ch, v_avg FROM r_60s"), "1 6.0; 2 901.0; 1 9.0");
      CHECK_EQ(co_await plant.shown("SELECT v_avg FROM r_30s"), "453.5; 9.0");
      CHECK(plant.status().warning.contains("differ in ch"));
      co_await plant.run("DELETE FROM r WHERE d = 1 AND ts = 2 AND seq = 4 AND ch = 2");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT ch, v_avg_avg FROM r_60s_3600s"), "1 7.0; 2 900.0");
    });
  }

  TEST_CASE("filling a roll-up shares syncs among its windows") {
    static constexpr int kWindows = 300;
    std::vector<std::string> setup = {kReadings};
    for (int window = 0; window < kWindows; ++window) setup.push_back(insert(window * 60'000, window));
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      const uint64_t before = plant.scene.world.disk.operations(sim::DiskOp::sync);
      co_await plant.add("r");
      CHECK_EQ(plant.status().written_windows, kWindows);
      CHECK_LT(plant.scene.world.disk.operations(sim::DiskOp::sync) - before, kWindows / 5);
    });
  }

  TEST_CASE("before format version 2 a new roll-up has only what release 0.1.0 fills") {
    const std::vector<std::string> setup = {kReadings, "CREATE TABLE b (d int, ts bigint, v int, PRIMARY KEY (d, ts))"};
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      const SchemaRef schema = plant.scene.node.catalog().schema();
      const RollupSetup old = rollup_setup(*schema, {"test", "r", 60, {"sum"}, {"temp"}}, kFirstFormat).value();
      CHECK_FALSE(old.statements[0].contains("rollup_tally"));
      CHECK(old.statements[1].ends_with("(temp_sum double)"));
      CHECK_EQ(old.new_feature, "");
      CHECK_NE(rollup_setup(*schema, {"test", "b", 60, {"sum"}, {}}, kFirstFormat).value().new_feature, "");
      co_return;
    });
  }
}

}  // namespace ringlet::cqltest::rolled
