// Every node must decide alike when it applies a catalog command, so these rules are frozen.
#include "core/data/keyspace_retention.h"

#include <algorithm>

#include "core/data/data_set.h"

namespace ringlet {

bool has_ingest_definition(const Table& table) {
  const auto is_column = [](const Column& column, std::string_view name, TypeKind kind) {
    return column.name == name && column.type->kind == kind && !column.descending;
  };
  const auto compacts_with = [&table](const char* option, std::string_view value) {
    const auto found = table.options.compaction.find(option);
    return found != table.options.compaction.end() && found->second == value;
  };
  return table.clustering.size() == 2 && is_column(table.clustering[0], "time", TypeKind::timestamp) &&
         is_column(table.clustering[1], "nanos", TypeKind::int_) && compacts_with("min_threshold", "8") &&
         compacts_with("class", "org.apache.cassandra.db.compaction.SizeTieredCompactionStrategy") &&
         !table.is_counter && !table.is_compact && !is_data_set(table.id);
}

bool follows_keyspace(const Table& table) {
  return may_have_horizon(table.options) ? retention_limits(table.options).is_shared : has_ingest_definition(table);
}

size_t count_followers(const Keyspace& keyspace) {
  return static_cast<size_t>(
      std::ranges::count_if(keyspace.tables, [](const auto& one) { return follows_keyspace(*one.second); }));
}

std::shared_ptr<Table> with_keyspace_limits(const Table& table, const KeyspaceOptions& keyspace) {
  const RetentionLimits now = retention_limits(table.options);
  const bool has_them = now.max_bytes == keyspace.max_bytes && now.max_age_seconds == keyspace.max_age_seconds;
  if (has_them || !follows_keyspace(table)) return nullptr;
  auto limited = std::make_shared<Table>(table);
  set_retention_limits(limited->options, {keyspace.max_bytes, keyspace.max_age_seconds, true});
  return limited;
}

}  // namespace ringlet
