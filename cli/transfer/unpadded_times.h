// Finds times of day that have lost their leading zeros, before --join-time reads 10 as 10:00 where it means 00:10.
//
// Always holds
//   - the whole file is rejected, whatever --max-errors allows, because the rows with a wrong time look valid
#pragma once

#include "cli/transfer/import_source.h"

namespace ringlet::cli {

bool joins_time_of_day(const FileOptions& options);  // from one field, which may be a plain number

// Reads `source` to its end, unless it is a pipe whose first time of day has a colon. REQUIRES: joins_time_of_day(options).
Status refuse_unpadded_times(ImportSource& source, const FileOptions& options);

}  // namespace ringlet::cli
