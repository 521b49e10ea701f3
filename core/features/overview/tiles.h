// Tile: a latest value, a total of latest values or a chart on the console's Overview, as the catalog stores it. Pure.
//
// Always holds
//   - a tile names its table and columns, which need not exist, so it can precede the first reading and outlast a DROP
//   - a tile that was decoded or planned is within the limits below
//
// The catalog entry "tile/NAME", version 1: u8 version, then the members of Tile in their order (core/base/fields.h).
// A total has version 2, from format version 5 on, which has no further bytes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/catalog/entry_kind.h"
#include "core/catalog/entry_limits.h"

namespace ringlet::overview {

inline constexpr FormatVersion kOverviewFormat{4};
inline constexpr FormatVersion kTotalsFormat{5};
inline constexpr size_t kTilesLeast = 60, kChartsLeast = 12;  // the limits with any memory
inline constexpr size_t kLinesMax = 8;
inline constexpr uint64_t kRangeSecondsMax = uint64_t{3650} * 86400, kPositionMax = 1'000'000;
inline constexpr std::string_view kAggregates = "avg|min|max|sum|count|last|median|percentile|increase";

using SeriesKey = std::map<std::string, std::string>;  // the text of each column that identifies a series

struct Tile {
  std::string name{}, label{}, unit{};
  uint64_t position = 0;  // 0 asks plan_tile() for the last one, or for that of the tile that it replaces
  std::string keyspace{}, table{};
  std::vector<std::string> columns{};
  std::vector<SeriesKey> series{};  // none: a chart or a total of groups
  bool is_chart = false;

  // Only for charts.
  uint64_t range_seconds = 86400, window_seconds = 0;  // 0: automatic
  std::string aggregate = "avg", time_zone = "UTC";

  // For charts and totals.
  std::string group_by{};             // empty: all series are one group
  std::vector<std::string> groups{};  // values of that column; none: the first kLinesMax
  bool is_total = false;

  bool operator==(const Tile&) const = default;
};

Status check_name(std::string_view what, std::string_view name);  // of a tile or a display link

Bytes encode_tile(const Tile& tile);
Result<Tile> decode_tile(BytesView bytes);
std::vector<Tile> tiles_in(const CatalogEntries& entries);  // by position and name; without undecodable ones
Result<Tile> find_tile(const CatalogEntries& entries, const std::string& name);

// Without `replaces`, a different tile of that name is Errc::exists.
Result<SetEntry> plan_tile(const CatalogEntries& entries, FormatVersion active, Tile tile, bool replaces,
                           size_t memory_bytes = kAnyMemory);
Result<SetEntry> plan_tile_removal(const CatalogEntries& entries, const std::string& name);

EntryKind tile_entries();

}  // namespace ringlet::overview
