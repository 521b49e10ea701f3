// A row as the JSON lines of the change feed, which web/docs/uplinks.md describes. Pure.
//
// Always holds
//   - each line has one write timestamp, so a reader that keeps the highest one of each cell can take lines twice and in any order
#pragma once

#include <string>

#include "core/features/uplink/target.h"

namespace ringlet {

// Empty if the row touches no column that is sent. Errc::corrupt: its key cannot be read.
Result<std::string> encode_feed_lines(const TargetRow& row, Seconds now);

}  // namespace ringlet
