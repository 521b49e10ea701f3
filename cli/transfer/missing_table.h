// What `import` does about a table that does not exist: it proposes one, or creates it together with its keyspace.
#pragma once

#include "cli/client/table_facts.h"
#include "cli/transfer/importer.h"

namespace ringlet::cli {

// Without options.creates_table, the result is an error that has the proposal. Consumes nothing of `source`.
Status create_missing_table(CqlClient& client, const TableName& table, ImportSource& source,
                            const ImportOptions& options);

}  // namespace ringlet::cli
