// The warnings that reports and tiles show.
#include "core/query/shown_warnings.h"

#include <doctest/doctest.h>

#include "core/query/read_limits.h"

namespace ringlet {
namespace {

TEST_CASE("each warning is shown once, and many of one kind do not hide another") {
  ShownWarnings shown(2);
  for (const std::string meter : {"a", "a", "b", "c"})
    shown.add(std::vector{"increase(kwh) of " + meter, tombstone_warning(1, 2000, "SELECT", {})});
  shown.add(std::vector<std::string>{"site north is late", "Aggregation query used without partition key"});
  const std::vector<std::string> all = shown.all();
  CHECK(all == std::vector<std::string>{"increase(kwh) of a", "increase(kwh) of b", "site north is late",
                                        "there are more warnings: select fewer series to see them"});
}

}  // namespace
}  // namespace ringlet
