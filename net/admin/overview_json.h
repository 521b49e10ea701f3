// Tiles and their readings as JSON, with the shapes that the routes declare. Pure.
//
// Always holds
//   - a tile is listed under the names that its request takes
//   - the page's data has only what the page shows, because a display link reads it
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/features/overview/board.h"
#include "net/admin/field.h"

namespace ringlet::http {

extern const Shape kTileSeriesShape, kTilesShape, kOverviewShape;

Result<overview::Tile> read_tile_settings(const JsonBody& body, overview::Tile tile);  // changes the given members
JsonBody tile_settings_json(const overview::Tile& tile);
std::string overview_json(const std::vector<overview::TileView>& views, int64_t now_ms);

}  // namespace ringlet::http
