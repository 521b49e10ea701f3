// Reads block after block in the index's order, and leaves out those that are damaged. Range deletions are closed
// before each gap, so that the stream is well-formed whatever is missing. A disk that fails while the index is read
// ends the stream with its error. Where there is no index, blocks are found one behind the other, and a gap is the end. An index block
// stands behind the data blocks that it names: where one is damaged, they are found in the same way.
#include "core/storage/sstable/sstable_salvage.h"

#include <algorithm>
#include <deque>

#include "core/base/numbers.h"
#include "core/data/keys.h"
#include "core/storage/sstable/block_search.h"
#include "core/storage/sstable/data_cursor.h"
#include "core/storage/stream/merge_stream.h"

namespace ringlet {
namespace {

// A fragment that owns its bytes: what a block held, with the markers that a gap before it makes necessary.
struct Piece {
  Fragment fragment;
  Bytes prefix, position, row;

  Piece(Fragment::Kind kind, BytesView prefix_, BytesView position_ = {}, BytesView row_ = {})
      : prefix(prefix_), position(position_), row(row_) {
    fragment.kind = kind;
  }
  const Fragment& view() {
    fragment.prefix = prefix;
    fragment.position = position;
    fragment.row = row;
    return fragment;
  }
};

class SalvageStream final : public FragmentStream {
 public:
  SalvageStream(SstableFile file, SalvageReport& report)
      : file_(std::move(file)), report_(report), source_(file_), index_(source_) {
    if (report_.end_lost)
      search_.emplace(*file_.file, file_.footer.seed);
    else if (file_.footer.index.place.bytes == 0)
      ended_ = true;
    else
      index_.begin_seek(file_.footer.index, {});
  }

  Result<Step> next(Fragment& out) override {
    if (!pieces_.empty()) pieces_.pop_front();
    while (pieces_.empty()) {
      if (ended_) return Step::end;
      TRY_STATUS(search_ ? find_block() : read_block());
    }
    out = pieces_.front().view();
    return Step::fragment;
  }
  Task<Status> load(const RequestContext&) override { co_return Status{}; }
  void skip_partition() override {
    skipped_ = pieces_.front().prefix;
    while (pieces_.size() > 1 && pieces_[1].prefix == skipped_) pieces_.erase(pieces_.begin() + 1);
  }

 private:
  void lose(const BlockPlace& place, const Error& error) {
    ++report_.lost_blocks;
    report_.lost_bytes += place.bytes;
    if (report_.first_damage.empty()) report_.first_damage = error.detail;
  }

  // The gap lasts until take_block() has the next entry.
  void open_gap() {
    if (std::exchange(is_in_gap_, true)) return;
    if (report_.gaps.size() < kGapsMax) report_.gaps.push_back({.after = last_key_});
    report_.gaps.back().before.clear();
  }

  void lose_entries(const BlockPlace& place, const Error& error) {
    lose(place, error);
    open_gap();
  }

  // A disk that fails while the index is read ends the work: all behind that place would be given up. A data block is read once more, and
  // lost if its sectors fail again.
  Status read_block() {
    const auto step = index_.settle();
    if (!step) return pass_over_index(step.error());
    if (*step == Step::end) {
      end();
      return {};
    }
    const IndexEntry entry = index_.entry();
    if (entry.place.offset < visited_to_) return go_on();  // found without the index
    visited_to_ = end_of(entry.place);
    Status taken = take_block(entry);
    if (!taken && taken.error().code == Errc::io) taken = take_block(entry);
    if (!taken) lose_entries(entry.place, taken.error());
    return go_on();
  }

  Status go_on() {
    const Status moved = index_.begin_next();
    return moved ? Status{} : pass_over_index(moved.error());
  }

  Status pass_over_index(const Error& error) {
    if (error.code == Errc::io) return fail(error);
    const BlockPlace damaged = index_.entry().place;
    lose(damaged, error);
    if (damaged.offset < visited_to_ ||
        damaged.offset <= damaged_index_at_) {  // not an index block, or no other than before
      open_gap();
      end();
      return {};
    }
    damaged_index_at_ = damaged.offset;
    searched_to_ = visited_to_;
    search_.emplace(*file_.file, file_.footer.seed, visited_to_);
    return {};
  }

  Status find_block_without_index() {
    TRY(const auto found, search_->next());
    if (!found || found->place.offset >= damaged_index_at_) {
      if (searched_to_ < damaged_index_at_) open_gap();
      search_.reset();
      return go_on();
    }
    searched_to_ = end_of(found->place);
    if (found->kind != BlockKind::data) return {};
    visited_to_ = end_of(found->place);
    const Status taken = take_block({.place = found->place});
    if (!taken) lose_entries(found->place, taken.error());
    return {};
  }

  static uint64_t end_of(const BlockPlace& place) { return place.offset + place.bytes; }

  Status find_block() {
    if (damaged_index_at_ != 0) return find_block_without_index();
    TRY(const auto found, search_->next());
    Status taken;
    if (found && found->kind == BlockKind::data) taken = take_block({.place = found->place});
    if (!taken && taken.error().code == Errc::io) return taken;
    if (found && found->kind == BlockKind::properties) count_rows(found->place);
    if (!found || !taken) open_gap();
    if (!found || !taken || found->kind == BlockKind::properties) end();  // they follow the last rows
    return {};
  }

  void count_rows(const BlockPlace& place) {
    BlockCache::Handle block;
    if (!source_.get(BlockKind::properties, place, block)) return;
    const auto properties = decode_properties(block.bytes(), file_.path);
    if (!properties) return;
    report_.rows = properties->statistics.rows + properties->statistics.static_rows;
    report_.end_lost = false;
  }

  void end() {
    end_partition();
    ended_ = true;
  }

  Status take_block(const IndexEntry& entry) {
    BlockCache::Handle block;
    TRY_STATUS(source_.get(BlockKind::data, entry.place, block));
    DataCursor cursor;
    const auto bad = [&] { return source_.corrupt(entry.place, "a data block is corrupt"); };
    if (!cursor.open(block.bytes())) return bad();
    bool first = true;
    for (bool more = cursor.first(); more; more = cursor.next(), first = false) {
      const BytesView key = cursor.key();
      const size_t prefix_bytes = partition_prefix_bytes(key);
      if (prefix_bytes == 0 || prefix_bytes >= key.size() || key <= BytesView(last_key_)) return bad();
      const BytesView prefix = key.substr(0, prefix_bytes), rest = key.substr(prefix_bytes);
      const bool inside = first && entry.inside_partition;
      if (prefix != BytesView(prefix_)) begin_partition(prefix, inside ? entry.partition_deletion : Deletion{});
      if (inside && rest.size() >= 2) meet(rest, entry.open);
      if (!take_entry(rest, cursor.value())) return bad();
      if (std::exchange(is_in_gap_, false)) report_.gaps.back().before = key;
      last_key_ = key;
      last_rest_ = rest;
    }
    if (cursor.bad()) return bad();
    return {};
  }

  void begin_partition(BytesView prefix, const Deletion& deletion) {
    end_partition();
    prefix_ = prefix;
    push(Piece(Fragment::Kind::partition, prefix_)).fragment.deletion = deletion;
  }

  void end_partition() {
    if (!open_.none()) mark(behind_last(), {});
  }

  // After an unreadable gap: ends the range deletion that was open before the gap at the last key read, and begins the one that the next
  // block reports at that block's first key, whose part behind the prefix is `rest`.
  void meet(BytesView rest, const Deletion& open) {
    if (open_ == open) return;
    const BytesView position = rest.substr(1, rest.size() - 2);
    const Bytes end = behind_last();
    if (!open_.none() && BytesView(end) < position) mark(end, {});
    if (rest.back() == kRow && open_ != open) mark(position, open);  // a marker there says it itself
  }

  // The least position above the last entry.
  Bytes behind_last() const {
    if (last_rest_.size() < 2) return {};
    Bytes position = last_rest_.substr(1, last_rest_.size() - 2);
    position.push_back(last_rest_.back() == kRow ? '\xFF' : '\0');
    return position;
  }

  void mark(BytesView position, const Deletion& after) {
    Piece& piece = push(Piece(Fragment::Kind::marker, prefix_, position));
    piece.fragment.before = std::exchange(open_, after);
    piece.fragment.after = after;
  }

  bool take_entry(BytesView rest, BytesView value) {
    switch (static_cast<KeyTag>(rest[0])) {
      case KeyTag::partition_deletion: {
        ByteReader in(value);
        const Deletion deletion = decode_deletion(in);
        if (rest.size() != 1 || in.bad() || !in.done()) return false;
        if (!pieces_.empty() && pieces_.back().fragment.kind == Fragment::Kind::partition)
          pieces_.back().fragment.deletion = deletion;
        return true;
      }
      case KeyTag::static_row:
        if (!validate_row(value)) return false;
        ++report_.rows_read;
        push(Piece(Fragment::Kind::static_row, prefix_, {}, value));
        return true;
      case KeyTag::rows:
        return rest.size() >= 2 && take_row_or_marker(rest, value);
    }
    return false;
  }

  bool take_row_or_marker(BytesView rest, BytesView value) {
    const BytesView position = rest.substr(1, rest.size() - 2);
    if (rest.back() == kRow) {
      if (!validate_row(value)) return false;
      ++report_.rows_read;
      push(Piece(Fragment::Kind::row, prefix_, position, value));
      return true;
    }
    Deletion before, after;
    if (rest.back() != kMarker || !decode_marker(value, before, after)) return false;
    if (open_ != after) mark(position, after);
    return true;
  }

  // Appends a piece to what next() will yield. Pieces of a skipped partition are made, but not kept.
  Piece& push(Piece piece) {
    if (BytesView(skipped_) == prefix_) {
      unwanted_ = std::move(piece);
      return unwanted_;
    }
    return pieces_.emplace_back(std::move(piece));
  }

  static constexpr char kRow = '\x01', kMarker = '\x00';
  static constexpr size_t kGapsMax = 8;
  SstableFile file_;
  SalvageReport& report_;
  SstableSource source_;
  IndexCursor index_;
  std::optional<BlockSearch> search_;  // instead of the index, or of a block of it
  uint64_t visited_to_ = 0;            // the end of the last data block that was read, or lost
  uint64_t damaged_index_at_ = 0;      // the last index block that was
  uint64_t searched_to_ = 0;           // the end of the last block that was found in its stead
  std::deque<Piece> pieces_;
  Piece unwanted_{Fragment::Kind::partition, {}};
  Bytes last_key_, last_rest_, prefix_, skipped_;
  Deletion open_;
  bool ended_ = false, is_in_gap_ = false;
};

}  // namespace

std::string loss_of(const SalvageReport& report) {
  if (report.all_lost || (report.end_lost && report.rows_read == 0)) return "none of it could be read";
  if (report.end_lost)
    return counted(report.rows_read, "row") + " could be read; everything after the corruption is lost";
  const uint64_t lost = report.rows - std::min(report.rows, report.rows_read);
  if (lost == 0)
    return std::string("all of its rows could be read") +
           (report.lost_blocks == 0 ? "" : ", but some tombstones may be lost");
  return grouped(lost) + " of " + counted(report.rows, "row") + " could not be read (" +
         counted(report.lost_blocks, "block") + " of " + byte_size(report.lost_bytes) + ")";
}

std::unique_ptr<FragmentStream> salvage_stream(SstableFile file, SalvageReport& report) {
  return std::make_unique<SalvageStream>(std::move(file), report);
}

Result<std::unique_ptr<FragmentStream>> salvage_beginning(Disk& disk, const std::string& path, FileId id,
                                                          const std::vector<Uuid>& made_by, SalvageReport& report) {
  SstableFile file{.path = path, .access = SstableAccess::background};
  TRY(file.file, disk.open(path, OpenMode::read));
  TRY(const uint64_t size, file.file->size_now());
  file.footer.file_bytes = size + kFooterBytes;  // blocks may reach up to its end
  for (const Uuid& manifest : made_by) {
    file.footer.seed = block_seed(id, manifest);
    BlockSearch search(*file.file, file.footer.seed);
    TRY(const auto first, search.next());
    if (!first) continue;
    report.end_lost = true;
    return salvage_stream(std::move(file), report);
  }
  return corrupt_sstable(path, 0, "no intact block was found");
}

Result<Salvage> open_salvage(Disk& disk, const std::string& path, FileId id, const std::vector<Uuid>& made_by,
                             SalvageReport& report) {
  const auto reader = SstableReader::open_at(disk, path, id);
  if (reader) {
    TRY(auto stream, (*reader)->salvage(report));
    return Salvage{*reader, apply_own_deletions(std::move(stream), false)};
  }
  const Errc why = reader.error().code;
  if (why != Errc::corrupt && why != Errc::not_found) return fail(reader.error());
  report.first_damage = reader.error().detail;
  report.missing = why == Errc::not_found;
  auto beginning = salvage_beginning(disk, path, id, made_by, report);
  if (!beginning && beginning.error().code == Errc::io) return fail(beginning.error());
  report.all_lost = !beginning;
  if (report.all_lost) report.gaps.emplace_back();
  return Salvage{nullptr, beginning ? apply_own_deletions(*std::move(beginning), false) : merge_streams({}, false)};
}

std::string uncovered_tokens(const std::vector<SalvageGap>& gaps) {
  const auto token = [](const Bytes& key, int64_t open) {
    return std::to_string(key.empty() ? open : token_of_prefix(key).raw);
  };
  std::string text;
  for (const SalvageGap& gap : gaps)
    text += (text.empty() ? "" : ", ") + token(gap.after, INT64_MIN) + " to " + token(gap.before, INT64_MAX);
  return text.empty() ? "" : "deleted rows may be back at tokens " + text + ", and ";
}

// known_damage.cc keeps the part before the semicolon, which says how much is lost.
std::string outcome_of(const SalvageReport& report) {
  const std::string outcome = report.missing ? "its data is lost; reads of its table continue without it"
                                             : loss_of(report) + "; the corrupt file was moved to quarantine/";
  return outcome + " (" + report.first_damage + ")";
}

}  // namespace ringlet
