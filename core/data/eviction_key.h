// The key under which nodes exchange a table's last eviction among their horizons, from format version 5 on. Any coordinator can then warn
// of it. An eviction hides no rows. Pure.
#pragma once

#include "core/data/horizon_reset.h"

namespace ringlet {

inline Uuid eviction_key(const TableId& table) { return horizon_key(table, UINT64_MAX); }
inline TableId table_of_eviction(const Uuid& key) { return eviction_key(key); }  // the key is its own inverse

// Whether a peer's eviction tells this node anything. One that lies in the future would warn of rows that are yet to come.
inline bool is_eviction_news(Timestamp evicted_below, Timestamp kept_from, Timestamp wall) {
  constexpr int64_t kSkewMicros = 60'000'000;
  return evicted_below > kept_from && evicted_below.raw <= wall.raw + kSkewMicros;
}

}  // namespace ringlet
