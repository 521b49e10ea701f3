// The part of Batch that stores the values of a field whose type has changed, and asks for its sibling columns.
//
// Always holds
//   - a value that the field's own column can hold is stored, whether or not a sibling can be added
#include <algorithm>

#include "core/base/error_payload.h"
#include "core/data/json.h"
#include "core/features/ingest/advice.h"
#include "core/features/ingest/batch.h"
#include "core/features/ingest/schema/conversion.h"
#include "core/query/authorization.h"

namespace ringlet::ingest {
namespace {

bool is_json_string(const Value& value) {
  return value.kind == Value::Kind::json && value.json->kind == JsonValue::Kind::string;
}

// REQUIRES: `own` cannot hold the value, or is null because it was dropped.
Error conflict_of(const Field& field, const Column* own) {
  if (own != nullptr) return convert(field.value, *own).error();
  return with_advice(Errc::invalid,
                     "field type conflict: the dropped column " + excerpt(field.name) +
                         " had another type, so it cannot be added again for " + excerpt(field.value.text),
                     kTypeAdvice + excerpt(field.name));
}

}  // namespace

bool Batch::is_number_in_text(const Column& column, const Destination& to, const Field& field) {
  return is_text(column.type->kind) && column.kind == ColumnKind::regular &&
         reading_type(field.value, to.charts_states).has_value();
}

Status Batch::take_with_siblings(TableUse& use, const Destination& to, const Field& field, const TableUse::Name& name) {
  const Value& value = field.value;
  if (is_missing_value(value, name.column != nullptr ? *name.column->type : *native_type(TypeKind::double_))) return {};
  const std::optional<TypeKind> type = reading_type(value, to.charts_states);
  placement_.place(value, type, name.column, name.numbers);
  if (placement_.cells.empty()) {
    // Without a permission, the error remains a type conflict. Telegraf would repeat its batch for ever after a 403.
    Error conflict = conflict_of(field, name.column);
    if (!type || (name.column != nullptr && is_json_string(value))) return fail(std::move(conflict));
    const Status planned = plan_sibling(use, to, field, *type, missing_);
    if (planned) return {};
    conflict.detail += planned.error().detail;
    return fail(std::move(conflict));
  }
  if (type && !placement_.has_number && !is_identifier(field.name) && !plan_sibling(use, to, field, *type, wanted_) &&
      !is_json_string(value))
    note(Notice::numbers_as_text, use, name.column);
  return keep_placement();
}

// The error's text continues that of a type conflict.
Status Batch::plan_sibling(TableUse& use, const Destination& to, const Field& field, TypeKind type,
                           std::vector<NeededColumn>& planned) {
  if (to.unknown != UnknownNames::add)
    return fail(Errc::invalid, ", or let the rule add a column for them with `--unknown-members add`");
  const Table& table = *use.layout.table;
  std::string name = use.layout.column_name(field.name, false);
  if (!can_add_column(table, name, type)) name = series::sibling_name(name, *native_type(type));
  if (!can_add_column(table, name, type)) return fail(Errc::invalid, "");
  if (!use.alterable) {
    const auto refused = context_.refusals->find(table.keyspace + "." + table.name);
    use.alterable = refused != context_.refusals->end()
                        ? Status(fail(refused->second))
                        : need(schema(), *context_.who, Permission::alter, table_resource(table.keyspace, table.name));
  }
  if (const Status& allowed = *use.alterable; !allowed)
    return fail(Errc::invalid, ", or add the " + to_cql(*native_type(type)) + " column " + excerpt(name) +
                                   ", which this write could not: " + allowed.error().detail);
  planned.push_back({std::move(name), type});
  return {};
}

Status Batch::keep_placement() {
  if (context_.guardrails != nullptr)
    for (const auto& [column, bytes] : placement_.cells) TRY_STATUS(check_value_size(*column, bytes.size()));
  // A value is recognized by its offset in bytes_. The padding keeps an empty text from sharing that with a neighbour.
  const size_t padding = placement_.replaced.empty() ? 0 : 1;
  make_room(padding);
  for (const auto& [column, bytes] : placement_.cells) regulars_.push_back({column->id, keep(bytes)});
  make_room(padding);
  for (const ColumnId column : placement_.replaced) replacements_.push_back({column, regulars_.back().value});
  other_bytes_ += 2 * placement_.replaced.size() * (sizeof(Cell) + sizeof(ReplacedCell));
  return {};
}

std::span<const Batch::Cell> Batch::replaced_by(const Cell& cell) const {
  return std::ranges::equal_range(replacements_, cell.value.at, {}, [](const Cell& one) { return one.value.at; });
}

}  // namespace ringlet::ingest
