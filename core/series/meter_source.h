// Finds what the owner has said about the meters in a table. Pure.
//
// A roll-up's field FIELD_last holds readings of its source's FIELD, so it follows the source's option `series` as that is now. The
// roll-up's own option comes first, and is all that counts where the source is not in the schema.
#pragma once

#include <vector>

#include "core/series/description.h"
#include "core/series/meter_facts.h"

namespace ringlet::series {

std::vector<MeterFacts> meters_of(const Schema& schema, const Description& description);  // one for each field

}  // namespace ringlet::series
