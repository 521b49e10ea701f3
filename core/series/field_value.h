// A field's value as one number, whichever of its columns holds it. Pure.
//
// Always holds
//   - a boolean is 0 or 1, and a float is the double with the same shortest decimal form, so 0.1 stays 0.1
//   - NaN stands for no value
#pragma once

#include <span>

#include "core/series/scan.h"

namespace ringlet::series {

double number_of(const Type& type, BytesView bytes);  // REQUIRES: holds_numbers(type)
double widened_decimal(float real);

// One of Field::numbers, and its place among the fields of a scan.
struct ScannedColumn {
  const Column* column = nullptr;
  size_t field = 0;
};

// The first of these columns that has a value in that row of the piece.
double number_at(std::span<const ScannedColumn> columns, const Piece& piece, size_t row);

}  // namespace ringlet::series
