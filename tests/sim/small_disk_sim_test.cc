// Nodes with default settings on disks of 32 and 64 MB: the disk fills with rows and not with log, and writes resume without a restart
// after DELETE, TRUNCATE and expiry.
#include <doctest/doctest.h>

#include <set>

#include "core/base/murmur3.h"
#include "core/snapshot/auto_snapshots.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/storage/log/log_segments.h"
#include "tests/sim/node_driver.h"

namespace ringlet::sim {
namespace {

constexpr uint64_t kMiB = 1u << 20;
constexpr size_t kReadingBytes = 32u << 10;
constexpr int32_t kSensors = 40;
constexpr WorldOptions kUpToTwoShards{.shards = 2};

// Reading n is row n of sensor n % kSensors, with a value that does not compress.
class Gateway {
 public:
  Gateway(SimWorld& world, uint64_t seed) : world_(world), driver_(world), dice_(seed) {
    driver_.set_log_segment_bytes(LogOptions{}.segment_bytes);
    while (noise_.size() < 8 * kReadingBytes) noise_.push_back(static_cast<char>(dice_()));
  }
  NodeDriver& driver() { return driver_; }
  Table& table() { return table_; }
  uint64_t stored_bytes() const { return rows_.size() * kReadingBytes; }
  void set_ttl(uint32_t ttl) { ttl_ = ttl; }

  Task<void> start(uint64_t disk_bytes, size_t shards) {
    world_.disk.set_capacity(disk_bytes);
    require_ok(co_await driver_.start(shards));
    require_ok(co_await driver_.make({table_}));
  }
  Task<void> wait(int64_t time) { co_await Executor::current()->sleep_until(world_.clock.now() + seconds(time)); }

  Task<Status> put(int32_t n) {
    const Timestamp at = next_stamp();
    const Seconds expires = ttl_ == 0 ? kNoExpiry : Seconds{driver_.now().raw + ttl_};
    Bytes row;
    RowBuilder builder(row);
    builder.liveness({at, ttl_, expires, 0});
    builder.cell({.column = ColumnId{kTextColumn},
                  .kind = ttl_ == 0 ? CellKind::live : CellKind::expiring,
                  .at = at,
                  .ttl = ttl_,
                  .local = expires,
                  .value = BytesView(noise_).substr(static_cast<size_t>(n % 7) * kReadingBytes, kReadingBytes)});
    builder.finish();
    Mutation mutation = of_sensor(n % kSensors);
    mutation.rows.push_back({row_position(table_, n), std::move(row)});
    Status done = co_await driver_.write(std::move(mutation));
    if (done) rows_.insert(n);
    if (!done && !rows_.contains(n)) unknown_.insert(n);
    co_return done;
  }
  Task<void> write(uint64_t bytes) {
    for (uint64_t written = 0; written < bytes; written += kReadingBytes) {
      const Status done = co_await put(next_++);
      REQUIRE_MESSAGE(done, (done ? "" : done.error().detail));
    }
  }
  // Writes until the node still rejects writes after it has had time to free what it can.
  Task<void> fill() {
    for (int rejections = 0; rejections < 2;) {
      const Status done = co_await put(next_++);
      rejections = done ? 0 : rejections + 1;
      if (done) continue;
      REQUIRE_MESSAGE(done.error().code == Errc::no_space, done.error().detail);
      co_await wait(15);
    }
  }

  Task<void> delete_every(int32_t nth) {
    for (const int32_t n : std::set(rows_)) {
      if (n / kSensors % nth != 0) continue;
      Bytes row;
      RowBuilder builder(row);
      builder.deletion({next_stamp(), driver_.now()});
      builder.finish();
      Mutation mutation = of_sensor(n % kSensors);
      mutation.rows.push_back({row_position(table_, n), std::move(row)});
      require_ok(co_await driver_.write(std::move(mutation)));
      rows_.erase(n);
    }
  }
  // Deletes rows that never existed until the node rejects that.
  Task<Error> delete_in_vain() {
    for (int32_t n = 1'000'000;;) {
      Mutation mutation = of_sensor(0);
      while (mutation.rows.size() < 500) {
        Bytes row;
        RowBuilder builder(row);
        builder.deletion({next_stamp(), driver_.now()});
        builder.finish();
        mutation.rows.push_back({row_position(table_, n++), std::move(row)});
      }
      std::ranges::sort(mutation.rows, {}, &RowWrite::position);
      if (const Status done = co_await driver_.write(std::move(mutation)); !done) co_return done.error();
    }
  }
  Task<Status> delete_sensor(int32_t sensor) {
    Mutation mutation = of_sensor(sensor);
    mutation.partition_deletion = {next_stamp(), driver_.now()};
    return driver_.write(std::move(mutation));
  }
  Task<Status> delete_long_key() {
    Mutation mutation = of_sensor(0);
    mutation.partition_key = noise_.substr(dice_() % (noise_.size() - 4000), 4000);
    mutation.token = token_of(mutation.partition_key);
    mutation.partition_deletion = {next_stamp(), driver_.now()};
    return driver_.write(std::move(mutation));
  }
  Task<void> delete_sensors(int32_t count) {
    for (int32_t sensor = 0; sensor < count; ++sensor) require_ok(co_await delete_sensor(sensor));
    std::erase_if(rows_, [count](int32_t n) { return n % kSensors < count; });
  }
  // Writes a deleted row again with a timestamp from before its deletion, as a gateway does that replays old readings.
  Task<void> replay_old_reading(int32_t n) {
    const int64_t now = std::exchange(stamp_, 0);
    require_ok(co_await put(n));
    rows_.erase(n);
    stamp_ = now;
  }
  void expect_no_rows() { rows_.clear(); }

  Task<void> check() {
    const ReadRange everything;
    const auto seen = co_await driver_.read(table_, everything, driver_.now());
    require_ok(seen ? Status{} : fail(seen.error()));
    std::set<Bytes> positions;
    for (const std::string& line : *seen)
      if (line.starts_with("row ")) positions.insert(line.substr(4, row_position(table_, 0).size()));
    size_t missing = 0, back = 0;
    for (int32_t n = 0; n < next_; ++n) {
      const bool is_there = positions.contains(row_position(table_, n));
      missing += rows_.contains(n) && !is_there ? 1 : 0;
      back += is_there && !rows_.contains(n) && !unknown_.contains(n) ? 1 : 0;
    }
    CHECK_EQ(missing, 0);
    CHECK_EQ(back, 0);
  }
  Task<void> check_writes_resume() {
    co_await wait(15);
    co_await write(kMiB);
    co_await check();
  }

  Task<void> cut_power(uint64_t survivor) {
    world_.disk.crash();
    (void)co_await driver_.stop(world_.clock.now());
    world_.disk.restart(survivor_of(world_.disk.state(), survivor));
  }
  uint64_t log_bytes() {
    uint64_t bytes = 0;
    const auto names = world_.disk.list("commitlog");
    for (const std::string& name : *names)
      bytes += *(*world_.disk.open("commitlog/" + name, OpenMode::read))->size_now();
    return bytes;
  }
  void take_every_free_block() { world_.disk.set_capacity(world_.disk.used_bytes()); }

 private:
  Timestamp next_stamp() { return Timestamp{++stamp_}; }
  Mutation of_sensor(int32_t sensor) const {
    Mutation mutation;
    mutation.table = table_.id;
    mutation.partition_key = "sensor " + std::to_string(sensor);
    mutation.token = token_of(mutation.partition_key);
    return mutation;
  }

  SimWorld& world_;
  NodeDriver driver_;
  Dice dice_;
  Table table_ = with_default_grace(model_table(1, "ks", true));
  Bytes noise_;
  uint32_t ttl_ = 0;
  int32_t next_ = 0;
  int64_t stamp_ = 1000;
  std::set<int32_t> rows_, unknown_;  // acknowledged and live; rejected, but perhaps written

  static Table with_default_grace(Table table) {
    table.options.gc_grace_seconds = 864000;
    return table;
  }
};

TEST_SUITE("small_disk_sim") {
  TEST_CASE(
      "sim: a small disk fills with rows, and deleting a quarter of them lets writes resume within gc_grace_seconds") {
    for (const uint64_t seed : seeds(1))
      for (const uint64_t mebibytes : {32, 64}) {
        run_sim(seed, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
          CAPTURE(mebibytes);
          Gateway gateway(world, seed);
          co_await gateway.start(mebibytes * kMiB, mebibytes / 32);
          co_await gateway.fill();
          CHECK_GT(gateway.stored_bytes(), mebibytes * kMiB * 6 / 10);
          CHECK_LT(gateway.log_bytes(), mebibytes * kMiB / 8);
          CHECK_EQ(gateway.driver().counts().pending_flushes, 0);
          co_await gateway.delete_every(4);
          co_await gateway.check_writes_resume();
          co_await gateway.replay_old_reading(0);  // its tombstone has stayed
          co_await gateway.cut_power(seed);
          require_ok(co_await gateway.driver().start(mebibytes / 32));
          co_await gateway.check_writes_resume();
          require_ok(co_await gateway.driver().stop());
        });
      }
  }

  TEST_CASE("sim: a time window stays in files that a full disk can rewrite, however often the disk fills") {
    run_sim(5, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
      Gateway gateway(world, 5);
      gateway.table().options.compaction = {{"class", "TimeWindowCompactionStrategy"}};
      co_await gateway.start(32 * kMiB, 1);
      for (int mebibytes = 0; mebibytes < 16; ++mebibytes) {
        co_await gateway.write(kMiB);
        co_await gateway.wait(5);  // so that compaction keeps up
      }
      for (int round = 0; round < 3; ++round) {
        co_await gateway.fill();
        CHECK_GT(gateway.stored_bytes(), 19 * kMiB);
        co_await gateway.delete_sensors(kSensors / 4 + round * kSensors / 8);
        co_await gateway.check_writes_resume();
      }
      require_ok(co_await gateway.driver().stop());
    });
  }

  TEST_CASE("sim: writes resume on a full disk when rows expire, long before gc_grace_seconds") {
    run_sim(1, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
      Gateway gateway(world, 1);
      gateway.table().options.compaction = {{"class", "TimeWindowCompactionStrategy"}};
      gateway.set_ttl(600);
      co_await gateway.start(32 * kMiB, 1);
      co_await gateway.fill();
      co_await gateway.wait(600);
      gateway.expect_no_rows();
      co_await gateway.check_writes_resume();
      require_ok(co_await gateway.driver().stop());
    });
  }

  TEST_CASE("sim: under format version 1 a full disk stores no expired cell without its value") {
    run_sim(1, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
      Gateway gateway(world, 1);
      gateway.driver().options().versions.supported = kFirstFormat;
      gateway.set_ttl(600);
      co_await gateway.start(32 * kMiB, 1);
      co_await gateway.fill();
      co_await gateway.wait(700);
      const Engine& engine = gateway.driver().node().shards()[ShardId{0}].engine;
      CHECK_GE(engine.table_counts().at(gateway.table().id).sstable_bytes, gateway.stored_bytes() * 3 / 4);
      require_ok(co_await gateway.driver().stop());
    });
  }

  TEST_CASE("sim: expiry frees a full disk after an early power cut, although the clock is not trusted") {
    run_sim(1, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
      world.clock.set_synchronized(false);
      Gateway gateway(world, 1);
      gateway.set_ttl(200);
      co_await gateway.start(32 * kMiB, 1);
      co_await gateway.fill();
      co_await gateway.cut_power(1);
      require_ok(co_await gateway.driver().start(1));
      co_await gateway.wait(300);
      gateway.expect_no_rows();
      co_await gateway.check_writes_resume();
      require_ok(co_await gateway.driver().stop());
    });
  }

  TEST_CASE("sim: deletions that free nothing leave a full disk the room for deletions that do") {
    run_sim(1, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
      Gateway gateway(world, 1);
      co_await gateway.start(32 * kMiB, 1);
      co_await gateway.fill();
      CHECK((co_await gateway.delete_in_vain()).detail.contains("large ranges or partitions"));
      int32_t absent = kSensors;
      while (co_await gateway.delete_sensor(absent)) ++absent;
      CHECK_GT(absent, 4000);
      co_await gateway.wait(10);
      co_await gateway.delete_sensors(kSensors * 3 / 4);
      co_await gateway.check_writes_resume();
      require_ok(co_await gateway.driver().stop());
    });
  }

  TEST_CASE("sim: deletions with long keys do not use up a full disk's reserve") {
    run_sim(1, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
      Gateway gateway(world, 1);
      co_await gateway.start(32 * kMiB, 2);
      co_await gateway.fill();
      Status deleted;
      while (deleted) deleted = co_await gateway.delete_long_key();
      CHECK(deleted.error().detail.contains("large ranges or partitions"));
      co_await gateway.wait(10);
      co_await gateway.delete_sensors(kSensors * 3 / 4);
      co_await gateway.check_writes_resume();
      require_ok(co_await gateway.driver().stop());
    });
  }

  TEST_CASE("sim: TRUNCATE on a full disk takes no automatic snapshot, and an older one gives way") {
    run_sim(2, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
      Gateway gateway(world, 2);
      co_await gateway.start(32 * kMiB, 1);
      const TableScope scope{"ks", gateway.table().name};
      co_await gateway.write(12 * kMiB);
      REQUIRE(co_await gateway.driver().node().auto_snapshots().before_truncate(scope));
      require_ok(co_await gateway.driver().truncate(gateway.table()));
      gateway.expect_no_rows();
      REQUIRE_EQ(snapshot_names(world.disk)->size(), 1);
      co_await gateway.fill();
      CHECK(snapshot_names(world.disk)->empty());
      CHECK_GT(gateway.stored_bytes(), 19 * kMiB);
      REQUIRE(co_await gateway.driver().node().auto_snapshots().before_truncate(scope));
      CHECK(snapshot_names(world.disk)->empty());
      require_ok(co_await gateway.driver().truncate(gateway.table()));
      gateway.expect_no_rows();
      co_await gateway.check_writes_resume();
      require_ok(co_await gateway.driver().stop());
    });
  }

  TEST_CASE("sim: on a full disk, files with a second hard link are not rewritten until the link is gone") {
    run_sim(3, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
      Gateway gateway(world, 3);
      co_await gateway.start(32 * kMiB, 1);
      co_await gateway.fill();
      const std::string folder = sstable_folder(gateway.table().id) + "/";
      const std::vector<std::string> names = *world.disk.list(folder.substr(0, folder.size() - 1));
      for (const std::string& name : names) require_ok(world.disk.link(folder + name, "certs/" + name));
      const uint64_t used = world.disk.used_bytes();
      co_await gateway.delete_every(2);
      co_await gateway.wait(15);
      CHECK_LT(world.disk.used_bytes(), used + kMiB / 2);
      for (const std::string& name : names) require_ok(world.disk.remove("certs/" + name));
      co_await gateway.check_writes_resume();
      require_ok(co_await gateway.driver().stop());
    });
  }

  TEST_CASE(
      "sim: on a large disk that others have filled, DELETE frees space even after they took the released reserve") {
    run_sim(4, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
      world.disk.set_capacity(1024 * kMiB);
      require_ok((*world.disk.open("other program", OpenMode::create))->reserve_now(992 * kMiB));
      Gateway gateway(world, 4);
      co_await gateway.start(1024 * kMiB, 1);
      co_await gateway.fill();
      CHECK_GT(gateway.stored_bytes(), 19 * kMiB);
      gateway.take_every_free_block();
      co_await gateway.delete_sensors(kSensors);
      co_await gateway.check_writes_resume();
      require_ok(co_await gateway.driver().stop());
    });
  }

  TEST_CASE("sim: a node whose unflushed log fills its disk recovers at the next start, through power cuts") {
    for (const uint64_t seed : seeds(1))
      run_sim(seed, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
        Gateway gateway(world, seed);
        gateway.driver().options().memory_bytes = 1024 * kMiB;
        co_await gateway.start(4096 * kMiB, 1);
        co_await gateway.write(44 * kMiB + kMiB / 2);
        co_await gateway.cut_power(0);
        for (const char* file : {DiskReserve::kFile, DiskReserve::kLastFile}) std::ignore = world.disk.remove(file);
        REQUIRE_GE(gateway.log_bytes(), 48 * kMiB);
        world.disk.set_capacity(world.disk.used_bytes() + 5 * kMiB);
        gateway.driver().options().memory_bytes = 256 * kMiB;
        world.disk.plan({.kind = FaultKind::crash, .op = DiskOp::remove, .nth = 2 + seed % 4});
        if (co_await gateway.driver().start(1))
          co_await gateway.cut_power(seed);
        else
          world.disk.restart(survivor_of(world.disk.state(), seed));
        world.disk.clear_faults();
        require_ok(co_await gateway.driver().start(1));
        CHECK(gateway.driver().node().replay_report().holes.empty());
        co_await gateway.wait(15);
        CHECK_LT(gateway.log_bytes(), 8 * kMiB);
        co_await gateway.check();
        co_await gateway.delete_sensors(kSensors / 4);
        co_await gateway.check_writes_resume();
        require_ok(co_await gateway.driver().stop());
      });
  }

  TEST_CASE("sim: a node without room to flush one full log segment recovers, through power cuts") {
    for (const uint64_t seed : seeds(2))
      run_sim(seed, kUpToTwoShards, [&](SimWorld& world) -> Task<void> {
        Gateway gateway(world, seed);
        gateway.driver().options().memory_bytes = 1024 * kMiB;
        co_await gateway.start(4096 * kMiB, 1);
        co_await gateway.write(23 * kMiB + kMiB / 2);
        co_await gateway.cut_power(0);
        for (const char* file : {DiskReserve::kFile, DiskReserve::kLastFile}) std::ignore = world.disk.remove(file);
        REQUIRE_GE(gateway.log_bytes(), 24 * kMiB);
        world.disk.set_capacity(world.disk.used_bytes() + 3 * kMiB);
        gateway.driver().options().memory_bytes = 256 * kMiB;
        // The first start trims the segment that was made ahead, and another program then takes that space.
        world.disk.plan({.kind = FaultKind::crash, .op = DiskOp::write, .path_contains = "sstables"});
        REQUIRE_FALSE(co_await gateway.driver().start(1));
        world.disk.restart(survivor_of(world.disk.state(), 1));
        REQUIRE_LT(gateway.log_bytes(), 25 * kMiB);
        world.disk.set_capacity(world.disk.used_bytes() + 2 * kMiB);
        const std::pair<DiskOp, const char*> kCuts[] = {{DiskOp::truncate, "commitlog"},
                                                        {DiskOp::sync, "commitlog/"},
                                                        {DiskOp::sync, "metadata"},
                                                        {DiskOp::sync, "sstables"}};
        for (uint64_t cut = 0; cut < 8; ++cut) {
          const auto [op, path] = kCuts[cut % std::size(kCuts)];
          world.disk.plan({.kind = FaultKind::crash, .op = op, .nth = 2 + (seed + cut) % 5, .path_contains = path});
          if (co_await gateway.driver().start(1 + cut % 2))
            co_await gateway.cut_power(seed + cut);
          else
            world.disk.restart(survivor_of(world.disk.state(), (seed + cut) % 4));
          world.disk.clear_faults();
        }
        require_ok(co_await gateway.driver().start(1));
        CHECK(gateway.driver().node().replay_report().holes.empty());
        co_await gateway.wait(15);
        CHECK_LE(gateway.log_bytes(), 8 * kMiB);  // the last segment may stay, but is nearly all hole
        co_await gateway.check();
        co_await gateway.delete_sensors(kSensors / 2);
        co_await gateway.check_writes_resume();
        require_ok(co_await gateway.driver().stop());
      });
  }
}

}  // namespace
}  // namespace ringlet::sim
