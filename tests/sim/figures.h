// Figures: how much a run of the simulator has tried. Tests add to them; the process prints a line "figure COUNT NAME" for each as it ends, and
// tests/spread.py holds the sums to figures.txt.
#pragma once

#include <cstdint>
#include <string>

namespace ringlet::sim {

void add_figure(const std::string& name, uint64_t count = 1);

}  // namespace ringlet::sim
