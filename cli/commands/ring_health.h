// The worst finding of every node, for `ringlet status` and `ringlet ring list`. A node of an earlier release reports none.
#pragma once

#include <string>

#include "cli/client/admin_client.h"
#include "cli/commands/answer.h"

namespace ringlet::cli {

// `answer` with the response of GET /api/v1/ring/health as its member `ring_health`, if the node gives one.
Result<std::string> with_ring_health(Result<std::string> answer, const AdminAddress& address);

// The other functions take such an answer. They leave notes out, because a note is nothing wrong.
void print_peer_findings(const Json& answer);  // for `status`; nodes with the same finding share a line
// For `ring list`, whose table has one line for each node: "data_moved (bad)", "unknown" or nothing, and below it the nodes' own faults.
std::string finding_cell(const Json& answer, const std::string& host_id);
void print_node_faults(const Json& answer);
bool has_endangered_rows(const Json& answer);
bool has_troubled_peer(const Json& answer);  // with a warning or worse about that node itself

}  // namespace ringlet::cli
