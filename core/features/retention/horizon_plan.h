// Where max_bytes puts a table's horizon. Pure.
#pragma once

#include <optional>
#include <vector>

#include "core/storage/retention/age_sample.h"

namespace ringlet {

struct SizeFacts {
  uint64_t max_bytes = 0, bytes = 0;
  Timestamp horizon = kNoTimestamp;
  Timestamp now;  // later timestamps are from the future
  bool is_stuck =
      false;  // a cut has failed. The rows that it would remove do not count, or a full disk would raise the horizon
  // The horizon never passes it, or writes would be lost if the clock is set back. It trails `now` for a while after an outage.
  Timestamp horizon_limit{INT64_MAX};
};

struct SizePlan {
  Timestamp horizon = kNoTimestamp;  // never lower than before
  std::optional<Eviction> eviction;
  std::optional<Timestamp> evict_below;  // the oldest rows, where the horizon may not go yet
};

// Brings a table that exceeds max_bytes a little below it. Timestamps decide wherever they can. They cannot if most rows are from the
// future, or if so many rows share a timestamp that passing it would remove most of the table: those rows are evicted instead.
SizePlan plan_for_size(AgeSamples samples, SizeFacts facts);

// The latest timestamp that such a plan can pass, if no row is newer than its sample says.
Timestamp latest_cut(AgeSamples samples, const SizeFacts& facts);
// Joins neighbours in time into samples of at most `bytes`, which get the earlier timestamp. Those of kNoTimestamp stay apart.
void thin_samples(AgeSamples& samples, uint64_t bytes);

}  // namespace ringlet
