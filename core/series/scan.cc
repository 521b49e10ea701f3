// How CQL's types appear in a scan.
#include "core/series/scan.h"

namespace ringlet::series {

Kind kind_of(const Type& type) {
  switch (type.kind) {
    case TypeKind::bigint:
    case TypeKind::int_:
    case TypeKind::smallint:
    case TypeKind::tinyint:
    case TypeKind::counter:
    case TypeKind::timestamp:
      return Kind::integer;
    case TypeKind::double_:
    case TypeKind::float_:
      return Kind::real;
    default:
      return Kind::bytes;
  }
}

}  // namespace ringlet::series
