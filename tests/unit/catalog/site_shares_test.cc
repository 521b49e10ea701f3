// Weeks of two sites in a model of one space, which is measured every hour.
#include "core/catalog/sites/site_shares.h"

#include <doctest/doctest.h>

#include <deque>

#include "core/data/retention_limits.h"

namespace ringlet {
namespace {

constexpr uint64_t kSpaceBytes = 4'000'000;

struct SharedSpace final : Clock {
  explicit SharedSpace(uint64_t limit, uint32_t days = 0) : max_bytes(limit), max_days(days) {
    set_retention_limits(table->options, {max_bytes, uint64_t{days} * 86400});
    const auto access = std::make_shared<Access>();
    for (const SiteRole& site : sites) access->sites.push_back(std::make_shared<SiteRole>(site));
    schema.access = access;
    shares->follow({}, {}, schema, *this);
  }
  Instant now() const override { return Instant{} + seconds(3600 * hour); }
  Timestamp wall() const override { return Timestamp{(hour + 500'000) * 3'600'000'000}; }
  uint64_t boot() const override { return 1; }
  bool synchronized() const override { return true; }

  // Each site has so many new rows of 1,000 bytes an hour.
  void live(int days, std::array<int, 2> rows) {
    for (int left = 24 * days; left > 0; --left, ++hour) {
      for (; max_bytes != 0 && bytes() > max_bytes; stored.pop_front()) horizon = stored.front();
      for (; max_days != 0 && !stored.empty() && days_kept() >= max_days; stored.pop_front()) horizon = stored.front();
      measure();
      const Mutation row{.static_row = Bytes(1056, 'x')};
      for (const size_t i : {1, 0})
        for (waiting[i] += rows[i]; waiting[i] > 0 && shares->charge(sites[i], *table, row, *this); --waiting[i])
          stored.push_back(wall());
    }
  }
  void measure() {
    shares->measured({{space_of(*table), {table, bytes(), horizon}}},
                     max_bytes != 0 ? UINT32_MAX : kSpaceBytes - bytes(), schema, *this);
  }
  void restart(bool as_new_node = false) {
    ShareCounts own = shares->counts(*this), others;
    if (as_new_node) SiteShares::add_node(std::exchange(own, {}), others);
    shares = std::make_unique<SiteShares>();
    measure();
    shares->follow(own, others, schema, *this);
  }
  void set_max_bytes(uint64_t limit) {
    max_bytes = limit;
    set_retention_limits(table->options, {max_bytes, 0});
  }
  uint64_t bytes() const { return stored.size() * row_bytes; }
  int64_t days_kept() const { return (wall().raw - stored.front().raw) / 86'400'000'000; }

  uint64_t max_bytes;
  const int64_t max_days;
  uint64_t row_bytes = 1000;  // on disk
  std::array<SiteRole, 2> sites{{{"large", {}, "hash"}, {"small", {}, "hash"}}};
  std::array<int, 2> waiting{};
  std::shared_ptr<Table> table = std::make_shared<Table>(Table{.keyspace = "k", .name = "t"});
  Schema schema;
  std::unique_ptr<SiteShares> shares = std::make_unique<SiteShares>();
  std::deque<Timestamp> stored;
  Timestamp horizon = kNoTimestamp;
  int64_t hour = 0;
};

TEST_SUITE("site_shares") {
  TEST_CASE("an endless flood leaves the other site days of history, and never delays it") {
    SharedSpace space(kSpaceBytes);
    space.live(50, {2, 2});
    for (int day = 0; day < 20; ++day) {
      space.live(1, {10'000, 2});
      CHECK_GE(space.days_kept(), day == 0 ? 24 : 9);
      CHECK_EQ(space.waiting[1], 0);
    }
  }

  TEST_CASE("an endless flood leaves months of a year's history, through restarts and on a new node") {
    for (const int others : {1, 9}) {
      SharedSpace space(uint64_t{365} * 24 * 10 * 1000);
      space.live(400, {10 - others, others});
      space.restart(true);
      int64_t least = space.days_kept();
      REQUIRE_EQ(least, 365);
      for (int day = 0; day < 700; ++day) {
        space.live(1, {10'000, others});
        least = std::min(least, space.days_kept());
        if (day % 30 == 0) space.restart();
      }
      CHECK_GE(least, 365 / (others == 1 ? 3 : 6));
      CHECK_EQ(space.waiting[1], 0);
    }
  }

  TEST_CASE("a steady large site does not wait after rows from 1970 were evicted, or after max_bytes was lowered") {
    SharedSpace space(3 * kSpaceBytes);
    space.stored.assign(500, Timestamp{1});
    space.live(100, {10, 1});
    CHECK_EQ(space.waiting, std::array{0, 0});
    space.set_max_bytes(kSpaceBytes);
    space.restart();
    space.live(100, {10, 1});
    CHECK_EQ(space.waiting, std::array{0, 0});
  }

  TEST_CASE("a site that has grown tenfold waits until it gets more space or a higher limit") {
    for (const bool adds_space : {false, true}) {
      SharedSpace space(kSpaceBytes);
      space.live(100, {1, 1});
      space.live(30, {10, 1});
      CHECK_GT(space.waiting[0], 0);
      if (adds_space) space.set_max_bytes(4 * kSpaceBytes);
      space.sites[0].bytes_per_day *= adds_space ? 1 : 4;
      space.live(200, {10, 1});
      CHECK_EQ(space.waiting, std::array{0, 0});
    }
  }

  TEST_CASE("an endless flood takes nothing of the other site's max_age") {
    SharedSpace space(kSpaceBytes, 25);
    space.live(30, {1, 1});
    for (int day = 0; day < 100; ++day) {
      space.live(1, {10'000, 1});
      CHECK_GE(space.days_kept(), 25);
      CHECK_EQ(space.waiting[1], 0);
    }
  }

  TEST_CASE("a flood stops before the disk is full") {
    SharedSpace space(0);
    space.live(1, {1, 1});
    space.live(30, {10'000, 0});
    CHECK_LT(space.bytes(), kSpaceBytes * 85 / 100);
    space.live(1, {0, 5});
    CHECK_EQ(space.waiting[1], 0);
  }

  TEST_CASE("a lone site never waits, and a backlog of twice the space drains beside a site of the same size") {
    SharedSpace space(kSpaceBytes);
    space.live(2, {500, 0});
    CHECK_EQ(space.waiting[0], 0);
    space.waiting[0] = 8000;
    space.live(3, {100, 100});
    CHECK_EQ(space.waiting, std::array{0, 0});
  }

  TEST_CASE("a much larger site is only named if its rows compress enough, or if its limit was raised") {
    for (const bool is_raised : {false, true}) {
      SharedSpace space(kSpaceBytes);
      space.row_bytes = is_raised ? 1000 : 100;
      space.sites[0].bytes_per_day *= is_raised ? 8 : 1;
      space.live(40, {100, 1});
      CHECK_EQ(space.waiting, std::array{0, 0});
      const auto troubles = space.shares->troubles(space);
      CHECK((troubles.size() == 1 && troubles[0].site == "large" && !troubles[0].is_held_back));
    }
  }
}

}  // namespace
}  // namespace ringlet
