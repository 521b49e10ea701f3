// The Encoder turns fragments into blocks. The Writer has it write under an unfinished name, reads the file back, and only then syncs it,
// renames it and syncs its folder. Without finish() the file is removed.
#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/base/planted.h"
#include "core/compression/zstd_block.h"
#include "core/data/keys.h"
#include "core/storage/columns/column_decoder.h"
#include "core/storage/columns/column_run.h"
#include "core/storage/columns/series_block.h"
#include "core/storage/sstable/bloom.h"
#include "core/storage/sstable/column_chooser.h"
#include "core/storage/sstable/large_blocks.h"
#include "core/storage/sstable/sstable_index.h"
#include "core/storage/sstable/sstable_statistics.h"
#include "core/storage/sstable/sstable_verify.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {
namespace {

// One write to the disk: large for flash, small beside a memtable. Each begins at a multiple of it, and so the page cache keeps the
// file in few large pieces, in which a read finds its way with less of the kernel's memory to look at.
constexpr size_t kWriteBytes = 256u << 10;
constexpr uint64_t kProofStepBytes = 32u << 10;  // of the file; column blocks of that size have some 20,000 rows

// A crash while writing leaves a name that says so, and a start removes it (stray_files.h).
std::string unfinished(const std::string& path) { return path + std::string(kUnfinishedSuffix); }

class Encoder final : BlockSink, ColumnChooser::Sink {
 public:
  // All three outlive it.
  Encoder(File& file, const Table& table, const SstableOptions& options)
      : file_(file), table_(table), options_(options) {
    if (options_.filter_fp_chance < 1.0) bloom_.emplace(bloom_shape(options_.filter_fp_chance));
    if (options_.compress && options_.format >= kColumnBlocksFormat)
      columns_.emplace(table_, options_.block_bytes, newest_block_version(table_, options_.format),
                       static_cast<Sink&>(*this));
    if (columns_ && !columns_->is_useful()) columns_.reset();
    if (options_.compress && options_.format >= kColumnBlocksFormat && options_.zstd_level != 0)
      zstd_.emplace(options_.zstd_level);
    may_pack_series_ = columns_ && !zstd_ && options_.format >= kSeriesBlocksFormat;
    if (columns_ && options_.format >= kSummariesFormat) counts_.keep_bounds(table_);
    given_.digest = ContentDigest(columns_.has_value());
  }

  Status add(const Fragment& fragment) {
    given_.digest.add(fragment);
    if (columns_ && fragment.kind != Fragment::Kind::row) TRY_STATUS(columns_->flush());
    if (fragment.kind == Fragment::Kind::partition) return begin_partition(fragment);
    MUST(!prefix_.empty() && fragment.prefix == BytesView(prefix_));
    switch (fragment.kind) {
      case Fragment::Kind::static_row:
        if (options_.watch.row) options_.watch.row(prefix_, fragment.row);
        counts_.static_row(fragment.row);
        key_with(KeyTag::static_row);
        has_static_ = true;  // before put(): the entry of a block that begins with this row says so, too
        return put(key_, fragment.row, false);
      case Fragment::Kind::row:
        count_row(fragment.position, fragment.row);
        key_with(KeyTag::rows, fragment.position, '\x01');
        if (!columns_) return put(key_, fragment.row, false);
        return columns_->add(prefix_.size(), key_, fragment.row);
      default:
        return add_marker(fragment);
    }
  }

  Status add_columns(const RowColumns& rows) {
    constexpr size_t kRowsMin = 4;  // fewer cost less as rows
    MUST(!prefix_.empty());
    if (columns_ && rows.rows() >= kRowsMin) {
      given_.digest.add_columns(rows);
      counts_.rows(rows);
      return columns_->add(prefix_, rows);
    }
    for (size_t i = 0; i < rows.rows(); ++i) {
      rows.build_row(i, value_);
      TRY_STATUS(add({.kind = Fragment::Kind::row, .prefix = prefix_, .position = rows.position(i), .row = value_}));
    }
    return {};
  }

  Status add_run(const RowRun& run) {
    MUST(!prefix_.empty() && run.begin < run.end);
    const bool is_plain = columns::decode_columns(run.block, run.begin, run.end, decoded_);
    const bool is_copied = columns_ && run.end - run.begin == columns::head_of(run.block).rows &&
                           is_worth_copying(run.block) &&
                           (columns::head_of(run.block).version == 1 || options_.format >= kSummariesFormat) &&
                           data_blocks_ < GivenContent::kCopiedBlocksMax;
    if (is_plain && !is_copied) return add_columns(decoded_);
    if (!run_cursor_) run_cursor_ = std::make_unique_for_overwrite<columns::ColumnCursor>();
    columns::ColumnCursor& cursor = *run_cursor_;
    cursor.open(run.block);
    if (is_plain) {
      counts_.rows(decoded_);
      return copy_block(cursor, decoded_.row_bytes({0, run.end}));
    }
    size_t row_bytes = 0;
    for (uint32_t i = run.begin; i < run.end; ++i) {
      const BytesView row = cursor.row(i), position = cursor.position(i);
      if (cursor.bad()) return columns::corrupt_columns();
      row_bytes += row.size();
      if (is_copied)
        count_row(position, row);
      else
        TRY_STATUS(add({.kind = Fragment::Kind::row, .prefix = prefix_, .position = position, .row = row}));
    }
    return is_copied ? copy_block(cursor, row_bytes) : Status{};
  }

  uint64_t bytes() const {
    return written_ + buffer_.size() + data_.bytes() + (columns_ ? columns_->waiting_bytes() : 0);
  }

  Result<GivenContent> finish() {
    MUST(open_.none());
    if (columns_) TRY_STATUS(columns_->flush());
    end_partition();
    TRY_STATUS(flush_data());
    TRY_STATUS(flush_filter());
    Footer footer{.id = options_.id, .manifest = options_.manifest, .seed = seed_};
    if (counts_.result().largest_block_bytes != 0) footer.version = kSstableVersionOfLargeBlocks;
    if (counts_.result().bounds.is_known()) footer.version = kSstableVersionOfSummaries;
    footer.version = std::max(footer.version, version_of_codecs_);
    TRY(footer.index, index_.finish());
    TRY(footer.filter, filter_index_.finish());
    TRY(footer.properties, write_properties());
    TRY(footer.dictionary, write_dictionary());
    footer.file_bytes = written_ + buffer_.size() + kFooterBytes;
    ByteWriter out(buffer_);
    encode_footer(footer, out);
    TRY_STATUS(flush_buffer(buffer_.size()));
    given_.statistics = counts_.result();
    given_.statistics.level = options_.level;
    given_.statistics.file_bytes = footer.file_bytes;
    return std::move(given_);
  }

 private:
  Status copy_block(columns::ColumnCursor& cursor, size_t row_bytes) {
    if (columns_) TRY_STATUS(columns_->flush());
    given_.digest.add_block(cursor.block());
    given_.copied.resize(static_cast<size_t>(data_blocks_));
    given_.copied.push_back(true);
    Bytes& copy = PLANTED(encoder_shares_a_buffer) ? trial_ : copied_;
    columns::stored_form(cursor.block(), copy);
    return put_columns({cursor.first_key(), cursor.key(cursor.rows() - 1), copy, cursor.rows(), row_bytes});
  }

  void count_row(BytesView position, BytesView row) {
    if (options_.watch.row) options_.watch.row(prefix_, row);
    counts_.row(position, row);
  }

  Status begin_partition(const Fragment& fragment) {
    MUST(fragment.prefix > BytesView(prefix_) && open_.none());
    end_partition();
    key_ = prefix_ = fragment.prefix;
    deletion_ = fragment.deletion;
    begun_ = has_static_ = false;
    if (deletion_.none()) return {};
    counts_.partition_deletion(deletion_);
    key_with(KeyTag::partition_deletion);
    value_.clear();
    ByteWriter out(value_);
    encode_deletion(deletion_, out);
    return put(key_, value_, false);
  }

  void end_partition() {
    if (options_.watch.partition && partition_bytes_ != 0)
      options_.watch.partition(prefix_, partition_bytes_, counts_.tombstones() - tombstones_before_);
    partition_bytes_ = 0;
    tombstones_before_ = counts_.tombstones();
  }

  Status add_marker(const Fragment& fragment) {
    MUST(fragment.before == open_ && fragment.before != fragment.after);
    counts_.marker(fragment.position, fragment.before, fragment.after);
    key_with(KeyTag::rows, fragment.position, '\x00');
    value_.clear();
    ByteWriter out(value_);
    encode_marker(fragment.before, fragment.after, out);
    TRY_STATUS(put(key_, value_, true));
    open_ = fragment.after;
    return {};
  }

  void key_with(KeyTag tag) {
    key_.resize(prefix_.size());
    key_.push_back(static_cast<char>(tag));
  }
  void key_with(KeyTag tag, BytesView position, char kind) {
    resize_for_overwrite(key_, prefix_.size() + position.size() + 2);
    key_[prefix_.size()] = static_cast<char>(tag);
    position.copy(&key_[prefix_.size() + 1], position.size());
    key_.back() = kind;
  }

  Status put(BytesView key, BytesView value, bool is_marker) {
    if (value.size() >= kLargeBlockBytes)
      TRY_STATUS(flush_data());  // readers of the rows before need not load this one
    if (data_.empty()) begin_block(key);
    if (!begun_) TRY_STATUS(begin_stored_partition());
    data_.add(key, value);
    partition_bytes_ += key.size() - prefix_.size() + value.size();
    if (is_marker) data_.note_marker();
    // A long partition key does not count, or each row would be a block of its own and repeat the key, there and in the index.
    constexpr size_t kLongKeyBytes = 2u << 10;
    if (data_.bytes() < options_.block_bytes + (prefix_.size() < kLongKeyBytes ? 0 : prefix_.size())) return {};
    // What is open after this entry belongs to the next block; flush_data() only closes this one.
    return flush_data();
  }

  Status put_row(BytesView key, BytesView row) override { return put(key, row, false); }

  Status put_columns(const Columns& columns) override {
    constexpr size_t kEntryBytes = 6;  // about what a block of rows has beside each row
    TRY_STATUS(flush_data());
    begin_block(columns.first_key);
    if (!begun_) TRY_STATUS(begin_stored_partition());
    last_key_ = columns.last_key;
    partition_bytes_ += columns.rows * (columns.first_key.size() - prefix_.size()) + columns.row_bytes;
    counts_.data_block(columns.rows * kEntryBytes + columns.row_bytes);
    if (columns::is_of_second_version(columns.block)) version_of_codecs_ = kSstableVersionOfSummaries;
    TRY(block_entry_.place, write_encoded(BlockCodec::columns, columns.block));
    return index_.add(separator_, block_entry_);
  }

  size_t open_block_bytes() const override { return data_.empty() ? 0 : data_.bytes(); }

  // Makes trial_ the block's payload, if the table asks for Zstandard and that saves an eighth.
  bool pack_zstd(BytesView block) {
    if (!zstd_) return false;
    trial_.clear();
    ByteWriter(trial_).little(static_cast<uint32_t>(block.size()));
    return zstd_->pack(block, block.size() - block.size() / 8, trial_) &&
           block.size() / kZstdExpansionMax < trial_.size();
  }

  // The same for a series block. It takes longer to read, so it must save a quarter of what LZ4 leaves, which some blocks are tested for.
  bool pack_series(BytesView block) {
    constexpr size_t kBytesMin = 1u << 10, kBlocksPerTest = 32;
    if (!may_pack_series_ || block.size() < kBytesMin || block.size() > columns::kSeriesBlockBytesMax) return false;
    const bool is_tested = series_candidates_++ % kBlocksPerTest == 0;
    if (!is_tested && !packs_series_) return false;
    const size_t otherwise = is_tested ? compressed_bytes(block) : block.size();
    trial_.clear();
    ByteWriter(trial_).little(static_cast<uint32_t>(block.size()));
    packs_series_ = columns::pack_series_block(block, trial_) && trial_.size() <= otherwise - otherwise / 4;
    return packs_series_;
  }

  // Before a column block, a static row takes a block of its own. Short runs do better beside it in a series block.
  size_t run_bytes_min() const override { return may_pack_series_ && has_static_ ? 1200 : 0; }

  Result<BlockPlace> write_rows(BytesView block) {
    if (pack_series(block)) return write_encoded(BlockCodec::series, trial_);
    auto place = pack_zstd(block) ? write_encoded(BlockCodec::zstd, trial_) : write(BlockKind::data, block);
    if (trial_.capacity() > kLargeBlockBytes) Bytes().swap(trial_);
    return place;
  }

  // LZ4 spends a token, an offset and a literal on each row, because its key differs from the one before.
  size_t row_bytes_min() const override { return zstd_ ? 0 : 4; }

  size_t compressed_bytes(BytesView block) override {
    if (pack_zstd(block)) return trial_.size() + kTrailerBytes;
    trial_.clear();
    seal_block(BlockKind::data, block, true, seed_, 0, trial_);
    return trial_.size();
  }

  Result<BlockPlace> write_encoded(BlockCodec codec, BytesView payload) {
    version_of_codecs_ = std::max(
        version_of_codecs_, codec == BlockCodec::series ? kSstableVersionOfSeriesBlocks : kSstableVersionOfNewCodecs);
    const BlockPlace place{written_ + buffer_.size(), static_cast<uint32_t>(payload.size() + kTrailerBytes)};
    seal_payload(BlockKind::data, codec, payload, seed_, place.offset, buffer_);
    if (buffer_.size() >= kWriteBytes) TRY_STATUS(flush_buffer(buffer_.size() / kWriteBytes * kWriteBytes));
    return place;
  }

  // The index entry says what a reader that starts here must know of what came before.
  void begin_block(BytesView key) {
    MUST(last_key_.empty() || key > BytesView(last_key_));
    ++data_blocks_;
    separator_ = last_key_.empty() ? Bytes{} : shortest_separator(last_key_, key);
    if (PLANTED(encoder_misplaces_a_block) && options_.compress && data_blocks_ == 2) separator_ = Bytes(key) + '\xFF';
    block_entry_ = IndexEntry{.inside_partition = begun_};
    if (!begun_) return;
    block_entry_.has_static = has_static_;
    block_entry_.partition_deletion = deletion_;
    block_entry_.open = open_;
  }

  Status begin_stored_partition() {
    begun_ = true;
    counts_.partition(prefix_);
    if (!bloom_) return {};
    if (bloom_->bytes() >= kFilterBlockBytes) TRY_STATUS(flush_filter());
    if (bloom_->empty()) {
      filter_separator_ = last_filtered_.empty() ? Bytes{} : shortest_separator(last_filtered_, prefix_);
    }
    bloom_->add(hash64(prefix_));
    last_filtered_ = prefix_;
    return {};
  }

  Status flush_data() {
    if (data_.empty()) return {};
    last_key_ = data_.last_key();
    const BytesView block = data_.finish();
    counts_.data_block(block.size());
    const bool stays_plain = block.size() >= kLargeBlockBytes && !zstd_ && !(options_.compress && may_compress(block));
    TRY(block_entry_.place, stays_plain ? write_in_place(data_.take()) : write_rows(block));
    data_.clear();
    return index_.add(separator_, block_entry_);
  }

  Status flush_filter() {
    if (!bloom_ || bloom_->empty()) return {};
    Bytes block;
    bloom_->finish(block);
    TRY(const BlockPlace place, write(BlockKind::filter, block));
    return filter_index_.add(filter_separator_, IndexEntry{.place = place});
  }

  Result<BlockPlace> write_properties() {
    Bytes block;
    ByteWriter out(block);
    SstableStatistics statistics = counts_.result();
    statistics.level = options_.level;
    encode_properties(
        {statistics, options_.compacted_from, options_.shard, options_.shard_count, bloom_ ? bloom_->probes() : 0},
        out);
    return write(BlockKind::properties, block);
  }

  Result<BlockPlace> write_dictionary() {
    Bytes block;
    ByteWriter out(block);
    encode_table(table_, out);
    return write(BlockKind::dictionary, block);
  }

  Result<BlockPlace> write(BlockKind kind, BytesView block) override {
    const size_t start = buffer_.size();
    const BlockPlace place{.offset = written_ + start};
    const bool compress = options_.compress && (kind == BlockKind::data || kind == BlockKind::dictionary);
    seal_block(kind, block, compress, seed_, place.offset, buffer_);
    return end_block(start);
  }

  // The block's memory becomes the buffer.
  Result<BlockPlace> write_in_place(Bytes block) {
    const size_t start = buffer_.size();
    block.insert(0, buffer_);
    buffer_.swap(block);
    seal_plain_block(BlockKind::data, start, seed_, written_ + start, buffer_);
    return end_block(start);
  }

  Result<BlockPlace> end_block(size_t start) {
    const BlockPlace done{written_ + start, static_cast<uint32_t>(buffer_.size() - start)};
    if (buffer_.size() >= kWriteBytes) TRY_STATUS(flush_buffer(buffer_.size() / kWriteBytes * kWriteBytes));
    return done;
  }

  Status flush_buffer(size_t bytes) {
    TRY_STATUS(file_.write_now(written_, BytesView(buffer_).substr(0, bytes)));
    written_ += bytes;
    buffer_.erase(0, bytes);
    // After a large block. shrink_to_fit() does nothing in code that is built without exceptions.
    if (buffer_.capacity() > 4 * kWriteBytes) Bytes(buffer_).swap(buffer_);
    return {};
  }

  File& file_;
  const Table& table_;
  const SstableOptions& options_;
  const uint64_t seed_ = block_seed(options_.id, options_.manifest);
  Bytes buffer_;  // sealed blocks that follow `written_`
  uint64_t written_ = 0;
  GivenContent given_;
  uint64_t data_blocks_ = 0;  // that were begun

  BlockBuilder data_{kDataRestartInterval};
  Bytes key_, value_, last_key_;  // key_ begins with prefix_; last_key_ is of the block before
  Bytes separator_;               // of the block being filled
  IndexEntry block_entry_;
  BlockIndexBuilder index_{*this};
  std::optional<ColumnChooser> columns_;  // rows pass through it on their way to data_
  std::unique_ptr<columns::ColumnCursor> run_cursor_;
  std::optional<ZstdPacker> zstd_;
  Bytes trial_;
  Bytes copied_;        // a column block on its way from another file; closing the open block of rows overwrites trial_
  RowColumns decoded_;  // of a run
  uint32_t version_of_codecs_ = kSstableVersion;
  bool may_pack_series_ = false, packs_series_ = false;
  uint32_t series_candidates_ = 0;

  Bytes prefix_;  // of the current partition
  uint64_t partition_bytes_ = 0, tombstones_before_ = 0;
  Deletion deletion_, open_;
  bool begun_ = false;  // something of the partition was stored
  bool has_static_ = false;

  std::optional<BloomBuilder> bloom_;
  Bytes filter_separator_, last_filtered_;
  BlockIndexBuilder filter_index_{*this};
  StatisticsBuilder counts_;
};

class Writer final : public SstableWriter {
 public:
  // `file` is open under the unfinished name.
  Writer(Disk& disk, std::string path, std::unique_ptr<File> file, TableRef table, SstableOptions options)
      : disk_(disk),
        path_(std::move(path)),
        name_now_(unfinished(path_)),
        file_(std::move(file)),
        table_(std::move(table)),
        options_(std::move(options)),
        encoder_(std::make_unique<Encoder>(*file_, *table_, options_)) {}

  ~Writer() override {
    if (stage_ == Stage::finished) return;
    check_.reset();
    file_.reset();
    (void)disk_.remove(name_now_);  // if this fails, the next start removes the file
  }

  Status add(const Fragment& fragment) override { return encoder().add(fragment); }
  Status add_run(const RowRun& run) override { return encoder().add_run(run); }
  Status add_columns(const RowColumns& rows) override { return encoder().add_columns(rows); }
  uint64_t bytes() const override { return encoder_ ? encoder_->bytes() : statistics_.file_bytes; }

  Result<bool> prove_some() override {
    if (stage_ == Stage::proven) return false;
    const Stage before = std::exchange(stage_, Stage::failed);
    MUST(before == Stage::writing || before == Stage::proving);
    const Result<bool> more = before == Stage::writing ? begin_check() : continue_check();
    if (!more) return fail(as_mismatch(more.error(), *table_, options_.on_mismatch));
    stage_ = *more ? Stage::proving : Stage::proven;
    if (!*more) check_.reset();
    return more;
  }

  Result<SstableStatistics> finish() override {
    while (stage_ != Stage::proven) TRY_STATUS(prove_some());
    TRY_STATUS(file_->sync_now());
    TRY_STATUS(disk_.rename(name_now_, path_));
    name_now_ = path_;
    TRY_STATUS(disk_.sync_directory(sstable_folder(table_->id)));
    stage_ = Stage::finished;
    return statistics_;
  }

 private:
  enum class Stage : uint8_t { writing, proving, proven, finished, failed };

  Encoder& encoder() {
    MUST(stage_ == Stage::writing);
    return *encoder_;
  }

  Result<bool> begin_check() {
    TRY(GivenContent given, encoder_->finish());
    encoder_.reset();  // the check takes the place of its buffers
    statistics_ = given.statistics;
    TRY(check_, check_written(disk_, name_now_, options_.id, std::move(given)));
    return continue_check();
  }

  Result<bool> continue_check() {
    const uint64_t until = check_->bytes_done() + kProofStepBytes;
    bool more = true;
    while (more && check_->bytes_done() < until) {
      TRY(more, check_->step());
    }
    return more;
  }

  Disk& disk_;
  const std::string path_;
  std::string name_now_;  // the unfinished one until everything is on the medium
  std::unique_ptr<File> file_;
  const TableRef table_;
  const SstableOptions options_;
  Stage stage_ = Stage::writing;
  std::unique_ptr<Encoder> encoder_;
  std::unique_ptr<SstableCheck> check_;
  SstableStatistics statistics_;
};

}  // namespace

std::string sstable_folder(const TableId& table) { return "sstables/" + to_string(table); }

Status make_sstable_folder(Disk& disk, const TableId& table) {
  const std::string folder = sstable_folder(table);
  TRY(const bool there, disk.exists(folder));
  if (there) {
    // An empty folder is made anew: the sync of its name may have failed once, and then no later sync saves that name.
    TRY(const auto names, disk.list(folder));
    if (!names.empty()) return {};
    TRY_STATUS(disk.remove(folder));
  }
  TRY_STATUS(disk.make_directory(folder));
  return disk.sync_directory("sstables");
}

std::string sstable_path(const TableId& table, FileId id) {
  std::string digits = std::to_string(id.raw);
  if (digits.size() < 16) digits.insert(0, 16 - digits.size(), '0');
  return sstable_folder(table) + "/" + digits + ".sst";
}

Result<std::unique_ptr<SstableWriter>> SstableWriter::create(Disk& disk, TableRef table,
                                                             const SstableOptions& options) {
  TRY_STATUS(make_sstable_folder(disk, table->id));
  std::string path = sstable_path(table->id, options.id);
  TRY(auto file, disk.open(unfinished(path), OpenMode::create));
  return std::make_unique<Writer>(disk, std::move(path), std::move(file), std::move(table), options);
}

}  // namespace ringlet
