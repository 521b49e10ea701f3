// A data node of a witness ring returns. Hints expire at once here, so only its partner's comparison can bring what it missed.
#include <doctest/doctest.h>

#include "core/base/murmur3.h"
#include "core/data/reading_block.h"
#include "core/storage/write_journal.h"
#include "tests/sim/site_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

constexpr size_t kStays = 0, kReturns = 1;

struct Outage : StatementScene {
  TableRef table() { return cluster.node(kStays).node().catalog().schema()->keyspace("k")->tables.at("s"); }

  // The times from `first` on, in each of the first `series` partitions.
  Task<void> write_readings(uint32_t series, uint64_t first, uint32_t rows) {
    ReadingBlock block;
    block.table = table()->id;
    block.at = cluster.world(kStays).clock.wall();
    block.fields.emplace_back().column = table()->regulars.front().id;
    SeededRng values(first);
    for (uint32_t number = 0; number < series; ++number) {
      Bytes key;
      ByteWriter(key).big(number);
      block.add_series(token_of(key), key, "\x02", {}, rows);
      for (uint64_t time = first; time < first + rows; ++time) {
        block.times.push_back(time ^ uint64_t{1} << 63);
        block.fields.front().words.push_back(values.next() >> 24);
      }
    }
    block.tails.resize(block.rows());
    const RequestContext context = cluster.node(kStays).context();
    require_ok(co_await cluster.ask(kStays, [&](Node& node) {
      return node.coordinator(ShardId{0}).write_block(block, Consistency::quorum, context);
    }));
  }

  // Leaves both nodes with equal sstables and empty journals.
  Task<void> begin(uint64_t blocks = 1) {
    co_await found_pair(cluster, {table_of(1, "t", native_type(TypeKind::int_))});
    co_await run(
        kStays,
        "CREATE TABLE k.s (k int, t bigint, v bigint, s int STATIC, PRIMARY KEY (k, t)) WITH gc_grace_seconds = 1");
    for (uint64_t block = 0; block < blocks; ++block) co_await write_readings(8, block * 500, 500);
    for (const size_t machine : {kStays, kReturns}) require_ok(co_await cluster.node(machine).flush(*table()));
    co_await pass(seconds(80));
  }

  Task<void> miss_writes() {
    if (cluster.is_up(kReturns)) co_await cluster.crash(kReturns);
    co_await run(kStays, "UPDATE k.s SET v = 1 WHERE k = -1 AND t = 0", Consistency::one);  // before the takeover
    co_await pass(seconds(5));
    co_await write_readings(3, 1'000'000, 5);
    for (const char* text :
         {"UPDATE k.s SET s = 2 WHERE k = 3", "DELETE FROM k.s WHERE k = 4 AND t > 10 AND t < 20",
          "DELETE FROM k.s WHERE k = 5 AND t = 7", "INSERT INTO k.s (k, t, v) VALUES (-2, 0, 3) IF NOT EXISTS"})
      co_await run(kStays, text);
  }

  // Checks that the returning node alone has every row as soon as it is current. Returns how many blocks it has read by then.
  Task<uint64_t> come_back(const char* logged, std::optional<Duration> crash_after = {}) {
    const std::string summary = "SELECT count(*), sum(t), sum(v), sum(s) FROM k.s";
    co_await pass(seconds(5));
    const Numbers rows = co_await run(kStays, summary);
    cluster.world(kStays).log.lines.clear();
    if (!cluster.is_up(kReturns)) co_await cluster.wake(kReturns, 0);
    cluster.network.mend();
    if (crash_after) {
      while (!has_logged(cluster, kStays, "is catching up")) co_await pass(millis(1));
      cluster.network.weather = {.usual_max = millis(5), .lost_percent = 2, .twice_percent = 10};
      co_await pass(*crash_after);
      co_await cluster.crash(kReturns);
      cluster.network.mend();
      co_await cluster.wake(kReturns, 0);
    }
    while (!has_logged(cluster, kStays, "has a current copy again")) co_await pass(millis(5));
    const uint64_t reads = cluster.node(kReturns).counts().cache.misses;
    CHECK_MESSAGE(has_logged(cluster, kStays, logged), std::string(logged));
    cut_off(kStays);
    co_await pass(seconds(8));
    co_await expect(kReturns, summary, rows);
    co_return reads;
  }
};

void with_outage(const std::function<Task<void>(Outage&)>& play, uint64_t seed = 1) {
  run_cluster(seed, {.shards = 1 + seed % 2, .factor = 2}, [&play](SimCluster& cluster) -> Task<void> {
    Outage outage{{cluster}};
    co_await play(outage);
  });
}

}  // namespace

TEST_CASE("sim: catching up costs what a node has missed, unless its partner has restarted") {
  const auto reads_of = [](uint64_t blocks, bool restarts) {
    uint64_t reads = 0;
    with_outage([&](Outage& outage) -> Task<void> {
      co_await outage.begin(blocks);
      co_await outage.miss_writes();
      if (restarts) {
        co_await outage.cluster.shut_down(kStays);
        co_await outage.cluster.wake(kStays, 0);
      }
      reads = co_await outage.come_back(restarts ? "does not reach back" : "recent writes 9, whole tables 0");
    });
    return reads;
  };
  const uint64_t small = reads_of(2, false), large = reads_of(20, false), whole = reads_of(20, true);
  CHECK_LT(large, 2 * small);
  CHECK_LT(3 * large, whole);
}

TEST_CASE("sim: catching up misses nothing if the power fails again meanwhile") {
  for (const uint64_t seed : seeds(2))
    with_outage(
        [seed](Outage& outage) -> Task<void> {
          co_await outage.begin();
          co_await outage.miss_writes();
          co_await outage.run(kStays, "DELETE FROM k.s WHERE k = 6");
          co_await outage.come_back("whole tables 0", millis(static_cast<int64_t>(seed % 16) * 17));
        },
        seed);
}

TEST_CASE("sim: catching up misses nothing if more partitions were written than the journal holds") {
  for (const int level : {0, 1, 2})  // a shared slice, that slice in all partitions, and the whole table
    with_outage(
        [level](Outage& outage) -> Task<void> {
          co_await outage.begin();
          const auto journal = std::make_shared<WriteJournal>(2048, false);
          journal->forget_closed();
          outage.cluster.node(kStays).node().shards()[ShardId{0}].engine.journal() = journal;
          co_await outage.miss_writes();
          co_await outage.write_readings(level == 0 ? 50 : 400, 2'000'000, 1);
          if (level == 2) co_await outage.run(kStays, "DELETE FROM k.s WHERE k = 7");
          co_await outage.come_back(
              std::array{"writes 53, whole tables 0", "writes 73, whole tables 0", "whole tables 1"}[level]);
        },
        2);
}

TEST_CASE("sim: catching up includes an old write whose hint was lost") {
  with_outage([](Outage& outage) -> Task<void> {
    co_await outage.begin();
    // The repair that makes up for the hint cannot read its table.
    SimDisk& disk = outage.cluster.world(kReturns).disk;
    co_await outage.cluster.shut_down(kReturns);
    co_await outage.cluster.wake(kReturns, 0);
    co_await settle(outage.cluster, 3);
    disk.plan({.kind = FaultKind::io_error, .for_good = true, .path_contains = sstable_folder(outage.table()->id)});
    outage.cluster.world(kStays).disk.plan(
        {.kind = FaultKind::io_error, .op = DiskOp::write, .path_contains = "hints"});
    co_await outage.write_alone(kStays, "UPDATE k.s SET v = 1 WHERE k = -3 AND t = 0");
    co_await outage.pass(seconds(45));
    co_await outage.miss_writes();
    disk.clear_faults();
    co_await outage.come_back("whole tables 0");
  });
}

TEST_CASE("sim: catching up compares whole tables if the node may have lost older rows") {
  with_outage([](Outage& outage) -> Task<void> {
    SimCluster& cluster = outage.cluster;
    co_await outage.begin();
    co_await outage.miss_writes();
    outage.cut_off(kReturns);
    co_await cluster.wake(kReturns, 0);
    SimDisk& disk = cluster.world(kReturns).disk;
    const TableRef table = outage.table();
    const std::string folder = sstable_folder(table->id);
    disk.flip_bit(folder + "/" + disk.list(folder).value().front(), 2000, 3);
    const auto scrubbed = co_await cluster.node(kReturns).work_on_files(*table, FileWork::scrub);
    require_ok(co_await cluster.ask(kReturns, [&](Node& node) -> Task<Status> {
      co_await node.known_damage().add_scrub(table->id, scrubbed.value().damage);
      co_await node.known_damage().accept_losses();
      co_return Status{};
    }));
    co_await outage.come_back("damaged files or a restore");
  });
  with_outage([](Outage& outage) -> Task<void> {
    outage.cluster.node(kReturns).options().log.mode = LogMode::periodic;
    outage.cluster.node(kReturns).options().log.period = seconds(3600);
    co_await outage.begin();
    co_await outage.write_readings(1, 900, 1);
    co_await outage.pass(seconds(35));
    co_await outage.miss_writes();
    co_await outage.come_back("had not synced");
  });
  with_outage([](Outage& outage) -> Task<void> {
    co_await outage.begin();
    co_await outage.run(kStays, "ALTER KEYSPACE k WITH durable_writes = false");
    co_await outage.write_readings(1, 900, 1);
    co_await outage.pass(seconds(35));
    co_await outage.miss_writes();
    co_await outage.come_back("whole tables 2");
  });
}

TEST_CASE("sim: catching up compares whole tables after a restore, and before format version 3") {
  for (const bool restores : {false, true})
    with_outage([restores](Outage& outage) -> Task<void> {
      for (size_t machine = 0; !restores && machine < outage.cluster.size(); ++machine)
        outage.cluster.node(machine).options().versions.supported = FormatVersion{2};
      co_await outage.begin();
      if (restores)
        require_ok(co_await outage.cluster.ask(kReturns, [](Node& node) -> Task<Status> {
          CO_TRY_STATUS(co_await node.snapshots().take("s", {}));
          CO_TRY_STATUS(co_await node.snapshots().restore({.snapshot = "s"}));
          co_return Status{};
        }));
      co_await outage.miss_writes();
      co_await outage.come_back(restores ? "or a restore" : "not finalized");
    });
}

}  // namespace ringlet::sim
