// Which tables hold readings, and how their positions are cut for a reading block (reading_block.h).
#pragma once

#include <optional>

#include "core/data/schema.h"

namespace ringlet {

// Readings are clustered by a time, which nanoseconds may follow. Returns nullopt for other tables, and for those whose change log must
// show each write by itself.
inline std::optional<uint8_t> reading_tail_bytes(const Table& table) {
  const auto is = [&table](size_t from_end, TypeKind kind) {
    return from_end <= table.clustering.size() &&
           table.clustering[table.clustering.size() - from_end].type->kind == kind;
  };
  if (table.is_counter || table.options.cdc) return std::nullopt;
  if (is(1, TypeKind::timestamp) || is(1, TypeKind::bigint)) return 0;
  if (is(2, TypeKind::timestamp) && is(1, TypeKind::int_)) return 1 + sizeof(int32_t);
  return std::nullopt;
}

}  // namespace ringlet
