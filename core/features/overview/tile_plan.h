// TilePlan: a tile's columns in its table, and its questions to the planner (core/series/statements.h). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/features/overview/tiles.h"
#include "core/series/description.h"
#include "core/series/statements.h"
#include "core/series/windows.h"

namespace ringlet::overview {

using Equalities = std::vector<std::pair<const Column*, Bytes>>;

struct TilePlan {
  // Selects each stretch's newest time and its `stretch_columns`.
  series::Statement stretches(const Equalities& which, series::Window times) const;
  // Selects the time and the field's value_columns(), newest first.
  series::Statement newest_rows(const Equalities& stretch, const series::Field& field, series::Window times) const;
  // Selects each window's start, value, and perhaps its minimum and maximum. Of several rows for a window, the last one counts.
  series::Statement windows(const Equalities& which, const series::Field& field, series::Window times) const;

  bool has_band() const { return tile.aggregate == "avg" && !tile.series.empty(); }
  series::WindowRule window_rule() const;

  Tile tile;
  TableRef table;
  series::Description description{};
  std::vector<series::Field> fields{};
  std::vector<Equalities> chosen{};  // the tile's series or groups; none: all groups
  const Column* group = nullptr;
  series::Columns stretch_columns{};  // those before the time, the rest of a series' key, and `group`
};

// An error says why the tile does not fit the schema.
Result<TilePlan> plan_reads(const Tile& tile, const Schema& schema);

series::Columns value_columns(const series::Field& field);  // in each row, the first that has a value counts
int64_t window_ms(const Tile& tile);                        // the tile's own, unless that makes too many windows

}  // namespace ringlet::overview
