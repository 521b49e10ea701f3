// LevelFallback: lets the series reads of one request continue with fewer replicas when some fail or do not respond.
//
// The level only falls, from ALL to QUORUM to ONE, so everything that was read meets the final level.
#pragma once

#include "core/replication/replicas.h"
#include "core/replication/series/series_read.h"

namespace ringlet {

struct LevelFallback {
  static bool lacks_replicas(const Error& error) {
    return error.code == Errc::unavailable || error.code == Errc::timeout;
  }
  bool lower() {
    if (level == lowest) return false;
    level = level == Consistency::all ? Consistency::quorum : Consistency::one;
    return true;
  }

  Consistency level = Consistency::all, lowest = Consistency::one;
  NodeSet slow = {};  // later reads ask these last
};

// Unless `fallback` is null, its level replaces that of the options. It must outlive the read.
Task<Result<std::unique_ptr<SeriesRead>>> read_series(Coordinator& coordinator, TableRef table,
                                                      const series::Scan& scan, SeriesReadOptions options,
                                                      LevelFallback* fallback, const RequestContext& context);

}  // namespace ringlet
