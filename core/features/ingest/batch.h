// Batch: points in, reading blocks and mutations out, without CQL text in between. Pure.
//
//   begin -> add until is_full() -> needs() is empty: check_repeat() for each of possible_repeats(), drop_repeats(),
//                                   separate() for each of lookups(), take_blocks(), then next() until it returns false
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
#include <map>
#include <vector>

#include "core/base/checksum.h"
#include "core/data/reading_block.h"
#include "core/features/ingest/arrival_times.h"
#include "core/features/ingest/history.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/overwrites.h"
#include "core/features/ingest/recent_notices.h"
#include "core/features/ingest/schema/layout.h"
#include "core/features/ingest/schema/placement.h"
#include "core/features/ingest/schema/schema_needs.h"
#include "core/features/ingest/series_cache.h"
#include "core/features/ingest/shared_time.h"
#include "core/replication/fragment_page.h"
#include "core/replication/rules/guardrails.h"

namespace ringlet::ingest {

enum class UnknownNames : uint8_t { reject = 0, ignore = 1, add = 2 };  // frozen values: MQTT rules store them

// The last row that the objects of one message have filled for some key, time and labels.
struct ObjectRow {
  uint32_t ordinal = 0;                                    // so many came before it
  std::vector<std::pair<ColumnId, uint64_t>> values = {};  // as hashes
};
using ObjectRows = std::map<uint64_t, ObjectRow>;

// Where a point goes. Except for `tags` and `key_values`, the views outlive the batch.
struct Destination {
  // A broker may restrict each device to its own topics, so a payload must not override them.
  bool sets_by_topic(std::string_view name) const {
    return !table.empty() && std::ranges::find(tags, name, &Tag::name) != tags.end();
  }

  std::string_view keyspace;
  std::string_view table = {};     // empty: the measurement names it, and it is created if it is missing
  std::string_view topic = {};     // points with the same topic and key_values have the same destination
  std::span<const Tag> tags = {};  // besides the point's own
  UnknownNames unknown = UnknownNames::add;
  bool is_only_point = false;    // no other point has its time of arrival
  bool may_repeat = false;       // a message is dropped if no point has a time and each equals the newest of its series
  bool charts_states = false;    // new columns get natural_type_with_states()
  bool may_be_outdated = false;  // with may_repeat: it is also dropped if it equals an older one
  bool is_replay = false;        // a point with a time is dropped if its row was written or deleted
  bool was_delivered = false;    // with may_repeat: it is dropped without a comparison
  BytesView key_values = {};     // those of `tags` that are from the payload
  ObjectRows* objects = nullptr;  // of the point's message, if that has several
};

struct Rejection {
  uint32_t source;  // a line's number, or a message's index
  Error error;
  const Table* table = nullptr;  // valid until the batch begins again; null: it is not known
};

class Batch {
  static constexpr uint32_t kNone = HashIndex::kNone;
  struct BlockPlan {  // for one table
    bool is_wanted = false;
    std::vector<ColumnId> columns;  // ascending
    size_t rows = 0, cells = 0;
    uint32_t open = kNone;  // the block that is being filled
  };

 public:
  // What the pointers refer to outlives the batch's use.
  struct Context {
    SchemaRef schema;
    const Identity* who = nullptr;
    const Guardrails* guardrails = nullptr;  // null: none apply
    const SchemaRefusals* refusals = nullptr;
    ArrivalTimes* arrivals = nullptr;  // null: see lacks_arrivals()
    size_t bytes_max = 0;
    bool reads_all_partitions = false;      // the caller will, before it writes them
    size_t read_partitions_max = SIZE_MAX;  // of a batch that needs reads
    SeriesCache* series = nullptr;          // null: each series is parsed again
    bool is_provisional = false;            // the points will be sent again
  };
  // The stored rows that one partition's contested points must be compared with. A point is contested if another series could have its key.
  struct Lookup {
    uint32_t partition;
    TableId table;
    Token token;
    ReadRange range = {};
    std::vector<uint64_t> keys =
        {};  // hashes of the slices: batches that share one must not read and write concurrently
  };
  struct EarlierRows {  // of a point's series, newest first
    TableRef table;
    ReadRange range = {};
    uint32_t rows_max = 0;
  };
  struct TableUse {
    explicit TableUse(Layout its_layout) : layout(std::move(its_layout)) {}

    Layout layout;
    uint32_t points = 0;
    std::string keyspace, measurement;  // as the points name it

   private:
    friend class Batch;
    struct Name {
      std::string name;
      const Column* column = nullptr;
      std::span<const Column* const> numbers = {};  // see Layout::numbers_of()
      bool is_outranked = false;                    // readers prefer a sibling to `column`
    };
    uint32_t index = 0;
    Status usable;
    std::optional<Status> alterable;  // known once a sibling was needed
    BlockPlan blocks;
    TableNeeds needs;
    std::vector<Name> tag_names,
        field_names;  // by their place in the last point, because the next one is usually alike
  };

  void begin(Context context);
  // False: it is rejected.
  bool add(const Destination& to, const Point& point, int64_t arrival_ns, uint32_t source);
  void reject(uint32_t source, Error error, const Table* table = nullptr);
  void skip_member(uint32_t source, Error error);  // of the point that was just added
  // Including what its blocks and mutations will take while they are written.
  bool is_full() const;
  // A point needed Context::arrivals, so the batch must be filled again with them.
  bool lacks_arrivals() const { return lacks_arrivals_; }
  bool needs_reads() const {
    return !contested_.empty() || !possible_repeats_.empty() || !replacements_.empty() || context_.reads_all_partitions;
  }
  const Schema& schema() const { return *context_.schema; }

  std::vector<TableNeeds> needs() const;
  const std::deque<TableUse>& tables() const { return tables_; }
  const std::vector<Rejection>& rejections() const { return rejections_; }
  const std::vector<Rejection>& skipped_members() const { return skipped_members_; }
  const std::vector<uint32_t>& repeats() const { return repeats_; }  // the sources of the points that were dropped
  // For the points that no lookup compares with stored rows. `readings` keeps hashes of their values from batch to batch.
  void compare_with_recent(RecentOrigins& readings);
  const std::vector<TableNotice>& notices() const { return notices_; }
  uint32_t points() const { return points_; }
  template <class Visit>
  void visit_partitions(Visit visit) const {
    for (const Partition& one : partitions_) visit(one.table->layout.table->id, Token{static_cast<int64_t>(one.hash)});
  }

  // With the table and a hash of each series that has points, at least once. Call it before the points are taken.
  template <class Visit>
  void visit_series(const Visit& visit) const {
    for (const Partition& one : partitions_) {
      const Layout& layout = one.table->layout;
      for (uint32_t row = one.rows.first; row != kNone; row = layout.has_named_clustering ? rows_[row].next : kNone) {
        const BytesView position = view(rows_[row].position);
        const BytesView head = layout.ends_with_time ? layout.head_of(position) : position;
        visit(*layout.table, layout.has_named_clustering ? hash64(head, one.hash) : one.hash);
      }
    }
  }

  // For each partition of the table with points before that time: its key, and the oldest and the newest of those times, which are
  // at most `apart_ms` apart. Call it before the points are taken.
  template <class Visit>
  void visit_times_before(const TableUse& use, int64_t before_ms, int64_t apart_ms, const Visit& visit) const {
    for (const Partition& one : partitions_) {
      if (one.table != &use) continue;
      int64_t newest = INT64_MIN;
      for (uint32_t row = one.rows.first; row != kNone; row = rows_[row].next)
        if (const int64_t time = rows_[row].time_ns / 1'000'000; time < before_ms) newest = std::max(newest, time);
      if (newest == INT64_MIN) continue;
      int64_t oldest = newest;
      for (uint32_t row = one.rows.first; row != kNone; row = rows_[row].next)
        if (const int64_t time = rows_[row].time_ns / 1'000'000; time >= newest - apart_ms)
          oldest = std::min(oldest, time);
      visit(view(one.key), oldest, newest);
    }
  }

  size_t possible_repeats() const { return possible_repeats_.size(); }
  // nullopt: an earlier point of this batch has decided it. Otherwise pass these rows to compare_repeat() until that returns true.
  std::optional<EarlierRows> check_repeat(size_t index);
  bool compare_repeat(size_t index, const Fragment& stored);
  void drop_repeats();

  std::vector<Lookup> lookups() const;
  void separate(const Lookup& lookup, const FragmentPage& stored, RecentOrigins& origins);
  void reject_lookup(const Lookup& lookup, const Error& error);

  // Takes the partitions that blocks can hold, except in the `excluded` tables. The blocks are valid until the batch begins again.
  // `now` is when TTLs start.
  std::span<ReadingBlock> take_blocks(Timestamp at, Seconds now, const std::optional<History>& history = {},
                                      std::span<const TableId> excluded = {});
  // The other partitions. Overwrites `mutation`, reusing its buffers.
  bool next(Timestamp at, Seconds now, Mutation& mutation, const std::optional<History>& history = {});
  // Of the last mutation, in the order of rows and columns.
  std::span<const ReplacedCell> replaced_cells() const { return replaced_cells_; }
  ImportConflicts& conflicts() { return conflicts_; }  // of points()
  const ImportConflicts& conflicts() const { return conflicts_; }
  void reject_last_mutation(const Error& error);
  const Table& table_of_last_mutation() const { return *partitions_[next_partition_ - 1].table->layout.table; }

 private:
  struct Slice {  // of bytes_
    uint32_t at = kNone, size = 0;
  };
  struct Cell {
    ColumnId column;
    Slice value;
  };
  struct Cells {  // of cells_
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
  enum class Labels : uint8_t {
    own_tags,  // the point's tags
    all_tags,  // the same, and a stored label that the point lacks is another series' tag
    members,   // the columns that is_label()
  };
  struct Contested {
    uint32_t row, partition;
    uint32_t tags;      // so many of the row's cells, which come first
    Cells static_tags;  // its tags and labels in static columns, which no row stores
    Labels labels;
    uint64_t origin;
    uint32_t ordinal = 0;  // see ObjectRow
    std::optional<Notice> if_replacing = {};
  };
  struct Watched {
    uint32_t row, partition;
    Notice if_replacing;
  };
  enum class Likeness : uint8_t { unrelated, different, same };
  struct PossibleRepeat {
    uint32_t row, partition;
    uint32_t tags;  // so many of the row's cells, which come first
    Slice series;   // the part of its position before the time, or all of it for a point with a time
    bool may_be_outdated = false, has_time = false;
    std::optional<Labels> contested = {};  // with has_time: its row may be a later one of its millisecond
    Likeness found = Likeness::unrelated;
    bool is_decided() const { return may_be_outdated ? found == Likeness::same : found != Likeness::unrelated; }
  };
  struct RowTime;

  size_t bytes() const;
  BytesView view(Slice slice) const { return {bytes_.data() + slice.at, slice.size}; }
  Slice make_room(size_t bytes);
  Slice keep(BytesView bytes);
  Slice keep_unconverted(const Value& value, TypeKind type, bool is_tag);  // nothing if it needs a conversion
  Slice keep_short_decimal(const Value& value);
  Cells keep(std::vector<Cell>& cells);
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
  Status plan_sibling(TableUse& use, const Destination& to, const Field& field, TypeKind type,
                      std::vector<NeededColumn>& planned);
  Status keep_placement();
  std::span<const Cell> replaced_by(const Cell& cell) const;
  bool check_own_time(const Destination& to, int64_t arrival_ns);
  bool keep_object_apart(ObjectRows& objects, Contested* contested);
  void note(Notice notice, const TableUse& use, const Column* column = nullptr);
  Layout layout_of(TableRef table);
  Status take_unknown(TableUse& use, const Destination& to, const Field& field, const TableUse::Name& name,
                      bool is_tag);
  int64_t in_free_millisecond(const Table& table, int64_t arrival_ns);
  Status take_fields(TableUse& use, const Destination& to, const Point& point);
  void note_unstored(const Field& field);
  Status check_planned(const TableUse& use, const NeededColumn& needed, const Value& value) const;
  Status check_value_size(const Column& column, size_t bytes) const;
  Status check_key(const Layout& layout);
  Status record_needs(TableUse& use);
  Status add_row(uint32_t series_index, int64_t time_ns, uint32_t source);
  Status gather_key(const Layout& layout, size_t begin, size_t end, const RowTime& time);
  Result<uint32_t> partition_of(TableUse& use, const RowTime& time);
  uint32_t find_partition(TableUse& use, Token token, Slice key);  // or adds it
  bool may_share_key(const Series& series) const;
  Cells keep_static_tags(const Point& point, const Series& series);
  void note_contested(const Destination& to, const Point& point, const Series& series);
  static uint64_t key_of(const Partition& partition, BytesView millisecond);
  PointValues values_of(const Contested& point, BytesView stored_statics) const;
  void note_possible_repeat(const Series& series, const Destination& to, bool has_time);
  Likeness likeness(const PossibleRepeat& point, const std::map<ColumnId, BytesView>& other) const;
  static BytesView millisecond_of(const Table& table, BytesView position);
  static std::optional<int32_t> nanos_of(const Table& table, BytesView position);
  void remove_row(Partition& partition, uint32_t row);
  void reject_row(Partition& partition, uint32_t row, Error error);
  void link(RowList& list, const Row& row);
  void link_point(TableUse& use, Partition& partition, const Row& row);
  void list_rows(const Partition& partition);  // in order_, by position and then by arrival
  std::span<const uint32_t> take_same_position(const Partition& partition);
  void append_statics(Bytes& out);
  BytesView statics_of(const Partition& partition);
  static Liveness liveness_in(const Table& table, Timestamp at, Seconds now);
  Timestamp timestamp_of(std::span<const uint32_t> rows, const Table& table, const History& history,
                         Timestamp now) const;
  void write_row(std::span<const uint32_t> rows, const Liveness& liveness, size_t index, Bytes& out);
  bool plan_blocks(const Partition& partition);
  ReadingBlock& block_with_room(TableUse& use, Timestamp at, Seconds now);
  void add_series(const Partition& partition, BytesView statics, const std::optional<History>& history,
                  ReadingBlock& block);

  Context context_;
  std::deque<TableUse> tables_;
  std::vector<Layout>
      layouts_;  // of earlier batches with this schema, because describing a wide table takes longer than a point
  TableUse* last_table_ = nullptr;
  std::vector<Series> series_;
  std::vector<Partition> partitions_;
  HashIndex series_index_, partition_index_;
  std::vector<Row> rows_;
  std::vector<Contested> contested_;
  std::vector<Cell> cells_;
  std::vector<Slice> keys_;
  Bytes bytes_;
  uint32_t kept_bytes_ = 0;  // the rest of bytes_ is free
  size_t other_bytes_ = 0;
  uint32_t points_ = 0;
  ImportConflicts conflicts_;
  bool lacks_arrivals_ = false;
  // Values, each with another column of its field that must lose an older value, in the order of bytes_.
  std::vector<Cell> replacements_;
  std::vector<Watched> watched_;
  std::vector<TableNotice> notices_;
  std::vector<Rejection> rejections_, skipped_members_;
  std::vector<PossibleRepeat> possible_repeats_;
  std::vector<uint32_t> repeats_;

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
  std::vector<NeededColumn> missing_;
  std::vector<NeededColumn> wanted_;  // siblings without which it is still stored
  Placement placement_;
  std::vector<BytesView> components_;
  Bytes scratch_, series_text_;

  // Of the blocks and mutations that are being made.
  std::vector<ReadingBlock> blocks_;
  uint32_t used_blocks_ = 0;
  size_t next_partition_ = 0, next_row_ = 0, last_first_row_ = 0;
  int64_t part_ = 0;  // of the partition
  std::vector<uint32_t> order_;
  std::vector<std::pair<uint64_t, Slice>> sorted_cells_;
  std::vector<ReplacedCell> replaced_cells_;
};

// The steps that every point takes.

[[gnu::always_inline]] inline Batch::Slice Batch::make_room(size_t bytes) {
  const Slice slice{kept_bytes_, static_cast<uint32_t>(bytes)};
  kept_bytes_ += slice.size;
  if (kept_bytes_ > bytes_.size()) [[unlikely]]
    resize_for_overwrite(bytes_, size_t{2} * kept_bytes_);
  return slice;
}

[[gnu::always_inline]] inline Batch::Slice Batch::keep_unconverted(const Value& value, TypeKind type, bool is_tag) {
  if ((value.kind == Value::Kind::real && type == TypeKind::double_) ||
      (value.kind == Value::Kind::integer && type == TypeKind::bigint)) {
    const Slice kept = make_room(sizeof value.bits);
    store_big(bytes_.data() + kept.at, value.bits);
    return kept;
  }
  if (type == TypeKind::double_) return keep_short_decimal(value);
  return type == TypeKind::text && (is_tag || value.kind == Value::Kind::string) ? keep(value.text) : Slice{};
}

[[gnu::always_inline]] inline void Batch::link(RowList& list, const Row& row) {
  const auto index = static_cast<uint32_t>(rows_.size());
  rows_.emplace_back() = row;  // push_back() would copy it through the stack
  (list.last == kNone ? list.first : rows_[list.last].next) = index;
  list.last = index;
}

[[gnu::always_inline]] inline void Batch::link_point(TableUse& use, Partition& partition, const Row& row) {
  if (partition.rows.last != kNone) {
    const BytesView last = view(rows_[partition.rows.last].position), position = view(row.position);
    const bool has_later_time =
        !use.layout.epoch_position.empty() && load_big<uint64_t>(&last[1]) < load_big<uint64_t>(&position[1]);
    if (!has_later_time && last >= position) partition.is_sorted = false;
  }
  link(partition.rows, row);
  if (use.layout.table->options.cdc) other_bytes_ += partition.key.size;  // each row of a change log repeats the key
  ++use.points;
  ++points_;
}

// The points from next_row_ on that make one row.
[[gnu::always_inline]] inline std::span<const uint32_t> Batch::take_same_position(const Partition& partition) {
  const size_t first = next_row_++;
  while (!partition.is_sorted && next_row_ < order_.size() &&
         view(rows_[order_[next_row_]].position) == view(rows_[order_[first]].position))
    ++next_row_;
  return std::span(order_).subspan(first, next_row_ - first);
}

}  // namespace ringlet::ingest
