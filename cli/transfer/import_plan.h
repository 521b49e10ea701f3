// What `import --dry-run` prints: the format of a file, and the table or the keyspaces that it would go to. It writes nothing.
#pragma once

#include "cli/transfer/importer.h"

namespace ringlet::cli {

// Line protocol is recognized even if options.table names a table. `precision` and `default_policy` apply to it.
Result<std::string> import_plan(const ImportOptions& options, const std::string& precision,
                                const std::string& default_policy, bool as_json);

}  // namespace ringlet::cli
