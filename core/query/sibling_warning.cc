// A new value is hidden by the columns that precede it in its field, and a deletion by all the others.
#include "core/query/sibling_warning.h"

#include <algorithm>

#include "core/data/identifier.h"
#include "core/series/description.h"

namespace ringlet {
namespace {

bool may_have_siblings(const Table& table) {
  return std::ranges::any_of(table.regulars, [](const Column& column) { return column.name.contains("::"); });
}

std::string warning_about_siblings(const Table& table, const std::vector<std::string>& named, bool deletes) {
  const series::Description description = series::describe(table);
  for (const std::string& name : named) {
    const Column* column = table.find(name);
    const series::Field* field = column != nullptr ? description.field_of(*column) : nullptr;
    if (field == nullptr) continue;
    for (const Column* other : field->numbers) {
      if (other == column && !deletes) break;
      if (std::ranges::count(named, other->name) == 0)
        return "Charts, roll-ups, alerts and InfluxQL still read the value in " + quote_if_needed(other->name) +
               ", if the row has one, because that column holds the same field as " + quote_if_needed(name) +
               (deletes ? ": delete both" : ": set both");
    }
  }
  return {};
}

}  // namespace

std::string sibling_warning(const Table& table, const cql::Update& statement) {
  if (!may_have_siblings(table)) return {};
  std::vector<std::string> named(statement.assignments.size());
  std::ranges::transform(statement.assignments, named.begin(),
                         [](const cql::Assignment& one) { return one.target.column; });
  return warning_about_siblings(table, named, false);
}

std::string sibling_warning(const Table& table, const cql::Delete& statement) {
  if (!may_have_siblings(table)) return {};
  std::vector<std::string> named(statement.targets.size());
  std::ranges::transform(statement.targets, named.begin(), &cql::ColumnTarget::column);
  return warning_about_siblings(table, named, true);
}

}  // namespace ringlet
