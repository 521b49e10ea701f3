// Which tiles a viewer sees who is limited to tag values. Pure.
//
// Always holds: a tile's label and settings may name its series, so the viewer sees it only if all that it names are their own.
// A chart of a whole table names none, and shows each viewer their own series.
#pragma once

#include <set>
#include <string>

#include "core/data/tag_limit.h"
#include "core/features/overview/tile_plan.h"

namespace ringlet::overview {

// A limit can own the tile only if it allows one of these values. None: the tile names no value.
std::set<std::string> values_named_by(const TilePlan& plan);

bool is_own_tile(const TilePlan& plan, const TagLimit& limit);

}  // namespace ringlet::overview
