// Parses the filter as the WHERE clause of a SELECT. Anything but = and IN on partition key columns is Errc::invalid.
#include "core/features/uplink/key_filter.h"

#include <algorithm>

#include "core/cql/expr/literals.h"
#include "core/cql/expr/plan_context.h"
#include "core/cql/syntax/parser.h"
#include "core/data/keys.h"
#include "core/data/value.h"

namespace ringlet {
namespace {

std::unexpected<Error> misunderstood(const std::string& where) {
  return fail(Errc::invalid,
              "'" + where + "' is not a valid row filter: only partition key columns with = or IN are supported");
}

// The column and its values, where the relation is one that a key can answer; null: it is not.
const cql::ColumnRelation* answerable(const cql::Relation& relation) {
  const auto* of_column = std::get_if<cql::ColumnRelation>(&relation.node);
  if (of_column == nullptr || of_column->target.element || of_column->target.field) return nullptr;
  const bool by_value = of_column->op == cql::RelationOperator::equal || of_column->op == cql::RelationOperator::in;
  return by_value ? of_column : nullptr;
}

}  // namespace

Result<KeyFilter> KeyFilter::make(const Table& table, const std::string& where,
                                  const std::vector<std::string>& key_names) {
  KeyFilter filter;
  if (where.empty()) return filter;
  TRY(const cql::ParsedStatement parsed, cql::parse_statement("SELECT * FROM t WHERE " + where));
  const auto* select = std::get_if<cql::Select>(&parsed.statement);
  if (select == nullptr || select->limit || !select->order_by.empty() || !select->having.empty() || select->fill)
    return misunderstood(where);
  for (const cql::Relation& each : select->where) {
    const cql::ColumnRelation* relation = answerable(each);
    if (relation == nullptr) return misunderstood(where);
    auto column = std::ranges::find(table.partition_key, relation->target.column, &Column::name);
    if (column == table.partition_key.end() && key_names.size() == table.partition_key.size())
      column =
          table.partition_key.begin() + (std::ranges::find(key_names, relation->target.column) - key_names.begin());
    if (column == table.partition_key.end()) return misunderstood(where);
    Test test{column->position, {}};
    for (const cql::Term& term : relation->operand.terms) {
      const auto* literal = std::get_if<cql::Literal>(&term.node);
      if (literal == nullptr) return misunderstood(where);
      TRY(Bytes value,
          cql::literal_value(*literal, cql::Receiver{table.keyspace, table.name, column->name, column->type}));
      test.values.push_back(std::move(value));
    }
    filter.tests_.push_back(std::move(test));
  }
  return filter;
}

bool KeyFilter::takes(const Table& table, BytesView partition_key) const {
  if (tests_.empty()) return true;
  const auto components = split_partition_key(table, partition_key);
  return std::ranges::all_of(tests_, [&](const Test& test) {
    return std::ranges::any_of(test.values, [&](const Bytes& value) {
      return compare_values(*table.partition_key[test.component].type, value, components[test.component]) == 0;
    });
  });
}

}  // namespace ringlet
