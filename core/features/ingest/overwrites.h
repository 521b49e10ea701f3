// What the stored rows mean for a mutation of points: which values of another type it replaces, and which imported points win. Pure.
//
// Always holds
//   - only a stored value gets a tombstone, because one for every fraction would make reads of the series fail
#pragma once

#include <span>

#include "core/data/mutation.h"
#include "core/features/ingest/history.h"
#include "core/replication/fragment_page.h"

namespace ringlet::ingest {

struct ReplacedCell {
  size_t row;  // of the mutation, which has no cell of the column there
  ColumnId column;
};

// `stored` is a forward read of the partition that covers the mutation's rows. `cells` are in the order of the rows.
void delete_replaced(Mutation& mutation, std::span<const ReplacedCell> cells, const FragmentPage& stored, Seconds now);
// Returns the imported rows that must win over `stored` but would lose or tie, stamped just above it. They stay old for retention.
Mutation correct_stored_rows(const Mutation& mutation, const FragmentPage& stored, const History& history,
                             ImportConflicts& conflicts);

}  // namespace ringlet::ingest
