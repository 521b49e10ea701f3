// StallHistory: carries one shard's stall across restarts, so that a box that restarts often still reports it. Pure.
//
// Always holds
//   - only time in which the node ran and the uplink was stalled counts, so no clock can be wrong about it
//   - once the stall of the last run has ended, it never counts again
#pragma once

#include <cstdint>

#include "core/env/clock.h"
#include "core/features/uplink/report.h"

namespace ringlet {

class StallHistory {
 public:
  explicit StallHistory(uint64_t stored_seconds) : carried_seconds_(stored_seconds) {}

  void note_settled_rows(Instant now);
  // Adds the stall of the last run to the complete report of this one, for as long as the stall goes on.
  void add_to(UplinkReport& report, Instant now);
  bool is_carrying() const { return carried_seconds_ > 0; }

 private:
  uint64_t carried_seconds_;
  Instant first_settled_at_ = kNever;
};

// How often a stall is measured, and stored until health reports it: a small share of a short run, and at most a minute.
Duration stall_step(Duration running);
// What a checkpoint should say of a stall, given what the last one says. It changes rarely, to spare the flash.
uint64_t stall_to_store(uint64_t stored_seconds, uint64_t stalled_seconds, Duration step);

}  // namespace ringlet
