// Checks a value against the column that it would get, and the writer's right to add that.
#include "core/features/ingest/column_planner.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/schema/conversion.h"
#include "core/features/ingest/schema/placement.h"
#include "core/query/authorization.h"

namespace ringlet::ingest {

Status ColumnPlanner::plan_missing(const TableUse& use, NeededColumn needed, const Value& value) {
  TRY_STATUS(check_planned(use, needed, value));
  missing.push_back(std::move(needed));
  return {};
}

// Checks a value against a column that does not exist yet, so that a point which will be rejected adds none. An earlier request for the
// column decides its type.
Status ColumnPlanner::check_planned(const TableUse& use, const NeededColumn& needed, const Value& value) const {
  TypeKind type = needed.type;
  for (const std::vector<NeededColumn>* earlier : {&missing, &use.needs.columns}) {
    const auto found = std::ranges::find(*earlier, needed.name, &NeededColumn::name);
    if (found != earlier->end() && found->is_static == needed.is_static) type = found->type;
  }
  const Column column{.name = needed.name, .type = native_type(type), .kind = ColumnKind::regular};
  if (!needed.is_static && needed.type != TypeKind::text && reading_type(value, false))
    return {};  // it fits, or gets a sibling
  if (is_missing_value(value, *column.type)) return {};
  TRY(const Bytes bytes, convert(value, column));
  return context_.guardrails == nullptr ? Status{} : context_.check_value_size(column, bytes.size());
}

Status ColumnPlanner::plan_sibling(TableUse& use, const Destination& to, const Field& field, TypeKind type,
                                   std::vector<NeededColumn>& planned) const {
  if (to.unknown != UnknownNames::add)
    return fail(Errc::invalid, ", or let the rule add a column for them with `--unknown-members add`");
  const Table& table = *use.layout.table;
  std::string name = use.layout.column_name(field.name, false);
  if (!can_add_column(table, name, type)) name = series::sibling_name(name, *native_type(type));
  if (!can_add_column(table, name, type)) return fail(Errc::invalid, "");
  if (!use.alterable) {
    const auto refused = context_.refusals->find(table.keyspace + "." + table.name);
    use.alterable = refused != context_.refusals->end() ? Status(fail(refused->second))
                                                        : need(*context_.schema, *context_.who, Permission::alter,
                                                               table_resource(table.keyspace, table.name));
  }
  if (const Status& allowed = *use.alterable; !allowed)
    return fail(Errc::invalid, ", or add the " + to_cql(*native_type(type)) + " column " + excerpt(name) +
                                   ", which this write could not: " + allowed.error().detail);
  planned.push_back({std::move(name), type});
  return {};
}

Status ColumnPlanner::record_needs(TableUse& use) {
  const std::string name = use.layout.table->keyspace + "." + use.layout.table->name;
  if (const auto refused = context_.refusals->find(name); refused != context_.refusals->end()) {
    const std::string what = use.needs.is_missing ? "cannot create the table "
                                                  : "cannot add the column " + excerpt(missing.front().name) + " to ";
    return fail(refused->second.code, what + name + ": " + refused->second.detail, refused->second.payload);
  }
  const size_t before = use.needs.columns.size();
  TRY_STATUS(use.needs.add(missing));
  for (size_t i = before; i < use.needs.columns.size(); ++i)
    store_.other_bytes += kNameBytes + use.needs.columns[i].name.size();
  store_.other_bytes += kCopies * sizeof(Row);
  return {};
}

}  // namespace ringlet::ingest
