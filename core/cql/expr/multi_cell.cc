// Makes the paths of elements, and makes one value of the cells that a row has.
#include "core/cql/expr/multi_cell.h"

#include <algorithm>
#include <ranges>

#include "core/base/must.h"
#include "core/cql/expr/cells_within.h"
#include "core/data/value.h"

namespace ringlet::cql {
namespace {

Bytes number_bytes(size_t field) {
  Bytes bytes;
  ByteWriter(bytes).big<uint16_t>(static_cast<uint16_t>(field));
  return bytes;
}

Bytes assemble_fields(const Type& type, const CellRun& cells) {
  std::vector<std::optional<BytesView>> fields(type.parameters.size());
  cells.each([&fields](const CellView& cell) {
    if (const size_t field = path_field(cell); field < fields.size()) fields[field] = cell.value;
  });
  return join_elements(type, fields);
}

}  // namespace

CellPath element_path(const Type& collection, BytesView element_or_key) {
  const Type& type = *collection.parameters[0];
  CellPath path;
  append_ordered(type, element_or_key, false, path.path);
  if (!round_trips(type, element_or_key)) path.as_written = element_or_key;
  return path;
}

CellPath list_path(const Uuid& time_uuid) {
  CellPath path;
  append_ordered(*native_type(TypeKind::timeuuid), time_uuid.bytes(), false, path.path);
  return path;
}

CellPath field_path(size_t field) {
  CellPath path;
  append_ordered(*native_type(TypeKind::smallint), number_bytes(field), false, path.path);
  return path;
}

Bytes path_key(const Type& collection, const CellView& cell) {
  if (!cell.path_as_written.empty()) return Bytes(cell.path_as_written);
  ByteReader in(cell.path);
  return read_ordered(*collection.parameters[0], false, in).value_or(Bytes{});
}

size_t path_field(const CellView& cell) {
  ByteReader in(cell.path);
  const Bytes number = read_ordered(*native_type(TypeKind::smallint), false, in).value_or(Bytes{});
  return number.size() == 2 ? load_big<uint16_t>(number.data()) : SIZE_MAX;
}

Bytes assemble(const Type& type, const CellRun& cells) {
  MUST(type.is_multi_cell() && !cells.empty());
  return type.kind == TypeKind::user ? assemble_fields(type, cells) : assemble_cells(type, cells, 0, cells.size());
}

Bytes assemble_cells(const Type& collection, const CellRun& cells, size_t first, size_t end) {
  Bytes whole;  // as join_elements() has it, without a place for each element meanwhile
  ByteWriter out(whole);
  const auto append = [&out](BytesView part) {
    out.big(static_cast<int32_t>(part.size()));
    out.bytes(part);
  };
  out.big(static_cast<int32_t>(end - first));
  for (auto cell = cells.from(first); first < end; ++first, ++cell) {
    if (collection.kind != TypeKind::list) append(path_key(collection, *cell));
    if (collection.kind != TypeKind::set) append(cell->value);
  }
  return whole;
}

std::pair<size_t, size_t> elements_within(const Type& collection, Parts parts, std::optional<BytesView> from,
                                          std::optional<BytesView> to) {
  const size_t step = collection.kind == TypeKind::map ? 2 : 1;
  const auto order = [&](size_t i, BytesView bound) {
    return compare_values(*collection.parameters[0], *parts[i * step], bound);
  };
  const auto all = std::views::iota(size_t{0}, parts.size() / step);
  const size_t first = !from ? 0 : *std::ranges::partition_point(all, [&](size_t i) { return order(i, *from) < 0; });
  const auto rest = std::views::iota(first, all.size());
  return {first, !to ? all.size() : *std::ranges::partition_point(rest, [&](size_t i) { return order(i, *to) <= 0; })};
}

std::optional<size_t> element_at(const Type& collection, Parts parts, BytesView key) {
  const auto [first, end] = elements_within(collection, parts, key, key);
  return first == end ? std::nullopt : std::optional(first);
}

bool contains_value(const Type& collection, Parts parts, BytesView value) {
  if (collection.kind == TypeKind::set) return element_at(collection, parts, value).has_value();
  const size_t step = collection.kind == TypeKind::map ? 2 : 1;
  const Type& type = *collection.parameters[step - 1];
  for (size_t i = step - 1; i < parts.size(); i += step)
    if (parts[i] && compare_values(type, *parts[i], value) == 0) return true;
  return false;
}

}  // namespace ringlet::cql
