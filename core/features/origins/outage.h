// IngestOutage: the time in which readings could not be stored, so that their absence says nothing about the sensors. Pure.
//
// Always holds: losses that follow each other closely are one outage, so a disk that stalls again and again gets an alert.
#pragma once

#include <string>

#include "core/env/clock.h"

namespace ringlet {

struct IngestOutage {
  // `lost` has just passed without a way to store readings. Those that waited are stored within moments. If they were rejected,
  // each sensor needs time for its next one, so the loss counts twice.
  void add(Instant now, Duration lost, bool were_rejected, std::string its_cause) {
    if (lost.nanos <= 0) return;
    if (now - lost >= settled_at) began_at = now - lost;
    length = now - began_at;
    excused.nanos += were_rejected ? 2 * lost.nanos : lost.nanos;
    settled_at = now + seconds(were_rejected ? 10 : 2);
    cause = std::move(its_cause);
  }
  bool lasts(Instant now) const { return now < settled_at; }

  Duration excused{};  // of silence, by all outages so far
  // Of the last one.
  Instant began_at{}, settled_at{INT64_MIN};
  Duration length{};
  std::string cause{};  // follows "because"
};

}  // namespace ringlet
