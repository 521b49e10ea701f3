// A site counts as selected unless the partition keys or an equality on its column exclude it.
#include "core/query/origin_warning.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/cql/groups/time_range.h"
#include "core/data/keys.h"
#include "core/series/description.h"

namespace ringlet {
namespace {

bool lists_only_series(const Table& table, const Column& time, const ResultMetadata& result) {
  return std::ranges::all_of(result.columns, [&](const ResultColumn& selected) {
    const Column* const column = table.find(selected.name);
    return column != nullptr && column != &time && column->kind != ColumnKind::regular;
  });
}

// The values that the statement allows in each partition key column that it restricts to a list.
std::map<std::string, std::set<Bytes>> allowed_key_values(const Table& table, const cql::BoundRestrictions& where) {
  std::map<std::string, std::set<Bytes>> allowed;
  for (const cql::PartitionTarget& partition : where.partitions) {
    const std::vector<BytesView> values = split_partition_key(table, partition.key);
    for (size_t i = 0; i < values.size(); ++i) allowed[table.partition_key[i].name].emplace(values[i]);
  }
  for (const cql::ColumnTest& test : where.filter.tests)
    if (test.column->kind == ColumnKind::partition_key && !test.text &&
        (test.op == cql::RelationOperator::equal || test.op == cql::RelationOperator::in))
      allowed.try_emplace(test.column->name, test.values.begin(), test.values.end());
  return allowed;
}

}  // namespace

std::string origin_warning(const TableOrigins& origins, const cql::BoundSelect& select, const ResultMetadata& result) {
  if (!origins.may_warn() || select.where.nothing) return {};
  const Table& table = *select.plan->table();
  const Column* const time = series::time_column(table);
  if (time != nullptr && lists_only_series(table, *time, result)) return {};
  const auto allowed = allowed_key_values(table, select.where);
  const SiteFilter selects = [&allowed](const std::string& column, const std::string& site) {
    const auto values = allowed.find(column);
    return values == allowed.end() || values->second.contains(site);
  };
  return origins.warning(time == nullptr ? TimeSpan{} : cql::selected_times(table, *time, select.where), selects);
}

}  // namespace ringlet
