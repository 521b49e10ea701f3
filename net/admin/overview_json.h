// The readings of tiles as JSON, with the shape that the routes declare. Pure.
//
// Always holds
//   - the page's data has only what the page shows, because a display link reads it
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/features/overview/board.h"
#include "net/admin/field.h"

namespace ringlet::http {

extern const Shape kOverviewShape;

std::string overview_json(const std::vector<overview::TileView>& views, int64_t now_ms);

}  // namespace ringlet::http
