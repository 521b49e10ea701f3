// Checks data blocks and the filter blocks of their partitions, then properties and dictionary. The first broken promise ends the check as
// Errc::corrupt, with its place in the file.
#include "core/storage/sstable/sstable_verify.h"

#include "core/base/checksum.h"
#include "core/base/error_payload.h"
#include "core/data/keys.h"
#include "core/storage/columns/column_decoder.h"
#include "core/storage/sstable/bloom.h"
#include "core/storage/sstable/data_cursor.h"

namespace ringlet {
namespace {

class Verifier final : public SstableCheck {
 public:
  Verifier(SstableFile file, Properties properties, std::optional<GivenContent> given)
      : file_(std::move(file)),
        properties_(std::move(properties)),
        given_(std::move(given)),
        source_(file_),
        filters_(file_),
        index_(source_),
        filter_index_(filters_) {}

  Result<bool> step() override {
    switch (stage_) {
      case Stage::begin:
        index_.begin_seek(file_.footer.index, {});
        filter_index_.begin_seek(file_.footer.filter, {});
        stage_ = Stage::data;
        return true;
      case Stage::data: {
        TRY(const bool more, check_next_data());
        if (!more) stage_ = Stage::filters;
        return true;
      }
      case Stage::filters: {
        TRY(const bool more, load_next_filter(std::nullopt));
        if (!more) stage_ = Stage::rest;
        return true;
      }
      case Stage::rest:
        TRY_STATUS(check_rest());
        return false;
    }
    return false;
  }
  uint64_t bytes_done() const override { return source_.bytes_got() + filters_.bytes_got(); }

 private:
  std::unexpected<Error> bad(const BlockPlace& place, std::string_view what) const {
    return source_.corrupt(place, what);
  }

  Result<bool> check_next_data() {
    TRY(const Step step, index_.settle());
    if (step == Step::end) return false;
    TRY_STATUS(check_block(index_.entry()));
    TRY_STATUS(index_.begin_next());
    return true;
  }

  // Moves on to the next filter block, unless a read of the partition `prefix` would use the present one. Returns whether it did.
  Result<bool> load_next_filter(std::optional<BytesView> prefix) {
    TRY(const Step step, filter_index_.settle());
    if (step == Step::end) return false;
    const BlockPlace place = filter_index_.entry().place;
    const std::optional<BytesView> separator = filter_index_.separator();
    if (!separator || (filter_ && *separator <= BytesView(filter_separator_)))
      return bad(place, "the index of the Bloom filters is out of order");
    if (filter_ && prefix && *prefix < *separator) return false;
    filter_separator_ = *separator;
    filter_place_ = place;
    TRY_STATUS(filters_.get(BlockKind::filter, place, filter_));
    if (!bloom_valid(filter_.bytes())) return bad(place, "a Bloom filter is corrupt");
    TRY_STATUS(filter_index_.begin_next());
    return true;
  }

  Status check_rest() {
    for (const auto& [kind, place] : {std::pair{BlockKind::properties, file_.footer.properties},
                                      std::pair{BlockKind::dictionary, file_.footer.dictionary}}) {
      BlockCache::Handle block;
      TRY_STATUS(source_.get(kind, place, block));
    }
    const SstableStatistics& told = properties_.statistics;
    if (rows_ != told.rows || partitions_ != told.partitions || markers_ != told.markers ||
        statics_ != told.static_rows) {
      return bad({}, "the counts in its properties do not match its contents");
    }
    if (bytes_done() != file_.blocks_end()) return bad({}, "some of its bytes belong to no block");
    if (!given_) return {};
    if (found_.value() != given_->digest.value()) return bad({}, "its rows differ from those that were written");
    if (told != given_->statistics) return bad({}, "its properties differ from those that were written");
    return {};
  }

  Status check_block(const IndexEntry& entry) {
    BlockCache::Handle block;
    TRY_STATUS(source_.get(BlockKind::data, entry.place, block));
    if (!cursor_.open(block.bytes()) || !cursor_.first()) return bad(entry.place, "a data block is corrupt");
    if (!leads_to(entry, cursor_.key())) return bad(entry.place, "the index does not match the first key of a block");
    if (cursor_.has_columns() && !columns::has_true_summaries(block.bytes(), decoded_))
      return bad(entry.place, "the summary of a column does not match its values");
    TRY_STATUS(found_.takes_columns() && cursor_.has_columns() ? check_columns(entry.place, block.bytes())
                                                               : check_entries(entry.place));
    ++blocks_;
    if (cursor_.bad()) return bad(entry.place, "a data block is corrupt");
    last_key_ = cursor_.key();
    return {};
  }

  // Whether a seek finds the block that begins with `first_key`, and a read that starts there learns what came before it.
  bool leads_to(const IndexEntry& entry, BytesView first_key) const {
    const std::optional<BytesView> separator = index_.separator();
    if (!separator || *separator > first_key || (blocks_ != 0 && *separator <= BytesView(last_key_))) return false;
    if (!is_in_partition(first_key))
      return !entry.inside_partition && entry.partition_deletion.none() && entry.open.none();
    return entry.inside_partition && entry.partition_deletion == deletion_ && entry.open == open_ &&
           (entry.has_static || !has_static_);
  }

  bool is_in_partition(BytesView key) const {
    return partitions_ != 0 && key.size() > prefix_.size() && key.starts_with(prefix_);
  }

  Status check_columns(const BlockPlace& place, BytesView prepared) {
    if (!is_in_partition(cursor_.key())) TRY_STATUS(begin_partition(place, cursor_.key()));
    const uint32_t rows = columns::head_of(prepared).rows;
    if (given_ && given_->is_copied(blocks_))
      found_.add_block(prepared);
    else if (columns::decode_columns(prepared, 0, rows, decoded_))
      found_.add_columns(decoded_);
    else
      return check_entries(place);
    rows_ += rows;
    return cursor_.last() ? Status{} : bad(place, "a data block is corrupt");
  }

  // The digest of a new file covers the order of its keys and the bytes of its rows, so those are not checked one by one.
  Status check_entries(const BlockPlace& place) {
    do {
      const BytesView key = cursor_.key();
      if (!given_) {
        if (!last_key_.empty() && key <= BytesView(last_key_)) return bad(place, "keys are out of order");
        last_key_ = key;
      }
      if (!is_in_partition(key)) TRY_STATUS(begin_partition(place, key));
      const BytesView rest = key.substr(prefix_.size());
      if (given_ && is_row(rest)) {  // nearly all of the time goes here
        ++rows_;
        found_.add_row(position_in(rest), cursor_.value());
      } else {
        TRY_STATUS(check_entry(place, rest, cursor_.value()));
      }
    } while (cursor_.next());
    return {};
  }

  Status begin_partition(const BlockPlace& place, BytesView key) {
    const size_t prefix_bytes = partition_prefix_bytes(key);
    if (prefix_bytes == 0 || prefix_bytes >= key.size()) return bad(place, "a key is corrupt");
    if (!open_.none()) return bad(place, "a range tombstone has no end");
    prefix_ = key.substr(0, prefix_bytes);
    deletion_ = {};
    has_static_ = false;
    ++partitions_;
    note({.kind = Fragment::Kind::partition, .prefix = prefix_});
    if (file_.footer.filter.place.bytes == 0) return {};
    for (bool has_moved = true; has_moved;) {
      TRY(has_moved, load_next_filter(prefix_));
    }
    if (bloom_may_contain(filter_.bytes(), file_.filter_probes, hash64(prefix_))) return {};
    return bad(filter_place_, "a Bloom filter is missing one of the file's partitions");
  }

  Status check_entry(const BlockPlace& place, BytesView rest, BytesView value) {
    switch (static_cast<KeyTag>(rest[0])) {
      case KeyTag::partition_deletion: {
        ByteReader in(value);
        deletion_ = decode_deletion(in);
        note({.kind = Fragment::Kind::partition, .prefix = prefix_, .deletion = deletion_});
        return in.bad() || !in.done() || rest.size() != 1 ? bad(place, "a partition tombstone is corrupt") : Status{};
      }
      case KeyTag::static_row:
        if (rest.size() != 1) break;
        ++statics_;
        has_static_ = true;
        return check_row(place, {.kind = Fragment::Kind::static_row, .row = value});
      case KeyTag::rows:
        if (rest.size() < 2) break;
        if (!is_row(rest)) return check_marker(place, rest, value);
        ++rows_;
        return check_row(place, {.kind = Fragment::Kind::row, .position = position_in(rest), .row = value});
    }
    return bad(place, "a key is corrupt");
  }

  // `rest`: a key without its partition's prefix.
  static bool is_row(BytesView rest) {
    return rest.size() >= 2 && static_cast<KeyTag>(rest[0]) == KeyTag::rows && rest.back() == '\x01';
  }
  static BytesView position_in(BytesView rest) { return rest.substr(1, rest.size() - 2); }

  Status check_marker(const BlockPlace& place, BytesView rest, BytesView value) {
    Deletion before, after;
    if (rest.back() != '\x00' || !cursor_.has_markers() || !decode_marker(value, before, after))
      return bad(place, "a range tombstone marker is corrupt");
    if (before != open_ || before == after) return bad(place, "range tombstone markers contradict each other");
    open_ = after;
    ++markers_;
    note({.kind = Fragment::Kind::marker, .position = position_in(rest), .before = before, .after = after});
    return {};
  }

  Status check_row(const BlockPlace& place, const Fragment& fragment) {
    note(fragment);
    if (given_) return {};
    const Status valid = validate_row(fragment.row);
    return valid ? valid : bad(place, "a row is corrupt: " + valid.error().detail);
  }

  void note(const Fragment& fragment) {
    if (given_) found_.add(fragment);
  }

  enum class Stage : uint8_t { begin, data, filters, rest };
  Stage stage_ = Stage::begin;
  SstableFile file_;
  const Properties properties_;
  const std::optional<GivenContent> given_;  // of a new file
  ContentDigest found_{given_ && given_->digest.takes_columns()};
  RowColumns decoded_;
  SstableSource source_, filters_;  // each block is read once, so that their bytes add up to the file
  IndexCursor index_, filter_index_;
  DataCursor cursor_;
  BlockCache::Handle filter_;  // the one before the place of filter_index_
  BlockPlace filter_place_;
  Bytes filter_separator_, last_key_, prefix_;
  Deletion deletion_, open_;
  bool has_static_ = false;
  uint64_t blocks_ = 0, partitions_ = 0, statics_ = 0, rows_ = 0, markers_ = 0;
};

}  // namespace

std::unique_ptr<SstableCheck> check_sstable(SstableFile file, Properties properties) {
  return std::make_unique<Verifier>(std::move(file), std::move(properties), std::nullopt);
}

Result<std::unique_ptr<SstableCheck>> check_written(Disk& disk, std::string path, FileId id, GivenContent given) {
  constexpr size_t kWindowBytes = 64u << 10;
  constexpr size_t kHeadBytesOfLargeBlock = 64;  // without room for its head, the first block would be copied once more
  SstableFile file{.path = std::move(path),
                   .access = SstableAccess::background,
                   .window_bytes = kWindowBytes,
                   .heads_bytes = {kHeadBytesOfLargeBlock, 0}};
  TRY(Properties properties, open_sstable(disk, file, id));
  return std::make_unique<Verifier>(std::move(file), std::move(properties), std::move(given));
}

Error as_mismatch(Error error, const Table& table, const std::function<void(const Error&)>& on_mismatch) {
  if (error.code != Errc::corrupt && error.code != Errc::invalid) return error;
  const std::string owner = table.keyspace.empty() ? "an index" : table.keyspace + "." + table.name;
  Error mismatch(Errc::io, "a new sstable of " + owner + " did not read back as it was written (" +
                               without_advice(error) + "), so it was discarded and its input was kept");
  if (on_mismatch) on_mismatch(mismatch);
  return mismatch;
}

}  // namespace ringlet
