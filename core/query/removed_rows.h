// RemovedRows: the warning of an aggregate whose range reaches into what retention has removed, for CQL, InfluxQL and reports.
//
// Always holds
//   - a range without a start, or one that begins above the horizon and all evictions or at max_age, causes no warning and no work
//   - max_age raises a horizon even where there are no rows, so this node's copy must show that rows have gone
// Used on one shard's executor.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "core/series/windows.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

// Readings that are older than the horizon by more than this, which exceeds a roll-up's longest window, are history that was written later.
inline constexpr int64_t kHistoryAgeMillis = int64_t{2} * 86'400'000;
inline constexpr const char* kMayBeIncomplete = "The result may be incomplete: ";

std::string removal_reason(const Table& table, series::Time kept_from);  // follows kMayBeIncomplete

class RemovedRows {
 public:
  RemovedRows(Shards& shards, ShardId home, const Clock& clock) : shards_(shards), home_(home), clock_(clock) {}

  bool has_horizon(const Table& table) const { return shards_[home_].horizons.kept_from(table.id) != kNoTimestamp; }
  // The times are milliseconds. Empty: there is none. For a limited login, no other series may decide: `has_own_rows` then says whether it is
  // known to have rows at these times, and the horizon is taken to have removed some.
  Task<std::string> warning(TableRef table, series::Window times, std::optional<bool> has_own_rows = {});

 private:
  const HorizonsRef& horizons() const { return shards_[home_].horizons.current; }
  Task<bool> has_lost_rows(TableId table);
  Task<bool> has_rows(TableRef table, series::Window times);

  Shards& shards_;
  const ShardId home_;
  const Clock& clock_;
  std::set<TableId> tables_;  // that have lost rows. Finding them visits all files, so they are kept for a while
  HorizonsRef found_under_;
  Instant find_again_at_{};
};

class QueryProcessor;
RemovedRows& removed_rows_in(QueryProcessor& processor);

}  // namespace ringlet
