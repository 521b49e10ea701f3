#include "tests/sim/sim_timeline.h"

#include <cstdio>
#include <cstdlib>
#include <utility>

namespace ringlet::sim {

SimTimeline::SimTimeline(const SimScheduler& scheduler)
    : scheduler_(scheduler), traced_(std::getenv("RINGLET_SIM_TRACE") != nullptr) {}

static void print(Instant at, const std::string& event) {
  std::fprintf(stderr, "%12.6f s  %s\n", static_cast<double>(at.nanos) / 1e9, event.c_str());
}

void SimTimeline::add(std::string event) {
  if (traced_) print(scheduler_.now(), event);
  events_.emplace_back(scheduler_.now(), std::move(event));
  if (events_.size() > kEventsMax) events_.pop_front();
}

void SimTimeline::print_once() {
  if (std::exchange(printed_, true) || traced_) return;
  std::fprintf(stderr, "the last %zu events:\n", events_.size());
  for (const auto& [at, event] : events_) print(at, event);
}

}  // namespace ringlet::sim
