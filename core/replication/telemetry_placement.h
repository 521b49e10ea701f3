// Keeps the telemetry tables available while nodes are down. They have one replica, so the ranges of a down node pass to the next live
// nodes until it returns. Every node's current metrics then stay readable. The history on the down node is missing meanwhile, and the
// samples that other nodes took for it are missing afterwards: telemetry is not durable, and never worth an error.
#pragma once

#include <string>

#include "core/data/schema.h"
#include "core/replication/rules/placement.h"

namespace ringlet {

// The placement without the down nodes, under the same ring version and node indexes. Null if the usual placement applies. Pure.
PlacementRef telemetry_placement(const Table& table, const Placement& usual, const NodeSet& alive);

class Replicas;
// The warning for a read of this table while that placement applies; otherwise empty.
std::string telemetry_gap_warning(Replicas& replicas, const Table& table);

}  // namespace ringlet
