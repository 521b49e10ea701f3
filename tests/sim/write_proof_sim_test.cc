// Every writer of sstables reads its file back. When the file is wrong, no row is lost, the work succeeds, and health reports it.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <string>

#include "core/node/startup/foreign_files.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/file_work_scene.h"

namespace ringlet {
bool is_planted(const char* name);  // planted_bugs.cc
}

namespace ringlet::sim {
namespace {

constexpr int kSeries = 6, kLongSeriesRows = 1000, kShortSeriesRows = 3, kRowsOfBatch = 50, kOldSeries = 100;
constexpr WorldOptions kTwoShards{.shards = 2};

int rows_of_series(int series) { return series % 3 == 0 ? kLongSeriesRows : kShortSeriesRows; }
int reading_at(int time) { return time * time % 997; }

// A Zstandard table in which static rows and short series leave a block of rows open before each column block.
class ProofScene {
 public:
  explicit ProofScene(SimWorld& world) : world_(world), driver_(world), client_(world, driver_) {
    driver_.enable_services();
    driver_.allow_mismatches();
  }
  NodeDriver& driver() { return driver_; }
  TableRef table() { return driver_.node().catalog().schema()->table("k", "r"); }
  uint64_t mismatches() { return driver_.counts().write_mismatches; }
  Task<void> pass(int64_t time) { co_await Executor::current()->sleep_until(world_.clock.now() + seconds(time)); }

  Task<void> begin() {
    require_ok(co_await driver_.start(1));
    co_await client_.make(
        {"CREATE TABLE k.r (p int, c int, s int static, v int, PRIMARY KEY (p, c)) "
         "WITH compression = {'class': 'ZstdCompressor'}"});
    if (driver_.options().incremental_backups) MUST(co_await driver_.node().snapshots().take("base", {}));
    for (int series = 0; series < kSeries; ++series) {
      for (int time = 0; time < rows_of_series(series);) {
        std::string batch = "BEGIN UNLOGGED BATCH ";
        for (const int end = std::min(time + kRowsOfBatch, rows_of_series(series)); time < end; ++time)
          batch += "INSERT INTO k.r (p, c, s, v) VALUES (" + std::to_string(series) + ", " + std::to_string(time) +
                   ", 7, " + std::to_string(reading_at(time)) + "); ";
        co_await client_.must(batch + "APPLY BATCH");
      }
    }
    const int64_t day_ago = world_.clock.wall().raw - int64_t{86400} * 1'000'000;
    co_await client_.must("INSERT INTO k.r (p, c, v) VALUES (" + std::to_string(kOldSeries) +
                          ", 0, 1000) USING TIMESTAMP " + std::to_string(day_ago));
  }

  Task<void> cut_power(size_t shards) {
    world_.disk.crash();
    (void)co_await driver_.stop(world_.clock.now());
    world_.restart(1);
    require_ok(co_await driver_.start(shards));
  }

  Task<void> end() {
    world_.disk.on_operation = nullptr;
    require_ok(co_await driver_.stop());
  }

  // Flips a bit in each of the next `files` sstables, between their writing and their check.
  void damage_new_files(int files) {
    world_.disk.on_operation = [this, files](DiskOp op) mutable {
      if (op != DiskOp::size || files == 0) return;
      const std::string path = complete_unfinished_file();
      if (path.empty()) return;
      --files;
      world_.disk.flip_bit(path, 10, 0);
    };
  }

  Task<std::vector<int64_t>> numbers(std::string query) {
    const auto answer = co_await client_.run(std::move(query));
    require_ok(answer ? Status{} : fail(answer.error()));
    co_return numbers_in(*answer);
  }

  // Each series is read by its key, and from its first row on, which needs the filter and the index.
  Task<void> check_rows() {
    for (int series = 0; series < kSeries; ++series) {
      std::vector<int64_t> wanted;
      for (int time = 0; time < rows_of_series(series); ++time)
        wanted.insert(wanted.end(), {time, 7, reading_at(time)});
      const auto found = co_await numbers("SELECT c, s, v FROM k.r WHERE p = " + std::to_string(series));
      CHECK((found == wanted));
      const auto first = co_await numbers("SELECT c FROM k.r WHERE p = " + std::to_string(series) + " AND c = 0");
      CHECK_EQ(first.size(), 1);
    }
  }

  Task<bool> has_finding(std::string code) {
    const auto verdict = co_await driver_.node().service<HealthMonitor>().look();
    co_return verdict&& std::ranges::count(verdict->findings, code, &Finding::code) == 1;
  }

  Task<void> flush() { require_ok(co_await driver_.flush(*table())); }
  Task<void> compact() { require_ok(co_await driver_.compact(*table())); }
  Task<void> scrub() { require_ok(co_await work(driver_, *table(), FileWork::scrub)); }
  Task<void> upgrade() { require_ok(co_await work(driver_, *table(), FileWork::upgrade_all)); }
  Task<void> clean_up() {
    const std::vector<TokenSpan> halves = {{Token{INT64_MIN}, Token{0}}, {Token{1}, Token{INT64_MAX}}};
    CHECK(co_await driver_.work_on_files(*table(), FileWork::cleanup, halves));
  }
  Task<void> cut() {
    co_await client_.must("ALTER TABLE k.r WITH retention = {'max_age': '10h'}");
    co_await pass(60);
    CHECK_EQ(driver_.node().shards()[ShardId{0}].engine.table_counts().at(table()->id).rows, 2012);
  }
  Task<void> build_index() {
    co_await client_.must("CREATE INDEX ON k.r (v)");
    co_await pass(5);
    const auto found = co_await numbers("SELECT c FROM k.r WHERE v = 4");
    CHECK_EQ(found.size(), kSeries + 4);  // row 2 of each series, and rows 995 and 999 of the long ones
  }
  // The only file holds the rows and a later deletion, so the restore must rewrite it.
  Task<void> restore_before_a_deletion() {
    co_await pass(1);
    RestoreRequest request{.snapshot = "base", .backups = true, .replace = true, .until = world_.clock.wall()};
    co_await pass(1);
    co_await client_.must("DELETE FROM k.r WHERE p = 0");
    co_await flush();
    damage_new_files(1);
    const auto restored = co_await driver_.node().snapshots().restore(std::move(request));
    CHECK_EQ(restored ? "" : restored.error().detail, "");
  }
  Task<void> split() {
    co_await cut_power(2);
    co_await pass(5);
    CHECK_EQ(driver_.foreign_files(), 0);
  }

 private:
  std::string complete_unfinished_file() const {
    const auto& inodes = world_.disk.state().inodes;
    const auto sstables = inodes.at(kRootFolder).names.find("sstables");
    if (sstables == inodes.at(kRootFolder).names.end()) return {};
    for (const auto& [table, folder] : inodes.at(sstables->second).names)
      for (const auto& [name, file] : inodes.at(folder).names)
        if (name.ends_with(kUnfinishedSuffix) && inodes.at(file).cache.text().ends_with("RINGLSST"))
          return "sstables/" + table + "/" + name;
    return {};
  }

  SimWorld& world_;
  NodeDriver driver_;
  CqlClient client_;
};

struct ProvenWork {
  const char* name;
  Task<void> (ProofScene::*run)();
};
constexpr std::array<ProvenWork, 8> kProvenWork = {{{"flush", &ProofScene::flush},
                                                    {"compaction", &ProofScene::compact},
                                                    {"scrub", &ProofScene::scrub},
                                                    {"upgrade", &ProofScene::upgrade},
                                                    {"cleanup", &ProofScene::clean_up},
                                                    {"retention", &ProofScene::cut},
                                                    {"index build", &ProofScene::build_index},
                                                    {"split", &ProofScene::split}}};

}  // namespace

TEST_SUITE("write_proof_sim") {
  TEST_CASE("sim: each kind of work writes a wrong sstable again, keeps every row and has it reported") {
    run_sim(1, kTwoShards, [](SimWorld& world) -> Task<void> {
      ProofScene scene(world);
      co_await scene.begin();
      CHECK_FALSE(co_await scene.has_finding("write_mismatch"));
      for (const ProvenWork& one : kProvenWork) {
        CAPTURE(std::string(one.name));
        co_await scene.cut_power(1);
        scene.damage_new_files(1);
        co_await (scene.*one.run)();
        CHECK_EQ(scene.mismatches(), 1);
        CHECK(co_await scene.has_finding("write_mismatch"));
        CHECK_EQ(scene.driver().counts().damaged_sstables, 0);
        co_await scene.check_rows();
      }
      const auto names_table = [](const std::string& line) { return line.contains("a new sstable of k.r"); };
      CHECK(std::ranges::any_of(world.log.warnings_of("storage"), names_table));
      co_await scene.end();
    });
  }

  TEST_CASE("sim: while even plain sstables are wrong, the commit log and the inputs keep every row") {
    run_sim(1, kTwoShards, [](SimWorld& world) -> Task<void> {
      ProofScene scene(world);
      co_await scene.begin();
      scene.damage_new_files(1000);
      CHECK_FALSE(co_await scene.driver().flush(*scene.table()));
      CHECK(co_await scene.has_finding("flush_fails"));
      co_await scene.cut_power(1);
      co_await scene.check_rows();
      scene.damage_new_files(0);
      co_await scene.flush();
      const std::string folder = sstable_folder(scene.table()->id);
      const std::vector<std::string> inputs = files_in(world, folder);
      scene.damage_new_files(1000);
      CHECK_FALSE(co_await scene.driver().compact(*scene.table()));
      CHECK_EQ(scene.mismatches(), 2);
      CHECK((files_in(world, folder) == inputs));
      co_await scene.cut_power(1);
      co_await scene.check_rows();
      co_await scene.end();
    });
  }

  TEST_CASE("sim: a restore up to a time writes a wrong sstable again and has it reported") {
    run_sim(1, kTwoShards, [](SimWorld& world) -> Task<void> {
      ProofScene scene(world);
      scene.driver().options().incremental_backups = true;
      co_await scene.begin();
      co_await scene.restore_before_a_deletion();
      CHECK_EQ(scene.mismatches(), 1);
      CHECK(co_await scene.has_finding("write_mismatch"));
      co_await scene.check_rows();
      co_await scene.end();
    });
  }

  // planted_tests runs this with each of the bugs.
  TEST_CASE("sim: an encoder's bug loses no row and is reported, and without one nothing is reported") {
    run_sim(1, kTwoShards, [](SimWorld& world) -> Task<void> {
      const bool has_bug = is_planted("encoder_shares_a_buffer") || is_planted("encoder_flips_a_value") ||
                           is_planted("encoder_misplaces_a_block");
      ProofScene scene(world);
      co_await scene.begin();
      bool was_reported = false;
      for (const ProvenWork& one : kProvenWork) {
        CAPTURE(std::string(one.name));
        co_await (scene.*one.run)();
        was_reported |= co_await scene.has_finding("write_mismatch");
        co_await scene.check_rows();
      }
      CHECK_EQ(was_reported, has_bug);
      co_await scene.end();
    });
  }

  TEST_CASE("sim: scrub recovers the readable rows of a corrupt file that was written with another number of shards") {
    for (const bool has_lost_its_end : {false, true})
      run_sim(1, kTwoShards, [has_lost_its_end](SimWorld& world) -> Task<void> {
        NodeDriver driver(world);
        const Table table = quiet_table();
        const std::vector<Table> tables = {table};
        require_ok(co_await driver.start(1));
        require_ok(co_await driver.make(tables));
        co_await fill(driver, table, 20, 0, 40, 200);
        const size_t all = co_await lines_of(driver, table);
        require_ok(co_await driver.stop());
        const std::string path = sstable_folder(table.id) + "/" + files_in(world, sstable_folder(table.id)).front();
        const uint64_t bytes = world.disk.open(path, OpenMode::read).value()->size_now().value();
        world.disk.flip_bit(path, has_lost_its_end ? bytes - 1 : bytes / 2, 3);
        require_ok(co_await driver.start(2));
        co_await Executor::current()->sleep_until(world.clock.now() + seconds(5));
        CHECK_EQ(driver.foreign_files(), 1);

        FileWorkReport report;
        require_ok(co_await driver.node().service<ForeignFiles>().scrub(table.id, report));
        CHECK_EQ(report.damage.size(), 1);
        CHECK_EQ(files_in(world, "quarantine").size(), 1);
        CHECK_EQ(driver.foreign_files(), 0);
        CHECK_EQ(driver.counts().damaged_sstables, 0);
        const size_t left = co_await lines_of(driver, table);
        CHECK_GT(left, all * 9 / 10);
        require_ok(co_await driver.stop());
        require_ok(co_await driver.start(2));
        CHECK_EQ(co_await lines_of(driver, table), left);
        require_ok(co_await driver.stop());
      });
  }
}

}  // namespace ringlet::sim
