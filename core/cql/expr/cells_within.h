// Finds elements of a set, or entries of a map, among its cells by their paths, without putting the collection together.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "core/base/bytes.h"
#include "core/cql/expr/cell_run.h"
#include "core/cql/expr/multi_cell.h"
#include "core/data/type.h"

namespace ringlet::cql {

// As elements_within() of multi_cell.h.
inline std::pair<size_t, size_t> cells_within(const Type& collection, const CellRun& cells,
                                              std::optional<BytesView> from, std::optional<BytesView> to) {
  const size_t first = from ? cells.lower_bound(element_path(collection, *from).path) : 0;
  const size_t end = to ? cells.lower_bound(element_path(collection, *to).path + '\0') : cells.size();
  return {first, std::max(first, end)};
}

// As assemble(), of the cells from `first` to before `end`, which are at least one. It is defined in multi_cell.cc.
Bytes assemble_cells(const Type& collection, const CellRun& cells, size_t first, size_t end);

}  // namespace ringlet::cql
