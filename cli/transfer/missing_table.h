// What `import` does about a table that does not exist: it proposes one, or creates it together with its keyspace.
#pragma once

#include "cli/client/table_facts.h"
#include "cli/transfer/importer.h"
#include "cli/transfer/table_proposal.h"

namespace ringlet::cli {

ProposalWishes wishes_of(const ImportOptions& options);

// Without options.creates_table, the result is an error that has the proposal. Consumes nothing of `source`.
// Returns whether the table was checked against all rows, which is impossible for a long pipe.
Result<bool> create_missing_table(CqlClient& client, const TableName& table, ImportSource& source,
                                  const ImportOptions& options);

}  // namespace ringlet::cli
