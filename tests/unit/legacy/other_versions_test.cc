// Files of a version that the node cannot read are never taken for damaged ones.
#include <doctest/doctest.h>

#include "core/replication/repair/hint_format.h"
#include "core/replication/repair/hints.h"
#include "core/snapshot/backup_folder.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/storage/sstable/stray_files.h"
#include "tests/sim/data_model.h"
#include "tests/sim/old_directory.h"
#include "tests/sim/sim_world.h"

namespace ringlet::sim {

TEST_SUITE("other_versions") {
  TEST_CASE("a stray sstable of another version is named, and not quarantined") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      const std::string path = old_path("sstables/", "1.sst");
      put_files(world.disk, {{path, old_files().at(path)}});
      const auto cleared = clear_strays(world.disk, {});
      CHECK((!cleared && cleared.error().detail.contains(path + ": sstable format version 2")));
      CHECK(world.disk.exists(path).value());
      co_return;
    });
  }

  TEST_CASE("a manifest and a backup log with tables of another version are named with that version") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      put_files(world.disk, old_files());
      const Error manifest = read_snapshot(world.disk, "halfway").error(),
                  log = read_backup_run(world.disk, "backups", 2).error();
      CHECK((manifest.code == Errc::invalid && log.code == Errc::invalid));
      CHECK(manifest.detail.starts_with("snapshots/halfway/manifest: a table definition has format version 1"));
      CHECK(log.detail.starts_with("backups/00000002/log: a table definition has format version 1"));
      co_return;
    });
  }

  TEST_CASE("a hint file of another version is kept, also when new hints come, and its node is told to repair") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      const NodeId node = name_uuid("a node");
      const std::string path = "hints/" + to_string(node) + "/1";
      const Bytes newer = encode_record_log_header({kHintFormat.magic, 7});
      put_files(world.disk, {{path, newer}});
      Hints hints(world.env);
      const Status opened = co_await hints.open();
      const std::vector<Hint> none = co_await hints.oldest(node);
      const std::vector<NodeId> owed = co_await hints.lost_for();
      CHECK((opened && none.empty() && owed.size() == 1));
      CHECK(world.log.warnings_of("node").at(0).starts_with(path + ": format version 7"));
      Dice dice{world.seed};
      const Mutation mutation = WriteDice{.dice = dice, .now = Seconds{1}}.mutation(model_table(1, "k", true));
      const Status kept = co_await hints.keep(node, mutation, Hints::Until::on_medium);
      const std::vector<Hint> one = co_await hints.oldest(node);
      CHECK((kept && one.size() == 1));
      CHECK(files_on(world.disk).at(path) == newer);
      co_await hints.stop();
    });
  }
}

}  // namespace ringlet::sim
