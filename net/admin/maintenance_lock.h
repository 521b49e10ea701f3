// MaintenanceLock: keeps a rolling restart or update apart from another one, and from finalizing an upgrade.
//
// Always holds
//   - each node has its own lock in memory, so it needs no majority and no format version. A command holds that of every node it reaches,
//     so the others still have it while one restarts
//   - a lock that is not renewed expires by the monotonic clock, so a command that was killed blocks nothing for long
// On shard 0's executor.
#pragma once

#include <string>

#include "core/env/clock.h"
#include "net/admin/routes.h"

namespace ringlet::http {

inline constexpr std::string_view kMaintenanceLockPath = "/api/v1/ring/lock";

class MaintenanceLock {
 public:
  static constexpr Duration kLasts = seconds(15);

  bool hold(const std::string& holder, Instant now);  // takes or renews it; false if another holder has it
  void release(const std::string& holder);
  bool is_held(Instant now) const { return now < until_; }

 private:
  std::string holder_;
  Instant until_{INT64_MIN};
};

void add_maintenance_lock(Routes& routes, MaintenanceLock& lock, const Clock& clock);  // both outlive the routes

}  // namespace ringlet::http
