// Data sets: tables that are built elsewhere, only read here, and replaced as a whole. Each set is a table of its own in the catalog,
// with an id of its own and so a store of its own. The one that clients see has the table's name; others of the same table wait beside
// it as `name@set`, which no CREATE TABLE can say. A switch exchanges names, and no byte of data moves (core/features/dataset/data_sets.h).
#pragma once

#include <string>
#include <string_view>

#include "core/base/must.h"
#include "core/base/uuid.h"

namespace ringlet {

// What files of a data set say of the shards they were written for: more than any node has. So every shard reads them in place, its own
// partitions of each, and no merge touches them.
inline constexpr uint16_t kShardsOfNobody = UINT16_MAX;

// A set is known by its content: the id is the SHA-256 of its manifest, cut short, in the form of a UUID that nothing else makes.
inline constexpr int kDataSetIdVersion = 8;
inline TableId data_set_id(BytesView sha256) {
  MUST(sha256.size() >= 16);
  TableId id = uuid_from_bytes(sha256.substr(0, 16));
  id.raw[6] = static_cast<uint8_t>((id.raw[6] & 0x0F) | (kDataSetIdVersion << 4));
  id.raw[8] = static_cast<uint8_t>((id.raw[8] & 0x3F) | 0x80);
  return id;
}
inline bool is_data_set(const TableId& table) { return table.version() == kDataSetIdVersion; }
// Did a switch put one table in the other's place? Then clients see no difference but the rows.
inline bool is_exchanged(const TableId& before, const TableId& after) {
  return before != after && (is_data_set(before) || is_data_set(after));
}

// What people call a set, or an ordinary table that one has replaced: the beginning of its id.
inline std::string set_name(const TableId& table) { return to_hex(table.bytes().substr(0, 6)); }

// What the catalog notes of a set lies in the extensions of its definition, under a name that no statement shows or changes.
inline constexpr std::string_view kNoteExtension = "ringlet.data_set";

inline constexpr char kSetMark = '@';
inline bool is_set_aside(std::string_view table_name) { return table_name.find(kSetMark) != std::string_view::npos; }
inline std::string name_aside(std::string_view table_name, const TableId& id) {
  return std::string(table_name) + kSetMark + set_name(id);
}
inline std::string_view name_in_use(std::string_view table_name) {
  return table_name.substr(0, table_name.find(kSetMark));
}

}  // namespace ringlet
