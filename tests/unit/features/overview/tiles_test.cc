// Tiles and display links in the catalog. tests/compat/console/overview.mjs reads them from real nodes.
#include "core/features/overview/tiles.h"

#include <doctest/doctest.h>

#include "core/features/overview/display_links.h"

namespace ringlet::overview {
namespace {

Tile sample_tile(const std::string& name) { return {name, "L", "C", 0, "k", "t", {"v"}, {SeriesKey{{"s", "x"}}}}; }

void store(CatalogEntries& entries, const Result<SetEntry>& change) {
  entries = *with_entry(entries, change.value()).value();
}

CatalogEntries restored(const CatalogEntries& backup, CatalogEntries entries, FormatVersion active, bool takes_over) {
  std::vector<CatalogChange> changes;
  std::vector<std::string> notes;
  for (const EntryKind& kind : {tile_entries(), link_entries()})
    kind.restore({backup, entries, active, {}, changes, notes, takes_over});
  for (const CatalogChange& change : changes) store(entries, std::get<SetEntry>(change));
  return entries;
}

TEST_SUITE("overview") {
  TEST_CASE("tiles and display links have frozen bytes, and wait for format version 4") {
    CHECK_EQ(to_hex(*plan_tile({}, kOverviewFormat, sample_tile("a"), false).value().value),
             "010161014c01430a016b017401017601010173017800c151800003617667035554430000");
    CHECK_EQ(to_hex(encode_link(link_for("abc", Timestamp{3}))),
             "0106ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    CHECK(plan_tile({}, FormatVersion{3}, sample_tile("a"), false).error().detail.contains("finalize"));
    CHECK(plan_link({}, FormatVersion{3}, "a", link_for("abc", {})).error().detail.contains("finalize"));
  }
  TEST_CASE("a limited display link has a version that earlier releases reject, and waits for format version 5") {
    DisplayLink link = link_for("abc", Timestamp{3});
    link.only = {{{"c", {"a"}}}};
    CHECK_EQ(to_hex(encode_link(link)),
             "0206ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad010163010161");
    CHECK(decode_link(encode_link(link)).value().only == link.only);
    CHECK(plan_link({}, kOverviewFormat, "a", link).error().detail.contains("finalize"));
  }
  TEST_CASE("tiles keep the order of their pinning, and only an identical one can be added twice") {
    CatalogEntries entries;
    for (const char* name : {"z", "a", "z"})
      store(entries, plan_tile(entries, kOverviewFormat, sample_tile(name), false));
    Tile other = sample_tile("z");
    other.unit = "F";
    CHECK(plan_tile(entries, kOverviewFormat, other, false).error().code == Errc::exists);
    store(entries, plan_tile(entries, kOverviewFormat, other, true));
    CHECK_EQ(tiles_in(entries).front().unit, "F");
  }
  TEST_CASE("a stored tile with an unknown aggregate is rejected, because that name becomes CQL") {
    Tile tile = sample_tile("a");
    tile.aggregate = "writetime";
    CHECK_FALSE(decode_tile(encode_tile(tile)));
  }
  TEST_CASE("a total has frozen bytes, and waits for format version 5") {
    Tile total = sample_tile("a");
    total.is_total = true;
    CHECK(plan_tile({}, kOverviewFormat, total, false).error().detail.contains("finalize"));
    const Bytes bytes = *plan_tile({}, kTotalsFormat, total, false).value().value;
    CHECK_EQ(to_hex(bytes), "020161014c01430a016b017401017601010173017800c151800003617667035554430000");
    CHECK(decode_tile(bytes).value().is_total);
  }
  TEST_CASE("beyond twelve charts their lines count, and a tile over the limit can still be changed") {
    constexpr size_t kLittleMemory = size_t{16} << 20;
    CatalogEntries entries;
    Tile chart{.keyspace = "k", .table = "t", .columns = {"v"}, .is_chart = true, .group_by = "s"};
    for (size_t i = 0; i < kChartsLeast; ++i) {
      chart.name = std::to_string(i);
      store(entries, plan_tile(entries, kOverviewFormat, chart, false));
    }
    chart.name = "more";
    CHECK(plan_tile(entries, kOverviewFormat, chart, false).error().detail.contains("finalize"));
    CHECK(plan_tile(entries, kNewestFormat, chart, false, kLittleMemory).error().detail.contains("96 lines"));
    store(entries, plan_tile(entries, kNewestFormat, chart, false, size_t{64} << 20));
    chart.unit = "W";
    CHECK(plan_tile(entries, kNewestFormat, chart, true, kLittleMemory));
  }
  TEST_CASE("a restore adds tiles up to the limit, and display links only in a take-over") {
    CatalogEntries backup, own;
    for (size_t i = 0; i < kTilesLeast; ++i)
      store(backup, plan_tile(backup, kOverviewFormat, sample_tile(std::to_string(i)), false));
    store(backup, plan_link(backup, kOverviewFormat, "hall", link_for("abc", {})));
    store(own, plan_tile(own, kOverviewFormat, sample_tile("own"), false));
    const CatalogEntries merged = restored(backup, own, kOverviewFormat, false);
    CHECK_EQ(tiles_in(merged).size(), kTilesLeast);
    CHECK(find_tile(merged, "own"));
    CHECK_FALSE(link_of_secret(merged, "abc").has_value());
    CHECK(link_of_secret(restored(backup, {}, kOverviewFormat, true), "abc").has_value());
    CHECK(restored(backup, {}, FormatVersion{3}, true).empty());
  }
}

}  // namespace
}  // namespace ringlet::overview
