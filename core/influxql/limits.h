// The limits of InfluxQL. web/docs/limits.md lists them by the names that errors use.
#pragma once

#include "core/base/numbers.h"
#include "core/base/result.h"

namespace ringlet::influxql {

struct Limit {
  uint32_t most;
  const char *name, *advice;
};

inline constexpr Limit kQueryBytes{256 << 10, "query bytes", "send a shorter query"};
inline constexpr Limit kTokens{20'000, "tokens", "send a shorter query"};
inline constexpr Limit kNesting{100, "levels of nesting", "simplify the expression"};
inline constexpr Limit kSubqueries{32, "subqueries", "split the statement"};
inline constexpr Limit kPasses{256, "passes over the data", "nest fewer transforms and look-backs"};
inline constexpr Limit kRegexes{32, "regular expressions", "combine them"};
inline constexpr Limit kRegexBytes{4096, "regular expression bytes", "shorten it, or use the form /^(a|b)$/"};
inline constexpr Limit kTerms{10'000, "terms", "name the fields instead of using wildcards"};
inline constexpr Limit kMeasurements{4000, "measurements", "name fewer in FROM"};
inline constexpr Limit kSearches{100, "searches for measurements", "combine them into one regular expression"};
inline constexpr Limit kSingleDeletions{10'000, "points of a series that must be deleted one by one",
                                        "shorten the time range, or delete whole partitions"};
inline constexpr Limit kFilledWindows{2'000'000, "filled windows",
                                      "use a longer interval, a shorter time range, fewer series or fill(none)"};

inline std::unexpected<Error> exceeded(const Limit& limit) {
  return invalid("the limit of " + grouped(limit.most) + " " + limit.name + " is exceeded: " + limit.advice);
}

}  // namespace ringlet::influxql
