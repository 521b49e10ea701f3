// What a partition's beginning or a row's head needs is parsed again when more bytes have come; a row's body is waited for whole.
#include "core/formats/cassandra/data_stream.h"

#include <algorithm>
#include <deque>

#include "core/base/murmur3.h"
#include "core/cql/expr/multi_cell.h"
#include "core/data/counter.h"
#include "core/data/keys.h"
#include "core/data/row_position.h"
#include "core/data/value.h"
#include "core/env/read_file.h"
#include "core/formats/cassandra/bound.h"
#include "core/formats/cassandra/items.h"

namespace ringlet::cassandra {
namespace {

constexpr uint64_t kStatisticsBytesMax = 64u << 20;
constexpr size_t kShardBytes = 32;  // of a counter

// The header's columns of one kind: what the table calls them.
struct FileColumn {
  ColumnId id;
  TypeRef type;
  bool is_placeholder = false;  // is_row_placeholder()
};

struct Head {  // of a row or marker
  uint8_t flags = 0, extended = 0;
  BoundKind kind = BoundKind::row;
  std::vector<Bytes> clustering;  // without the nulls at its end
  uint64_t size = 0;
  bool makes_sense = true;
};

class DataStream final : public FragmentStream {
 public:
  DataStream(const OpenSstable& sstable, TableRef table)
      : header_(sstable.header), era_(sstable.name.era), data_(*sstable.data), table_(std::move(table)) {}

  Status begin() {
    TRY_STATUS(find_columns(header_.statics, table_->statics, statics_));
    return find_columns(header_.regulars, table_->regulars, regulars_);
  }

  Result<Step> next(Fragment& out) override {
    while (inside_) {
      TRY(const bool found, next_item(out));
      if (found && !skips_) return Step::fragment;
    }
    return begin_partition(out);
  }
  Task<Status> load(const RequestContext&) override { co_return Status{}; }
  void skip_partition() override { skips_ = true; }

 private:
  std::unexpected<Error> damaged(const std::string& what) const {
    return fail(Errc::corrupt, data_.path() + " is corrupt: " + what);
  }

  Status find_columns(const std::vector<HeaderColumn>& columns, const std::vector<Column>& known,
                      std::vector<FileColumn>& found) const {
    for (const HeaderColumn& column : columns) {
      if (is_row_placeholder(column, *table_)) {
        found.push_back({ColumnId{}, column.type, true});
        continue;
      }
      const auto at = std::ranges::find(known, column.name, &Column::name);
      if (at == known.end() || (!found.empty() && at->id <= found.back().id) || at->type->kind != column.type->kind ||
          at->type->is_multi_cell() != column.type->is_multi_cell())
        return damaged("its columns do not match those of the other files");
      found.push_back({at->id, column.type});
    }
    return {};
  }

  // --- bytes -------------------------------------------------------------------------------------------------------------

  BytesView rest() const { return BytesView(window_).substr(at_); }

  Result<bool> fill() {
    if (at_ > window_.size() / 2) {
      window_.erase(0, at_);
      at_ = 0;
    }
    if (window_.size() > kRowBytesMax) return damaged("a row exceeds the maximum size");
    return data_.next(window_);
  }

  // Until `parse` has all the bytes that it asks for.
  template <class Parse>
  Status with_bytes(Parse parse) {
    while (true) {
      ByteReader in(rest());
      parse(in);
      if (!in.bad()) {
        at_ = window_.size() - in.left();
        return {};
      }
      TRY(const bool more, fill());
      if (!more) return damaged("it ends inside a partition");
    }
  }

  Result<BytesView> take(uint64_t bytes) {
    while (rest().size() < bytes) {
      TRY(const bool more, fill());
      if (!more) return damaged("it ends inside a row");
    }
    const BytesView taken = rest().substr(0, bytes);
    at_ += bytes;
    return taken;
  }

  // --- times -------------------------------------------------------------------------------------------------------------

  Timestamp timestamp(ByteReader& in) const {
    return Timestamp{static_cast<int64_t>(static_cast<uint64_t>(header_.bases.timestamp) + in.unsigned_vint())};
  }
  // 32 bits; where an old version had one less, and an expiry beyond 2038 overflowed, this is what was meant.
  Seconds local(ByteReader& in) const {
    return Seconds{static_cast<uint32_t>(static_cast<uint64_t>(header_.bases.local) + in.unsigned_vint())};
  }
  uint32_t ttl(ByteReader& in) const {
    return static_cast<uint32_t>(static_cast<uint64_t>(header_.bases.ttl) + in.unsigned_vint());
  }
  Deletion deletion(ByteReader& in) const {
    const Timestamp at = timestamp(in);
    const Seconds when = local(in);
    return at == kNoTimestamp ? Deletion{} : Deletion{at, when};
  }
  Deletion partition_deletion(ByteReader& in) const {
    Deletion deletion;
    if (era_ != Era::five) {
      deletion.local = Seconds{in.big<uint32_t>()};
      deletion.at = Timestamp{in.big<int64_t>()};
    } else if (const uint8_t first = in.u8(); (first & 0x80) == 0) {
      char raw[8] = {static_cast<char>(first)};
      if (const BytesView others = in.bytes(7); others.size() == 7) others.copy(raw + 1, 7);
      deletion.at = Timestamp{load_big<int64_t>(raw)};
      deletion.local = Seconds{in.big<uint32_t>()};
    }
    return deletion.none() ? Deletion{} : deletion;
  }

  // --- partitions --------------------------------------------------------------------------------------------------------

  Result<Step> begin_partition(Fragment& out) {
    if (rest().empty()) {
      TRY(const bool more, fill());
      if (!more) return Step::end;
    }
    Bytes key;
    Deletion deletion;
    TRY_STATUS(with_bytes([&](ByteReader& in) {
      key = in.bytes(in.big<uint16_t>());
      deletion = partition_deletion(in);
    }));
    TRY_STATUS(check_key(key));
    Bytes prefix;
    append_partition_prefix(token_of(key), key, prefix);
    if (prefix <= prefix_) return damaged("partitions are not in order");
    prefix_ = std::move(prefix);
    last_place_.clear();
    inside_ = true;
    skips_ = false;
    static_is_due_ = !statics_.empty();
    out = {.kind = Fragment::Kind::partition, .prefix = prefix_, .deletion = deletion};
    return Step::fragment;
  }

  Status check_key(BytesView key) const {
    const auto& types = header_.partition_key;
    ByteReader in(key);
    for (const TypeRef& type : types) {
      const BytesView value = types.size() == 1 ? in.bytes(in.left()) : in.bytes(in.big<uint16_t>());
      if (types.size() > 1 && in.u8() != 0) return damaged("a key is malformed");
      if (!validate(*type, value)) return damaged("a key is not a valid value of its type");
    }
    return key.empty() || in.bad() || !in.done() ? damaged("a key is malformed") : Status{};
  }

  // --- rows and markers --------------------------------------------------------------------------------------------------

  // False: nothing for the stream, an empty static row or the partition's end.
  Result<bool> next_item(Fragment& out) {
    TRY(const Head head, next_head());
    if (head.flags & row_flag::end_of_partition) {
      if (!open_.none()) return damaged("a range tombstone has no end");
      inside_ = false;
      return false;
    }
    if (head.extended & ~extended_flag::static_row)
      return fail(Errc::invalid, data_.path() + " belongs to a materialized view: import its base table instead");
    const bool is_marker = (head.flags & row_flag::marker) != 0;
    const bool is_static = !is_marker && (head.extended & extended_flag::static_row) != 0;
    if (is_static != std::exchange(static_is_due_, false)) return damaged("a static row is out of place");
    if (is_marker) return read_markers(head, out);
    TRY(ByteReader in, body_of(head));
    return read_row(head, is_static, in, out);
  }

  Result<Head> next_head() {
    if (head_ahead_) return *std::exchange(head_ahead_, std::nullopt);
    Head head;
    TRY_STATUS(with_bytes([&](ByteReader& in) { head = read_head(in); }));
    if (!head.makes_sense) return damaged("a row's clustering key is malformed");
    return head;
  }

  Result<ByteReader> body_of(const Head& head) {
    TRY(const BytesView body, take(head.size));
    ByteReader in(body);
    in.unsigned_vint();  // previous
    return in;
  }

  Head read_head(ByteReader& in) const {
    Head head;
    head.flags = in.u8();
    if (head.flags & row_flag::end_of_partition) return head;
    if (head.flags & row_flag::extended) head.extended = in.u8();
    size_t values = header_.clustering.size();
    if (head.flags & row_flag::marker) {
      head.kind = static_cast<BoundKind>(in.u8());
      values = in.big<uint16_t>();
      if (values > header_.clustering.size()) values = 0, head.makes_sense = in.bad();
    } else if (head.extended & extended_flag::static_row) {
      values = 0;
    }
    uint64_t kinds = 0;
    for (size_t i = 0; i < values; ++i) {
      if (i % 32 == 0) kinds = in.unsigned_vint();
      const auto kind = (kinds >> (2 * (i % 32))) & 3;
      const Type& type = *header_.clustering[i].type;
      if ((kind & 2) != 0) {  // a row of a table with COMPACT STORAGE may lack its last clustering values
        head.makes_sense &= in.bad() || (i > 0 && (head.flags & row_flag::marker) == 0);
        continue;
      }
      head.clustering.emplace_back(kind != 0 ? BytesView() : read_value(type, false, in));
      head.makes_sense &= in.bad() || (head.clustering.size() == i + 1 && validate(type, head.clustering.back()));
    }
    head.size = in.unsigned_vint();
    return head;
  }

  static BytesView read_value(const Type& type, bool in_collection, ByteReader& in) {
    const auto width = in_collection ? std::nullopt : fixed_bytes(type);
    return width ? in.bytes(*width) : in.sized_bytes();
  }

  // Of a row or marker: rising ones alone make sense, a marker before a row at the same position.
  Status stand_at(Bytes position, char kind) {
    position_ = std::move(position);
    Bytes place = position_ + kind;
    if (place <= last_place_) return damaged("rows are not in order");
    last_place_ = std::move(place);
    return {};
  }

  Status stand_at_row(const std::vector<BytesView>& clustering) {
    if (clustering.size() < table_->clustering.size() && !table_->is_compact)
      return fail(Errc::invalid, data_.path() + " has a row without all of its clustering columns: create the table " +
                                     "WITH COMPACT STORAGE, as it is in the source cluster");
    Bytes position = make_position(*table_, clustering);
    end_row_position(*table_, clustering.size(), position);
    return stand_at(std::move(position), '\1');
  }

  Bytes position_of_marker(const Head& head) const {
    const bool after = head.kind == BoundKind::boundary_after || head.kind == BoundKind::end_after ||
                       head.kind == BoundKind::start_after;
    return position_of(*table_, {head.clustering, after});
  }

  // ScyllaDB may write several markers at one position, where Cassandra writes one boundary. They become one fragment.
  Result<bool> read_markers(Head head, Fragment& out) {
    TRY_STATUS(stand_at(position_of_marker(head), '\0'));
    const Deletion before = open_;
    do {
      TRY_STATUS(apply_marker(head));
      TRY(head, next_head());
    } while (head.flags == row_flag::marker && position_of_marker(head) == position_);
    head_ahead_ = std::move(head);
    out = {.kind = Fragment::Kind::marker, .prefix = prefix_, .position = position_, .before = before, .after = open_};
    return before != open_;
  }

  Status apply_marker(const Head& head) {
    TRY(ByteReader in, body_of(head));
    const BoundKind kind = head.kind;
    const bool is_boundary = kind == BoundKind::boundary_before || kind == BoundKind::boundary_after;
    const bool ends = is_boundary || kind == BoundKind::end_before || kind == BoundKind::end_after;
    const bool starts = is_boundary || kind == BoundKind::start_before || kind == BoundKind::start_after;
    const Deletion first = deletion(in), second = is_boundary ? deletion(in) : first;
    if (in.bad() || !in.done() || (!ends && !starts) || ends == open_.none() || (starts && second.none()))
      return damaged("a range tombstone is malformed");
    open_ = starts ? second : Deletion{};
    return {};
  }

  Result<bool> read_row(const Head& head, bool is_static, ByteReader& in, Fragment& out) {
    const std::vector<FileColumn>& columns = is_static ? statics_ : regulars_;
    const std::vector<BytesView> clustering(head.clustering.begin(), head.clustering.end());
    if (!is_static) TRY_STATUS(stand_at_row(clustering));
    liveness_ = {};
    row_deletion_ = {};
    if (head.flags & row_flag::timestamp) liveness_.at = timestamp(in);
    if (head.flags & row_flag::ttl) {
      liveness_.ttl = ttl(in);
      liveness_.expires = local(in);
    }
    if (head.flags & row_flag::deletion) row_deletion_ = deletion(in);
    const std::vector<bool> present = read_subset(head.flags, columns.size(), in);
    cells_.clear();
    paths_.clear();
    complex_.clear();
    for (size_t i = 0; i < columns.size(); ++i)
      if (present[i] && !read_column(columns[i], (head.flags & row_flag::complex_deletion) != 0, in))
        return damaged("a cell is malformed");
    if (in.bad() || !in.done()) return damaged("a row does not match its declared size");
    row_.clear();
    RowBuilder row(row_);
    row.liveness(liveness_);
    row.deletion(row_deletion_);
    row.clustering_as_written(is_static ? Bytes{} : clustering_as_written(*table_, clustering));
    for (const ComplexDeletion& each : complex_) row.complex_deletion(each.column, each.deletion);
    for (const CellView& cell : cells_) row.cell(cell);
    const bool is_empty = row.empty();
    row.finish();
    out = {.kind = is_static ? Fragment::Kind::static_row : Fragment::Kind::row,
           .prefix = prefix_,
           .position = is_static ? BytesView() : BytesView(position_),
           .row = row_};
    return !is_empty;
  }

  // Which of the header's columns the row has.
  static std::vector<bool> read_subset(uint8_t flags, size_t columns, ByteReader& in) {
    std::vector<bool> present(columns, true);
    if (flags & row_flag::all_columns) return present;
    const uint64_t missing = in.unsigned_vint();
    if (columns < kSubsetBitsMax) {
      for (size_t i = 0; i < columns; ++i) present[i] = ((missing >> i) & 1) == 0;
      return present;
    }
    if (missing == 0 || missing > columns) return present;
    const bool names_present = columns - missing < columns / 2;
    if (names_present) present.assign(columns, false);
    for (uint64_t left = names_present ? columns - missing : missing; left > 0 && !in.bad(); --left)
      if (const uint64_t i = in.unsigned_vint(); i < columns) present[i] = names_present;
    return present;
  }

  bool read_column(const FileColumn& column, bool has_deletion, ByteReader& in) {
    if (!column.type->is_multi_cell()) return read_cell(column, false, in);
    if (has_deletion)
      if (const Deletion all = deletion(in); !all.none()) complex_.push_back({column.id, all});
    const uint64_t count = in.unsigned_vint();
    if (in.bad() || count > in.left()) return false;
    for (uint64_t i = 0; i < count; ++i)
      if (!read_cell(column, true, in)) return false;
    return true;
  }

  bool read_cell(const FileColumn& column, bool has_path, ByteReader& in) {
    const uint8_t flags = in.u8();
    const bool of_row = (flags & cell_flag::row_ttl) != 0;
    CellView cell{.column = column.id};
    cell.at = flags & cell_flag::row_timestamp ? liveness_.at : timestamp(in);
    if (flags & cell_flag::tombstone) cell.kind = CellKind::tombstone;
    if (flags & cell_flag::expiring) cell.kind = CellKind::expiring;
    if (cell.kind != CellKind::live) cell.local = of_row ? liveness_.expires : local(in);
    if (cell.kind == CellKind::expiring) cell.ttl = of_row ? liveness_.ttl : ttl(in);
    if (has_path && !read_path(*column.type, in.sized_bytes(), cell)) return false;
    if ((flags & cell_flag::empty) == 0) cell.value = read_value(*column.type, has_path, in);
    if (in.bad() || cell.at == kNoTimestamp || (cell.kind == CellKind::tombstone && !cell.value.empty())) return false;
    if (column.type->kind == TypeKind::counter && cell.kind == CellKind::live && !read_counter(cell)) return false;
    if (column.is_placeholder)
      take_as_row_marker(cell);
    else
      cells_.push_back(cell);
    return true;
  }

  void take_as_row_marker(const CellView& cell) {
    if (cell.kind == CellKind::tombstone) {
      if (row_deletion_.none() || row_deletion_.at < cell.at) row_deletion_ = {cell.at, cell.local};
      return;
    }
    liveness_ = {};
    liveness_.at = cell.at;
    if (cell.kind != CellKind::expiring) return;
    liveness_.ttl = cell.ttl;
    liveness_.expires = cell.local;
  }

  // Paths rise within a column.
  bool read_path(const Type& type, BytesView bytes, CellView& cell) {
    const bool of_keys = type.kind == TypeKind::set || type.kind == TypeKind::map;
    if (of_keys ? !validate(*type.parameters[0], bytes) : bytes.size() != (type.kind == TypeKind::list ? 16 : 2))
      return false;
    if (of_keys)
      paths_.push_back(cql::element_path(type, bytes));
    else if (type.kind == TypeKind::list)
      paths_.push_back(cql::list_path(uuid_from_bytes(bytes)));
    else
      paths_.push_back(cql::field_path(load_big<uint16_t>(bytes.data())));
    cell.has_path = true;
    cell.path = paths_.back().path;
    cell.path_as_written = paths_.back().as_written;
    return cells_.empty() || cells_.back().column != cell.column || cells_.back().path < cell.path;
  }

  // u16 n, n marks that say which shard is of which kind, then the shards, which are ours in their bytes, too.
  bool read_counter(CellView& cell) {
    ByteReader in(cell.value);
    in.bytes(size_t{2} * in.big<uint16_t>());
    cell.kind = CellKind::counter;
    cell.value = in.rest();
    return !in.bad() && cell.value.size() % kShardBytes == 0 && counter_valid(cell.value);
  }

  const Header& header_;
  const Era era_;
  DataFile& data_;
  const TableRef table_;
  std::vector<FileColumn> statics_, regulars_;

  Bytes window_;  // of the data, from at_ on not used yet
  size_t at_ = 0;

  bool inside_ = false, skips_ = false, static_is_due_ = false;
  Bytes prefix_, position_, row_;
  Bytes last_place_;  // of the partition's last row or marker
  Deletion open_;
  std::optional<Head> head_ahead_;  // read behind a marker; its body is next
  // Of the row that is read:
  Liveness liveness_;
  Deletion row_deletion_;
  std::vector<CellView> cells_;
  std::vector<ComplexDeletion> complex_;
  std::deque<cql::CellPath> paths_;  // stay where they are
};

}  // namespace

Result<OpenSstable> open_sstable(Disk& disk, const FileName& name) {
  const std::string statistics = name.stem + "Statistics.db";
  TRY(const Bytes bytes, read_file_now(disk, statistics, kStatisticsBytesMax));
  OpenSstable sstable{name, {}, nullptr};
  TRY(sstable.header, decode_header(bytes, name.era, disk.place() + "/" + statistics));
  TRY(sstable.data, DataFile::open(disk, name));
  return sstable;
}

Result<std::unique_ptr<FragmentStream>> stream_of(const OpenSstable& sstable, TableRef table) {
  auto stream = std::make_unique<DataStream>(sstable, std::move(table));
  TRY_STATUS(stream->begin());
  return stream;
}

}  // namespace ringlet::cassandra
