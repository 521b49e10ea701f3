// An overlay behaves like a writable disk, and leaves the disk below it as it was.
#include "core/os/overlay_disk.h"

#include <doctest/doctest.h>

#include <random>

#include "core/env/read_file.h"
#include "tests/sim/sim_world.h"

namespace ringlet::sim {
namespace {

constexpr uint64_t kOverlayBytes = 64 << 10;
using OverlayNames = std::vector<std::string>;

Bytes lower_content() {
  Bytes content;
  for (int i = 0; content.size() < 20000; ++i) content += std::to_string(i);
  return content;
}

void with_overlay(const std::function<void(Disk&)>& work) {
  const Scenario scenario = [&](SimWorld& world) -> Task<void> {
    Disk& lower = world.env.disk;
    REQUIRE(lower.make_directory("a/b"));
    REQUIRE(lower.open("a/b/file", OpenMode::create).value()->write_now(0, lower_content()));
    const OverlayNames before = lower.list("").value();
    work(*OverlayDisk::over(lower, kOverlayBytes).value());
    CHECK(read_file_now(lower, "a/b/file").value() == lower_content());
    CHECK(lower.list("").value() == before);
    co_return;
  };
  run_sim(1, scenario);
}

TEST_CASE("overlay: random writes, truncations and reservations read back as they would from a file") {
  with_overlay([](Disk& disk) {
    std::mt19937 random(1);  // NOLINT(cert-msc32-c, cert-msc51-cpp): the test must repeat
    Bytes model = lower_content();
    const auto file = disk.open("a/b/file", OpenMode::write).value();
    for (int step = 0; step < 300; ++step) {
      const size_t at = random() % 30000;
      if (step % 20 == 19) {
        REQUIRE(file->truncate_now(at));
        model.resize(at);
      } else if (step % 20 == 3) {
        REQUIRE(file->reserve_now(at));
        model.resize(std::max(model.size(), at));
      } else {
        const Bytes bytes(1 + (random() % 5000), static_cast<char>(step % 3));
        REQUIRE(file->write_now(at, bytes));
        model.resize(std::max(model.size(), at + bytes.size()));
        model.replace(at, bytes.size(), bytes);
      }
      REQUIRE(read_file_now(disk, "a/b/file").value() == model);
      Bytes part(3000, 'x');
      part.resize(file->read_now(at / 2, part).value());
      REQUIRE(part == model.substr(at / 2, 3000));
    }
  });
}

TEST_CASE("overlay: files and folders can be linked, renamed and removed") {
  with_overlay([](Disk& disk) {
    REQUIRE(disk.link("a/b/file", "a/second"));
    CHECK(disk.list("a").value() == OverlayNames{"b/", "second"});
    CHECK_FALSE(disk.remove("a/b"));
    REQUIRE(disk.rename("a/b", "c"));
    CHECK(disk.open("a/b/file", OpenMode::create_or_open).error().code == Errc::not_found);
    CHECK(disk.open("c/file", OpenMode::create).error().code == Errc::exists);
    REQUIRE(disk.open("c/file", OpenMode::write).value()->write_now(0, "new"));
    REQUIRE(disk.remove("c/file"));
    CHECK(disk.list("c").value().empty());
    CHECK(read_file_now(disk, "a/second").value() == lower_content().replace(0, 3, "new"));
  });
}

TEST_CASE("overlay: changes stop at the limit, zeros are free, and a removed file returns its memory") {
  with_overlay([](Disk& disk) {
    auto file = disk.open("new", OpenMode::create).value();
    CHECK(file->write_now(0, Bytes(4 * kOverlayBytes, '\0')));
    CHECK(file->write_now(0, Bytes(kOverlayBytes, 'x')));
    const Status full = file->write_now(kOverlayBytes, "x");
    CHECK((!full && full.error().code == Errc::no_space && full.error().detail.contains("--memory")));
    file.reset();
    REQUIRE(disk.remove("new"));
    CHECK_EQ(disk.space().value().free_bytes, kOverlayBytes);
  });
}

}  // namespace
}  // namespace ringlet::sim
