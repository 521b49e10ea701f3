// The limits on the catalog's entries, by format version and memory.
#include "core/catalog/entry_limits.h"

#include <doctest/doctest.h>

#include "core/catalog/catalog_command.h"

namespace ringlet {
namespace {

TEST_SUITE("catalog") {
  TEST_CASE("limits on entries grow with memory once the ring is finalized, and never fall below those of 0.4.0") {
    const auto limit = [](FormatVersion active, size_t mebibytes, size_t least) {
      return EntryRoom{active, mebibytes << 20}.limit(least);
    };
    CHECK_EQ(limit(kNewestFormat, 256, 16), 1000);
    CHECK_EQ(limit(kNewestFormat, 64, 16), 250);
    CHECK_EQ(limit(kNewestFormat, 32, 500), 500);
    CHECK_EQ(limit(kNewestFormat, 2048, 16), EntryRoom{kNewestFormat}.limit(16));
    CHECK_EQ(limit(FormatVersion{4}, 256, 16), 16);
    CHECK(EntryRoom{FormatVersion{4}}.check(15, 16, "things"));
    CHECK(EntryRoom{FormatVersion{4}}.check(16, 16, "things").error().detail.contains("ring finalize"));
  }

  TEST_CASE("entries may exceed 512 KiB only where no node of 0.4.0 must apply them") {
    const auto fits = [](FormatVersion active, size_t bytes) {
      return apply(CatalogState{.format = active}, {{}, {SetEntry{"a/b", Bytes(bytes, 'x')}}}).has_value();
    };
    CHECK_FALSE(fits(FormatVersion{4}, kCatalogEntriesBytesMax));
    CHECK(fits(kGrowingLimitsFormat, kCatalogEntriesBytesMax));
    CHECK_FALSE(fits(kGrowingLimitsFormat, kGrownEntriesBytesMax));
  }
}

}  // namespace
}  // namespace ringlet
