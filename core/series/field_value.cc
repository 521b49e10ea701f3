// Decimals and integers of any length go through their text.
#include "core/series/field_value.h"

#include <array>
#include <charconv>
#include <cmath>

#include "core/data/text_value.h"

namespace ringlet::series {

double widened_decimal(float real) {
  std::array<char, 32> text{};
  double widened = real;
  std::from_chars(text.begin(), std::to_chars(text.begin(), text.end(), real).ptr, widened);
  return widened;
}

double number_of(const Type& type, BytesView bytes) {
  double number = NAN;
  if (bytes.empty()) return number;
  if (type.kind == TypeKind::boolean) return bytes[0] != 0 ? 1 : 0;
  if (type.kind == TypeKind::double_) return std::bit_cast<double>(ByteReader(bytes).big<uint64_t>());
  if (type.kind == TypeKind::bigint) return static_cast<double>(ByteReader(bytes).big<int64_t>());
  const std::string text = show_text(type.kind, bytes);
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

double number_at(std::span<const ScannedColumn> columns, const Piece& piece, size_t row) {
  for (const auto& [column, field] : columns) {
    if (!piece.columns[field].has(row)) continue;
    const Word word = piece.columns[field].values[row];
    const Kind kind = kind_of(*column->type);
    if (kind == Kind::bytes) return number_of(*column->type, piece.bytes[word]);
    return column->type->kind == TypeKind::float_ ? widened_decimal(static_cast<float>(real_of(kind, word)))
                                                  : real_of(kind, word);
  }
  return NAN;
}

}  // namespace ringlet::series
