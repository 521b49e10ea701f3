// When a listed member sets its data directory aside, and when it must not.
#include "core/membership/readmission.h"
#include "core/node/set_aside.h"
#include "tests/sim/corruption.h"
#include "tests/sim/members_scene.h"

namespace ringlet::sim {

TEST_SUITE("readmission_sim") {
  TEST_CASE("sim: listed members whose metadata is corrupt return with their rows, one after another") {
    for (const uint64_t seed : seeds(6))
      run_members(seed, 3, [seed](Members ring) -> Task<void> {
        co_await ring.form();
        Dice dice(seed);
        size_t set_aside = 0;
        for (const size_t m : {0, 1, 2}) {
          // Until a restart, SQLite's log has a copy of every page.
          co_await ring.cluster.shut_down(m);
          co_await ring.cluster.wake(m, 0);
          co_await settle(ring.cluster, 3);
          co_await (seed % 3 == 0 ? ring.cluster.crash(m) : ring.cluster.shut_down(m));
          (m == seed % 3 ? flip_metadata_bit : truncate_metadata)(ring.cluster.world(m).disk, dice);
          co_await ring.cluster.wake_corrupt(m);
          co_await settle(ring.cluster, 3);
          set_aside += ring.cluster.world(m).disk.exists("set-aside/1/sstables").value_or(false) ? 1 : 0;
        }
        CHECK((set_aside > 0 || seed % 3 == 0));  // after a power cut, that may be so again
        for (const size_t m : {0, 1, 2}) CHECK(co_await ring.has_row(m));
        CHECK(co_await ring.cluster.query(0, kInsertOne, Consistency::all));
      });
  }

  TEST_CASE("sim: a disk that is full or fails at any step of a start costs no member its directory") {
    run_members(1, 3, [](Members ring) -> Task<void> {
      co_await ring.form();
      const NodeId id = ring.node(2).info().host_id;
      co_await ring.cluster.crash(2);
      SimWorld& world = ring.cluster.world(2);
      Executor& caller = *Executor::current();
      for (const FaultKind kind : {FaultKind::no_space, FaultKind::io_error})
        for (uint64_t nth = 1, fired = UINT64_MAX; fired != world.disk.faults_fired(); nth += 1 + (nth / 16)) {
          world.restart(0);
          fired = world.disk.faults_fired();
          world.disk.plan({.kind = kind, .nth = nth, .for_good = true});
          co_await world.shards.front()->hop();
          const Status started = co_await ring.cluster.node(2).start(1);
          if (!started) CHECK_MESSAGE(started.error().code != kMembershipLost, started.error().detail);
          world.disk.clear_faults();
          world.disk.crash();
          if (started) std::ignore = co_await ring.cluster.node(2).stop(ring.cluster.scheduler.now());
          co_await caller.hop();
        }
      co_await ring.cluster.wake(2, 0);
      co_await settle(ring.cluster, 3);
      CHECK(ring.node(2).info().host_id == id);
      CHECK(co_await ring.has_row(2));
    });
  }

  TEST_CASE("sim: a power cut while a directory is set aside loses no file, and leaves the old node or an empty one") {
    for (uint64_t cut = 1; cut <= 70; ++cut)
      run_sim(cut, [cut](SimWorld& world) -> Task<void> {
        const std::vector<std::string> files{"FORMAT", "metadata.db", "schema.log", "sstables/1.sst", "certs/peer.key"};
        for (const char* folder : {"sstables", "certs"}) require_ok(world.disk.make_directory(folder));
        for (const std::string& file : files) CHECK(world.disk.open(file, OpenMode::create));
        for (const char* folder : {"", "sstables", "certs"}) require_ok(world.disk.sync_directory(folder));
        world.disk.plan({.nth = cut});
        const bool is_done = begin_setting_aside(world.disk) && finish_setting_aside(world.disk);
        CHECK((is_done || cut < 70));
        world.disk.crash();
        world.disk.clear_faults();
        world.restart(cut);
        require_ok(finish_setting_aside(world.disk));
        const bool has_moved = is_done || world.disk.exists("set-aside/1").value_or(false);
        for (const std::string& file : files) {
          CHECK_EQ(world.disk.exists(file).value_or(false), !has_moved);
          CHECK_EQ(world.disk.exists("set-aside/1/" + file).value_or(false), has_moved);
        }
        co_return;
      });
  }
}

}  // namespace ringlet::sim
