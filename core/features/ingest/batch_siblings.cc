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
    const Status planned = columns_.plan_sibling(use, to, field, *type, columns_.missing);
    if (planned) return {};
    conflict.detail += planned.error().detail;
    return fail(std::move(conflict));
  }
  if (type && !placement_.has_number && !is_identifier(field.name) &&
      !columns_.plan_sibling(use, to, field, *type, columns_.wanted) && !is_json_string(value))
    store_.note(Notice::numbers_as_text, use, name.column);
  return keep_placement();
}

Status Batch::keep_placement() {
  if (context_.guardrails != nullptr)
    for (const auto& [column, bytes] : placement_.cells) TRY_STATUS(context_.check_value_size(*column, bytes.size()));
  // A value is recognized by its offset in the batch's bytes. The padding keeps an empty text from sharing that with a neighbour.
  const size_t padding = placement_.replaced.empty() ? 0 : 1;
  store_.make_room(padding);
  for (const auto& [column, bytes] : placement_.cells) regulars_.push_back({column->id, store_.keep(bytes)});
  store_.make_room(padding);
  for (const ColumnId column : placement_.replaced) store_.replacements.push_back({column, regulars_.back().value});
  store_.other_bytes += 2 * placement_.replaced.size() * (sizeof(Cell) + sizeof(ReplacedCell));
  return {};
}

}  // namespace ringlet::ingest
