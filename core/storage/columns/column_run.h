// Decides which rows of a column block meet a request for a run (core/storage/stream/row_run.h).
#pragma once

#include "core/base/result.h"
#include "core/storage/columns/column_cursor.h"
#include "core/storage/stream/row_run.h"

namespace ringlet::columns {

// Whether the block's timestamps, expiry and columns meet the request.
bool meets_request(BytesView prepared, const RunRequest& request);
// Removes the rows that do not come before the request's limit. Returns false if none is left.
bool limit_run(ColumnCursor& cursor, const RunRequest& request, bool reversed, RowRun& run);

std::unexpected<Error> corrupt_columns();  // for a cursor over a run that has become bad()

}  // namespace ringlet::columns
