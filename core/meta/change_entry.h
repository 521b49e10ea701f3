// Changes one catalog entry, planning again if another command commits first.
#pragma once

#include <functional>

#include "core/meta/catalog.h"

namespace ringlet {

using EntryPlan = std::function<Result<SetEntry>(const Schema&, const CatalogEntries&)>;

// On the catalog's executor. `feature` names the setting in the error for a ring whose format version has no entries.
Task<Status> change_entry(Catalog& catalog, const char* feature, EntryPlan plan);

}  // namespace ringlet
