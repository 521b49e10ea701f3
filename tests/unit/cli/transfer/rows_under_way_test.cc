#include "cli/transfer/rows_under_way.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <map>
#include <random>

namespace ringlet::cli {
namespace {

TEST_SUITE("rows_under_way") {
  TEST_CASE("a row waits for another one that writes something else at the same place, and for no other") {
    RowsUnderWay rows;
    rows.add({1, 10});
    rows.add({1, 10});  // the same row twice
    CHECK(rows.must_wait({1, 11}));
    CHECK_FALSE(rows.must_wait({1, 10}));
    CHECK_FALSE(rows.must_wait({2, 11}));
    rows.remove({1, 10});
    CHECK(rows.must_wait({1, 11}));
    rows.remove({1, 10});
    CHECK_FALSE(rows.must_wait({1, 11}));
  }

  TEST_CASE("many places whose hashes collide are told apart while they come and go") {
    std::mt19937_64 rng(1);
    RowsUnderWay rows;
    std::map<uint64_t, int> model;
    for (int step = 0; step < 5000; ++step) {
      const uint64_t place = (rng() % 20 << 32) + (rng() % 8) - 4;
      CHECK_EQ(rows.must_wait({place, 2}), model[place] != 0);
      const bool adds = model[place] == 0 || rng() % 3 == 0;
      if (adds) rows.add({place, 1});
      if (!adds) rows.remove({place, 1});
      model[place] += adds ? 1 : -1;
    }
  }

  TEST_CASE("values are told apart by what they are and by where they stand; null is not empty") {
    const CqlValues row = {"a", "b", std::nullopt, ""};
    CHECK_EQ(hash_of(row, {0, 1}), hash_of({"a", "b"}, {0, 1}));
    CHECK_NE(hash_of(row, {0, 1}), hash_of(row, {1, 0}));
    CHECK_NE(hash_of(row, {2}), hash_of(row, {3}));
    CHECK_NE(hash_of({"ab", ""}, {0, 1}), hash_of({"a", "b"}, {0, 1}));
  }
}

}  // namespace
}  // namespace ringlet::cli
