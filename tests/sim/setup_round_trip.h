// The round trip of a setup: export it, apply it to empty nodes through a power cut, and export it again. setup_sim_test.cc defines it.
#pragma once

#include <cstdint>
#include <string>

#include "core/catalog/catalog_command.h"
#include "tests/sim/combined_scene.h"

namespace ringlet::sim {

// The seed chooses one node or three that apply at once, and the disk operation of the cut. Returns what went wrong, or "".
std::string setup_round_trip(uint64_t seed, const CatalogState& original, const combined::MachineSettings& settings);

}  // namespace ringlet::sim
