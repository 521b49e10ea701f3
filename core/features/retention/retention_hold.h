// RetentionHold: how a reader that lags behind the writers, such as a roll-up, keeps retention from removing rows that it still needs.
//
// Always holds
//   - max_age never raises this node's horizon above a hold; max_bytes and other nodes do, which horizon() shows
//   - while no hold that reads change logs is registered, as during a start or a stop, max_age leaves the tables with a change log alone
//   - all calls are made on shard 0's executor, and none waits
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "core/base/types.h"
#include "core/base/uuid.h"

namespace ringlet {

class RetentionHold {
 public:
  static constexpr Timestamp kNothingNeeded{INT64_MAX};

  // The oldest write timestamp that the holder still has to read from the table.
  virtual Timestamp needed_from(const TableId& table) const = 0;
  virtual bool reads_change_logs() const { return false; }

 protected:
  ~RetentionHold() = default;
};

class RetentionHolds {
 public:
  void add(RetentionHold& hold) { holds_.push_back(&hold); }
  void remove(RetentionHold& hold) { std::erase(holds_, &hold); }  // before the hold is destroyed

  // Rows whose newest write is older than this are gone. It rises before they do. kNoTimestamp: the table has no horizon.
  Timestamp horizon(const TableId& table) const { return of(table).current; }
  // The same, without what peers have raised since the start.
  Timestamp own_horizon(const TableId& table) const { return of(table).own; }

  // The rest is for Retention.
  Timestamp needed_from(const TableId& table, bool has_change_log) const {
    if (has_change_log && std::ranges::none_of(holds_, &RetentionHold::reads_change_logs)) return kNoTimestamp;
    Timestamp oldest = RetentionHold::kNothingNeeded;
    for (const RetentionHold* hold : holds_) oldest = std::min(oldest, hold->needed_from(table));
    return oldest;
  }
  void set(const TableId& table, Timestamp horizon, bool is_own = true) {
    horizons_[table] = {horizon, is_own ? horizon : own_horizon(table)};
  }
  void forget(const TableId& table) { horizons_.erase(table); }

 private:
  struct Horizon {
    Timestamp current = kNoTimestamp, own = kNoTimestamp;
  };
  Horizon of(const TableId& table) const {
    const auto found = horizons_.find(table);
    return found == horizons_.end() ? Horizon{} : found->second;
  }

  std::vector<RetentionHold*> holds_;
  std::map<TableId, Horizon> horizons_;
};

}  // namespace ringlet
