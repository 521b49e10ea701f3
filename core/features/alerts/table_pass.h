// One pass over a table for all its rules that are due. It reads the time of each partition's newest row, and then the new rows of
// those partitions that a limit applies to. So the cost follows the number of series and rows, and hardly that of rules.
#pragma once

#include <functional>

#include "core/features/alerts/evaluation.h"
#include "core/features/origins/disk_watch.h"
#include "core/node/node.h"

namespace ringlet::alerts {

// Errc::invalid says why the rule does not fit its table.
Status check_against(const Rule& rule, const Schema& schema);
// The same for the tags of `mute` and `dismiss`, which can only be those in the names of series.
Status check_series_tags(const Rule& rule, const Tags& tags, const Schema& schema);

struct TablePass {
  Node& node;
  Now now;
  std::vector<Evaluation*> evaluations;  // of one table, after their begin()
  const std::atomic<bool>& is_stopping;
  std::function<Task<void>()> pause;  // awaited after each piece of rows
  const SiteDeliveries& sites;        // read before the pass
  const DiskWatch& disks;
  OriginStates origins{};  // of this table; likewise
};
Task<void> read_table(TablePass pass);  // errors go to the evaluations

}  // namespace ringlet::alerts
