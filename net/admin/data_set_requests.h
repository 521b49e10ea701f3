// Data sets: which there are, and what is done with them (core/features/dataset/data_sets.h).
//
//   GET    /api/v1/datasets            {"sets": [{"keyspace", "table", "name", "state": in use, loading, ready, kept or refused, "source",
//                                      "files", "files_done", "bytes", "bytes_done", "problem",
//                                      "behind": addresses of nodes that lack some of it}]}
//   POST   /api/v1/datasets            {"keyspace", "table", "source", "sha256": of the manifest, or none, "bytes_per_second": 0}: {"name"}
//   POST   /api/v1/datasets/switch     {"keyspace", "table", "name": "" for the only one that waits,
//                                      "without": addresses of nodes that need not be ready}: {"name"}
//   POST   /api/v1/datasets/rollback   {"keyspace", "table"}: {"name"}
//   DELETE /api/v1/datasets            {"keyspace", "table", "name"}: {"name"}
#pragma once

#include "core/features/dataset/data_sets.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_data_set_requests(Routes& routes, DataSets& sets);  // they outlive every request

}  // namespace ringlet::http
