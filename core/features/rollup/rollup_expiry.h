// ExpiringValues: the writes with a TTL that wait for one window, and the test of whether one expired before it was counted. Pure.
//
// Always holds
//   - the kWatchedMax writes that expire first are looked up in the source, and a write that was overwritten is no longer among them
//   - the other writes are taken to expire on time, unless a watched one that expires no later is still there
#pragma once

#include <array>

#include "core/features/rollup/rollup_plan.h"

namespace ringlet {

// Columns as a set of bits. Two columns may share a bit if the source has had more than 64.
inline uint64_t column_bit(const Rollup::Input& input) { return uint64_t{1} << (input.bit % 64); }

class ExpiringValues {
 public:
  static constexpr size_t kWatchedMax = 8;

  struct Write {
    uint64_t row = 0;      // row_hash()
    uint64_t columns = 0;  // the inputs that it set; none: it only inserted the row
    int64_t written_us = 0, ttl_seconds = 0;
  };
  // Also takes writes without a TTL, which may overwrite others.
  void note(const Write& write, int64_t now_us);
  bool empty() const { return watched_.empty() && !others_; }
  size_t heap_bytes() const { return watched_.capacity() * sizeof(Expiring); }

 private:
  friend class ExpiryCheck;
  struct Expiring : Write {
    int64_t expires_us = 0;
  };

  std::vector<Expiring> watched_;   // in the order of their expiry
  std::optional<Expiring> others_;  // all columns, the newest timestamp and the first expiry
};

// When a write with this timestamp and TTL expires. A TTL runs by the node's clock, so a timestamp in the future does not delay it.
int64_t expiry_of(int64_t written_us, int64_t ttl_seconds, int64_t now_us);

class ExpiryCheck {
 public:
  // `stored`: the result of Rollup::select_window, or empty. `rollup` and `values` outlive this.
  ExpiryCheck(const Rollup& rollup, const ExpiringValues& values, const Cells& stored);
  void add(const Cells& row);  // of Rollup::select_rows

  // The TTL of a write that neither the source nor the stored row has, or 0. A write whose TTL is at most `short_ttl_seconds` may have
  // expired whatever its timestamp says, because that may be by another clock.
  int64_t lost_ttl(int64_t now_us, int64_t short_ttl_seconds) const;

 private:
  bool is_stored(const ExpiringValues::Expiring& write) const;

  const Rollup& rollup_;
  const ExpiringValues& values_;
  int64_t stored_at_ = INT64_MIN;
  uint64_t unstored_columns_ = 0;
  std::array<bool, ExpiringValues::kWatchedMax> is_present_{};
  int64_t alive_from_us_ = INT64_MAX;  // nothing that expires at this time or later has expired
};

}  // namespace ringlet
