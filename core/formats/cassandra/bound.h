// Bounds of ranges: as values of the first clustering columns, which is how Cassandra writes them, and as positions (core/data/keys.h).
#pragma once

#include <vector>

#include "core/data/schema.h"

namespace ringlet::cassandra {

struct Bound {
  std::vector<Bytes> values;  // of as many clustering columns as it names
  bool after = false;         // it lies behind everything that begins with them, else before
};

Result<Bound> bound_at(const Table& table, BytesView position);  // Errc::corrupt
Bytes position_of(const Table& table, const Bound& bound);

}  // namespace ringlet::cassandra
