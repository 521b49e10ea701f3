#include "cli/transfer/rows_under_way.h"

#include <doctest/doctest.h>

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
