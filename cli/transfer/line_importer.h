// Imports line protocol, or an export of InfluxDB, through the node's HTTP port. The node stores it as it stores any line protocol, but
// with each point's own time as the write timestamp (core/features/ingest/history.h).
//
// Always holds
//   - no point is sent that is below its table's retention horizon. A file with such a point writes nothing, and a pipe stops there
//   - a rejected line is reported with its number in the file
//   - running the import again is harmless, so it keeps no mark and repeats a request after a temporary failure
#pragma once

#include "cli/client/admin_client.h"
#include "cli/transfer/importer.h"

namespace ringlet::cli {

struct LineImportOptions {
  AdminAddress node;
  std::string keyspace, default_policy;
  std::string precision;  // empty: nanoseconds
  FileOptions file;       // only its path, encoding and skipped lines count
  uint64_t errors_max = 0;
  std::string errors_file;
  bool quiet = false;
  std::optional<uint16_t> consistency;
  bool overwrites = false;
};

struct LineImportSummary {
  ImportSummary points;
  std::string keyspaces;  // that got them, as a list for people
};

// Errc::config: the file is neither line protocol nor annotated CSV.
Result<LineImportSummary> import_lines(const LineImportOptions& options);

// A line for each database and policy, with its keyspace and its number of points. Does not ask the node.
Result<std::vector<std::string>> describe_lines(const LineImportOptions& options);

}  // namespace ringlet::cli
