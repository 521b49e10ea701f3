// The reads of a tile are limited too, so this decides only what is listed.
#include "core/features/overview/own_tiles.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/query/limited_access.h"
#include "core/series/own_keys.h"
#include "core/series/tag_filter.h"
#include "core/series/tags.h"

namespace ringlet::overview {

std::set<std::string> values_named_by(const TilePlan& plan) {
  std::set<std::string> values(plan.tile.groups.begin(), plan.tile.groups.end());
  if (plan.tile.series.empty()) return values;
  for (const auto& [column, value] : plan.chosen.front()) {
    values.insert(series::text_of(*column->type, value));
    if (column == series::tag_set_in_key(*plan.table))
      for (auto& [tag, text] : series::parse_tag_set(value)) values.insert(std::move(text));
  }
  return values;
}

bool is_own_tile(const TilePlan& plan, const TagLimit& limit) {
  const auto own = series::OwnKeys::bind(*plan.table, limit);
  if (!own || !check_limit_fits(*plan.table, limit)) return false;
  const Tile& tile = plan.tile;
  if (tile.series.empty()) {
    const auto values = limit.tags.find(tile.group_by);
    return std::ranges::all_of(tile.groups, [&](const std::string& group) {
      return values != limit.tags.end() && values->second.contains(group);
    });
  }
  return std::ranges::all_of(plan.chosen, [&](const Equalities& series) {
    std::vector<BytesView> key(plan.table->partition_key.size());
    for (const auto& [column, value] : series)
      if (column->kind == ColumnKind::partition_key) key[column->position] = value;
    return own->has_key(key);
  });
}

}  // namespace ringlet::overview
