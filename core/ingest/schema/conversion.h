// From a point's value to the bytes of a column's type. Pure. A number is never rounded to an integer, and never wraps around.
#pragma once

#include "core/base/result.h"
#include "core/data/schema.h"
#include "core/ingest/point.h"

namespace ringlet::ingest {

TypeKind natural_type(const Value& value);  // of a column that is created for this value

// `is_strict`: double, bigint and varint columns each take only their own kind of number, as in InfluxDB. Errc::invalid.
Result<Bytes> convert(const Value& value, const Column& column, bool is_strict);

}  // namespace ringlet::ingest
