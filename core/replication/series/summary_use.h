// What the summaries of a column block, and the bounds of a file or memtable, tell a fold without any value being read. Pure.
#pragma once

#include "core/replication/series/fold_plan.h"
#include "core/storage/stream/column_bounds.h"

namespace ringlet::series {

bool may_pass(const FoldPlan& plan, const ScanTest& test, const ColumnBounds& bounds);

enum class Passing : uint8_t { none, unknown, all };
Passing passing_rows(const FoldPlan& plan, BytesView block);  // of the scan's tests

// What all rows of the block add to the field's summary, apart from the times of its samples. False: the values must be read.
bool summarize_block(const FoldPlan& plan, const FoldPlan::Field& field, BytesView block, Summary& out);

}  // namespace ringlet::series
