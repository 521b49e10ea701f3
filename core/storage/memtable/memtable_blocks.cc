// Applies reading blocks. Rows that the packer declines, and static cells that differ from a partition's first, become ordinary rows.
#include <algorithm>

#include "core/data/keys.h"
#include "core/storage/memtable/partition.h"
#include "core/storage/memtable/row_packer.h"
#include "core/storage/stream/table_settings.h"

namespace ringlet {

class Memtable::BlockWriter {
 public:
  BlockWriter(Memtable& memtable, const ReadingBlock& block, Sequence at, Sequence newest_pin)
      : memtable_(memtable), block_(block), at_(at), newest_pin_(newest_pin) {}

  // Each step is taken for a group of series, so that their cache misses overlap.
  void write() {
    constexpr size_t kGroupSeries = 16;
    std::array<Partitions::Node*, kGroupSeries> nodes{};
    std::array<const Partitions::Node*, kGroupSeries> neighbours{};  // of series that are new
    for (size_t first = 0; first < block_.series.size(); first += kGroupSeries) {
      const auto group = std::span(block_.series).subspan(first, std::min(kGroupSeries, block_.series.size() - first));
      for (const ReadingBlock::Series& series : group) memtable_.index_.prefetch_slot(series.token);
      for (size_t i = 0; i < group.size(); ++i) {
        nodes[i] = memtable_.index_.prefetch_node(group[i].token);
        if (nodes[i] == nullptr) memtable_.directory_.prefetch_slot(head_of(group[i]));
      }
      for (size_t i = 0; i < group.size(); ++i) {
        neighbours[i] = nodes[i] == nullptr ? memtable_.directory_.below(head_of(group[i])) : nullptr;
        nodes[i] == nullptr ? prefetch_links(neighbours[i]) : prefetch_end(nodes[i]->payload.packed);
      }
      for (int step = 0; step < 2; ++step)
        for (size_t i = 0; i < group.size(); ++i)
          if (neighbours[i] != nullptr && neighbours[i]->head < head_of(group[i]))
            prefetch_links(neighbours[i] = neighbours[i]->next[0]);
      for (size_t i = 0; i < group.size(); ++i) write_series(first + i, partition_of(group[i], nodes[i]));
    }
    for (const Timestamp at : block_.row_at) note(at);
    memtable_.note_timestamp(oldest_);
    memtable_.note_timestamp(newest_);
  }

 private:
  static uint64_t head_of(const ReadingBlock::Series& series) {
    return static_cast<uint64_t>(series.token.raw) ^ (uint64_t{1} << 63);
  }

  static void prefetch_links(const Partitions::Node* node) {
    if (node == nullptr) return;
    __builtin_prefetch(node);
    __builtin_prefetch(static_cast<const void*>(node->next));
  }

  static void prefetch_end(const PackedRows* rows) {
    if (rows == nullptr || rows->segments() == 0) return;
    const PackedSegment& last = rows->segment(rows->segments() - 1);
    __builtin_prefetch(rows + 1);
    __builtin_prefetch(last.record(last.rows - 1u));
    __builtin_prefetch(last.record(last.rows) + std::min(last.free_bytes, last.format->bytes));
  }

  BytesView prefix_of(const ReadingBlock::Series& series) {
    prefix_.clear();
    append_partition_prefix(series.token, block_.key(series), prefix_);
    return prefix_;
  }

  // A key without zeros is its own escaped form, so the likely node can be recognised without making a prefix.
  Partition& partition_of(const ReadingBlock::Series& series, Partitions::Node* likely) {
    const BytesView key = block_.key(series);
    if (likely != nullptr && likely->head == head_of(series) &&
        likely->key_bytes == sizeof likely->head + key.size() + kEscapedEnd.size() &&
        likely->key().substr(sizeof likely->head).starts_with(key) && !key.contains('\0'))
      return likely->payload;
    return memtable_.partition_of(prefix_of(series));
  }

  void note(Timestamp at) {
    oldest_.raw = std::min(oldest_.raw, at.raw);
    newest_.raw = std::max(newest_.raw, at.raw);
  }

  void write_series(size_t index, Partition& partition) {
    const ReadingBlock::Series& series = block_.series[index];
    const BytesView tags = block_.statics(series);
    const Liveness liveness = block_.static_liveness(index);
    if (block_.row_at.empty() || !tags.empty()) note(liveness.at);
    if (partition.packed == nullptr) {
      partition.packed = PackedRows::make(memtable_.arena_, tags, memtable_.packer_->descends());
      if (memtable_.needs_head(partition)) memtable_.heads_.push_back(memtable_.find(prefix_of(series)));
    }
    if (!tags.empty() && tags == partition.packed->tags()) {
      partition.packed->stamp_tags(memtable_.arena_, liveness, at_, newest_pin_);
    } else if (!tags.empty()) {
      row_.clear();
      block_.append_static_row(index, row_);
      memtable_.write_static(partition, prefix_of(series), row_, at_, newest_pin_);
    }
    declined_.clear();
    memtable_.packer_->add(index, *partition.packed, declined_);
    memtable_.rows_ += series.rows - declined_.size();
    for (const uint32_t row : declined_) {
      position_.clear();
      row_.clear();
      block_.append_position(series, row, position_);
      block_.append_row(index, row, row_);
      memtable_.write_row(partition, position_, row_, at_, newest_pin_);
    }
  }

  Memtable& memtable_;
  const ReadingBlock& block_;
  const Sequence at_, newest_pin_;
  Timestamp oldest_{INT64_MAX}, newest_{INT64_MIN};
  Bytes prefix_, position_, row_;
  std::vector<uint32_t> declined_;
};

void Memtable::apply(const ReadingBlock& block, Sequence at, Sequence newest_pin) {
  begin_write(at);
  if (block.empty()) return;
  if (packer_ == nullptr) packer_ = new (arena_.allocate(sizeof(RowPacker))) RowPacker(arena_, *table_);
  packer_->begin(block, at);
  for (const ReadingBlock::Field& field : block.fields)
    bounds_.add(*table_, field.column, field.width, field.words, field.absent);
  BlockWriter(*this, block, at, newest_pin).write();
  // The disk reserve and retention expect a file that is no larger than its memtable. Without compression, the file has whole rows.
  if (!table_compresses(*table_)) other_bytes_ += block.mutation_bytes();
  if (!values_) return;
  Mutation mutation;
  Bytes prefix;
  for (BlockMutations mutations(block); mutations.next(mutation); prefix.clear()) {
    append_partition_prefix(mutation.token, mutation.partition_key, prefix);
    index(mutation, prefix, at);
  }
}

}  // namespace ringlet
