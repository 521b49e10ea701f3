// NameLearner: stores the original names of the tables that points go to (core/data/original_names.h). On shard 0's executor.
//
// Always holds
//   - it works in the background, so a write neither waits for a majority nor needs ALTER because of a name
//   - a name that it drops, because too many wait or the catalog cannot change, comes again with the table's next write
#pragma once

#include <map>

#include "core/data/original_names.h"
#include "core/env/periodic_task.h"

namespace ringlet {
class Node;
}

namespace ringlet::ingest {

class NameLearner final : public PeriodicService {
 public:
  explicit NameLearner(Node& node);

  // Call it for a table that has taken points. `database` is empty if the writer named the keyspace itself.
  void note(const Table& table, std::string_view database, std::string_view measurement);

 private:
  Task<void> run() override;

  Node& node_;
  std::map<TableId, OriginalNames> waiting_;
};

}  // namespace ringlet::ingest
