// The receiving end of uplinks from other Ringlets: it serves the calls `blocks`, `marked_blocks`, `progress` and `columns`.
//
// Always holds
//   - a block's batches go to the query processor under the caller's role, like BATCH messages. There is no other way into a table
//   - a block is decoded only once its shard's request memory has room for it
//   - the horizon in a response is read after the writes, so the sender can count every row that was not kept
//   - only a site may send a list of columns, and only for its keyspaces
#pragma once

#include <functional>

#include "core/env/task.h"
#include "core/features/health/verdict.h"
#include "core/features/uplink/records.h"

namespace ringlet {

class Node;
struct Call;
struct WriteBlock;

// Called on shard 0 after a site's block is written, and before it is acknowledged.
using StoreSerial = std::function<Task<Result<HubSerial>>()>;
// Called on the caller's shard, before a block is written.
using AdjustBlock = std::function<Task<Status>(const Call&, WriteBlock&)>;
void serve_intake(Node& node, StoreSerial store_serial = {},
                  AdjustBlock adjust = {});  // before the node accepts clients

inline constexpr const char* kSitesUnmerged = "sites_unmerged";
std::optional<Finding> find_sites_unmerged(Node& node);

}  // namespace ringlet
