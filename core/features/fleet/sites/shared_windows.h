// A roll-up's window that began on one box of a site and ended on its replacement. The hub adds the first box's part to each version
// that the second one sends.
//
// Always holds
//   - two parts are added only if their tallies show that all samples of one were written before those of the other
//   - the first part is stored in ringlet_fleet.windows before its row is overwritten, so a repeated write adds it only once
//
// Encoding of that part, version 1, from format version 4 on: the version, and the cells by column name (core/base/fields.h).
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/base/fields.h"
#include "core/features/fleet/intake/write_block.h"
#include "core/node/calls.h"

namespace ringlet::fleet {

struct WindowPart {
  std::map<std::string, Bytes> cells;  // those that have a value
};
void fields_of(Fields& f, WindowPart& part);

// Pure. Returns the cells of `later` for both parts, or nothing unless `earlier` precedes it. An empty cell is a sum that does not fit.
std::optional<WindowPart> add_window_parts(const Table& table, const WindowPart& earlier, WindowPart later);

// On the caller's shard. It changes only the blocks of a site whose box was replaced.
Task<Status> merge_shared_windows(Node& node, const Call& call, WriteBlock& block);

}  // namespace ringlet::fleet
