// A row is made in memory, since its size stands before it; data leaves in chunks, the index in pieces.
#include "core/formats/cassandra/sstable_writer.h"

#include <lz4.h>

#include <algorithm>

#include "core/base/crc32.h"
#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/data/reconcile.h"
#include "core/data/value.h"
#include "core/formats/cassandra/bound.h"
#include "core/formats/cassandra/items.h"
#include "core/formats/cassandra/statistics.h"

namespace ringlet::cassandra {
namespace {

constexpr std::string_view kStem = "nb-1-big-";
constexpr size_t kChunkBytes = 16u << 10, kPieceBytes = 256u << 10;
constexpr int64_t kBlockBytes = 64u << 10;  // of an index block

// One file of the sstable, appended to.
class Output {
 public:
  static Result<Output> create(Disk& disk, const std::string& path) {
    Output output;
    TRY(output.file_, disk.open(path, OpenMode::create));
    return output;
  }
  Status add(BytesView bytes) {
    crc_ = crc32_of(bytes, crc_);
    waiting_ += bytes;
    return waiting_.size() < kPieceBytes ? Status{} : write();
  }
  Status finish() {
    TRY_STATUS(write());
    return file_->sync_now();
  }
  uint64_t bytes() const { return written_ + waiting_.size(); }
  uint32_t crc() const { return crc_; }

 private:
  Status write() {
    TRY_STATUS(file_->write_now(written_, waiting_));
    written_ += waiting_.size();
    waiting_.clear();
    return {};
  }
  std::unique_ptr<File> file_;
  Bytes waiting_;
  uint64_t written_ = 0;
  uint32_t crc_ = 0;
};

// Data.db, and what CompressionInfo.db says of it.
class PackedOutput {
 public:
  explicit PackedOutput(Output output) : output_(std::move(output)) {}
  uint64_t bytes() const { return packed_from_ + plain_.size(); }  // before compression
  const Output& output() const { return output_; }

  Status add(BytesView bytes) {
    plain_ += bytes;
    size_t at = 0;
    for (; plain_.size() - at >= kChunkBytes; at += kChunkBytes)
      TRY_STATUS(pack(BytesView(plain_).substr(at, kChunkBytes)));
    plain_.erase(0, at);
    return {};
  }
  Status finish() {
    if (!plain_.empty()) TRY_STATUS(pack(plain_));
    plain_.clear();
    return output_.finish();
  }
  Bytes compression_info() const {
    constexpr BytesView kClass = "LZ4Compressor";
    Bytes info;
    ByteWriter out(info);
    out.big(static_cast<uint16_t>(kClass.size()));
    out.bytes(kClass);
    out.big(int32_t{0});  // options
    out.big(static_cast<int32_t>(kChunkBytes));
    out.big(INT32_MAX);  // every chunk is compressed
    out.big(packed_from_);
    out.big(static_cast<int32_t>(offsets_.size() / 8));
    out.bytes(offsets_);
    return info;
  }

 private:
  Status pack(BytesView chunk) {
    ByteWriter(offsets_).big(output_.bytes());
    Bytes packed;
    const int most = LZ4_compressBound(static_cast<int>(chunk.size()));
    ByteWriter(packed).little(static_cast<uint32_t>(chunk.size()));
    packed.resize(4 + static_cast<size_t>(most));
    const int got = LZ4_compress_default(chunk.data(), packed.data() + 4, static_cast<int>(chunk.size()), most);
    MUST(got > 0);
    packed.resize(4 + static_cast<size_t>(got));
    ByteWriter(packed).big(crc32_of(packed));
    packed_from_ += chunk.size();
    return output_.add(packed);
  }
  Output output_;
  Bytes plain_, offsets_;
  uint64_t packed_from_ = 0;
};

// Of one kind of row, in the order of the file.
struct ColumnCells {
  const Column* column;
  std::vector<CellView> cells;
  Deletion deletion;
  bool present() const { return !cells.empty() || !deletion.none(); }
};

class Writer final : public SstableWriter {
 public:
  Writer(Disk& disk, std::string stem, TableRef table, const Bases& bases, Output data, Output index)
      : disk_(disk),
        stem_(std::move(stem)),
        table_(std::move(table)),
        hidden_(hidden_columns(*table_)),
        bases_{bases.timestamp, std::min(bases.local, kLastSecond), bases.ttl},
        data_(std::move(data)),
        index_(std::move(index)) {
    for (const Column* column : in_file_order(table_->statics)) statics_.push_back({column, {}, {}});
    for (const Column* column : in_file_order(table_->regulars)) regulars_.push_back({column, {}, {}});
  }
  ~Writer() override {
    if (finished_) return;
    for (const char* component :
         {"TOC.txt", "Statistics.db", "CompressionInfo.db", "Digest.crc32", "Index.db", "Data.db"})
      if (disk_.exists(stem_ + component).value_or(false)) (void)disk_.remove(stem_ + component);
  }

  Status add(const Fragment& fragment) override {
    switch (fragment.kind) {
      case Fragment::Kind::partition: {
        TRY_STATUS(end_partition());
        TRY(PartitionPrefix prefix, read_partition_prefix(fragment.prefix));
        key_ = std::move(prefix.partition_key);
        deletion_ = fragment.deletion;
        is_due_ = true;
        if (!deletion_.none()) begin_partition();
        return {};
      }
      case Fragment::Kind::static_row:
        if (statics_.empty()) return {};  // the columns were dropped
        begin_partition();
        write_static(fragment.row);
        return {};
      case Fragment::Kind::marker:
        return write_marker(fragment);
      case Fragment::Kind::row:
        return write_row(fragment);
    }
    return {};
  }

  Result<Written> finish() override {
    TRY_STATUS(end_partition());
    if (written_.partitions == 0) return written_;  // Cassandra knows no empty files
    TRY_STATUS(data_.finish());
    TRY_STATUS(index_.finish());
    written_.bytes = data_.output().bytes();
    statistics_.packed(data_.bytes(), written_.bytes);
    Bytes statistics;
    ByteWriter out(statistics);
    statistics_.encode(*table_, bases_, out);
    TRY_STATUS(write_whole("CompressionInfo.db", data_.compression_info()));
    TRY_STATUS(write_whole("Digest.crc32", std::to_string(data_.output().crc())));
    TRY_STATUS(write_whole("Statistics.db", statistics));
    TRY_STATUS(write_whole("TOC.txt", "CompressionInfo.db\nData.db\nDigest.crc32\nIndex.db\nStatistics.db\nTOC.txt\n"));
    TRY_STATUS(disk_.sync_directory(stem_.substr(0, stem_.rfind('/'))));
    finished_ = true;
    return written_;
  }

 private:
  struct IndexBlock {
    Bytes first, last;
    uint64_t offset = 0, width = 0;
    Deletion open;
  };

  Status write_whole(const std::string& component, BytesView bytes) {
    TRY(Output output, Output::create(disk_, stem_ + component));
    TRY_STATUS(output.add(bytes));
    return output.finish();
  }

  // --- times -------------------------------------------------------------------------------------------------------------

  void timestamp(Timestamp at, ByteWriter& out) const {
    out.unsigned_vint(static_cast<uint64_t>(at.raw) - static_cast<uint64_t>(bases_.timestamp));
  }
  void local(int64_t seconds, ByteWriter& out) const {
    const auto difference = static_cast<int32_t>(static_cast<uint32_t>(seconds - bases_.local));
    out.unsigned_vint(static_cast<uint64_t>(int64_t{difference}));
  }
  void times(const Deletion& deletion, ByteWriter& out) {
    timestamp(deletion.at, out);
    local(deletion.none() ? INT64_MAX : std::min(deletion.local.raw, kLastSecond), out);
  }
  void plain_times(const Deletion& deletion, ByteWriter& out) const {
    out.big(static_cast<int32_t>(deletion.none() ? INT32_MAX : std::min(deletion.local.raw, kLastSecond)));
    out.big(deletion.at.raw);
  }
  int64_t expiry(Seconds when) {
    if (when.raw <= kLastSecond) return when.raw;
    ++written_.capped;
    return kLastSecond;
  }

  // --- partitions --------------------------------------------------------------------------------------------------------

  // Called with the first thing in it: a partition that holds nothing is none.
  void begin_partition() {
    if (!std::exchange(is_due_, false)) return;
    ++written_.partitions;
    begins_at_ = data_.bytes();
    ByteWriter out(header_);
    out.big(static_cast<uint16_t>(key_.size()));
    out.bytes(key_);
    plain_times(deletion_, out);
    if (!deletion_.none()) statistics_.deleted(deletion_);
    static_is_due_ = !statics_.empty();
    blocks_.clear();
    block_ = {};
    open_ = {};
    is_open_ = true;
  }

  void write_static(BytesView row) {
    MUST(static_is_due_);
    static_is_due_ = false;
    const Bytes body = body_of(row, statics_, row_flag::extended);
    const char extended = extended_flag::static_row;
    append_item({&extended, 1}, flags_, {}, 0, body, header_);
  }

  // What comes before the first row or marker, once that is certain.
  Status write_header() {
    if (header_.empty()) return {};
    if (static_is_due_) write_static({});
    header_bytes_ = header_.size();
    last_item_at_ = begins_at_;
    TRY_STATUS(data_.add(header_));
    header_.clear();
    return {};
  }

  Status end_partition() {
    is_due_ = false;
    if (!std::exchange(is_open_, false)) return {};
    TRY_STATUS(write_header());
    const char end = row_flag::end_of_partition;
    TRY_STATUS(data_.add({&end, 1}));
    if (block_.width > 0) {
      ++block_.width;
      blocks_.push_back(std::move(block_));
    }
    statistics_.partition(data_.bytes() - begins_at_);
    return write_index_entry();
  }

  Status write_index_entry() {
    Bytes entry, index;
    ByteWriter out(entry), blocks(index);
    out.big(static_cast<uint16_t>(key_.size()));
    out.bytes(key_);
    out.unsigned_vint(begins_at_);
    if (blocks_.size() > 1) encode_blocks(blocks);
    out.sized_bytes(index);
    return index_.add(entry);
  }

  void encode_blocks(ByteWriter& out) const {
    out.unsigned_vint(header_bytes_);
    plain_times(deletion_, out);
    out.unsigned_vint(blocks_.size());
    Bytes offsets;
    const size_t first = out.size();
    for (const IndexBlock& block : blocks_) {
      ByteWriter(offsets).big(static_cast<int32_t>(out.size() - first));
      out.bytes(block.first);
      out.bytes(block.last);
      out.unsigned_vint(block.offset);
      out.signed_vint(static_cast<int64_t>(block.width) - kBlockBytes);
      out.u8(block.open.none() ? 0 : 1);
      if (!block.open.none()) plain_times(block.open, out);
    }
    out.bytes(offsets);
  }

  // --- rows and markers --------------------------------------------------------------------------------------------------

  // flags | `between`: extended flags, or a marker's kind and count | clustering | size | previous | body
  static void append_item(BytesView between, uint8_t flags, BytesView clustering, uint64_t previous, BytesView body,
                          Bytes& item) {
    ByteWriter out(item);
    out.u8(flags);
    out.bytes(between);
    out.bytes(clustering);
    Bytes back;
    ByteWriter(back).unsigned_vint(previous);
    out.unsigned_vint(back.size() + body.size());
    out.bytes(back);
    out.bytes(body);
  }

  // `place`: how the index names the item.
  Status write_item(BytesView between, uint8_t flags, BytesView clustering, BytesView body, Bytes place) {
    TRY_STATUS(write_header());
    const uint64_t at = data_.bytes();
    const uint64_t previous = at - std::exchange(last_item_at_, at);
    Bytes item;
    append_item(between, flags, clustering, previous, body, item);
    if (block_.width == 0) {
      block_.first = place;
      block_.offset = at - begins_at_;
    }
    block_.last = std::move(place);
    block_.width += item.size();
    block_.open = open_;
    TRY_STATUS(data_.add(item));
    if (static_cast<int64_t>(block_.width) >= kBlockBytes) blocks_.push_back(std::exchange(block_, {}));
    return {};
  }

  static Bytes clustering_bytes(const Table& table, const std::vector<Bytes>& values) {
    Bytes bytes;
    ByteWriter out(bytes);
    for (size_t i = 0; i < values.size(); ++i) {
      if (i % 32 == 0) {
        uint64_t kinds = 0;
        for (size_t j = i; j < std::min(i + 32, values.size()); ++j)
          if (values[j].empty()) kinds |= uint64_t{1} << (2 * (j - i));
        out.unsigned_vint(kinds);
      }
      if (!values[i].empty()) write_value(*table.clustering[i].type, false, values[i], out);
    }
    return bytes;
  }

  static void write_value(const Type& type, bool in_collection, BytesView value, ByteWriter& out) {
    if (!in_collection && fixed_bytes(type))
      out.bytes(value);
    else
      out.sized_bytes(value);
  }

  Status write_marker(const Fragment& marker) {
    TRY(const Bound bound, bound_at(*table_, marker.position));
    const bool ends = !marker.before.none(), starts = !marker.after.none();
    if (!ends && !starts) return {};
    begin_partition();
    BoundKind kind = bound.after ? BoundKind::boundary_after : BoundKind::boundary_before;
    if (!starts) kind = bound.after ? BoundKind::end_after : BoundKind::end_before;
    if (!ends) kind = bound.after ? BoundKind::start_after : BoundKind::start_before;
    Bytes body, between;
    ByteWriter out(body), head(between);
    for (const Deletion* deletion : {&marker.before, &marker.after}) {
      if (deletion->none()) continue;
      times(*deletion, out);
      statistics_.deleted(*deletion);
    }
    head.u8(static_cast<uint8_t>(kind));
    head.big(static_cast<uint16_t>(bound.values.size()));
    const Bytes clustering = clustering_bytes(*table_, bound.values);
    open_ = marker.after;
    return write_item(between, row_flag::marker, clustering, body, between + clustering);
  }

  Status write_row(const Fragment& row) {
    const Bytes body = body_of(row.row, regulars_, 0);
    if (body.empty()) return {};
    const uint8_t flags = flags_;
    begin_partition();
    TRY(const std::vector<Bytes> values,
        split_position(*table_, row.position, RowReader(row.row).clustering_as_written()));
    const Bytes clustering = clustering_bytes(*table_, values);
    ++written_.rows;
    statistics_.row();
    return write_item({}, flags, clustering, body, Bytes(1, static_cast<char>(BoundKind::row)) + clustering);
  }

  // Of a row, and its flags_. Empty: nothing is left of it once dropped columns are hidden.
  Bytes body_of(BytesView encoded, std::vector<ColumnCells>& columns, uint8_t flags) {
    Bytes shown;
    if (!encoded.empty() && hide_columns(encoded, hidden_, shown)) encoded = shown;
    flags_ = flags;
    for (ColumnCells& column : columns) column.cells.clear(), column.deletion = {};
    Bytes body;
    ByteWriter out(body);
    Liveness liveness;
    if (!encoded.empty()) {
      RowReader row(encoded);
      liveness = row.liveness();
      sort_cells(row, columns);
      write_head(row, out);
    } else if (flags == 0) {
      return {};
    }
    if (std::ranges::any_of(columns, [](const ColumnCells& c) { return !c.deletion.none(); }))
      flags_ |= row_flag::complex_deletion;
    write_subset(columns, out);
    for (const ColumnCells& column : columns)
      if (column.present()) write_column(column, liveness, out);
    return body;
  }

  static void sort_cells(RowReader& row, std::vector<ColumnCells>& columns) {
    const auto find = [&columns](ColumnId id) {
      return std::ranges::find_if(columns, [id](const ColumnCells& c) { return c.column->id == id; });
    };
    for (const ComplexDeletion& each : row.complex_deletions())
      if (const auto column = find(each.column); column != columns.end()) column->deletion = each.deletion;
    auto column = columns.end();
    for (CellView cell; row.next(cell);) {
      if (column == columns.end() || column->column->id != cell.column) column = find(cell.column);
      if (column != columns.end()) column->cells.push_back(cell);
    }
  }

  void write_head(const RowReader& row, ByteWriter& out) {
    const Liveness& liveness = row.liveness();
    if (!liveness.none()) {
      flags_ |= row_flag::timestamp;
      timestamp(liveness.at, out);
      statistics_.wrote(liveness.at);
      if (!liveness.expiring()) statistics_.lives();
    }
    if (!liveness.none() && liveness.expiring()) {
      flags_ |= row_flag::ttl;
      out.unsigned_vint(liveness.ttl);
      local(expiry(liveness.expires), out);
      statistics_.expires(liveness.ttl, liveness.expires);
    }
    if (row.deletion().none()) return;
    flags_ |= row_flag::deletion;
    times(row.deletion(), out);
    statistics_.deleted(row.deletion());
  }

  void write_subset(const std::vector<ColumnCells>& columns, ByteWriter& out) {
    const auto missing =
        static_cast<size_t>(std::ranges::count_if(columns, [](const auto& c) { return !c.present(); }));
    if (missing == 0) {
      flags_ |= row_flag::all_columns;
      return;
    }
    if (columns.size() < kSubsetBitsMax) {
      uint64_t bits = 0;
      for (size_t i = 0; i < columns.size(); ++i) bits |= uint64_t{!columns[i].present()} << i;
      return out.unsigned_vint(bits);
    }
    out.unsigned_vint(missing);
    const bool name_present = columns.size() - missing < columns.size() / 2;
    for (size_t i = 0; i < columns.size(); ++i)
      if (columns[i].present() == name_present) out.unsigned_vint(i);
  }

  void write_column(const ColumnCells& column, const Liveness& liveness, ByteWriter& out) {
    if (column.column->type->is_multi_cell()) {
      if (flags_ & row_flag::complex_deletion) times(column.deletion, out);
      if (!column.deletion.none()) statistics_.deleted(column.deletion);
      out.unsigned_vint(column.cells.size());
    }
    for (const CellView& cell : column.cells) write_cell(*column.column->type, cell, liveness, out);
  }

  void write_cell(const Type& type, CellView cell, const Liveness& liveness, ByteWriter& out) {
    if (cell.is_stripped()) cell.kind = CellKind::tombstone;  // as Cassandra's compaction stores an expired cell
    const bool expiring = cell.kind == CellKind::expiring, tombstone = cell.kind == CellKind::tombstone;
    const bool like_row = expiring && liveness.expires == cell.local && liveness.ttl == cell.ttl && !liveness.none();
    uint8_t flags = tombstone ? cell_flag::tombstone : expiring ? cell_flag::expiring : 0;
    if (cell.value.empty()) flags |= cell_flag::empty;
    if (cell.at == liveness.at) flags |= cell_flag::row_timestamp;
    if (like_row) flags |= cell_flag::row_ttl;
    out.u8(flags);
    if (cell.at != liveness.at) timestamp(cell.at, out);
    if (tombstone) local(std::min(cell.local.raw, kLastSecond), out);
    if (expiring && !like_row) {
      local(expiry(cell.local), out);
      out.unsigned_vint(cell.ttl);
    }
    if (cell.has_path) out.sized_bytes(path_bytes(type, cell));
    if (cell.kind == CellKind::counter)
      out.sized_bytes(counter_value(cell.value));
    else if (!cell.value.empty())
      write_value(type, cell.has_path, cell.value, out);
    count_cell(cell);
  }

  void count_cell(const CellView& cell) {
    statistics_.cell();
    if (cell.kind == CellKind::tombstone) return statistics_.deleted({cell.at, cell.local});
    statistics_.wrote(cell.at);
    if (cell.kind == CellKind::expiring)
      statistics_.expires(cell.ttl, cell.local);
    else
      statistics_.lives();
  }

  // Each shard is marked as a global one.
  static Bytes counter_value(BytesView shards) {
    Bytes value;
    ByteWriter out(value);
    const auto count = static_cast<uint16_t>(shards.size() / 32);
    out.big(count);
    for (uint16_t i = 0; i < count; ++i) out.big(static_cast<uint16_t>(i + 0x8000));
    out.bytes(shards);
    return value;
  }

  Disk& disk_;
  const std::string stem_;  // with the folder
  const TableRef table_;
  const std::vector<HiddenColumn> hidden_;
  const Bases bases_;
  PackedOutput data_;
  Output index_;
  std::vector<ColumnCells> statics_, regulars_;
  Statistics statistics_;
  Written written_;
  bool finished_ = false;

  // Of the partition at hand:
  Bytes key_;
  Deletion deletion_, open_;
  bool is_due_ = false, is_open_ = false, static_is_due_ = false;
  Bytes header_;  // not written yet
  uint64_t begins_at_ = 0, header_bytes_ = 0, last_item_at_ = 0;
  IndexBlock block_;
  std::vector<IndexBlock> blocks_;
  uint8_t flags_ = 0;  // of the row at hand
};

}  // namespace

Result<std::unique_ptr<SstableWriter>> SstableWriter::create(Disk& disk, const std::string& folder, TableRef table,
                                                             const Bases& bases) {
  const std::string stem = folder + "/" + std::string(kStem);
  TRY(Output index, Output::create(disk, stem + "Index.db"));
  TRY(Output data, Output::create(disk, stem + "Data.db"));
  return std::make_unique<Writer>(disk, stem, std::move(table), bases, std::move(data), std::move(index));
}

}  // namespace ringlet::cassandra
