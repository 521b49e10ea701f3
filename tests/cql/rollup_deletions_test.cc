// What deletions in a source do to its roll-up, what the owner sees of that, and how windows are recomputed.
#include "tests/cql/rollup_plant.h"

namespace ringlet::cqltest::rolled {
namespace {

// Three windows of six readings, whose values count up from 0.
std::vector<std::string> three_full_windows(const std::string& options = "") {
  std::vector<std::string> setup = {kReadings + options};
  for (int i = 0; i < 18; ++i) setup.push_back(insert(i * 10'000, i));
  return setup;
}

// With the times in seconds.
std::string left_of(const Plant& plant) {
  std::string text;
  for (const LeftStatus& span : plant.rollups.left_windows("test", "r_60s")) {
    for (const std::string& value : span.series) text += value + " ";
    text += std::to_string(span.from_ms / 1000) + "-" + std::to_string(span.to_ms / 1000) + " ";
    text.append(left_reason_name(span.reason)).append(";");
  }
  return text;
}

Task<std::string> recomputed_by(const Plant& plant, RecomputeWish wish) {
  wish.keyspace = "test";
  wish.table = "r_60s";
  const Result<RecomputeReport> report = co_await plant.rollups.recompute(wish);
  if (!report) co_return report.error().detail;
  co_return std::to_string(report->recomputed) + " recomputed, " + std::to_string(report->removed) + " removed, " +
      std::to_string(report->kept) + " kept, " + std::to_string(report->dropped_samples) + " dropped";
}

constexpr const char* kSamplesAndSums = "SELECT samples, temp_sum FROM r_60s WHERE d = 1 ORDER BY ts ASC";

}  // namespace

TEST_SUITE("rollups") {
  TEST_CASE("deleting a false period corrects its window, which takes later readings again") {
    for (const char* order : {"", " WITH CLUSTERING ORDER BY (ts DESC)"})
      with_plant(three_full_windows(order), [](const Plant& plant) -> Task<void> {
        co_await plant.add("r");
        co_await plant.run("DELETE FROM r WHERE d = 1 AND ts > 60000 AND ts < 120000");
        co_await plant.settle();
        CHECK_EQ(co_await plant.shown(kSamplesAndSums), "6 15; 1 6; 6 87");
        co_await plant.run(insert(115'000, 4));
        co_await plant.settle();
        CHECK_EQ(co_await plant.shown(kSamplesAndSums), "6 15; 2 10; 6 87");
        CHECK_EQ(left_of(plant), "");
        CHECK_EQ(plant.status().incomplete_windows, 0);
      });
  }

  TEST_CASE("a window without older readings stays, is listed, and is recomputed on request") {
    for (const char* order : {"", " WITH CLUSTERING ORDER BY (ts DESC)"})
      with_plant(three_full_windows(order), [](const Plant& plant) -> Task<void> {
        co_await plant.add("r");
        co_await plant.run("DELETE FROM r WHERE d = 1 AND ts >= 50000 AND ts < 130000");
        co_await plant.settle();
        CHECK_EQ(co_await plant.shown(kSamplesAndSums), "5 10; 6 51; 6 87");
        CHECK_EQ(left_of(plant), "d=1 60-180 period;");
        CHECK_EQ(co_await recomputed_by(plant, {.series = {"d=2"}}), "0 recomputed, 0 removed, 0 kept, 0 dropped");
        CHECK_EQ(co_await recomputed_by(plant, {.series = {"e=2"}}),
                 "a series must be given as COLUMN=VALUE, with one of these key columns: d");
        CHECK_EQ(co_await recomputed_by(plant, {.discards_history = true, .is_dry_run = true}),
                 "1 recomputed, 1 removed, 0 kept, 7 dropped");
        CHECK_EQ(co_await recomputed_by(plant, {.series = {"d=1"}}), "1 recomputed, 0 removed, 1 kept, 1 dropped");
        CHECK_EQ(co_await plant.shown(kSamplesAndSums), "5 10; 6 51; 5 75");
        CHECK_EQ(left_of(plant), "d=1 60-120 period;");
        CHECK_EQ(co_await recomputed_by(plant, {.from_ms = 61'000, .to_ms = 62'000, .discards_history = true}),
                 "0 recomputed, 1 removed, 0 kept, 6 dropped");
        co_await plant.run(insert(121'000, 5));
        co_await plant.settle();
        CHECK_EQ(co_await plant.shown(kSamplesAndSums), "5 10; 6 80");
        CHECK_EQ(left_of(plant), "");
      });
  }

  TEST_CASE("housekeeping by rows, range or partition changes no window, and a later range does not finish its work") {
    const std::vector<std::pair<std::string, std::string>> jobs = {
        {" AND ts IN (0, 10000, 20000, 30000, 40000, 50000, 60000, 70000)", "d=1 0-120 housekeeping;"},
        {" AND ts < 75000", "d=1 0-120 housekeeping;"},
        {"", "d=1 0-180 partition;"}};
    for (const auto& job : jobs)
      with_plant(three_full_windows(), [&job](const Plant& plant) -> Task<void> {
        co_await plant.add("r");
        co_await plant.run("DELETE FROM r WHERE d = 1" + job.first);
        co_await plant.settle();
        CHECK_EQ(left_of(plant), job.second);
        CHECK_EQ(plant.status().warning, "");
        co_await plant.run("DELETE FROM r WHERE d = 1 AND ts > 90000 AND ts < 110000");
        co_await plant.settle();
        CHECK_EQ(co_await plant.shown(kSamplesAndSums), "6 15; 6 51; 6 87");
        CHECK(left_of(plant).contains("d=1 60-120 "));
      });
  }

  TEST_CASE("a window whose readings have partly expired is recomputed only with consent") {
    with_plant({kReadings, insert(1, 10), insert(2, 20, "USING TTL 200"), insert(3, 85)},
               [](const Plant& plant) -> Task<void> {
                 co_await plant.add("r");
                 co_await plant.settle();
                 co_await plant.run("DELETE FROM r WHERE d = 1 AND ts >= 3");
                 co_await plant.settle();
                 CHECK_EQ(left_of(plant), "d=1 0-60 readings_gone;");
                 CHECK_EQ(co_await recomputed_by(plant, {}), "0 recomputed, 0 removed, 1 kept, 0 dropped");
                 CHECK_EQ(co_await plant.shown(kSamplesAndSums), "3 115");
                 CHECK_EQ(co_await recomputed_by(plant, {.discards_history = true}),
                          "1 recomputed, 0 removed, 0 kept, 2 dropped");
                 CHECK_EQ(co_await plant.shown(kSamplesAndSums), "1 10");
               });
  }

  TEST_CASE("an older reading in another bucket makes a deletion a correction") {
    for (const char* key : {"(d, day), ts", "d, day, ts", "day, d, ts"}) {
      CAPTURE(std::string(key));
      std::vector<std::string> setup = {
          std::string("CREATE TABLE r (d int, day int, ts timestamp, temp int, PRIMARY KEY (") + key +
          ")) WITH series = {'key': 'd'}"};
      for (const char* values :
           {"1, 0, 0, 1", "1, 1, 60000, 85", "1, 1, 60001, 2", "2, 1, 60000, 85", "2, 1, 60001, 2"})
        setup.push_back(std::string("INSERT INTO r (d, day, ts, temp) VALUES (") + values + ")");
      with_plant(setup, [](const Plant& plant) -> Task<void> {
        co_await plant.add("r");
        co_await plant.run("DELETE FROM r WHERE d IN (1, 2) AND day = 1 AND ts = 60000");
        co_await plant.settle();
        CHECK_EQ(co_await plant.shown("SELECT temp_max FROM r_60s WHERE d IN (1, 2) AND day = 1"), "2; 85");
        co_await plant.run("DELETE FROM r WHERE d = 1 AND day = 0");
        co_await plant.settle();
        CHECK_EQ(co_await plant.shown("SELECT temp_max FROM r_60s WHERE d = 1 AND day = 0"), "1");
        CHECK_EQ(plant.rollups.left_windows("test", "r_60s").size(), 2);
        CHECK_EQ(plant.status().trouble, "");
      });
    }
  }

  TEST_CASE(
      "a range over several series lists only those, and one over channels corrects each that has older readings") {
    std::vector<std::string> setup = {
        "CREATE TABLE r (d int, s int, ts timeuuid, ch int, temp int, PRIMARY KEY (d, s, ts, ch)) "
        "WITH series = {'key': 'd, s, ch'}"};
    for (const char* values : {"1, maxTimeuuid(1), 1, 5", "2, maxTimeuuid(1), 1, 5", "2, maxTimeuuid(5), 1, 85",
                               "2, maxTimeuuid(5), 2, 85", "2, maxTimeuuid(9), 2, 5"})
      setup.push_back(std::string("INSERT INTO r (d, s, ts, ch, temp) VALUES (1, ") + values + ")");
    with_plant(setup, [](const Plant& plant) -> Task<void> {
      co_await plant.add("r");
      co_await plant.run("DELETE FROM r WHERE d = 1 AND s < 2");
      co_await plant.run("DELETE FROM r WHERE d = 1 AND s = 2 AND ts > minTimeuuid(4) AND ts < minTimeuuid(7)");
      co_await plant.settle();
      CHECK_EQ(co_await plant.shown("SELECT temp_max FROM r_60s"), "5; 5; 85");
      CHECK_EQ(left_of(plant), "d=1 s=1 0-60 period;d=1 s=2 0-60 period;");
      CHECK_EQ(co_await recomputed_by(plant, {.series = {"ch=2"}}), "1 recomputed, 0 removed, 0 kept, 1 dropped");
      co_await plant.run("DELETE FROM r WHERE d = 1 AND s = 2 AND ts = maxTimeuuid(1) AND ch = 1");
      co_await plant.settle();
      CHECK_EQ(left_of(plant), "d=1 s=1 0-60 period;d=1 s=2 0-60 housekeeping;");
    });
  }
}

}  // namespace ringlet::cqltest::rolled
