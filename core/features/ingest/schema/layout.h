// Layout: how one table takes points. Pure.
//
// The standard layout is the one that writes create:
//   series text, time timestamp, nanos int, TAG text STATIC..., FIELD TYPE..., PRIMARY KEY (series, time, nanos)
// Any other table takes tags and fields in the columns of their names. Its key columns that a point does not name are derived where
// possible: see KeySource.
#pragma once

#include <vector>

#include "core/base/result.h"
#include "core/data/schema.h"

namespace ringlet::ingest {

enum class KeySource : uint8_t {
  name,    // only a tag or a field of the column's name
  series,  // a text column `series`: the tag set
  time,    // the first clustering column of the type timestamp, or else timeuuid
  nanos,   // an int clustering column `nanos`: the nanoseconds within the millisecond
  day,     // a partition key column of the type date: the day in UTC
};

struct Layout {
  struct Key {
    const Column* column;
    KeySource source;
  };

  explicit Layout(TableRef its_table);

  // The column for a tag or a field. In the standard layout, a name that a column of another kind has gets the suffix `::tag` or
  // `::field`, and so does a name that ends with one of these.
  std::string column_name(std::string_view name, bool is_tag) const;
  // Whether fractions for this integer column go into a double column with its sibling_name(). Once that exists it gets the whole
  // numbers too. So it is never older than the integer in the same row, and its aggregates cover all readings.
  bool may_have_sibling(const Column& column) const;
  const Column* sibling_of(const Column& column) const;  // null: it has none
  size_t key_index(const Column& column) const;          // REQUIRES: it is a key column

  TableRef table;
  std::vector<Key> keys;         // the partition key, then the clustering columns
  std::vector<ColumnId> texts;   // the text columns outside the key, any of which may hold a tag
  const Column* time = nullptr;  // a key column, or else a regular timestamp column `time`; null: times are not stored
  bool is_standard = false;
  bool has_day = false;
  bool merges_milliseconds = false;  // two points within one millisecond are one row
  bool has_named_clustering = false;
  bool ends_with_nanos = false;  // so series that share a key and a time can still get a row each
};

inline std::string sibling_name(const Column& column) { return column.name + "::float"; }  // frozen

TableRef standard_table(std::string keyspace, std::string name);  // with only the key columns, and without an ID

// Errc::invalid for a table that takes no points: one that is read-only, has counters or has compact storage.
Status check_takes_points(const Table& table);

}  // namespace ringlet::ingest
