// Whether a write may make a row larger. A row is read and merged whole, so the memory that a node needs follows from its largest row:
// many small writes to one collection must not make a row that no read or merge can hold. Pure.
#pragma once

#include "core/data/mutation.h"
#include "core/data/schema.h"

namespace ringlet {

// False where the size of what is stored cannot matter: the write has no cell, or has a value for each of `columns`, none a collection.
bool may_add_to_row(BytesView written, const std::vector<Column>& columns);

// Errc::invalid where `written`, a row of `mutation`, would leave the row at `position` (none: the static row) larger than `stored` is and
// larger than `bytes_max`. What makes a row smaller is always taken, and a mutation that only deletes up to twice the bound.
Status check_row_growth(const Table& table, const Mutation& mutation, std::optional<BytesView> position,
                        BytesView stored, BytesView written, size_t bytes_max);

}  // namespace ringlet
