#include "core/replication/page_merge.h"

#include <doctest/doctest.h>

#include "core/data/keys.h"
#include "tests/unit/data/random_rows.h"
#include "tests/unit/storage/fragment_kit.h"

namespace ringlet::testing {
namespace {

const TableId kTable = uuid_from_bytes("0123456789abcdef");

FragmentPage packed(const std::vector<OwnedFragment>& fragments) {
  FragmentPage page;
  for (const OwnedFragment& fragment : fragments) page.add(fragment.view());
  return page;
}

std::vector<OwnedFragment> whole(const Model& model, bool reversed, bool applied) {
  ReadRange everything;
  everything.reversed = reversed;
  return select(fragments_of(model, applied), everything);
}

// What a replica answers that ends its page after some row, as it likes.
ReplicaPage page_of(const Model& model, bool reversed, Dice& dice) {
  const std::vector<OwnedFragment> all = whole(model, reversed, false);
  std::vector<OwnedFragment> sent;
  for (const OwnedFragment& fragment : all) {
    sent.push_back(fragment);
    if (fragment.kind != Fragment::Kind::row || !chance(dice, 10)) continue;
    const FragmentPage page = packed(sent);
    return {page, end_of(page)};
  }
  return {packed(sent), std::nullopt};
}

void write(const Mutation& mutation, Model& model) {
  PartitionModel more;
  more.deletion = mutation.partition_deletion;
  if (!mutation.static_row.empty()) more.statics.push_back(mutation.static_row);
  for (const RangeWrite& range : mutation.ranges) more.ranges.push_back({{range.start, range.end}, range.deletion});
  for (const RowWrite& row : mutation.rows) more.rows.emplace_back(row.position, row.row);
  Bytes prefix;
  append_partition_prefix(mutation.token, mutation.partition_key, prefix);
  model[prefix].add(more);
}

void add(const Model& more, Model& model) {
  for (const auto& [prefix, partition] : more) model[prefix].add(partition);
}

}  // namespace

TEST_SUITE("page_merge") {
  TEST_CASE("equal replicas lack nothing, also if their rows have another encoding than a merge writes") {
    Bytes prefix;
    append_partition_prefix(Token{1}, "key", prefix);
    // A deletion whose second number is an overlong vint, and a cell that the row's own deletion covers.
    for (const char* hex : {"0403802c", "040802010004"}) {
      Bytes row;
      REQUIRE(from_hex(hex, row));
      REQUIRE(validate_row(row));
      FragmentPage page;
      page.add({.kind = Fragment::Kind::partition, .prefix = prefix});
      page.add({.kind = Fragment::Kind::static_row, .row = row});
      page.add({.kind = Fragment::Kind::row, .position = "a", .row = row});
      const MergedPage merged = merge_pages({{page, std::nullopt}, {page, std::nullopt}}, kTable, false);
      for (const auto& lacking : merged.lacking) CHECK(lacking.empty());
    }
  }

  TEST_CASE("replicas that wrote what they lacked hold all that any of them knew, up to the first page's end") {
    size_t repaired = 0;
    for (const uint64_t seed : kSeeds) {
      for (int round = 0; round < 40; ++round) {
        CAPTURE(seed);
        CAPTURE(round);
        Dice dice(seed * 1000 + static_cast<uint64_t>(round));
        const bool reversed = round % 2 == 1;
        const Model shared = random_model(dice, {});
        Model replicas[3], all = shared;
        std::vector<ReplicaPage> pages;
        for (Model& replica : replicas) {
          replica = shared;
          const Model own = random_model(dice, {.partitions = 3, .rows = 3, .ranges = 1});
          if (chance(dice, 60)) add(own, replica);
          add(replica, all);
          pages.push_back(page_of(replica, reversed, dice));
        }
        const MergedPage merged = merge_pages(pages, kTable, reversed);
        const ReplicaPage complete{packed(whole(all, reversed, true)), merged.page.end};
        CHECK((merged.page.fragments == merge_pages({complete}, kTable, reversed).page.fragments));

        pages.clear();
        for (size_t i = 0; i < 3; ++i) {
          for (const Mutation& mutation : merged.lacking[i]) write(mutation, replicas[i]);
          repaired += merged.lacking[i].size();
          pages.push_back({packed(whole(replicas[i], reversed, false)), merged.page.end});
        }
        const MergedPage again = merge_pages(pages, kTable, reversed);
        CHECK((again.page.fragments == merged.page.fragments));
        for (const auto& lacking : again.lacking) CHECK(lacking.empty());
      }
    }
    CHECK_GT(repaired, 100);
  }

  TEST_CASE("a single page shows no row that its own deletions hide, and is otherwise unchanged") {
    size_t plain = 0, changed = 0;
    for (uint64_t seed = 0; seed < 200; ++seed) {
      CAPTURE(seed);
      std::mt19937_64 random(seed);
      const bool reversed = seed % 2 == 1;
      const Model model = random_model(random, {.partitions = 2, .rows = 3, .ranges = 1});
      const FragmentPage page = packed(whole(model, reversed, false));
      const FragmentPage shown = merge_pages({{page, std::nullopt}}, kTable, reversed).page.fragments;
      CHECK((shown == packed(whole(model, reversed, true))));
      plain += page.empty() || may_hide_rows(page) ? 0 : 1;
      changed += shown == page ? 0 : 1;
    }
    CHECK_GT(plain, 5);
    CHECK_GT(changed, 5);
  }

  TEST_CASE("a deletion that is open where a page ends is closed there") {
    const Deletion deletion{Timestamp{9}, Seconds{1}};
    Dice dice(1);
    const Bytes row = random_row(dice, 3), prefix = random_prefix(dice, 1);
    FragmentPage cut;
    cut.add({.kind = Fragment::Kind::partition, .prefix = prefix});
    cut.add({.kind = Fragment::Kind::marker, .position = "a", .after = deletion});
    Bytes late;
    RowBuilder builder(late);
    builder.liveness({.at = Timestamp{10}});
    builder.finish();
    cut.add({.kind = Fragment::Kind::row, .position = "b", .row = late});
    const ReplicaPage page{cut, end_of(cut)};
    const MergedPage merged = merge_pages({page}, kTable, false);
    PageStream stream(merged.page.fragments);
    const auto fragments = drain(stream);
    REQUIRE_EQ(fragments.size(), 4);
    CHECK_EQ(fragments.back().position, "b\xFF");
    CHECK((fragments.back().before == deletion));
    CHECK(fragments.back().after.none());
  }
}

}  // namespace ringlet::testing
