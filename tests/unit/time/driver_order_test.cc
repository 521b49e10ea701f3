// Which of a driver's writes move to the nodes' time.
#include "core/time/driver_order.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <random>

namespace ringlet {
namespace {

using Write = DriverOrder::Write;
constexpr Token kRow{7}, kOther{8};
constexpr int64_t kSlow = 1'000'000, kRight = 200;

TEST_SUITE("driver_order") {
  TEST_CASE("a write that nobody calls late keeps its timestamp, whatever other partitions do") {
    DriverOrder order;
    Write late(order, kOther, Timestamp{10}, kSlow), write(order, kRow, Timestamp{20}, kSlow);
    late.called_late(Timestamp{500});
    CHECK(late.moves());
    CHECK_FALSE(write.moves());
  }

  TEST_CASE("a write that moves takes later ones along until their clock has passed it") {
    DriverOrder order;
    Write first(order, kRow, Timestamp{10}, kRight), under_way(order, kRow, Timestamp{5000}, kRight);
    first.called_late(Timestamp{100});
    CHECK(first.moves());
    CHECK(under_way.moves());
    CHECK(Write(order, kRow, Timestamp{5100}, kRight).moves());
    CHECK_FALSE(Write(order, kRow, Timestamp{6000}, kRight).moves());
  }

  TEST_CASE("a slow clock's write moves though a right clock's later one has stayed, and last week's stays") {
    DriverOrder order;
    constexpr int64_t kNow = 1'000'000'000'000;
    Write slow(order, kRow, Timestamp{kNow - kSlow}, kSlow);
    CHECK_FALSE(Write(order, kRow, Timestamp{kNow + 1}, kRight).moves());
    slow.called_late(Timestamp{kNow - 1});
    CHECK(slow.moves());
    CHECK_FALSE(Write(order, kRow, Timestamp{1}, kRight).moves());
  }

  TEST_CASE("a right clock's write does not move where that would not get it above what it is late for") {
    DriverOrder order;
    Write write(order, kRow, Timestamp{10}, kRight);
    write.called_late(Timestamp{5'000'000});
    CHECK_FALSE(write.moves());
  }

  TEST_CASE("in whichever order writes are sent, called late, answered and given up, none passes a later one") {
    std::mt19937 dice(1);
    for (int round = 0; round < 2000; ++round) {
      DriverOrder order;
      std::vector<std::unique_ptr<Write>> open;
      std::map<Timestamp, Timestamp> written;  // by what the driver said
      for (int64_t said = 0; said < 2000 || !open.empty();) {
        if (said < 2000 && (open.empty() || dice() % 2 == 0)) {
          said += 1 + dice() % 300;
          open.push_back(std::make_unique<Write>(order, kRow, Timestamp{said}, kRight));
          continue;
        }
        const auto write = open.begin() + static_cast<ptrdiff_t>(dice() % open.size());
        if (dice() % 3 == 0) (*write)->called_late(Timestamp{(*write)->said().raw + 1});
        if (dice() % 8 != 0)
          written[(*write)->said()] = (*write)->moves() ? (*write)->in_nodes_time() : (*write)->said();
        open.erase(write);
      }
      const auto passes = [](const auto& earlier, const auto& later) { return earlier.second >= later.second; };
      REQUIRE(std::ranges::adjacent_find(written, passes) == written.end());
    }
  }
}

}  // namespace
}  // namespace ringlet
