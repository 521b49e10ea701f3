#include "tests/sim/figures.h"

#include <cinttypes>
#include <cstdio>
#include <map>

namespace ringlet::sim {

void add_figure(const std::string& name, uint64_t count) {
  static struct Figures {
    std::map<std::string, uint64_t> sums;
    ~Figures() {
      for (const auto& [of, sum] : sums) std::printf("figure %" PRIu64 " %s\n", sum, of.c_str());
    }
  } figures;
  figures.sums[name] += count;
}

}  // namespace ringlet::sim
