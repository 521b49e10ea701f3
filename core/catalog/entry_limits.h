// How many rules, destinations, tiles and display links a ring may have. catalog_entries.h limits their bytes. Pure.
//
// Always holds
//   - a limit depends on the memory of the node that takes the request. It only stops an addition: a node with less memory
//     still follows every entry, and a restore brings back as many as any node could have added
//   - before format version 5, the limits are those of release 0.4.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/result.h"
#include "core/catalog/catalog_entries.h"
#include "core/catalog/format_version.h"

namespace ringlet {

inline constexpr size_t kAnyMemory = SIZE_MAX;

struct EntryRoom {
  // For a kind of which every node may have `least`.
  size_t limit(size_t least) const;
  // Errc::invalid if `count` of them leave no room for another. `plural` is such as "alert rules".
  Status check(size_t count, size_t least, std::string_view plural) const;

  FormatVersion active = kFirstFormat;
  size_t memory_bytes = kAnyMemory;
};

size_t count_under(const CatalogEntries& entries, std::string_view prefix);

}  // namespace ringlet
