// Layout: how one table takes points, which follows from its series::Description. Pure.
//
// The standard layout is the one that writes create:
//   series text, time timestamp, nanos int, TAG text STATIC..., FIELD TYPE..., PRIMARY KEY (series, time, nanos)
// Any other table takes tags and fields in the columns of their names. Its key columns that a point does not name are derived where
// possible: see KeySource.
#pragma once

#include <span>
#include <vector>

#include "core/base/result.h"
#include "core/data/schema.h"
#include "core/series/description.h"

namespace ringlet::ingest {

enum class KeySource : uint8_t {
  name,    // only a tag or a field of the column's name
  series,  // a text column `series`: the tag set
  time,    // the description's time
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
  // series::Field::numbers of the field whose own column has or had this name. Empty unless it has siblings.
  std::span<const Column* const> numbers_of(std::string_view column) const;
  size_t key_index(const Column& column) const;  // REQUIRES: it is a key column

  // REQUIRES: ends_with_time. The parts of a position, as in reading_block.h.
  uint8_t tail_bytes() const { return ends_with_nanos ? 1 + sizeof(int32_t) : 0; }
  BytesView head_of(BytesView position) const {
    return {position.data(), position.size() - sizeof(int64_t) - tail_bytes()};
  }
  // REQUIRES: epoch_position, and as much room at `out`. The ordered form of an integer only inverts some of its bits.
  void store_time_position(int64_t ns, char* out) const {
    constexpr int64_t kPerMilli = 1'000'000;
    const char* const epoch = epoch_position.data();
    const int64_t rest = ns % kPerMilli;
    out[0] = epoch[0];
    store_big(out + 1, load_big<uint64_t>(epoch + 1) ^ static_cast<uint64_t>(ns / kPerMilli - (rest < 0 ? 1 : 0)));
    if (!ends_with_nanos) return;
    out[9] = epoch[9];
    store_big(out + 10, load_big<uint32_t>(epoch + 10) ^ static_cast<uint32_t>(rest < 0 ? rest + kPerMilli : rest));
  }

  TableRef table;
  std::vector<Key> keys;                    // the partition key, then the clustering columns
  std::vector<ColumnId> texts;              // the text columns outside the key, any of which may hold a tag
  std::vector<series::Field> split_fields;  // those with siblings, named as their own columns
  const Column* time = nullptr;  // a key column, or else a regular timestamp column `time`; null: times are not stored
  bool is_standard = false;
  bool has_day = false;
  bool merges_milliseconds = false;  // two points within one millisecond are one row
  bool has_named_clustering = false;
  bool ends_with_nanos = false;  // so series that share a key and a time can still get a row each
  bool ends_with_time = false;   // the key ends with a timestamp `time`, or with that and `nanos`
  Bytes epoch_position;          // of the time 0, if those are the only clustering columns; otherwise empty
};

TableRef standard_table(std::string keyspace, std::string name);  // with only the key columns, and without an ID

// Errc::invalid for a table that takes no points: one that is read-only, has counters or has compact storage.
Status check_takes_points(const Table& table);

}  // namespace ringlet::ingest
