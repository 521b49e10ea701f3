// An entry belongs to every kind whose prefix it has.
#include "core/catalog/entry_kind.h"

namespace ringlet {

std::vector<std::string> stored_secrets(EntryKinds kinds, const CatalogEntries& entries) {
  SecretNames names;
  for (const auto& [name, value] : entries)
    for (const EntryKind& kind : kinds)
      if (kind.find_secrets != nullptr && name.starts_with(kind.prefix)) kind.find_secrets(value, names);
  return {names.begin(), names.end()};
}

CatalogEntries entries_to_back_up(EntryKinds kinds, const CatalogEntries& entries) {
  CatalogEntries found;
  for (const auto& [name, value] : entries)
    for (const EntryKind& kind : kinds)
      if (kind.restore != nullptr && name.starts_with(kind.prefix)) found.emplace(name, value);
  return found;
}

}  // namespace ringlet
