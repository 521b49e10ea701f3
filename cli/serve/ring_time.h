// RingTime: gets the time from a node of the ring, for a machine that no time server reaches.
//
// A node may not set the clock. Where its service manager offers that (RINGLET_MANAGER_SETS_CLOCK=1, as a gateway's does), the node asks its
// peers while its own clock is not trusted, and tells the manager "TIME_US=N". Only a node whose clock is trusted, and not by a peer's word, tells the time, under a
// certificate of the ring's authority. On shard 0's executor.
#pragma once

#include "cli/serve/machine.h"
#include "core/env/periodic_task.h"
#include "core/node/node.h"
#include "core/peer/admission.h"

namespace ringlet::cli {

// Before a node joins, which a wrong clock would hinder. Returns when the clock is set, or will not be.
Task<void> take_time_of_host(Machine& machine, std::string address, JoinToken token);

class RingTime final : public PeriodicService {
 public:
  static bool is_possible();               // the service manager sets the clock on request
  RingTime(Machine& machine, Node& node);  // both outlive join()

 private:
  Task<void> run() override;

  Machine& machine_;
  Node& node_;
  size_t turn_ = 0;
};

}  // namespace ringlet::cli
