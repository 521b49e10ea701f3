// The header of one of Cassandra's sstables: which types its keys and columns have, and what its Data.db counts times from. It lies in
// Statistics.db, and nothing can be read without it. Names of key columns are in none of the files.
//
// Statistics.db   i32 n | n x (i32 kind, i32 offset) | n components; from version na on each of the three parts is followed by a u32
//                 CRC, the table's going on from that of n. Kind 0 begins with the i16-sized class of the partitioner. Kind 3 is the header:
//   header        vint (timestamp - 1442880000000000) | vint (deletion time - 1442880000) | vint ttl | vint-sized key type
//                 | vint n | n x sized clustering type | columns, static | columns, regular
//   columns       vint n | n x (sized name | sized type), simple ones first, by name
#pragma once

#include <string>
#include <vector>

#include "core/data/schema.h"
#include "core/formats/cassandra/file_name.h"

namespace ringlet::cassandra {

inline constexpr int64_t kTimestampEpoch = 1442880000000000, kSecondsEpoch = 1442880000;
inline constexpr int32_t kValidationKind = 0, kHeaderKind = 3;

// What Data.db stores times as differences from.
struct Bases {
  int64_t timestamp = kTimestampEpoch, local = kSecondsEpoch, ttl = 0;
};

struct HeaderColumn {
  std::string name;
  TypeRef type;
};
struct HeaderClustering {
  TypeRef type;
  bool descending = false;
};

struct Header {
  Bases bases;
  std::vector<TypeRef> partition_key;
  std::vector<HeaderClustering> clustering;
  std::vector<HeaderColumn> statics, regulars;
};

// `file`: all of Statistics.db. The error names `path`. Errc::invalid: the file is of another partitioner than Murmur3.
Result<Header> decode_header(BytesView file, Era era, const std::string& path);
void encode_header(const Table& table, const Bases& bases, ByteWriter& out);  // the component alone

// A table with COMPACT STORAGE that has only key columns stores each row as one cell of this column, which has no value.
bool is_row_placeholder(const HeaderColumn& column, const Table& table);

// The table's columns of one kind in the order of Cassandra's files.
std::vector<const Column*> in_file_order(const std::vector<Column>& columns);

// One table for sstables that were written while it changed: every column that any of them has. What the files do not tell comes from
// `like`: keyspace, name, is_compact and the names of its key's columns (their types are not looked at). Column ids rise in the order of the files.
Result<TableRef> table_of(const std::vector<const Header*>& headers, const Table& like);

}  // namespace ringlet::cassandra
