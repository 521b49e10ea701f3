// Corruption that no request meets is found in the background, and a table with one replica gets its file back from a backup.
#include <doctest/doctest.h>

#include <sstream>

#include "core/data/value_index.h"
#include "core/features/health/health_monitor.h"
#include "core/features/verify/file_verifier.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/storage/sstable/checksum_walk.h"
#include "tests/sim/backup_store_scene.h"
#include "tests/sim/file_work_scene.h"

namespace ringlet::sim::verify_test {
namespace {

using backup_store::let_pass;
using backup_store::usb_stick;

constexpr int kRows = 300;

// One node with a USB stick, and a table of incompressible rows that nothing compacts.
struct Box {
  explicit Box(SimWorld& its_world, uint64_t every_seconds = 100)
      : world(its_world), stick(world.scheduler, world.rng, {}), driver(world), client(world, driver) {
    backup_store::plug_in(driver, stick);
    driver.enable_services().verify_every_seconds = every_seconds;
  }

  Task<void> begin(int rows = kRows, size_t row_bytes = 40) {
    require_ok(co_await driver.start(1));
    co_await client.must("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
    co_await client.must(
        "CREATE TABLE k.t (k int PRIMARY KEY, v int, pad blob) WITH compaction = "
        "{'class': 'SizeTieredCompactionStrategy', 'enabled': 'false'}");
    for (int k = 0; k < rows; ++k)
      co_await client.must("INSERT INTO k.t (k, v, pad) VALUES (" + std::to_string(k) + ", " + std::to_string(k % 7) +
                           ", 0x" + to_hex(world.env.rng.secret(row_bytes)) + ")");
    co_await flush();
  }
  TableRef table() { return driver.node().catalog().schema()->table("k", "t"); }
  Task<void> flush() { require_ok(co_await driver.flush(*table())); }
  std::string newest_file(const TableId& of) {
    return sstable_folder(of) + "/" + files_in(world, sstable_folder(of)).back();
  }
  std::string newest_file() { return newest_file(table()->id); }
  uint64_t size_of(const std::string& path) {
    return world.disk.open(path, OpenMode::read).value()->size_now().value();
  }
  VerifyProgress progress() { return driver.node().service<FileVerifier>().progress(); }
  Task<void> pass(int64_t time) { return let_pass(world.clock, seconds(time)); }
  Task<void> lose_power(size_t shards = 1) {
    world.disk.on_operation = nullptr;
    world.disk.crash();
    std::ignore = co_await driver.stop(world.clock.now());
    world.restart(1);
    require_ok(co_await driver.start(shards));
  }
  Task<bool> finds(std::string code) {
    const Verdict verdict = (co_await driver.node().service<HealthMonitor>().look()).value();
    co_return std::ranges::count(verdict.findings, code, &Finding::code) > 0;
  }
  Task<std::string> health_line() {
    const Verdict verdict = (co_await driver.node().service<HealthMonitor>().look()).value();
    for (const HealthCheck& check : verdict.checks)
      if (std::string_view(check.about) == "Verification") co_return check.text;
    co_return "";
  }
  Task<int64_t> count(std::string where = "") {
    const auto counted = co_await client.run("SELECT count(pad) FROM k.t" + where);
    co_return counted ? numbers_in(*counted).front() : -1;
  }
  Task<void> schedule_backups() {
    require_ok(co_await driver.node().service<RemoteBackups>().schedule(usb_stick(), 86400, 2));
    co_await pass(10);
  }

  SimWorld& world;
  SimDisk stick;
  NodeDriver driver;
  CqlClient client;
};

Status walk_all(Disk& disk, const std::string& path) {
  const FileId id = sstable_id_of(path.substr(path.rfind('/') + 1)).value_or(FileId{});
  for (uint64_t position = 0;;) {
    TRY(const auto walk, ChecksumWalk::open(disk, path, id, position));
    for (bool more = true; walk->position() == position;) {
      TRY(more, walk->step(1));
      if (!more) return {};
    }
    position = walk->position();
  }
}

Task<void> cut_recovery(SimWorld& world, uint64_t cut, bool& was_cut) {
  Box box(world, 0);
  co_await box.begin(40);
  co_await box.schedule_backups();
  world.disk.flip_bit(box.newest_file(), 100, 1);
  CHECK_EQ(co_await box.count(), -1);
  uint64_t changes = 0;
  world.disk.on_operation = [&](DiskOp op) {
    if (changes_the_medium(op) && ++changes == cut) world.disk.crash();
  };
  co_await box.pass(12);
  was_cut = world.disk.crashed();
  co_await box.lose_power();
  std::ignore = co_await box.count();
  co_await box.pass(12);
  CHECK_EQ(co_await box.count(), 40);
  CHECK_FALSE(co_await box.finds("damaged_files"));
  CHECK_FALSE(files_in(world, "quarantine").empty());
  CHECK_EQ(files_in(world, sstable_folder(box.table()->id)).size(), 1);
  require_ok(co_await box.driver.stop());
}

}  // namespace

TEST_SUITE("verify_sim") {
  TEST_CASE("sim: a walk over the checksums that resumes after every block finds a flipped bit anywhere in a file") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Box box(world, 0);
      co_await box.begin();
      const std::string path = box.newest_file();
      require_ok(walk_all(world.disk, path));
      for (uint64_t at = 0, size = box.size_of(path); at < size; at += at + 1500 < size ? 499 : 7) {
        world.disk.flip_bit(path, at, 2);
        CHECK_MESSAGE(!walk_all(world.disk, path), "byte " << at);
        world.disk.flip_bit(path, at, 2);
      }
      require_ok(co_await box.driver.stop());
    });
  }

  TEST_CASE("sim: a flipped bit that no request reads is found within a period, and known after a power cut") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Box box(world);
      co_await box.begin();
      CHECK_EQ(co_await box.health_line(), "not finished yet");
      co_await box.pass(40);
      CHECK((co_await box.health_line()).starts_with("last finished "));
      world.disk.flip_bit(box.newest_file(), 5000, 3);
      co_await box.pass(60);
      CHECK_FALSE(co_await box.finds("damaged_files"));
      co_await box.pass(80);
      CHECK(co_await box.finds("damaged_files"));
      co_await box.lose_power();
      CHECK(co_await box.finds("damaged_files"));
      require_ok(co_await box.driver.stop());
    });
  }

  TEST_CASE("sim: a verification continues in the middle of a file after a restart") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Box box(world, kVerifyEverySeconds);
      co_await box.begin(150, 8000);
      const std::string path = box.newest_file();
      world.disk.flip_bit(path, box.size_of(path) - 20000, 3);
      co_await box.lose_power();
      int lives = 0;
      for (uint64_t position = 0; lives < 10 && !box.progress().has_finished; ++lives) {
        co_await let_pass(world.clock, millis(30'200));
        if (lives > 2) co_await box.pass(5);
        require_ok(co_await box.driver.stop());
        require_ok(co_await box.driver.start(1));
        if (lives < 2) CHECK_GT(box.progress().position, position + 100'000);
        position = box.progress().position;
      }
      CHECK_GT(lives, 1);
      CHECK(box.progress().has_finished);
      CHECK(co_await box.finds("damaged_files"));
      require_ok(co_await box.driver.stop());
    });
  }

  TEST_CASE("sim: running time adds up to the next verification over power cuts that reset the clock") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Box box(world, 300);
      co_await box.begin(40);
      co_await box.pass(40);
      require_ok(co_await box.driver.stop());
      require_ok(co_await box.driver.start(1));
      world.disk.flip_bit(box.newest_file(), 100, 3);
      int lives = 0;
      for (; lives < 10 && !co_await box.finds("damaged_files"); ++lives) {
        world.clock.jump_wall(seconds(-100));
        co_await box.pass(100);
        co_await box.lose_power();
      }
      CHECK_GE(lives, 3);
      CHECK_LE(lives, 6);
      require_ok(co_await box.driver.stop());
    });
  }

  TEST_CASE("sim: a corrupt file that only a snapshot has is reported until the snapshot is deleted") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Box box(world);
      co_await box.begin(40);
      CHECK(co_await box.driver.node().snapshots().take("monday", {}));
      const std::string name = box.newest_file().substr(std::string_view("sstables").size());
      require_ok(co_await work(box.driver, *box.table(), FileWork::upgrade_all));
      world.disk.flip_bit("snapshots/monday" + name, 100, 3);
      co_await box.pass(40);
      co_await box.lose_power();
      CHECK(co_await box.finds("corrupt_copies"));
      CHECK_FALSE(co_await box.finds("damaged_files"));
      require_ok(remove_snapshot(world.disk, "monday"));
      co_await box.pass(40);
      CHECK_FALSE(co_await box.finds("corrupt_copies"));
      require_ok(co_await box.driver.stop());
    });
  }

  TEST_CASE(
      "sim: a corrupt index file is built again, and a corrupt metadata.db is reported until a start rebuilds it") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Box box(world);
      co_await box.begin(70);
      co_await box.client.must("CREATE INDEX ON k.t (v)");
      co_await box.pass(5);
      require_ok(co_await box.driver.stop());
      require_ok(co_await box.driver.start(1));
      const std::string path = box.newest_file(entries_of(box.table()->id));
      world.disk.flip_bit(path, 20, 3);
      co_await box.pass(45);
      CHECK_FALSE(world.disk.exists(path).value());
      CHECK_NE(box.newest_file(entries_of(box.table()->id)), path);
      CHECK_EQ(co_await box.count(" WHERE v = 3"), 10);
      CHECK_FALSE(co_await box.finds("corrupt_metadata"));
      for (uint64_t at = 100; at < box.size_of("metadata.db"); at += 1024) world.disk.flip_bit("metadata.db", at, 3);
      co_await box.pass(140);
      CHECK(co_await box.finds("corrupt_metadata"));
      co_await box.lose_power();
      CHECK_FALSE(co_await box.finds("corrupt_metadata"));
      CHECK_EQ(co_await box.count(), 70);
      require_ok(co_await box.driver.stop());
    });
  }

  TEST_CASE(
      "sim: a lone node takes a flipped, truncated or missing file from its backup, and deleted rows stay deleted") {
    for (const std::string_view fault : {"flipped", "truncated", "missing", "flipped, on more shards"})
      run_sim(1, {.shards = 2}, [&](SimWorld& world) -> Task<void> {
        INFO(fault);
        Box box(world);
        co_await box.begin(60);
        for (int k = 0; k < 20; ++k) co_await box.client.must("DELETE FROM k.t WHERE k = " + std::to_string(k));
        co_await box.schedule_backups();
        const std::string path = box.newest_file();
        co_await box.client.must("DELETE FROM k.t WHERE k = 30");
        if (fault != "truncated") CHECK(co_await box.driver.node().snapshots().take("linked", {}));
        require_ok(co_await box.driver.stop());
        if (fault.starts_with("flipped")) world.disk.flip_bit(path, 50, 1);
        if (fault == "truncated") require_ok(world.disk.open(path, OpenMode::write).value()->truncate_now(200));
        if (fault == "missing") require_ok(world.disk.remove(path));
        require_ok(co_await box.driver.start(fault.ends_with("shards") ? 2 : 1));
        co_await box.pass(60);
        CHECK_EQ(co_await box.count(), 39);
        CHECK_FALSE(co_await box.finds("damaged_files"));
        CHECK_EQ(files_in(world, "quarantine").size(), fault == "missing" ? 0 : 1);
        CHECK_EQ(co_await box.finds("corrupt_copies"), fault.starts_with("flipped"));
        co_await box.lose_power();
        CHECK_FALSE(co_await box.finds("damaged_files"));
        CHECK_EQ(co_await box.count(), 39);
        require_ok(co_await box.driver.stop());
      });
  }

  TEST_CASE("sim: a file stays corrupt while its backup is unreachable or is corrupt too") {
    for (const bool is_copy_corrupt : {false, true})
      run_sim(1, [&](SimWorld& world) -> Task<void> {
        Box box(world);
        co_await box.begin(40);
        co_await box.schedule_backups();
        const std::string objects = "nodes/" + box.stick.list("nodes").value().front() + "data";
        if (is_copy_corrupt) box.stick.flip_bit(objects + "/" + box.stick.list(objects).value().front(), 100, 1);
        box.stick.crash();
        world.disk.flip_bit(box.newest_file(), 100, 1);
        co_await box.pass(60);
        CHECK(co_await box.finds("damaged_files"));
        box.stick.restart(1);
        co_await box.pass(70);
        CHECK_EQ(co_await box.finds("damaged_files"), is_copy_corrupt);
        CHECK_EQ(co_await box.count(), is_copy_corrupt ? -1 : 40);
        CHECK_EQ(files_in(world, sstable_folder(box.table()->id)).size(), 1);
        require_ok(co_await box.driver.stop());
      });
  }

  TEST_CASE("sim: taking a file from a backup survives a power cut at every change of the disk") {
    uint64_t cut = 1;
    for (bool was_cut = true; was_cut; ++cut) {
      INFO("cut " << cut);
      run_sim(1, [&](SimWorld& world) { return cut_recovery(world, cut, was_cut); });
    }
    CHECK_GT(cut, 8);
  }

  TEST_CASE("sim: a lone node's scrub names every key that it brings back, and logs only tokens") {
    for (const bool is_truncated : {false, true})
      run_sim(1, [&](SimWorld& world) -> Task<void> {
        Box box(world, 0);
        co_await box.begin(500, 1);
        for (int k = 0; k < 500; ++k) co_await box.client.must("DELETE FROM k.t WHERE k = " + std::to_string(k));
        co_await box.flush();
        const std::string path = box.newest_file();
        const uint64_t middle = box.size_of(path) / 2;
        if (is_truncated)
          require_ok(world.disk.open(path, OpenMode::write).value()->truncate_now(middle));
        else
          world.disk.flip_bit(path, middle, 1);
        const auto damage = (co_await box.driver.work_on_files(*box.table(), FileWork::scrub)).value().damage;
        MUST(damage.size() == 1);
        const std::vector<int64_t> back = numbers_in((co_await box.client.run("SELECT k FROM k.t")).value());
        CHECK_GT(back.size(), 10);
        CHECK_LT(back.size(), 500);
        std::string keys;
        for (const int64_t key : back) keys += (keys.empty() ? "" : ", ") + std::to_string(key);
        // The partition in which the gap begins is named too, because the gap may have held tombstones of its rows.
        const std::string named = damage[0].substr(damage[0].rfind(": ") + 2);
        CHECK_EQ(named.substr(named.find(", ") + 2), keys);
        int64_t first = 0, last = 0;
        std::string word;
        std::istringstream(damage[0].substr(damage[0].find("tokens "))) >> word >> first >> word >> last;
        CHECK_EQ(co_await box.count(" WHERE token(k) >= " + std::to_string(first) +
                                    " AND token(k) <= " + std::to_string(last)),
                 back.size());
        CHECK(world.log.warnings_of("storage").back().contains("deleted rows may be back at tokens"));
        CHECK_FALSE(world.log.warnings_of("storage").back().contains(keys));
        require_ok(co_await box.driver.stop());
      });
  }

  TEST_CASE("sim: a scrub names the rows of a wide partition that it brings back") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      Box box(world, 0);
      co_await box.begin(0);
      co_await box.client.must("DROP TABLE k.t");
      co_await box.client.must("CREATE TABLE k.t (k text, c int, pad int, PRIMARY KEY (k, c))");
      for (int c = 0; c < 600; ++c)
        co_await box.client.must("INSERT INTO k.t (k, c, pad) VALUES ('pump', " + std::to_string(c) + ", 1)");
      co_await box.flush();
      for (int c = 0; c < 600; ++c)
        co_await box.client.must("DELETE FROM k.t WHERE k = 'pump' AND c = " + std::to_string(c));
      co_await box.flush();
      world.disk.flip_bit(box.newest_file(), box.size_of(box.newest_file()) / 3, 1);
      const auto damage = (co_await box.driver.work_on_files(*box.table(), FileWork::scrub)).value().damage;
      const std::vector<int64_t> back = numbers_in((co_await box.client.run("SELECT c FROM k.t")).value());
      MUST(!back.empty() && damage.size() == 1);
      CHECK_EQ(damage[0].substr(damage[0].rfind(": ") + 2),
               "'pump' [rows " + std::to_string(back.front()) + " to " + std::to_string(back.back()) + "]");
      require_ok(co_await box.driver.stop());
    });
  }
}

}  // namespace ringlet::sim::verify_test
