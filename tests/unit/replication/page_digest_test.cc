#include "core/replication/page_digest.h"

#include <doctest/doctest.h>

#include "core/replication/page_merge.h"
#include "tests/sim/sim_world.h"
#include "tests/unit/data/random_rows.h"
#include "tests/unit/storage/fragment_kit.h"

namespace ringlet::testing {
namespace {

constexpr Seconds kSoon{0}, kLater{10'000'000};  // deletions of a test are of its first seconds; the grace is ten days

ReplicaPage page_of(const std::vector<OwnedFragment>& fragments) {
  ReplicaPage page;
  for (const OwnedFragment& fragment : fragments) page.fragments.add(fragment.view());
  return page;
}

uint64_t digest(const std::vector<OwnedFragment>& fragments, Seconds now, bool reversed = false) {
  return digest_of(page_of(fragments), *sample_table(), now, reversed);
}

Bytes row_written_at(int64_t at) {
  Bytes row;
  RowBuilder builder(row);
  builder.liveness({.at = Timestamp{at}});
  builder.finish();
  return row;
}

}  // namespace

TEST_SUITE("page_digest") {
  TEST_CASE("the digest of a wide partition that needs no disk lets other work run, and can be cancelled") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      Dice dice(1);
      Model wide;
      auto& rows = wide[random_prefix(dice, 1)].rows;
      for (int row = 10'000; row < 20'000; ++row) rows.emplace_back(std::to_string(row), row_written_at(5));
      const ReplicaPage page = page_of(fragments_of(wide, true));
      PageStream stream(page.fragments);
      std::atomic<bool> cancelled{false};
      const auto cancel = [&]() -> Task<void> {
        co_await Executor::current()->yield();
        cancelled = true;
      };
      TaskGroup other;
      other.spawn(cancel());
      const auto hash = co_await digest_of_all(stream, *sample_table(), kSoon, {world.clock, kNever, &cancelled});
      CHECK((!hash && hash.error().code == Errc::cancelled));
      co_await other.join();
    });
  }

  TEST_CASE("what deletions hide does not count") {
    for (const uint64_t seed : kSeeds) {
      Dice dice(seed);
      for (int round = 0; round < 20; ++round) {
        ReadRange range;
        range.reversed = round % 2 == 1;
        const Model model = random_model(dice, {});
        const auto merged = select(fragments_of(model, true), range),
                   unmerged = select(fragments_of(model, false), range);
        CHECK_EQ(digest(merged, kSoon, range.reversed), digest(unmerged, kSoon, range.reversed));
      }
    }
  }

  TEST_CASE("every row, its time, and where the page ends count") {
    const Bytes prefix = [] {
      Dice dice(1);
      return random_prefix(dice, 1);
    }();
    Model one, two, later;
    one[prefix].rows = {{"a", row_written_at(5)}};
    two[prefix].rows = {{"a", row_written_at(5)}, {"b", row_written_at(5)}};
    later[prefix].rows = {{"a", row_written_at(6)}};
    const uint64_t hash = digest(fragments_of(one, true), kSoon);
    CHECK_NE(hash, digest(fragments_of(two, true), kSoon));
    CHECK_NE(hash, digest(fragments_of(later, true), kSoon));
    ReplicaPage cut = page_of(fragments_of(one, true));
    cut.end = end_of(cut.fragments);
    CHECK_NE(hash, digest_of(cut, *sample_table(), kSoon, false));
  }

  TEST_CASE("deletions count until every replica may forget them") {
    const Bytes prefix = [] {
      Dice dice(1);
      return random_prefix(dice, 1);
    }();
    const Deletion deletion{Timestamp{9}, Seconds{1}};
    Model nothing, partition, range, row;
    partition[prefix].deletion = deletion;
    range[prefix].ranges = {{Slice{"a", "c"}, deletion}};
    Bytes deleted;
    RowBuilder builder(deleted);
    builder.deletion(deletion);
    builder.finish();
    row[prefix].rows = {{"a", deleted}};
    for (const Model* model : {&partition, &range, &row}) {
      CHECK_NE(digest(fragments_of(*model, true), kSoon), digest({}, kSoon));
      CHECK_EQ(digest(fragments_of(*model, true), kLater), digest({}, kLater));
    }
  }
}

}  // namespace ringlet::testing
