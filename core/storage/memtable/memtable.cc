// Applies mutations. A row is overwritten in place unless a running read may still need its
// older version; then the new version is linked in front of it.
#include "core/storage/memtable/memtable.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/planted.h"
#include "core/data/reconcile.h"
#include "core/series/tag_filter.h"
#include "core/storage/memtable/packed_rows.h"
#include "core/storage/memtable/partition.h"
#include "core/storage/sstable/large_blocks.h"
#include "core/storage/stream/entry_bounds.h"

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

// Whether `row` has a cell with a value that `known` lacks.
bool has_new_value(BytesView row, BytesView known) {
  RowReader own(row), other(known);
  CellView rival;
  bool has_rival = other.next(rival);
  for (CellView cell; own.next(cell);) {
    if (cell.has_path || cell.kind == CellKind::tombstone) continue;
    while (has_rival && rival.column < cell.column) has_rival = other.next(rival);
    if (!has_rival || rival.column != cell.column || rival.kind == CellKind::tombstone || rival.value != cell.value)
      return true;
  }
  return false;
}

size_t bytes_of(const RangeWrite& range) { return sizeof(NumberedRange) + range.start.size() + range.end.size(); }

}  // namespace

Memtable::Memtable(TableRef table, Tokens tokens)
    : table_(std::move(table)),
      tokens_(tokens),
      partitions_(arena_),
      keeps_heads_(series::has_indexed_tags(*table_)),
      bounds_(*table_),
      value_index_(ValueIndex::of(*table_)) {
  if (value_index_) values_ = std::make_unique<Memtable>(value_index_->entries(), Tokens::ordered);
}

Memtable::~Memtable() = default;

void Memtable::expect(Token token, bool near) const {
  const uint64_t head = static_cast<uint64_t>(token.raw) ^ (uint64_t{1} << 63);
  if (!near) {
    index_.prefetch_slot(token);
    return directory_.prefetch_slot(head);
  }
  const Partitions::Node* const node = index_.prefetch_node(token);
  if (node != nullptr || empty()) return prefetch_partition(node);
  // A new partition is linked between its neighbours.
  const uint64_t spacing = UINT64_MAX / partitions_.size();
  for (const uint64_t beside : {head - spacing, head, head + spacing, head + (2 * spacing)})
    if (const Partitions::Node* const neighbour = directory_.below(beside)) {
      __builtin_prefetch(neighbour);
      __builtin_prefetch(neighbour->next);
    }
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
    std::memcpy(newest->data(), row.data(), row.size());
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

void Memtable::note_cells(BytesView row, bool is_static) {
  RowReader reader(row);
  note_timestamp(reader.liveness().at);
  note_timestamp(reader.deletion().at);
  for (const ComplexDeletion& c : reader.complex_deletions()) note_timestamp(c.deletion.at);
  const bool has_bounds = !is_static && bounds_.is_known();
  for (CellView cell; reader.next(cell);) {
    note_timestamp(cell.at);
    if (has_bounds) bounds_.add(*table_, cell);
  }
}

// No reader can have seen a head that the present write has added.
bool Memtable::needs_head(const Partition& partition) const {
  return keeps_heads_ && (heads_.size() == earlier_heads_ || &heads_.back()->payload != &partition);
}

void Memtable::write_static(Partition& partition, BytesView prefix, BytesView row, Sequence at, Sequence newest_pin) {
  if (needs_head(partition) && (partition.static_row == nullptr || has_new_value(row, partition.static_row->view())))
    heads_.push_back(find(prefix));
  note_cells(row, true);
  write_version(partition.static_row, row, at, newest_pin);
}

BytesView Memtable::read_head(size_t index, std::vector<series::StaticCell>& cells) const {
  const Partition& partition = heads_[index]->payload;
  cells.clear();
  for (const Version* version = partition.static_row; version != nullptr; version = version->older)
    series::append_static_cells(version->view(), cells);
  for (ByteReader in(partition.packed != nullptr ? partition.packed->tags() : BytesView()); !in.done();)
    cells.push_back({ColumnId{static_cast<uint32_t>(in.unsigned_vint())}, in.sized_bytes()});
  return heads_[index]->key();
}

void Memtable::begin_write(Sequence at) {
  MUST(newest_ < at);
  newest_ = at;
  earlier_heads_ = heads_.size();
  if (oldest_ == Sequence{0}) oldest_ = at;
}

void Memtable::apply(const Mutation& mutation, BytesView prefix, Sequence at, Sequence newest_pin) {
  begin_write(at);
  Partition& partition = partition_of(prefix);
  if (!mutation.partition_deletion.none()) delete_partition(partition, mutation.partition_deletion, at, newest_pin);
  for (const RangeWrite& range : mutation.ranges) delete_range(partition, range, at, newest_pin);
  if (!mutation.static_row.empty()) write_static(partition, prefix, mutation.static_row, at, newest_pin);
  for (const RowWrite& write : mutation.rows) write_row(partition, write.position, write.row, at, newest_pin);
  if (values_) index(mutation, prefix, at);
}

void Memtable::index(const Mutation& mutation, BytesView prefix, Sequence at) {
  EntriesOfWrite entries{*values_, *value_index_, values_->found_values_, prefix, at};
  entries.put(KeyTag::static_row, {}, mutation.static_row);
  for (const RowWrite& write : mutation.rows) entries.put(KeyTag::rows, write.position, write.row);
}

void Memtable::apply(MutationReader& mutation, BytesView prefix, Sequence at, Sequence newest_pin) {
  begin_write(at);
  Partition& partition = partition_of(prefix);
  if (!mutation.partition_deletion.none()) delete_partition(partition, mutation.partition_deletion, at, newest_pin);
  for (RangeWrite range; mutation.next_range(range);) delete_range(partition, range, at, newest_pin);
  if (!mutation.static_row.empty()) write_static(partition, prefix, mutation.static_row, at, newest_pin);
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
  if (partition.rows == nullptr) partition.rows = new (arena_.allocate(sizeof(VersionedRows))) VersionedRows(arena_);
  bool made = false;
  Version*& there = partition.rows->insert(position, made)->payload;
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
    const auto head = load_big<uint64_t>(prefix.data());
    node = partitions_.insert(prefix, made, [&](int height) { return directory_.below(head, height); });
    index_.add(node);
    directory_.add(node);
    if (keeps_heads_) heads_.push_back(node);
  }
  return node->payload;
}

Memtable::Tombstones& Memtable::tombstones_of(Partition& partition) {
  if (partition.tombstones == nullptr) {
    partition.tombstones = tombstones_.emplace_back(std::make_unique<Tombstones>()).get();
    other_bytes_ += sizeof(Tombstones);
  }
  return *partition.tombstones;
}

// Keeps one deletion for each version that a reader may still need, as write_version() does for rows.
void Memtable::delete_partition(Partition& partition, const Deletion& deletion, Sequence at, Sequence newest_pin) {
  note_timestamp(deletion.at);
  std::vector<NumberedDeletion>& known = tombstones_of(partition).deletions;
  if (!known.empty() && known.back().at > newest_pin) {
    known.back() = {at, newer(known.back().deletion, deletion)};
    return;
  }
  known.push_back({at, deletion});
  other_bytes_ += sizeof(NumberedDeletion);
}

void Memtable::delete_range(Partition& partition, const RangeWrite& range, Sequence at, Sequence newest_pin) {
  note_timestamp(range.deletion.at);
  std::vector<NumberedRange>& known = tombstones_of(partition).ranges;
  const auto covered = [&range](const RangeWrite& by_it) {
    return range.start <= by_it.start && by_it.end <= range.end &&
           newer(by_it.deletion, range.deletion) == range.deletion;
  };
  // Drops older ranges that the new one covers: a client that deletes "all before a time" again and again leaves one
  // range.
  for (; !known.empty() && known.back().at > newest_pin && covered(known.back().range); known.pop_back())
    other_bytes_ -= bytes_of(known.back().range);
  known.push_back({at, range});
  other_bytes_ += bytes_of(range);
}

void Memtable::write_row(Partition& partition, BytesView position, BytesView row, Sequence at, Sequence newest_pin) {
  note_cells(row, false);
  if (position.empty()) {
    rows_ += partition.bare_row == nullptr ? 1 : 0;
    return write_version(partition.bare_row, row, at, newest_pin);
  }
  bool made = false;
  if (partition.rows == nullptr) partition.rows = new (arena_.allocate(sizeof(VersionedRows))) VersionedRows(arena_);
  write_version(partition.rows->insert(position, made)->payload, row, at, newest_pin);
  rows_ += made ? 1 : 0;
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

}  // namespace ringlet
