// The one thing about a cell that readers and writers of other formats both need: its path in the bytes that Cassandra has for it.
#include "core/formats/cassandra/items.h"

#include "core/cql/expr/multi_cell.h"
#include "core/data/value.h"

namespace ringlet::cassandra {

Bytes path_bytes(const Type& column, const CellView& cell) {
  if (column.kind == TypeKind::set || column.kind == TypeKind::map) return cql::path_key(column, cell);
  const TypeKind kind = column.kind == TypeKind::list ? TypeKind::timeuuid : TypeKind::smallint;
  ByteReader in(cell.path);
  return read_ordered(*native_type(kind), false, in).value_or(Bytes{});
}

}  // namespace ringlet::cassandra
