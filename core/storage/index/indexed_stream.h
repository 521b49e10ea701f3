// The rows that indexes find, as fragments of the base table in key order. Each is read as it is now, whatever the entry says: whoever
// asked looks at its values, and passes over what does not match.
#pragma once

#include "core/storage/engine.h"
#include "core/storage/index/value_search.h"

namespace ringlet {

// `range`: of base rows; it must outlive the stream.
std::unique_ptr<FragmentStream> indexed_stream(Engine& engine, const TableId& table, const ReadRange& range,
                                               PinnedEntries entries, std::vector<ValueCondition> conditions);

}  // namespace ringlet
