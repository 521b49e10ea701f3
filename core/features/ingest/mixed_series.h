// MixedSeries: notices a series that gets readings from two MQTT sources, for the node's health. Pure.
//
// Always holds
//   - it reports only what has happened. It can miss a case, because a newer series may displace an older one from its memory
//   - one move between the listener and a source is not reported, because that is how devices are moved to a broker
//   - its texts name tables and sources, but never a value or a topic, because any role may read a finding
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/data/schema.h"
#include "core/env/clock.h"

namespace ringlet::ingest {

class MixedSeries {
 public:
  // `series` is a hash that identifies it within the table.
  void note(const Table& table, uint64_t series, std::string_view source, Instant now);
  std::string places(Instant now) const;  // of the last hour, like "k.t from north and south". Empty if there are none

 private:
  struct Slot {
    uint32_t series = 0;
    uint8_t last = 0, previous = 0;  // indexes of sources_, counted from 1; 0: none
  };
  struct Place {
    std::set<std::string> sources;
    Instant until = {};
  };
  void report(const Table& table, const Slot& slot, Instant now);

  std::vector<std::string> sources_;
  std::vector<Slot> slots_;
  std::map<std::string, Place> places_;  // by table
};

}  // namespace ringlet::ingest
