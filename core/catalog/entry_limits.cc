// The numbers stop growing where their entries would fill the catalog.
#include "core/catalog/entry_limits.h"

#include <algorithm>
#include <string>

#include "core/base/numbers.h"

namespace ringlet {
namespace {

constexpr size_t kMemoryPerEntry = (size_t{256} << 20) / 1000, kEntriesOfKindMax = 4000;

}  // namespace

size_t EntryRoom::limit(size_t least) const {
  return active < kGrowingLimitsFormat ? least : std::clamp(memory_bytes / kMemoryPerEntry, least, kEntriesOfKindMax);
}

Status EntryRoom::check(size_t count, size_t least, std::string_view plural) const {
  const size_t most = limit(least);
  if (count < most) return {};
  const std::string text = "there can be at most " + grouped(most) + ' ' + std::string(plural);
  if (active < kGrowingLimitsFormat)
    return invalid(text + " until the ring is finalized: remove one, or run `ringlet ring finalize`");
  if (most == kEntriesOfKindMax) return invalid(text + ": remove one first");
  return invalid(text + " with this --memory: remove one, or give every data node more");
}

size_t count_under(const CatalogEntries& entries, std::string_view prefix) {
  size_t count = 0;
  for (auto it = entries.lower_bound(prefix); it != entries.end() && it->first.starts_with(prefix); ++it) ++count;
  return count;
}

}  // namespace ringlet
