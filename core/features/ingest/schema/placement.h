// Placement: which of a field's columns get a value, when the field has or needs siblings. Pure.
//
// Always holds
//   - the field's own column gets every value that it can hold
//   - once `replaced` is deleted, the first of series::Field::numbers that has a value in the row has the new one
#pragma once

#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/data/schema.h"
#include "core/features/ingest/point.h"

namespace ringlet::ingest {

struct Placement {
  // `own` is null if it was dropped. `type` is the value's reading_type().
  void place(const Value& value, std::optional<TypeKind> type, const Column* own,
             std::span<const Column* const> numbers);

  std::vector<std::pair<const Column*, Bytes>> cells;
  std::vector<ColumnId> replaced;  // these must lose an older value of the same row
  bool has_number = false;         // one of the cells is numeric or boolean
};

bool may_have_siblings(const Column& column);  // it is a regular column of numbers, booleans or text

// False if the name is taken, or if CQL would refuse a regular column of this type because a dropped one had the name.
bool can_add_column(const Table& table, std::string_view name, TypeKind type);

}  // namespace ringlet::ingest
