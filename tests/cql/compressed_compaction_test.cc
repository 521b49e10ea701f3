// Compaction copies column blocks between files. Every compressor must leave their rows readable.
#include <doctest/doctest.h>

#include <string>

#include "tests/cql/with_node.h"

namespace ringlet::cqltest {
namespace {

constexpr int kSeries = 8, kLongSeriesRows = 1000, kShortSeriesRows = 3;

// The static row and the short series leave a block of rows open before each block of columns.
Task<void> compact_series(NodeScene& scene) {
  int rows = 0, sum = 0;
  for (int series = 0; series < kSeries; ++series) {
    for (int time = 0; time < (series % 2 == 0 ? kLongSeriesRows : kShortSeriesRows); ++time) {
      const int value = time * time % 997;
      co_await scene.rows("INSERT INTO test.t (k, ts, host, v) VALUES (" + std::to_string(series) + ", " +
                          std::to_string(time * 1000) + ", 'a', " + std::to_string(value) + ") USING TIMESTAMP 1");
      ++rows;
      sum += value;
    }
  }
  co_await scene.flush("t");
  const TableId table = scene.node.catalog().schema()->table("test", "t")->id;
  REQUIRE((co_await scene.node.shards()[ShardId{0}].engine.compact(table)).has_value());
  const auto totals = co_await scene.rows("SELECT count(v), sum(v) FROM test.t");
  CHECK_EQ(totals.front().front(), std::to_string(rows));
  CHECK_EQ(totals.front().back(), std::to_string(sum));
}

}  // namespace

TEST_SUITE("compressed compaction") {
  TEST_CASE("compaction keeps every reading of a table with column blocks, whatever its compressor") {
    for (const std::string compressor : {"LZ4Compressor", "ZstdCompressor"}) {
      CAPTURE(compressor);
      with_node({.setup = {"CREATE TABLE test.t (k int, ts timestamp, host text STATIC, v int, PRIMARY KEY (k, ts)) "
                           "WITH compression = {'class': '" +
                           compressor + "'}"}},
                compact_series);
    }
  }
}

}  // namespace ringlet::cqltest
