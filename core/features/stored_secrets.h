// Names the secrets for other systems that the catalog stores, and that every node's data directory therefore contains. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/catalog/catalog_entries.h"

namespace ringlet {

// For example "the password of uplink cloud". A name never contains the secret.
std::vector<std::string> stored_secrets(const CatalogEntries& entries);

}  // namespace ringlet
