// Roll-ups: tables that hold a row for each window of time of another (core/features/rollup/rollups.h).
//
//   GET    /api/v1/rollups   {"rollups": [{"keyspace", "table", "into", "every_seconds", "state": filling, up to date or waiting,
//                            "written_windows", "open_windows", "trouble"}]}; the others answer the same
//   POST   /api/v1/rollups   {"keyspace", "table", "every_seconds", "keep": ["avg", ...], "columns": [C], or none for all}
//   DELETE /api/v1/rollups   {"keyspace", "table": the one that is filled}
//   POST   /api/v1/rollups/recompute
#pragma once

#include "core/features/rollup/rollups.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_rollup_requests(Routes& routes, Routes& for_peers, Node& node,
                         Rollups& rollups);  // they outlive every request

}  // namespace ringlet::http
