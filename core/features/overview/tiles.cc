// A restore adds the backup's tiles by the same rules as a request.
#include "core/features/overview/tiles.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <tuple>
#include <utility>

#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "core/data/time_zone.h"

namespace ringlet::overview {
namespace {

constexpr const char* kTilePrefix = "tile/";
constexpr size_t kNameBytesMax = 64, kLabelBytesMax = 200, kUnitBytesMax = 40, kTileBytesMax = 4096;

void tile_fields(Fields& f, Tile& t) {
  t.is_total = f.version(t.is_total ? 2 : 1, 1, 2) == 2;
  f(t.name, t.label, t.unit, t.position, t.keyspace, t.table, t.columns, t.series, t.is_chart);
  f(t.range_seconds, t.window_seconds, t.aggregate, t.time_zone, t.group_by, t.groups);
}

size_t lines_of(const Tile& tile) {
  const size_t chosen = tile.series.size() + tile.groups.size(), found = tile.group_by.empty() ? 1 : kLinesMax;
  return tile.columns.size() * (chosen > 0 ? chosen : found);
}

// Faster than tiles_in(), because it neither checks, keeps nor sorts them.
void visit_tiles(const CatalogEntries& entries, const std::function<void(const Tile&)>& visit) {
  for (auto it = entries.lower_bound(kTilePrefix); it != entries.end() && it->first.starts_with(kTilePrefix); ++it)
    if (const auto tile = decode_record<Tile>(it->second, tile_fields, "a tile")) visit(*tile);
}

uint64_t next_position(const CatalogEntries& entries) {
  uint64_t last = 0;
  visit_tiles(entries, [&last](const Tile& tile) { last = std::max(last, std::min(tile.position, kPositionMax)); });
  return std::min(last + 10, kPositionMax);
}

// The node keeps the windows of every line, so beyond the first charts their lines count.
Status check_chart_room(const CatalogEntries& entries, const Tile& tile, const EntryRoom& room) {
  size_t charts = 0, lines = lines_of(tile);
  visit_tiles(entries, [&](const Tile& other) {
    if (!other.is_chart || other.name == tile.name) return;
    ++charts;
    lines += lines_of(other);
  });
  if (charts < kChartsLeast) return {};
  if (room.active < kGrowingLimitsFormat) return room.check(charts, kChartsLeast, "charts");
  return room.check(lines - 1, kChartsLeast * kLinesMax, "lines in all charts");
}

Status check_lines(const Tile& tile) {
  if (tile.keyspace.empty() || tile.table.empty() || tile.columns.empty())
    return invalid("a tile needs `keyspace`, `table` and `columns`");
  if (tile.is_total && (tile.is_chart || tile.columns.size() != 1))
    return invalid("a total has one column: choose one");
  if (!tile.is_chart && !tile.is_total && (tile.columns.size() != 1 || tile.series.size() != 1))
    return invalid("a latest value needs one column and one series: use a total or a chart for more");
  if (!tile.series.empty() && !tile.group_by.empty())
    return invalid("a tile shows either series or groups: omit `series` or `group_by`");
  if (!tile.groups.empty() && tile.group_by.empty()) return invalid("`groups` needs the column `group_by`");
  if (tile.series.empty() && tile.columns.size() > 1) return invalid("a chart of groups has one column: choose one");
  if (tile.is_total && tile.groups.size() > kLinesMax)
    return invalid("a tile has at most 8 totals: choose fewer groups");
  if (!tile.is_total && lines_of(tile) > kLinesMax)
    return invalid("a chart has at most 8 lines: choose fewer series or columns");
  return {};
}

Status check_tile(const Tile& tile) {
  TRY_STATUS(check_name("a tile", tile.name));
  if (tile.label.size() > kLabelBytesMax || tile.unit.size() > kUnitBytesMax)
    return invalid("a label has at most 200 bytes and a unit at most 40: shorten it");
  TRY_STATUS(check_lines(tile));
  if (tile.position > kPositionMax) return invalid("a position is at most 1,000,000");
  if (tile.range_seconds == 0 || std::max(tile.range_seconds, tile.window_seconds) > kRangeSecondsMax)
    return invalid("a chart's range and window must be between a second and ten years");
  const auto is_its = [&tile](const auto& name) { return std::string_view(name) == tile.aggregate; };
  if (std::ranges::none_of(std::views::split(kAggregates, '|'), is_its))
    return invalid("the aggregate must be one of " + std::string(kAggregates));
  if (encode_tile(tile).size() > kTileBytesMax)
    return invalid("a tile's names and keys have at most 4 KiB in all: choose fewer series");
  return {};
}

void restore_tiles(const EntryRestore& restore) {
  CatalogEntries entries = restore.existing;
  size_t restored = 0;
  for (const Tile& tile : tiles_in(restore.backup)) {
    if (entries.contains(kTilePrefix + tile.name)) continue;
    const auto change = plan_tile(entries, restore.active, tile, false);
    if (!change) {
      restore.notes.push_back("the tile " + tile.name + " was not restored: " + change.error().detail);
      continue;
    }
    entries[change->name] = *change->value;
    restore.changes.emplace_back(*change);
    ++restored;
  }
  if (restored > 0) restore.notes.push_back("restored " + counted(restored, "tile") + " of the Overview");
}

}  // namespace

Status check_name(std::string_view what, std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";
  if (!name.empty() && name.size() <= kNameBytesMax && name.find_first_not_of(kAllowed) == name.npos) return {};
  return invalid("the name of " + std::string(what) + " must be 1 to 64 letters, digits, underscores, hyphens or dots");
}

Bytes encode_tile(const Tile& tile) { return encode_record(tile, tile_fields); }

Result<Tile> decode_tile(BytesView bytes) {
  TRY(Tile tile, decode_record<Tile>(bytes, tile_fields, "a tile"));
  TRY_STATUS(check_tile(tile));
  return tile;
}

std::vector<Tile> tiles_in(const CatalogEntries& entries) {
  std::vector<Tile> tiles;
  for (const auto& [name, bytes] : entries_under(entries, kTilePrefix))
    if (auto tile = decode_tile(bytes)) tiles.push_back(*std::move(tile));
  std::ranges::sort(tiles, {}, [](const Tile& tile) { return std::tie(tile.position, tile.name); });
  return tiles;
}

Result<Tile> find_tile(const CatalogEntries& entries, const std::string& name) {
  const auto found = entries.find(kTilePrefix + name);
  if (found == entries.end()) return fail(Errc::not_found, "there is no tile named " + printable(name));
  return decode_tile(found->second);
}

Result<SetEntry> plan_tile(const CatalogEntries& entries, FormatVersion active, Tile tile, bool replaces,
                           size_t memory_bytes) {
  TRY_STATUS(require_format(active, kOverviewFormat, "a tile"));
  if (tile.is_total) TRY_STATUS(require_format(active, kTotalsFormat, "a tile with a total"));
  const auto former = find_tile(entries, tile.name);
  if (tile.position == 0) tile.position = former ? former->position : next_position(entries);
  if (tile.label.empty()) tile.label = tile.name;
  TRY_STATUS(check_tile(tile));
  if (!zone_offset_at(tile.time_zone, 0))
    return invalid("the time zone " + printable(tile.time_zone) + " is unknown: use a name such as Europe/Berlin");
  if (former && !replaces && *former != tile)
    return fail(Errc::exists, "a different tile named " + tile.name + " exists: replace it, or choose another name");
  const EntryRoom room{active, memory_bytes};
  if (!former) TRY_STATUS(room.check(count_under(entries, kTilePrefix), kTilesLeast, "tiles"));
  if (tile.is_chart && (!former || !former->is_chart || lines_of(tile) > lines_of(*former)))
    TRY_STATUS(check_chart_room(entries, tile, room));
  return SetEntry{kTilePrefix + tile.name, encode_tile(tile)};
}

Result<SetEntry> plan_tile_removal(const CatalogEntries& entries, const std::string& name) {
  TRY(const Tile tile, find_tile(entries, name));
  return SetEntry{kTilePrefix + tile.name, std::nullopt};
}

EntryKind tile_entries() { return {.prefix = kTilePrefix, .restore = restore_tiles}; }

}  // namespace ringlet::overview
