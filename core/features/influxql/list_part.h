// A part of a list of series that may not fit into memory. The caller says where it begins, and the sources where it ends.
#pragma once

#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/data/keys.h"

namespace ringlet::influxql {

using GroupKey = std::span<const std::string>;  // the measurement and the values of Plan::tags

struct SortedSeries;

struct ListPart {
  enum class Cut : uint8_t { never, by_group, by_token };

  // Compares as much as both keys have, so an empty key neither precedes nor follows any other.
  bool precedes(GroupKey a, GroupKey b) const {
    const auto [x, y] = std::ranges::mismatch(a, b);
    return x != a.end() && y != b.end() && (*x < *y) != is_descending;
  }
  bool contains(GroupKey key) const {
    return (after.empty() || precedes(after, key)) && !precedes(last, key) &&
           std::ranges::equal(only, key.first(only.size()));
  }

  Cut cut = Cut::never;
  bool is_descending = false;
  std::vector<std::string> after = {}, last = {};  // groups; empty: no bound
  GroupKey only = {};                              // one group; empty: all
  Bytes next_prefix = {};                     // by token: the first partition or sorted record that was not listed yet
  std::shared_ptr<SortedSeries> sorted = {};  // of the table that has more series than a part holds
  bool may_sort = true;                       // false: each part reads the table's keys again
};

}  // namespace ringlet::influxql
