// The --ring of compact, cleanup, scrub, verify, upgradesstables and repair: the same work on one node after the other, in the order of a
// rolling restart. No node stops serving, so no quorum is checked.
//
// Always holds
//   - a node starts only after every node that responds has reported no maintenance, including that of an interrupted command
//   - a node that is down is left out and makes the command fail at its end; any other failure ends the command at once
//   - work has no time limit, but a node's silence has
#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "cli/client/admin_client.h"

namespace ringlet::cli {

// `request` is for POST /api/v1/maintenance, without `id`. `names` is as RollingOptions::nodes. `nodes` gets an entry for each selected node,
// also after a failure, and `on_done` the tables of each that has finished.
Status maintain_ring(const AdminAddress& contact, const std::string& names, const nlohmann::json& request,
                     nlohmann::json& nodes, const std::function<void(const nlohmann::json& done)>& on_done);

// The response of a single node's cancellation, with the work of all nodes that are up.
Result<std::string> cancel_ring_maintenance(const AdminAddress& contact, const std::string& names);

}  // namespace ringlet::cli
