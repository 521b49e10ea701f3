// RowChange: the unit that an uplink counts, sends and compares between replicas. It is a row, a static row, or the deletion of a range or
// of a partition. A write gives the same changes whether it is read from its mutation or from an sstable, unless later writes to the same
// row were merged into it. Pure.
#pragma once

#include <optional>
#include <vector>

#include "core/data/mutation.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

struct RowChange {
  enum class Kind : uint8_t { partition_deletion, static_row, range_deletion, row };
  Kind kind = Kind::row;
  Token token;
  BytesView partition_key;
  BytesView position = {}, end = {};  // a row has only a position
  BytesView row = {};                 // encoded; empty for deletions of ranges and partitions
  Deletion deletion = {};             // of the range or partition
};

struct RowTimes {
  Timestamp oldest{INT64_MAX}, newest{INT64_MIN};
  bool has_values = false;      // otherwise it only deletes
  Seconds expires = kNoExpiry;  // when the last of its values expires
  Seconds deleted = kNoExpiry;  // when the first of its tombstones was made, or the first of its values expires
};
RowTimes times_of(const RowChange& change);
// The value of the table's time column in milliseconds. INT64_MAX: it is no row, or its key has no time.
int64_t reading_time_of(const RowChange& change, const Table& table, const Column& time);

// Identifies the change's whole content, timestamps included. Nodes compare it, so it is part of the peer protocol. `copy` is 0 for a
// write, and the number of the `uplink copy` that found the row otherwise.
uint64_t hash_of(const RowChange& change, const TableId& table, uint64_t copy);

// The changes of one mutation's body, which must outlive this object.
class MutationChanges {
 public:
  explicit MutationChanges(BytesView body);
  BytesView partition_key() const { return reader_.partition_key; }
  Token token() const { return token_; }
  std::optional<RowChange> next();  // its views hold until the next call

 private:
  MutationReader reader_;
  Token token_;
  RangeWrite range_;
  bool has_ranges_ = true;
};

// The changes of a stream of fragments.
class FragmentChanges {
 public:
  Result<std::optional<RowChange>> add(const Fragment& fragment);  // the views hold until the next call
  BytesView partition_key() const { return partition_key_; }

 private:
  Token token_;
  Bytes partition_key_, range_start_, last_marker_;
};

}  // namespace ringlet
