// Ranks of more values than fit into memory, compared with sorting.
#include "core/influxql/operators/rank_search.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <vector>

namespace ringlet::influxql {

TEST_CASE("influxql: a percentile in passes is exact, also with repeated values and with data that changes meanwhile") {
  constexpr int64_t kCount = 30'000;
  for (const int64_t distinct : {1, 2, 64, 30'011})
    for (const int64_t percent : {1, 50, 95, 100})
      for (const int64_t first_shift : {0, 9000}) {
        const Call call{.aggregate = Aggregate::percentile,
                        .slot = 1,
                        .input_type = ValueType::integer,
                        .argument = static_cast<double>(percent)};
        std::vector<int64_t> values;
        for (int64_t i = 0; i < kCount; ++i) values.push_back(i * 7919 % distinct - 5);
        RankSearch search(call, true, 0);
        for (int pass = 0; pass == 0 || !search.is_decided(); ++pass) {
          REQUIRE_LT(pass, 8);
          if (pass != 0) search.begin_next_pass();
          Time time = 0;
          for (const int64_t value : values)
            search.add({{Value::of_time(time++), Value::of_integer(value + (pass == 0 ? first_shift : 0))}}, 2);
        }
        std::vector<int64_t> sorted = values;
        std::ranges::sort(sorted);
        const int64_t expected = sorted[static_cast<size_t>(kCount * percent / 100 - 1)];
        const Point found = search.result();
        CHECK_EQ(found.value.integer(), expected);
        CHECK_EQ(found.time, std::ranges::find(values, expected) - values.begin());
        CHECK_LT(search.bytes(), 20'000);
      }
}

}  // namespace ringlet::influxql
