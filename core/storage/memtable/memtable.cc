// Applies mutations and streams them back. A row is overwritten in place unless a read under way may still need its
// older version; then the new version is linked in front of it.
#include "core/storage/memtable/memtable.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/planted.h"
#include "core/data/reconcile.h"
#include "core/storage/sstable/large_blocks.h"
#include "core/storage/stream/entry_bounds.h"
#include "core/storage/stream/range_list.h"

namespace ringlet {
namespace {

void note_entries_missing(Memtable& entries, Sequence at) {
  entries.put_row(kEntriesMissing, entry_bound({}), ValueIndex::entry(), at);
}

// Puts the entries of one write's rows, as long as all of them together are within the bound.
struct EntriesOfWrite {
  Memtable& entries;
  const ValueIndex& index;
  const std::vector<ValueIndex::Found>& of_last_row;  // as put_entries() has left them
  BytesView prefix;
  Sequence at;
  size_t key_bytes = 0, row_bytes = 0;

  void put(KeyTag tag, BytesView position, BytesView row) {
    if (are_too_many_entries(key_bytes, row_bytes)) return note_entries_missing(entries, at);
    entries.put_entries(index, prefix, tag, position, row, at);
    key_bytes += of_last_row.size() * (prefix.size() + position.size());
    row_bytes += position.size() + row.size();
  }
};

}  // namespace
namespace {

size_t bytes_of(const RangeWrite& range) {
  return sizeof(Memtable::NumberedRange) + range.start.size() + range.end.size();
}

}  // namespace

Memtable::Memtable(TableRef table, Tokens tokens)
    : table_(std::move(table)), tokens_(tokens), partitions_(arena_), value_index_(ValueIndex::of(*table_)) {
  if (value_index_) values_ = std::make_unique<Memtable>(value_index_->entries(), Tokens::ordered);
}

Memtable::Version* Memtable::make_version(BytesView row, Sequence at, Version* older) {
  char* memory = arena_.allocate(sizeof(Version) + row.size());
  const size_t capacity = (row.size() + 7) & ~size_t{7};
  auto* version = new (memory) Version{at, older, static_cast<uint32_t>(row.size()), static_cast<uint32_t>(capacity)};
  std::memcpy(memory + sizeof(Version), row.data(), row.size());
  if (row.size() >= kLargeBlockBytes) [[unlikely]] {
    size_t bytes = 0;
    for (const Version* each = version; each != nullptr; each = each->older) bytes += each->bytes;
    largest_row_bytes_ = std::max(largest_row_bytes_, bytes);
  }
  return version;
}

void Memtable::write_version(Version*& newest, BytesView row, Sequence at, Sequence newest_pin) {
  note_timestamps(row);
  if (newest == nullptr || newest->at <= newest_pin) {  // first, or somebody may be reading what is there
    newest = make_version(row, at, newest);
    return;
  }
  if (row.size() < kLargeRowBytes || !supersedes(row, newest->view())) {
    merged_.clear();
    const BytesView both[] = {newest->view(), row};
    merge_rows(both, merged_);
    row = merged_;
  }
  if (row.size() <= newest->capacity) {
    std::memcpy(reinterpret_cast<char*>(newest + 1), row.data(), row.size());
    newest->bytes = static_cast<uint32_t>(row.size());
    newest->at = at;
  } else {
    newest = make_version(row, at, newest->older);
  }
  if (merged_.capacity() >= kLargeBlockBytes) [[unlikely]]
    Bytes().swap(merged_);  // bytes() does not count the scratch
}

void Memtable::note_timestamp(Timestamp at) {
  if (at == kNoTimestamp) return;
  min_timestamp_ = std::min(min_timestamp_, at);
  max_timestamp_ = std::max(max_timestamp_, at);
}

void Memtable::note_timestamps(BytesView row) {
  RowReader reader(row);
  note_timestamp(reader.liveness().at);
  note_timestamp(reader.deletion().at);
  for (const ComplexDeletion& c : reader.complex_deletions()) note_timestamp(c.deletion.at);
  for (CellView cell; reader.next(cell);) note_timestamp(cell.at);
}

void Memtable::apply(const Mutation& mutation, BytesView prefix, Sequence at, Sequence newest_pin) {
  MUST(newest_ < at);
  newest_ = at;
  if (mutations_++ == 0) oldest_ = at;
  Partition& partition = partition_of(prefix);
  if (!mutation.partition_deletion.none()) delete_partition(partition, mutation.partition_deletion, at, newest_pin);
  for (const RangeWrite& range : mutation.ranges) delete_range(partition, range, at, newest_pin);
  if (!mutation.static_row.empty()) write_version(partition.static_row, mutation.static_row, at, newest_pin);
  for (const RowWrite& write : mutation.rows) write_row(partition, write.position, write.row, at, newest_pin);
  if (!values_) return;
  EntriesOfWrite entries{*values_, *value_index_, values_->found_values_, prefix, at};
  entries.put(KeyTag::static_row, {}, mutation.static_row);
  for (const RowWrite& write : mutation.rows) entries.put(KeyTag::rows, write.position, write.row);
}

void Memtable::apply(MutationReader& mutation, BytesView prefix, Sequence at, Sequence newest_pin) {
  MUST(newest_ < at);
  newest_ = at;
  if (mutations_++ == 0) oldest_ = at;
  Partition& partition = partition_of(prefix);
  if (!mutation.partition_deletion.none()) delete_partition(partition, mutation.partition_deletion, at, newest_pin);
  for (RangeWrite range; mutation.next_range(range);) delete_range(partition, range, at, newest_pin);
  if (!mutation.static_row.empty()) write_version(partition.static_row, mutation.static_row, at, newest_pin);
  std::optional<EntriesOfWrite> entries;
  if (values_) entries.emplace(*values_, *value_index_, values_->found_values_, prefix, at);
  if (entries) entries->put(KeyTag::static_row, {}, mutation.static_row);
  for (BytesView position, row; mutation.next_row(position, row);) {
    write_row(partition, position, row, at, newest_pin);
    if (entries) entries->put(KeyTag::rows, position, row);
  }
}

void Memtable::put_row(BytesView prefix, BytesView position, BytesView row, Sequence at) {
  Partition& partition = partition_of(prefix);
  if (partition.rows == nullptr) partition.rows = new (arena_.allocate(sizeof(Rows))) Rows(arena_);
  bool made = false;
  Version*& there = partition.rows->insert(position, made)->payload.newest;
  if (made) there = make_version(row, at, nullptr);
}

void Memtable::put_entries(const ValueIndex& index, BytesView prefix, KeyTag tag, BytesView position, BytesView row,
                           Sequence at) {
  if (PLANTED(index_entry_missing) && at.raw % 8 == 0) return;
  found_values_.clear();
  index.values_of(prefix, tag, position, row, found_values_);
  if (are_too_many_entries(found_values_.size() * (prefix.size() + position.size()), position.size() + row.size()))
    return note_entries_missing(*this, at);
  for (const auto& [value, of_partition, is_filter] : found_values_) {
    const Bytes place =
        of_partition ? entry_position(prefix, KeyTag::static_row, {}) : entry_position(prefix, tag, position);
    if (!is_filter) {
      put_row(value, place, ValueIndex::entry(), at);
      continue;
    }
    constexpr size_t kColumnAndPart = 2;
    const BytesView kept = keep(value);
    filters_.push_back({at, kept.substr(0, kColumnAndPart), kept.substr(kColumnAndPart), keep(place)});
  }
}

BytesView Memtable::keep(BytesView bytes) {
  char* memory = arena_.allocate(bytes.size());
  std::memcpy(memory, bytes.data(), bytes.size());
  return {memory, bytes.size()};
}

Memtable::Partition& Memtable::partition_of(BytesView prefix) {
  if (tokens_ == Tokens::ordered) {
    bool made = false;
    return partitions_.insert(prefix, made)->payload;
  }
  Partitions::Node* node = index_.find(prefix);
  if (node == nullptr) {
    bool made = false;
    node = partitions_.insert(prefix, made, directory_.below(load_big<uint64_t>(prefix.data())));
    index_.add(node);
    directory_.add(node);
  }
  return node->payload;
}

// Keeps one deletion for each version that a reader may still need, as write_version() does for rows.
void Memtable::delete_partition(Partition& partition, const Deletion& deletion, Sequence at, Sequence newest_pin) {
  if (partition.deletions == nullptr)
    partition.deletions = deletions_.emplace_back(std::make_unique<std::vector<NumberedDeletion>>()).get();
  note_timestamp(deletion.at);
  std::vector<NumberedDeletion>& known = *partition.deletions;
  if (!known.empty() && known.back().at > newest_pin) {
    known.back() = {at, newer(known.back().deletion, deletion)};
    return;
  }
  known.push_back({at, deletion});
  range_bytes_ += sizeof(NumberedDeletion) + sizeof(std::vector<NumberedDeletion>);
}

void Memtable::delete_range(Partition& partition, const RangeWrite& range, Sequence at, Sequence newest_pin) {
  if (partition.ranges == nullptr)
    partition.ranges = ranges_.emplace_back(std::make_unique<std::vector<NumberedRange>>()).get();
  note_timestamp(range.deletion.at);
  std::vector<NumberedRange>& known = *partition.ranges;
  const auto covered = [&range](const RangeWrite& by_it) {
    return range.start <= by_it.start && by_it.end <= range.end &&
           newer(by_it.deletion, range.deletion) == range.deletion;
  };
  // Drops older ranges that the new one covers: a client that deletes "all before a time" again and again leaves one
  // range.
  for (; !known.empty() && known.back().at > newest_pin && covered(known.back().range); known.pop_back())
    range_bytes_ -= bytes_of(known.back().range);
  known.push_back({at, range});
  range_bytes_ += bytes_of(range);
}

void Memtable::write_row(Partition& partition, BytesView position, BytesView row, Sequence at, Sequence newest_pin) {
  if (position.empty()) return write_version(partition.bare_row, row, at, newest_pin);
  bool made = false;
  if (partition.rows == nullptr) partition.rows = new (arena_.allocate(sizeof(Rows))) Rows(arena_);
  write_version(partition.rows->insert(position, made)->payload.newest, row, at, newest_pin);
}

void Memtable::use_log(LogPosition end, uint64_t bytes) {
  if (through_ < end) through_ = end;  // std::max() would copy through memory, and stall on its own stores
  for (LogUse& use : uses_) {
    if (use.segment != end.segment) continue;
    use.bytes += bytes;
    return;
  }
  uses_.push_back({end.segment, bytes});
}

namespace {

// Walks partitions forwards and, in each, the slices in the asked direction, rows and range boundaries side by side.
class MemtableStream final : public FragmentStream {
 public:
  MemtableStream(const Memtable::Partitions::Node* first, const ReadRange& range, Sequence at, bool is_gated,
                 Sequence since = Sequence{0})
      : range_(range), at_(at), since_(since), node_(first), is_gated_(is_gated) {
    if (!range_.one_partition && node_ != nullptr && past_end()) node_ = nullptr;
  }

  Result<Step> next(Fragment& out) override {
    if (large_ && large_->is_due) [[unlikely]]
      return yield_large(out);
    if (merged_.capacity() >= kLargeRowBytes) [[unlikely]]
      Bytes().swap(merged_);
    for (;;) {
      switch (state_) {
        case State::partition:
          if (node_ == nullptr) return Step::end;
          begin_partition(out);
          return Step::fragment;
        case State::static_row:
          state_ = State::slice;
          if (range_.static_row && visible(node_->payload.static_row, out)) {
            out.kind = Fragment::Kind::static_row;
            return yield_or_block(out);
          }
          break;
        case State::slice:
          if (!begin_slice()) next_partition();
          break;
        case State::rows:
          if (next_in_slice(out)) return yield_or_block(out);
          state_ = State::slice;
          break;
      }
    }
  }
  Task<Status> load(const RequestContext& context) override {
    if (!large_ || !large_->is_due) co_return Status{};
    CO_TRY_STATUS(co_await admit_large_row(bytes_of_versions(large_->newest), context));
    large_->is_admitted = true;
    co_return Status{};
  }
  bool set_aside() override {
    MUST(large_ && !large_->is_due);
    large_->is_due = true;
    Bytes().swap(merged_);
    return true;
  }
  void skip_partition() override {
    large_.reset();
    if (node_ != nullptr && state_ != State::partition) next_partition();
  }

 private:
  enum class State : uint8_t { partition, static_row, slice, rows };

  struct LargeRow {
    const Memtable::Version* newest = nullptr;
    Fragment fragment{};  // without its cells
    bool is_due = true, is_admitted = false;
  };

  static size_t bytes_of_versions(const Memtable::Version* version) {
    size_t bytes = 0;
    for (; version != nullptr; version = version->older) bytes += version->bytes;
    return bytes;
  }

  Step yield_or_block(Fragment& out) {
    out.pins_large_row = false;
    if (!large_ || !large_->is_due) [[likely]]
      return Step::fragment;
    large_->fragment = out;
    return Step::blocked;
  }

  Step yield_large(Fragment& out) {
    if (!std::exchange(large_->is_admitted, false)) return Step::blocked;
    large_->is_due = false;
    out = large_->fragment;
    out.row = merged(large_->newest);
    out.pins_large_row = true;
    return Step::fragment;
  }

  bool past_end() const { return !range_.last_prefix.empty() && node_->key() >= range_.last_prefix; }

  void next_partition() {
    node_ = range_.one_partition ? nullptr : node_->next[0];
    if (node_ != nullptr && past_end()) node_ = nullptr;
    state_ = State::partition;
  }

  void begin_partition(Fragment& out) {
    const Memtable::Partition& partition = node_->payload;
    out = Fragment{};
    out.prefix = node_->key();
    if (partition.deletions != nullptr)
      for (const auto& d : *partition.deletions)
        if (d.at <= at_) out.deletion = newer(out.deletion, d.deletion);
    const bool first = range_.slices_of_first && node_->key() == range_.first_prefix;
    slices_ = first ? &*range_.slices_of_first : &range_.slices;
    slice_ = 0;
    boundaries_.clear();
    if (partition.ranges != nullptr) {
      std::vector<RangeWrite> seen;
      for (const auto& r : *partition.ranges)
        if (r.at <= at_) seen.push_back(r.range);
      boundaries_ = boundaries_of(std::move(seen));
    }
    state_ = State::static_row;
  }

  bool begin_slice() {
    if (slice_ == slices_->size()) return false;
    const Slice& slice = (*slices_)[range_.reversed ? slices_->size() - 1 - slice_ : slice_];
    ++slice_;
    markers_.clear();
    if (!boundaries_.empty()) {
      markers_ = clip(boundaries_, slice);
      if (range_.reversed) std::ranges::reverse(markers_);
    }
    marker_ = 0;
    bare_ = node_->payload.bare_row != nullptr && slice.start.empty();
    row_ = nullptr;
    if (node_->payload.rows != nullptr)
      row_ = range_.reversed ? node_->payload.rows->seek_before(slice.end) : node_->payload.rows->seek(slice.start);
    in_slice_ = &slice;
    bound_row();
    state_ = State::rows;
    return true;
  }

  void bound_row() {
    if (row_ == nullptr) return;
    if (range_.reversed ? row_->key() < in_slice_->start : row_->key() >= in_slice_->end) row_ = nullptr;
  }
  void advance_row() {
    row_ = range_.reversed ? node_->payload.rows->seek_before(row_->key()) : row_->next[0];
    bound_row();
  }

  bool next_in_slice(Fragment& out) {
    if (bare_) {
      bare_ = false;
      if (visible(node_->payload.bare_row, out)) {
        out.kind = Fragment::Kind::row;
        out.position = {};
        return true;
      }
    }
    for (;;) {
      if (marker_ < markers_.size() && marker_is_first()) {
        const Boundary& boundary = markers_[marker_++];
        out.kind = Fragment::Kind::marker;
        out.prefix = node_->key();
        out.position = boundary.position;
        out.before = boundary.before;
        out.after = boundary.after;
        return true;
      }
      if (row_ == nullptr) return false;
      const Memtable::Rows::Node* row = row_;
      advance_row();
      if (!visible(row->payload.newest, out)) continue;
      out.kind = Fragment::Kind::row;
      out.position = row->key();
      return true;
    }
  }
  // At one position a marker stands before the row; so backwards it comes after it.
  bool marker_is_first() const {
    if (row_ == nullptr) return true;
    const BytesView marker = markers_[marker_].position;
    return range_.reversed ? marker > row_->key() : marker <= row_->key();
  }

  // The row as of at_, into out.row; false when it was written later, or not since since_.
  bool visible(const Memtable::Version* version, Fragment& out) {
    while (version != nullptr && version->at > at_) version = version->older;
    if (version == nullptr || version->at < since_) return false;
    out.prefix = node_->key();
    if (is_gated_ && bytes_of_versions(version) >= kLargeRowBytes) [[unlikely]]
      large_ = std::make_unique<LargeRow>(version);
    else
      out.row = version->older == nullptr ? version->view() : merged(version);
    return true;
  }

  BytesView merged(const Memtable::Version* newest) {
    parts_.assign(1, newest->view());
    for (const Memtable::Version* older = newest->older; older != nullptr; older = older->older)
      if (newest->bytes < kLargeRowBytes || !supersedes(newest->view(), older->view())) parts_.push_back(older->view());
    if (parts_.size() == 1) return parts_.front();
    merged_.clear();
    merge_rows(parts_, merged_);
    return merged_;
  }

  const ReadRange& range_;
  const Sequence at_, since_;
  const Memtable::Partitions::Node* node_;
  const bool is_gated_;
  std::unique_ptr<LargeRow> large_;
  State state_ = State::partition;
  const std::vector<Slice>* slices_ = nullptr;
  size_t slice_ = 0;
  const Slice* in_slice_ = nullptr;
  bool bare_ = false;
  const Memtable::Rows::Node* row_ = nullptr;
  std::vector<Boundary> boundaries_, markers_;
  size_t marker_ = 0;
  std::vector<BytesView> parts_;
  Bytes merged_;
};

}  // namespace

const Memtable::Partitions::Node* Memtable::find(BytesView prefix) const {
  if (tokens_ == Tokens::hashed) return index_.find(prefix);
  const Partitions::Node* node = partitions_.seek(prefix);
  return node != nullptr && node->key() == prefix ? node : nullptr;
}

std::unique_ptr<FragmentStream> Memtable::stream(const ReadRange& range, Sequence at, LargeRows large) const {
  const Partitions::Node* node = range.one_partition ? find(range.first_prefix) : partitions_.seek(range.first_prefix);
  if (range.one_partition && node == nullptr) return nullptr;
  return std::make_unique<MemtableStream>(node, range, at, large == LargeRows::gated && largest_row_bytes_ != 0);
}

std::unique_ptr<FragmentStream> Memtable::stream_since(const ReadRange& range, Sequence first) const {
  MUST(!range.one_partition);
  return std::make_unique<MemtableStream>(partitions_.seek(range.first_prefix), range, newest_, false, first);
}

}  // namespace ringlet
