// Decodes many rows of a prepared column block (column_block.h) at once, without building them.
#pragma once

#include "core/storage/columns/row_columns.h"

namespace ringlet::columns {

// Replaces `out` with the rows [begin, end). Returns false unless they are intact and plain and share a TTL; a ColumnCursor reads the others.
bool decode_columns(BytesView prepared, uint32_t begin, uint32_t end, RowColumns& out);
bool has_true_summaries(BytesView prepared, RowColumns& scratch);  // they agree with its values

}  // namespace ringlet::columns
