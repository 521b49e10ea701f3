// What each table holds: GET /api/v1/tables. Sorted and cut by the node, since ten thousand tables are 5 MB of JSON.
//
//   ?find=WORD                        of those whose keyspace.table has the word in it, in either case
//   &sort=name|size|rows|tombstones|files|memory   by name, or else the greatest first; &backwards=1 turns the order round
//   &from=N&count=N                   that many, from there on
//   -> {"tables": [{"keyspace", "table", "id", "sstable_bytes", ...}], "found": N, "found_bytes": N of all that were found}
// Without any of it: all tables, by name.
#pragma once

#include "net/admin/node_report.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_table_requests(Routes& routes, Reporter& reporter);

}  // namespace ringlet::http
