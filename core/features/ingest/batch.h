// Batch: points in, reading blocks and mutations out, without CQL text in between. Pure.
//
// It converts points to rows (batch_rows.h), and owns the classes that take the later steps:
//
//   begin -> add until is_full() -> needs() is empty: repeats(), collisions(), blocks(), and mutations() for what is left
//                                -> otherwise change the schema, and begin again with the same points
//
// Always holds
//   - a point is accepted whole or not at all, except that a JSON member outside the key is skipped if it does not fit
//   - a provisional batch is written despite its needs(). It has only what a repetition overwrites: the existing fields of points that
//     have a time, and whose table and tags exist
//   - a rejected point changes nothing for the others
//   - points of the same series and time are one row, in which the later value of each field wins, unless they are
//     objects of one message
//   - points of different series are different rows, if the table's key holds the series or ends with `nanos`
//   - each partition's first write carries its tags, so they outlive its rows under TTLs, retention and deletions
//   - a point is accepted only for a table that the writer may modify
#pragma once

#include <deque>
#include <vector>

#include "core/features/ingest/batch_blocks.h"
#include "core/features/ingest/batch_collisions.h"
#include "core/features/ingest/batch_input.h"
#include "core/features/ingest/batch_mutations.h"
#include "core/features/ingest/batch_repeats.h"
#include "core/features/ingest/batch_rows.h"
#include "core/features/ingest/column_planner.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/schema/placement.h"

namespace ringlet::ingest {

class Batch : BatchParts {
 public:
  using Context = BatchContext;

  Batch() = default;
  Batch(const Batch&) = delete;  // its parts refer to each other
  Batch& operator=(const Batch&) = delete;

  void begin(Context context);
  // False: it is rejected.
  bool add(const Destination& to, const Point& point, int64_t arrival_ns, uint32_t source);
  void reject(uint32_t source, Error error, const Table* table = nullptr) {
    store_.reject(source, std::move(error), table);
  }
  void skip_member(uint32_t source, Error error);  // of the point that was just added
  // Including what its blocks and mutations will take while they are written.
  bool is_full() const;
  // A point needed Context::arrivals, so the batch must be filled again with them.
  bool lacks_arrivals() const { return lacks_arrivals_; }
  bool needs_reads() const {
    return collisions_.contested() > 0 || repeats_.possible() > 0 || !store_.replacements.empty() ||
           context_.reads_all_partitions;
  }
  const Schema& schema() const { return *context_.schema; }

  std::vector<TableNeeds> needs() const;
  const std::deque<TableUse>& tables() const { return store_.tables; }
  const BatchRows& rows() const { return store_; }
  uint32_t points() const { return store_.points; }
  const std::vector<Rejection>& rejections() const { return store_.rejections; }
  const std::vector<Rejection>& skipped_members() const { return skipped_members_; }
  const std::vector<TableNotice>& notices() const { return store_.notices; }
  ImportConflicts& conflicts() { return conflicts_; }  // of points()
  const ImportConflicts& conflicts() const { return conflicts_; }

  BatchRepeats& repeats() { return repeats_; }
  const BatchRepeats& repeats() const { return repeats_; }
  BatchCollisions& collisions() { return collisions_; }
  BatchBlocks& blocks() { return blocks_; }
  BatchMutations& mutations() { return mutations_; }

 private:
  struct Series {
    uint64_t hash = 0;
    std::string_view topic, text;
    TableUse* table = nullptr;
    uint32_t first_key = 0;  // of keys_, which has one slice for each key column
    Cells regulars = {}, statics = {};
    uint32_t partition = kNone;   // known if it is the same for all points
    bool is_complete = false;     // all its tags have columns
    bool has_hidden_tag = false;  // a level of the topic replaces one of its tags
    bool is_in_key = false;       // a key column holds all its tags
    uint64_t origin = 0;          // see PointValues
    Slice key_values = {0, 0};
  };
  struct RowTime;

  size_t bytes() const;
  bool add_plain(const Destination& to, const Point& point, int64_t arrival_ns, uint32_t source);
  bool take_plain_fields(TableUse& use, const Destination& to, const Point& point);
  SeriesCache::Entry* learn_series(const Destination& to, const Point& point, uint64_t hash, BytesView text);
  bool make_plain_key(const Series& series);
  void begin_point();
  Status try_add(const Destination& to, const Point& point, int64_t arrival_ns, uint32_t source);
  Result<uint32_t> series_of(const Destination& to, const Point& point);
  Status take_tags(const Destination& to, Series& series);
  TableUse& table_of(const Destination& to, std::string_view measurement);
  TableUse& open_table(std::string_view keyspace, std::string_view name, bool is_measured);
  static bool is_at(const std::vector<TableUse::Name>& names, size_t place, std::string_view name) {
    return place < names.size() && names[place].name == name && !name.empty();
  }
  Status place_name(TableUse& use, std::string_view name, size_t place, bool is_tag);
  Status take(TableUse& use, const Destination& to, const Field& field, size_t place, bool is_tag);
  static bool is_number_in_text(const Column& column, const Destination& to, const Field& field);
  Status take_with_siblings(TableUse& use, const Destination& to, const Field& field, const TableUse::Name& name);
  bool take_plain_with_siblings(TableUse& use, const Destination& to, const Point& point, size_t place);
  Status keep_placement();
  bool check_own_time(const Destination& to, int64_t arrival_ns);
  Layout layout_of(TableRef table);
  Status take_unknown(TableUse& use, const Destination& to, const Field& field, const TableUse::Name& name,
                      bool is_tag);
  int64_t in_free_millisecond(const Table& table, int64_t arrival_ns);
  Status take_fields(TableUse& use, const Destination& to, const Point& point);
  void note_unstored(const Field& field);
  Status check_key(const Layout& layout);
  Status add_row(uint32_t series_index, int64_t time_ns, uint32_t source);
  Status gather_key(const Layout& layout, size_t begin, size_t end, const RowTime& time);
  Result<uint32_t> partition_of(TableUse& use, const RowTime& time);
  bool may_share_key(const Series& series) const;
  Cells keep_static_tags(const Point& point, const Series& series);
  void note_contested(const Destination& to, const Point& point, const Series& series);
  void note_possible_repeat(const Series& series, const Destination& to, bool has_time);

  Context context_;
  BatchRows store_;
  ColumnPlanner columns_{store_, context_};
  BatchCollisions collisions_{store_};
  BatchRepeats repeats_{store_, collisions_};
  BatchBlocks blocks_{store_};
  BatchMutations mutations_{store_};

  // Of earlier batches with this schema, because describing a wide table takes longer than a point.
  std::vector<Layout> layouts_;
  TableUse* last_table_ = nullptr;
  std::vector<Series> series_;
  HashIndex series_index_;
  std::vector<Slice> keys_;
  ImportConflicts conflicts_;
  bool lacks_arrivals_ = false;
  std::vector<Rejection> skipped_members_;

  // Of the point that is being added.
  SeriesParser series_parser_;
  const Table* table_ = nullptr;
  std::vector<Error> misfits_;  // why members are skipped
  std::vector<Cell> regulars_, statics_;
  std::vector<Slice> key_;
  bool fields_name_key_ = false;
  uint64_t unstored_ = 0;        // a hash of the labels among its fields that no column stores
  uint32_t last_partition_ = 0;  // once it is added
  Cells static_fields_;          // likewise
  Placement placement_;
  std::vector<BytesView> components_;
  Bytes scratch_, series_text_;
};

}  // namespace ringlet::ingest
