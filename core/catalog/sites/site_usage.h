// SiteUsage: what one site has used of one node. Any thread may use it.
//
// A site may write one day's bytes at once, and its allowance refills evenly. A request is admitted while any allowance is left and is
// charged afterwards, so that every request passes eventually, whatever its size. An exhausted site then waits until a quarter of an hour's
// allowance is there, because each attempt that the hub takes only in part wastes bytes of a metered link.
#pragma once

#include <atomic>

#include "core/env/clock.h"

namespace ringlet {

class SiteUsage {
 public:
  Duration wait(Instant now) const;  // until the site may write again; zero if it may now
  void charge(uint64_t bytes, Instant now);
  void set_limit(uint64_t bytes_per_day);  // a new limit starts with a full allowance
  Duration debt(Instant now) const;        // until the allowance is complete again
  void add_debt(Duration debt, Instant now);

  // In both directions, with TLS and TCP/IP headers.
  void add_traffic(uint64_t bytes) { traffic_ += bytes; }
  uint64_t take_traffic() { return traffic_.exchange(0); }

  void note_held_back() { was_held_back_ = true; }
  bool take_held_back() { return was_held_back_.exchange(false); }

 private:
  std::atomic<int64_t> full_at_nanos_{INT64_MIN};  // when the allowance is complete again
  std::atomic<int64_t> resume_at_nanos_{INT64_MIN};
  std::atomic<uint64_t> bytes_per_day_{1}, traffic_{0};
  std::atomic<bool> was_held_back_{false};
};

}  // namespace ringlet
