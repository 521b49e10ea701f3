// What sstables say about the time when the node's clock mark does not cover them: after a restore, or a rebuild of metadata.db. Pure.
//
// A file does not record whether a clock or USING TIMESTAMP gave it its newest timestamp. One that is too far ahead for any clock that
// the node has reason to believe is taken as deliberate, and ignored.
#pragma once

#include <algorithm>
#include <span>

#include "core/data/horizons.h"
#include "core/time/client_clock.h"
#include "core/time/clock_trust.h"

namespace ringlet {

struct TimeInFiles {
  Timestamp newest{0}, newest_ahead{0};  // as in stamps.h
};

// `saved_at` is the wall clock of the node that had the files, or 0. `now` is the time from which this node's timestamps continue.
inline TimeInFiles time_in_files(std::span<const Timestamp> newest_by_file, Timestamp saved_at, Timestamp now,
                                 ClockTrust trust) {
  const Timestamp latest{now.raw + kLongestOffMicros};
  const bool knows_source = saved_at >= kUnsetClockBelow && saved_at <= latest;
  Timestamp present = now;
  TimeInFiles found;
  if (trust != ClockTrust::trusted) {
    if (knows_source) found = {saved_at, saved_at};
    present = knows_source && trust == ClockTrust::unconfirmed ? std::max(now, saved_at) : latest;
  }
  for (const Timestamp at : newest_by_file) {
    if (at <= present) found.newest = std::max(found.newest, at);
    if (at.raw <= present.raw + kClocksApartMicros) found.newest_ahead = std::max(found.newest_ahead, at);
  }
  return found;
}

}  // namespace ringlet
