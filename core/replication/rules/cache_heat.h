// How often a node's reads have to wait for its disk, and what share of reads that earns a node that has just started. Pure.
//
// Always holds
//   - only a node that started recently is ever spared. One that stays colder than the others, for lack of memory, gets its share back
//   - a node with few disk reads counts as warm, so an idle ring routes as if there were no caches
#pragma once

#include <cstdint>

#include "core/env/clock.h"

namespace ringlet {

inline constexpr uint16_t kPermille = 1000;

struct CacheHeat {
  uint16_t miss_permille = 0;  // of lookups of blocks, those that both the block cache and the page cache missed
  bool is_warming = false;     // the node started recently. False without misses.
  friend bool operator==(const CacheHeat&, const CacheHeat&) = default;
};

// Turns the counters of one shard's cache into its recent heat.
class HeatMeter {
 public:
  static constexpr Duration kWarmUpMax = seconds(900);

  explicit HeatMeter(Instant start) : start_(start), window_start_(start) {}
  void sample(Instant now, uint64_t lookups, uint64_t disk_reads);
  CacheHeat heat() const { return heat_; }

 private:
  Instant start_, window_start_;
  uint64_t lookups_ = 0, disk_reads_ = 0;  // when the window began
  CacheHeat heat_;
};

// The permille of its usual reads that a replica serves. It gives the replica about as many misses as the warmest other one has.
uint16_t served_permille(CacheHeat replica, uint16_t least_miss_permille);

}  // namespace ringlet
