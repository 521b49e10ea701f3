// BatchRows: what a batch holds, as linked rows of converted values, grouped by partition. Pure.
//
// Batch adds the rows, BatchRepeats and BatchCollisions remove or move some, and the encoders read the rest.
//
// Always holds
//   - rows, cells and bytes are named by their index, which stays valid until clear()
//   - `points` counts the rows that are linked into a partition, or were taken from it by an encoder
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "core/base/checksum.h"
#include "core/features/ingest/point.h"
#include "core/features/ingest/recent_notices.h"
#include "core/features/ingest/schema/layout.h"
#include "core/features/ingest/schema/schema_needs.h"
#include "core/features/ingest/series_cache.h"

namespace ringlet::ingest {

struct Rejection {
  uint32_t source;  // a line's number, or a message's index
  Error error;
  const Table* table = nullptr;  // valid until the batch begins again; null: it is not known
};

// A table that points of the batch name.
struct TableUse {
  struct Name {
    std::string name;
    const Column* column = nullptr;
    std::span<const Column* const> numbers = {};  // see Layout::numbers_of()
    bool is_outranked = false;                    // readers prefer a sibling to `column`
  };
  explicit TableUse(Layout its_layout) : layout(std::move(its_layout)) {}

  Layout layout;
  uint32_t points = 0;
  std::string keyspace, measurement;  // as the points name it
  uint32_t index = 0;                 // of BatchRows::tables
  Status usable;
  std::optional<Status> alterable;  // known once a sibling was needed
  TableNeeds needs;
  // By their place in the last point, because the next one is usually alike.
  std::vector<Name> tag_names, field_names;
};

// The types and constants of BatchRows. The classes that work on it inherit their names.
struct BatchParts {
  static constexpr uint32_t kNone = HashIndex::kNone;
  static constexpr size_t kCopies =
      3;  // of a row: here with a vector's spare capacity, in its block, and in the log's buffer
  static constexpr size_t kNameBytes = 64, kRejectionBytes = 256;

  struct Slice {  // of bytes
    uint32_t at = kNone, size = 0;
  };
  struct Cell {
    ColumnId column;
    Slice value;
  };
  struct Cells {  // of cells
    uint32_t first = 0, count = 0;
  };
  struct Row {
    Slice position, as_written;
    Cells cells;
    uint32_t source = 0, next = kNone;
    int64_t time_ns = 0;
  };
  struct RowList {
    uint32_t first = kNone, last = kNone;
  };
  struct Partition {
    uint64_t hash;  // its token
    TableUse* table;
    Slice key;
    Slice tags = {};  // of a plain series, as a block has them. The head of its positions comes just before
    RowList rows = {}, statics = {};
    uint32_t tagged_by = kNone;  // the series whose tags it got last
    bool is_sorted = true, fits_block = true;
  };
};

class BatchRows : public BatchParts {
 public:
  void clear();

  BytesView view(Slice slice) const { return {bytes.data() + slice.at, slice.size}; }
  Slice make_room(size_t size);
  Slice keep(BytesView value);
  Slice keep_unconverted(const Value& value, TypeKind type, bool is_tag);  // nothing if it needs a conversion
  Cells keep(std::vector<Cell>& taken);                                    // which is then empty

  uint32_t find_partition(TableUse& use, Token token, Slice key);  // or adds it
  void link(RowList& list, const Row& row);
  void link_point(TableUse& use, Partition& partition, const Row& row);
  void remove_row(Partition& partition, uint32_t row);
  void reject_row(Partition& partition, uint32_t row, Error error);
  void reject(uint32_t source, Error error, const Table* table);
  void note(Notice notice, const TableUse& use, const Column* column = nullptr);

  std::span<const Cell> replaced_by(const Cell& cell) const;
  void append_statics(std::span<const Cell> statics, Bytes& out);  // for a block, with the last value of each column
  BytesView statics_of(const Partition& partition);                // likewise. It is valid until the next call

  template <class Visit>
  void visit_partitions(Visit visit) const {
    for (const Partition& one : partitions) visit(one.table->layout.table->id, Token{static_cast<int64_t>(one.hash)});
  }

  // With the table and a hash of each series that has points, at least once. Call it before the points are taken.
  template <class Visit>
  void visit_series(const Visit& visit) const {
    for (const Partition& one : partitions) {
      const Layout& layout = one.table->layout;
      for (uint32_t row = one.rows.first; row != kNone; row = layout.has_named_clustering ? rows[row].next : kNone) {
        const BytesView position = view(rows[row].position);
        const BytesView head = layout.ends_with_time ? layout.head_of(position) : position;
        visit(*layout.table, layout.has_named_clustering ? hash64(head, one.hash) : one.hash);
      }
    }
  }

  // For each partition of the table with points before that time: its key, and the oldest and the newest of those times, which are
  // at most `apart_ms` apart. Call it before the points are taken.
  template <class Visit>
  void visit_times_before(const TableUse& use, int64_t before_ms, int64_t apart_ms, const Visit& visit) const {
    for (const Partition& one : partitions) {
      if (one.table != &use) continue;
      int64_t newest = INT64_MIN;
      for (uint32_t row = one.rows.first; row != kNone; row = rows[row].next)
        if (const int64_t time = rows[row].time_ns / 1'000'000; time < before_ms) newest = std::max(newest, time);
      if (newest == INT64_MIN) continue;
      int64_t oldest = newest;
      for (uint32_t row = one.rows.first; row != kNone; row = rows[row].next)
        if (const int64_t time = rows[row].time_ns / 1'000'000; time >= newest - apart_ms)
          oldest = std::min(oldest, time);
      visit(view(one.key), oldest, newest);
    }
  }

  std::deque<TableUse> tables;
  std::vector<Partition> partitions;
  std::vector<Row> rows;
  std::vector<Cell> cells;
  Bytes bytes;
  uint32_t kept_bytes = 0;  // the rest of `bytes` is free
  size_t other_bytes = 0;   // of memory that the batch and its writes take besides these members
  uint32_t points = 0;
  // Values, each with another column of its field that must lose an older value, in the order of `bytes`.
  std::vector<Cell> replacements;
  std::vector<Rejection> rejections;
  std::vector<TableNotice> notices;

 private:
  Slice keep_short_decimal(const Value& value);

  HashIndex partition_index_;
  std::vector<std::pair<uint64_t, Slice>> sorted_cells_;
  std::vector<Cell> statics_;
  Bytes encoded_statics_;
};

// The steps that every point takes.

[[gnu::always_inline]] inline BatchRows::Slice BatchRows::make_room(size_t size) {
  const Slice slice{kept_bytes, static_cast<uint32_t>(size)};
  kept_bytes += slice.size;
  if (kept_bytes > bytes.size()) [[unlikely]]
    resize_for_overwrite(bytes, size_t{2} * kept_bytes);
  return slice;
}

[[gnu::always_inline]] inline BatchRows::Slice BatchRows::keep_unconverted(const Value& value, TypeKind type,
                                                                           bool is_tag) {
  if ((value.kind == Value::Kind::real && type == TypeKind::double_) ||
      (value.kind == Value::Kind::integer && type == TypeKind::bigint)) {
    const Slice kept = make_room(sizeof value.bits);
    store_big(bytes.data() + kept.at, value.bits);
    return kept;
  }
  if (type == TypeKind::double_) return keep_short_decimal(value);
  return type == TypeKind::text && (is_tag || value.kind == Value::Kind::string) ? keep(value.text) : Slice{};
}

[[gnu::always_inline]] inline void BatchRows::link(RowList& list, const Row& row) {
  const auto index = static_cast<uint32_t>(rows.size());
  rows.emplace_back() = row;  // push_back() would copy it through the stack
  (list.last == kNone ? list.first : rows[list.last].next) = index;
  list.last = index;
}

[[gnu::always_inline]] inline void BatchRows::link_point(TableUse& use, Partition& partition, const Row& row) {
  if (partition.rows.last != kNone) {
    const BytesView last = view(rows[partition.rows.last].position), position = view(row.position);
    const bool has_later_time =
        !use.layout.epoch_position.empty() && load_big<uint64_t>(&last[1]) < load_big<uint64_t>(&position[1]);
    if (!has_later_time && last >= position) partition.is_sorted = false;
  }
  link(partition.rows, row);
  if (use.layout.table->options.cdc) other_bytes += partition.key.size;  // each row of a change log repeats the key
  ++use.points;
  ++points;
}

}  // namespace ringlet::ingest
