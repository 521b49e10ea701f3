#include "core/catalog/data_format.h"

#include <doctest/doctest.h>

#include "core/env/read_file.h"
#include "tests/sim/sim_world.h"

namespace ringlet::sim {
namespace {

constexpr FormatVersion kFirst{1}, kSecond{2}, kThird{3};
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
  TEST_CASE("a new release keeps a copy once, and the release before still reads the directory") {
    with_disk([](SimDisk& disk) {
      make_node(disk);
      CHECK_EQ(keep_previous_format(disk, kFirst, "old").value(), "");
      CHECK_EQ(keep_previous_format(disk, kSecond, "new").value(), "before-format-2");
      put(disk, "commitlog/1.log", "later writes");
      REQUIRE(disk.remove("sstables/t/1.sst"));
      CHECK_EQ(keep_previous_format(disk, kSecond, "new").value(), "");
      CHECK(check_data_format(disk, kFirst));
      CHECK(holds_node(disk, "before-format-2/"));
    });
  }

  TEST_CASE("a directory that is too new is rejected with the way out, and one copy is kept") {
    with_disk([](SimDisk& disk) {
      make_node(disk);
      REQUIRE((keep_previous_format(disk, kSecond, "second") && raise_data_format(disk, kSecond)));
      REQUIRE((keep_previous_format(disk, kThird, "third") && raise_data_format(disk, kThird)));
      REQUIRE(raise_data_format(disk, kSecond));
      CHECK(check_data_format(disk, kSecond).error().detail.contains("before-format-3"));
      CHECK_EQ(read_file_now(disk, "before-format-3/FORMAT").value(), "2\n");
      CHECK_FALSE(disk.exists("before-format-2").value());
    });
  }

  TEST_CASE("a new directory and one whose FORMAT is corrupt get no copy, and the file is rewritten") {
    with_disk([](SimDisk& disk) {
      CHECK_EQ(keep_previous_format(disk, kThird, "third").value(), "");
      make_node(disk);
      CHECK_EQ(keep_previous_format(disk, kThird, "third").value(), "");
      put(disk, "FORMAT", "\x13\n");
      CHECK(check_data_format(disk, kThird));
      CHECK_EQ(keep_previous_format(disk, kThird, "another").value(), "");
      REQUIRE(raise_data_format(disk, kFirst));
      CHECK_EQ(read_file_now(disk, "FORMAT").value(), "1\n");
    });
  }

  TEST_CASE("no copy is taken at the cost of the last tenth of the disk") {
    with_disk([](SimDisk& disk) {
      make_node(disk);
      disk.set_capacity(660'000);
      CHECK(keep_previous_format(disk, kSecond, "new").error().code == Errc::no_space);
      CHECK_FALSE(disk.exists("before-format-unfinished").value());
      CHECK_EQ(previous_format_copy(disk).value(), "");
    });
  }

  TEST_CASE("wherever the power goes or the disk is full, a copy is complete or absent and FORMAT is intact") {
    for (const FaultKind kind : {FaultKind::crash, FaultKind::no_space})
      for (uint64_t nth = 1, fired = 1; fired != 0; ++nth)
        for (uint64_t survivor = 0; survivor < 4; ++survivor)
          with_disk([&](SimDisk& disk) {
            make_node(disk);
            REQUIRE((keep_previous_format(disk, kSecond, "second") && raise_data_format(disk, kSecond)));
            disk.plan({.kind = kind, .nth = nth});
            (void)keep_previous_format(disk, kThird, "third");
            const bool raised = raise_data_format(disk, kThird).has_value();
            fired = disk.faults_fired();
            disk.clear_faults();
            disk.crash();
            disk.restart(survivor);
            CHECK(read_data_format(disk).value().value() >= (raised ? kThird : kSecond));
            if (const std::string copy = previous_format_copy(disk).value(); !copy.empty())
              CHECK(holds_node(disk, copy + "/"));
            CHECK(keep_previous_format(disk, kThird, "third"));
            CHECK(holds_node(disk, ""));
            CHECK_FALSE(disk.exists("before-format-unfinished").value());
            if (kind == FaultKind::crash) CHECK(holds_node(disk, "before-format-3/"));
          });
  }
}

}  // namespace ringlet::sim
