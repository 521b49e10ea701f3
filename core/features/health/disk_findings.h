// The findings about slow disks, of this node and of its peers. Pure.
#pragma once

#include "core/features/health/verdict.h"

namespace ringlet {

std::optional<Finding> disk_slow(const HealthFacts& facts);
std::optional<Finding> peer_disk_slow(const HealthFacts& facts);

}  // namespace ringlet
