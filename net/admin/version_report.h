// The releases and the format version of a ring as JSON, for the ring's and the node's status.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "core/membership/version_gate.h"

namespace ringlet::http {

// {"active", "target", "pending": a finalize is, "blockers": [{"address", "why", "message"}], "automatic_in_seconds": or null,
//  "summary": all of that in a sentence}. On shard 0's executor.
nlohmann::ordered_json format_json(const VersionGate& gate);

// Adds "version" and "format_supported" to a node's entry, if it has reported them.
void add_node_version(const RingVersions& ring, const NodeId& node, nlohmann::ordered_json& entry);

}  // namespace ringlet::http
