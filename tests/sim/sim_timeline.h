// SimTimeline: what happened between machines and to them, in order of virtual time: the newest events, printed when a seed fails.
// With RINGLET_SIM_TRACE=1 each is a line on stderr at once, between the disks' operations.
#pragma once

#include <deque>
#include <string>

#include "tests/sim/sim_scheduler.h"

namespace ringlet::sim {

class SimTimeline {
 public:
  explicit SimTimeline(const SimScheduler& scheduler);
  void add(std::string event);
  void print_once();  // to stderr; later calls say nothing, as the first failure counts

 private:
  static constexpr size_t kEventsMax = 400;
  const SimScheduler& scheduler_;
  const bool traced_;
  bool printed_ = false;
  std::deque<std::pair<Instant, std::string>> events_;
};

}  // namespace ringlet::sim
