// A snapshot's tables as Cassandra's own files: rows, deletions, timestamps and times to live as they are, read from the snapshot's files
// without a node.
#pragma once

#include <string>
#include <vector>

#include "core/formats/cassandra/sstable_writer.h"

namespace ringlet::cli {

struct SstableExportOptions {
  std::string snapshot;         // its folder: DATA/snapshots/NAME, or a copy of it
  std::string keyspace, table;  // "": all of them
  std::string out;              // each table gets the folder KEYSPACE/TABLE in it
  bool quiet = false;
};

struct ExportedTable {
  std::string keyspace, table, folder;  // no folder: there was nothing in it
  cassandra::Written written;
};

Result<std::vector<ExportedTable>> export_sstables(const SstableExportOptions& options);

}  // namespace ringlet::cli
