// Which tables differ between two schema snapshots.
#include "core/catalog/schema_difference.h"

namespace ringlet {
namespace {

using TablesById = std::map<TableId, TableRef>;

void add_not_shared(const Keyspace& keyspace, const Keyspace& other, TablesById& tables) {
  auto there = other.tables.begin();
  for (const auto& [name, table] : keyspace.tables) {
    while (there != other.tables.end() && there->first < name) ++there;
    const bool shared = there != other.tables.end() && there->second == table;
    if (!shared) tables.emplace(table->id, table);
  }
}

// Tables of `schema` that `other` does not have as the same object under the same name.
TablesById not_shared(const Schema& schema, const Schema& other) {
  static const Keyspace kNone;
  TablesById tables;
  for (const auto& [name, keyspace] : schema.keyspaces) {
    const KeyspaceRef same = other.keyspace(name);
    if (same != keyspace) add_not_shared(*keyspace, same ? *same : kNone, tables);
  }
  return tables;
}

}  // namespace

SchemaDifference schema_difference(const Schema& before, const Schema& after) {
  SchemaDifference difference;
  const TablesById old = not_shared(before, after), now = not_shared(after, before);
  for (const auto& [id, table] : now) (old.contains(id) ? difference.changed : difference.made).push_back(table);
  for (const auto& [id, table] : old)
    if (!now.contains(id)) difference.dropped.push_back(id);
  return difference;
}

}  // namespace ringlet
