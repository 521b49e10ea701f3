// Cassandra's and ScyllaDB's own files into a table: read beside any node, merged as their nodes would, and written over CQL with the
// timestamps that they have. So an import may be run again, may overlap with others, and may run while applications write to both sides:
// the newest write of each cell wins.
#pragma once

#include <string>
#include <vector>

#include "net/client/node_address.h"

namespace ringlet::cli {

struct SstableImportOptions {
  CqlTarget target;
  std::vector<std::string> folders;  // snapshots of one table, of one node or several
  std::string table;                 // "ks.t"; "": what the first folder's path says
  uint32_t connections = 4, window = 256;
  bool quiet = false;
  bool incomplete = false;  // import although the table's retention removes some of the rows
};

struct SstableImportSummary {
  std::string table;
  uint64_t sstables = 0, partitions = 0, rows = 0, statements = 0;
  double seconds = 0;
};

Result<SstableImportSummary> import_sstables(const SstableImportOptions& options);

}  // namespace ringlet::cli
