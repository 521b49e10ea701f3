// Collections and user types that are stored as many cells: how an element's cell is named (its path), and how the cells
// become one value again. The write side (plans of INSERT, UPDATE, DELETE) and the read side (selection) share it.
//
//   column          path                                      value of the cell
//   set<T>          the element, append_ordered()             empty
//   map<K, V>       the key, append_ordered()                 the value
//   list<T>         a timeuuid, append_ordered()              the element
//   user type       the field's number, smallint              the field's value
#pragma once

#include <span>
#include <vector>

#include "core/base/result.h"
#include "core/base/uuid.h"
#include "core/cql/expr/cell_run.h"
#include "core/data/type.h"

namespace ringlet::cql {

struct CellPath {
  Bytes path;        // ordered form
  Bytes as_written;  // only where the ordered form does not give the bytes back
};
CellPath element_path(const Type& collection, BytesView element_or_key);  // sets and maps
CellPath list_path(const Uuid& time_uuid);
CellPath field_path(size_t field);

Bytes path_key(const Type& collection, const CellView& cell);  // a set's element, a map's key
size_t path_field(const CellView& cell);

// The whole value from its live cells: there is one at least, for none is what CQL shows as null.
Bytes assemble(const Type& type, const CellRun& cells);

// What split_elements() makes of a value.
using Parts = std::span<const std::optional<BytesView>>;
// Which elements of a sorted set, or entries of a sorted map, lie within these bounds, both included: from the first to before the
// second. nullopt is open.
std::pair<size_t, size_t> elements_within(const Type& collection, Parts parts, std::optional<BytesView> from,
                                          std::optional<BytesView> to);
// The element or entry of that key.
std::optional<size_t> element_at(const Type& collection, Parts parts, BytesView key);
// Does a sorted set, a list, or one of a map's values hold it?
bool contains_value(const Type& collection, Parts parts, BytesView value);

}  // namespace ringlet::cql
