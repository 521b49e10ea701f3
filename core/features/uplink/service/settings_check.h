// Which settings an uplink may have. Pure.
#pragma once

#include <vector>

#include "core/features/uplink/records.h"

namespace ringlet {

// Checks the settings and completes them. The tables in `before` are not checked again, so that a dropped one prevents no other change.
Status prepare_uplink(UplinkSettings& settings, const Schema& schema, FormatVersion format,
                      const std::vector<UplinkTable>& before = {});
// For an uplink that still belongs to one node.
Status check_fits_node_record(const UplinkSettings& settings, FormatVersion format);

}  // namespace ringlet
