// Reads through a table's indexes. They are used only while every memtable and file of the table has entries.
#pragma once

#include <memory>

#include "core/storage/engine.h"
#include "core/storage/table_store.h"

namespace ringlet {

// The rows that the indexes find for range.values, as of `at`. Null if a scan is faster or some of the table has no entries.
std::unique_ptr<FragmentStream> find_by_index(Engine& engine, const TableStore& store, const ReadRange& range,
                                              Sequence at);

// Whether every memtable and file of the table has the entries that `index` would make of its rows.
bool is_index_built(const TableStore& store, const ValueIndex& index);

}  // namespace ringlet
