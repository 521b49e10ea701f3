// SchemaDifference: what a node has to make, change and drop to get from one schema to the next. Pure.
//
// Snapshots share what did not change, so that only the changed keyspaces are walked: one more table costs the same whether there
// are ten or two thousand.
#pragma once

#include <vector>

#include "core/data/schema.h"

namespace ringlet {

struct SchemaDifference {
  std::vector<TableRef> made, changed;  // as they are after it
  std::vector<TableId> dropped;
};

// A table is known by its id: one that has another keyspace or name afterwards has changed.
SchemaDifference schema_difference(const Schema& before, const Schema& after);

}  // namespace ringlet
