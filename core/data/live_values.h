// Finds the values of some columns in an encoded row (row.h), for scans that look at little of each row. It is defined beside RowReader
// in row.cc.
#pragma once

#include <optional>
#include <span>

#include "core/base/bytes.h"
#include "core/base/types.h"

namespace ringlet {

struct WantedValue {
  ColumnId column;
  std::optional<BytesView> value;
};

// False unless the row is well-formed and live at `now`, has no deletion and no dead cell, and has the wanted columns as single cells
// that are not counters.
bool find_live_values(BytesView row, Seconds now, std::span<WantedValue> wanted);

}  // namespace ringlet
