// A double sibling also gets the values that another column holds, because deleting its older value would cost a read.
#include "core/features/ingest/schema/placement.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "core/features/ingest/schema/conversion.h"
#include "core/series/description.h"
#include "core/series/field_value.h"

namespace ringlet::ingest {
namespace {

Bytes bytes_of_bits(uint64_t bits) {
  Bytes bytes;
  ByteWriter(bytes).big(bits);
  return bytes;
}

std::optional<Bytes> fitted(const Value& value, const Column& column) {
  if (value.kind == Value::Kind::real && column.type->kind == TypeKind::double_) return bytes_of_bits(value.bits);
  if (!takes(column.type->kind, value)) return std::nullopt;
  Result<Bytes> bytes = convert(value, column);
  return bytes ? std::optional(*std::move(bytes)) : std::nullopt;
}

}  // namespace

void Placement::place(const Value& value, std::optional<TypeKind> type, const Column* own,
                      std::span<const Column* const> numbers) {
  cells.clear();
  replaced.clear();
  const auto fill = [&](const Column* column) {
    std::optional<Bytes> bytes = fitted(value, *column);
    if (!bytes) return false;
    cells.emplace_back(column, *std::move(bytes));
    return true;
  };
  const bool fits_own = own != nullptr && fill(own);
  has_number = fits_own && series::holds_numbers(*own->type);
  if (!fits_own || type || state_of(value).has_value())
    for (const Column* column : numbers) has_number = has_number || (column != own && fill(column));

  const Column* const first = numbers.empty() ? own : numbers.front();
  if (has_number && first != own && first != cells.back().first && first->type->kind == TypeKind::double_ &&
      !fill(first)) {
    const double rounded = series::number_of(*cells.back().first->type, cells.back().second);
    if (std::isfinite(rounded)) cells.emplace_back(first, bytes_of_bits(std::bit_cast<uint64_t>(rounded)));
  }

  bool would_hide = true;
  for (const Column* column : numbers) {
    would_hide = would_hide && !(has_number && column == cells.back().first);
    const bool is_outdated_number = column == own && !fits_own && own->type->kind != TypeKind::boolean;
    if (would_hide || is_outdated_number) replaced.push_back(column->id);
  }
}

bool may_have_siblings(const Column& column) {
  return column.kind == ColumnKind::regular && (is_text(column.type->kind) || series::holds_numbers(*column.type));
}

bool can_add_column(const Table& table, std::string_view name, TypeKind type) {
  const auto forbids = [&](const DroppedColumn& dropped) {
    const TypeKind former = dropped.type->kind;
    const bool is_compatible = former == type || (former == TypeKind::ascii && type == TypeKind::text) ||
                               (former == TypeKind::timestamp && type == TypeKind::bigint);
    return dropped.name == name && (dropped.kind != ColumnKind::regular || !is_compatible);
  };
  return table.find(name) == nullptr && std::ranges::none_of(table.dropped, forbids);
}

}  // namespace ringlet::ingest
