// StoredPoints: compares a row of annotated CSV with the stored one, and chooses a write timestamp with which a correction wins. The rule
// is that of line protocol (core/features/ingest/history.h), but CQL does not show deletions.
#pragma once

#include "cli/client/table_facts.h"
#include "cli/client/transfer_level.h"
#include "core/features/ingest/history.h"

namespace ringlet::cli {

class StoredPoints {
 public:
  // `columns` are those of a row's values. `fixed_keys` is CQL for the key columns that the file lacks, each followed by " AND ".
  static Result<StoredPoints> prepare(CqlClient& client, const TableName& table,
                                      const std::vector<TableColumn>& columns, const std::string& fixed_keys);

  struct Comparison {
    int64_t timestamp = 0;
    ingest::ImportConflicts conflicts;
    bool lacks_values = false;  // the table has no value for one of the row's, perhaps because it was deleted
  };
  // `at` is the row's own time.
  Result<Comparison> compare(CqlClient& client, TransferLevel& level, const CqlValues& values, int64_t at,
                             bool overwrites) const;

 private:
  Bytes select_;                       // a value and its write timestamp for each of `fields_`
  std::vector<size_t> keys_, fields_;  // among the values
};

}  // namespace ringlet::cli
