// The bytes of Data.db, big-endian, offsets and lengths as in core/base/bytes.h:
//
//   partition    i16-sized key | deletion | [static row] | (row | marker)* | u8 1
//   deletion     up to nb: i32 local, i64 timestamp (none: 2^31 - 1, -2^63); from oa on: u8 0x80 for none, else i64 timestamp, u32 local
//   static row   there exactly when the header lists a static column, even if it is empty
//   row          u8 flags | [u8 extended] | clustering, not of a static row | vint size | vint previous | [timestamp] | [ttl, local]
//                | [times] | [columns] | cells
//   marker       u8 2 | u8 kind | u16 count | clustering of that many | vint size | vint previous | times | [times]
//   times        of a deletion: timestamp, local
//   clustering   for each 32 values a vint with two bits a value (bit 2i: empty, bit 2i + 1: null), then the others
//   columns      a vint with a bit for each one missing; of 64 and more: vint missing, then the lesser half's numbers
//   column       simple: a cell; collection or user type: [times, with flag 40], vint n, n cells
//   cell         u8 flags | [timestamp] | [local] | [ttl] | [sized path] | [value]
//   value        as it is where its type has one width, else sized; in collections always sized
// timestamp, local and ttl are vints, differences from the header's bases. `size` counts what follows it, `previous` included.
//
// `previous` is the way back to the item before: from a row or marker to the last one, or to the partition's beginning.
#pragma once

#include <cstdint>

#include "core/base/bytes.h"
#include "core/data/row.h"
#include "core/formats/cassandra/header.h"

namespace ringlet::cassandra {

namespace row_flag {
inline constexpr uint8_t end_of_partition = 0x01, marker = 0x02, timestamp = 0x04, ttl = 0x08, deletion = 0x10,
                         all_columns = 0x20, complex_deletion = 0x40, extended = 0x80;
}
namespace extended_flag {
inline constexpr uint8_t static_row = 0x01;  // any other: of a materialized view
}
namespace cell_flag {
inline constexpr uint8_t tombstone = 0x01, expiring = 0x02, empty = 0x04, row_timestamp = 0x08, row_ttl = 0x10;
}

enum class BoundKind : uint8_t {
  end_before = 0,       // exclusive end
  start_before = 1,     // inclusive start
  boundary_before = 2,  // one range ends exclusively, the next one starts inclusively
  row = 4,              // only in Index.db: a row's whole clustering
  boundary_after = 5,   // inclusive end, exclusive start
  end_after = 6,        // inclusive end
  start_after = 7,      // exclusive start
};

inline constexpr int64_t kLastSecond = INT32_MAX - 1;  // that versions up to nb know: 2038-01-19
inline constexpr size_t kSubsetBitsMax = 64;           // columns, from which on they are numbered

// Of a cell in a collection or user type: a list's time uuid, a set's element, a map's key, the u16 number of a field.
Bytes path_bytes(const Type& column, const CellView& cell);

}  // namespace ringlet::cassandra
