#include "core/features/uplink/key_filter.h"

#include <doctest/doctest.h>

#include "core/data/keys.h"
#include "tests/unit/data/sample_table.h"

namespace ringlet {
namespace {

// ((site, sensor), at)
Bytes key(const std::string& site, int32_t sensor) {
  Bytes number;
  ByteWriter(number).big(sensor);
  return *make_partition_key(testing::keyed_readings_table(), {site, number});
}

}  // namespace

TEST_SUITE("uplink filter") {
  TEST_CASE("partitions are chosen by columns of their key") {
    const Table table = testing::keyed_readings_table();
    const auto filter = KeyFilter::make(table, "site = 'a' AND sensor IN (1, 2)");
    REQUIRE(filter.has_value());
    CHECK(filter->takes(table, key("a", 2)));
    CHECK_FALSE(filter->takes(table, key("a", 3)));
    CHECK_FALSE(filter->takes(table, key("b", 1)));
    CHECK(KeyFilter().takes(table, key("b", 1)));
  }

  TEST_CASE("what a deletion could not be judged by is refused") {
    const Table table = testing::keyed_readings_table();
    for (const char* where :
         {"value = 1", "site > 'a'", "site = ?", "site = 1", "nothing = 1", "site = 'a' LIMIT 1", "site"}) {
      CAPTURE(where);
      CHECK_FALSE(KeyFilter::make(table, where).has_value());
    }
  }
}

}  // namespace ringlet
