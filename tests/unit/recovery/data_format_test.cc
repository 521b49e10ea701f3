#include "core/recovery/data_format.h"

#include <doctest/doctest.h>

#include "core/env/read_file.h"
#include "tests/sim/sim_world.h"

namespace ringlet::sim {
namespace {

constexpr DataFormats kFirst{1, 1, 2}, kSecond{1, 2, 2}, kThird{2, 3, 3};
const std::map<std::string, Bytes> kFiles = {{"metadata.db", Bytes(300'000, 'm')},
                                             {"commitlog/1.log", "log"},
                                             {"sstables/t/1.sst", "rows"},
                                             {"uplinks/2.sst", "rows that wait"},
                                             {"certs/ca.key", "key"}};

void put(Disk& disk, const std::string& path, BytesView bytes) {
  const auto file = disk.open(path, OpenMode::create_or_open).value();
  REQUIRE((file->truncate_now(0) && file->write_now(0, bytes) && file->sync_now()));
}

void make_node(Disk& disk) {
  const char* const folders[] = {"commitlog", "sstables", "sstables/t", "uplinks", "certs"};
  for (const char* folder : folders) REQUIRE(disk.make_directory(folder));
  for (const auto& [path, bytes] : kFiles) put(disk, path, bytes);
  for (const char* folder : folders) REQUIRE(disk.sync_directory(folder));
  REQUIRE(disk.sync_directory(""));
}

bool holds_node(Disk& disk, const std::string& folder) {
  return std::ranges::all_of(
      kFiles, [&](const auto& file) { return read_file_now(disk, folder + file.first).value_or("") == file.second; });
}

void with_disk(const std::function<void(SimDisk&)>& test) {
  run_sim(1, {}, [&](SimWorld& world) -> Task<void> { co_return test(world.disk); });
}

}  // namespace

TEST_SUITE("data_format") {
  TEST_CASE("a newer format begins with a copy, and the release before still reads the directory") {
    with_disk([](SimDisk& disk) {
      make_node(disk);
      CHECK_EQ(settle_data_format(disk, kFirst).value(), "");
      CHECK(settle_data_format(disk, kSecond).value().contains("before-format-2"));
      put(disk, "commitlog/1.log", "in the new format");
      REQUIRE(disk.remove("sstables/t/1.sst"));
      CHECK_EQ(settle_data_format(disk, kSecond).value(), "");
      CHECK_EQ(settle_data_format(disk, kFirst).value(), "");
      CHECK_EQ(read_file_now(disk, "FORMAT").value(), "2\n");
      CHECK(holds_node(disk, "before-format-2/"));
    });
  }

  TEST_CASE("a directory that is too old or too new is refused with the way out, and one copy is kept") {
    with_disk([](SimDisk& disk) {
      make_node(disk);
      CHECK(settle_data_format(disk, kThird).error().detail.contains("a release in between"));
      REQUIRE((settle_data_format(disk, kSecond) && settle_data_format(disk, kThird)));
      CHECK(settle_data_format(disk, kSecond).error().detail.contains("before-format-3"));
      CHECK_EQ(read_file_now(disk, "before-format-3/FORMAT").value(), "2\n");
      CHECK_FALSE(disk.exists("before-format-2").value());
    });
  }

  TEST_CASE("a new directory and one whose note is damaged get the release's format, and no copy") {
    with_disk([](SimDisk& disk) {
      CHECK_EQ(settle_data_format(disk, kThird).value(), "");
      make_node(disk);
      put(disk, "FORMAT", "\x13\n");
      CHECK_EQ(settle_data_format(disk, kThird).value(), "");
      CHECK_EQ(read_file_now(disk, "FORMAT").value(), "3\n");
    });
  }

  TEST_CASE("wherever the power goes or the disk is full, the format rises only beside a whole copy") {
    for (const FaultKind kind : {FaultKind::crash, FaultKind::no_space})
      for (uint64_t nth = 1, fired = 1; fired != 0; ++nth)
        for (uint64_t survivor = 0; survivor < 4; ++survivor)
          with_disk([&](SimDisk& disk) {
            make_node(disk);
            REQUIRE(settle_data_format(disk, kSecond));
            disk.plan({.kind = kind, .nth = nth});
            (void)settle_data_format(disk, kThird);
            fired = disk.faults_fired();
            disk.clear_faults();
            disk.crash();
            disk.restart(survivor);
            if (read_file_now(disk, "FORMAT").value() == "3\n") CHECK(holds_node(disk, "before-format-3/"));
            CHECK(settle_data_format(disk, kThird));
            CHECK((holds_node(disk, "") && holds_node(disk, "before-format-3/")));
          });
  }
}

}  // namespace ringlet::sim
