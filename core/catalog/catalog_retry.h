// Proposes a change of the catalog, and plans it again if another command commits first.
#pragma once

#include <functional>

#include "core/catalog/catalog.h"

namespace ringlet {

// Proposes nothing if the plan has no changes. Errc::schema_conflict: other commands came first too often.
using CommandPlan = std::function<Result<CatalogCommand>(const Schema&)>;
Task<Status> propose_with_retry(Catalog& catalog, CommandPlan plan);

using EntryPlan = std::function<Result<SetEntry>(const Schema&, const CatalogEntries&)>;

// On the catalog's executor. `feature` names the setting in the error for a ring whose format version has no entries.
Task<Status> change_entry(Catalog& catalog, const char* feature, EntryPlan plan);

}  // namespace ringlet
