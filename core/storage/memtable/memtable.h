// Memtable: what one shard has written to one table since its last flush: partition -> rows, in key order.
//
// Always holds
//   - the shard's thread writes; once frozen nobody does, and the background executor may read it while the shard does
//   - a reader at sequence s sees exactly the mutations numbered s and below: a row written while such a reader is about
//     keeps its older version beside the new one, otherwise the new one is merged in place
//   - rows of reading blocks are packed by series (packed_rows.h), and streams yield them as ordinary rows
//   - what it says it needs of the commit log (uses) is given back by whoever flushed it
//   - where the table has indexes, the entries of all values in it are in values(), a memtable of their own
#pragma once

#include <memory>
#include <vector>

#include "core/data/mutation.h"
#include "core/data/value_index.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/memtable/arena.h"
#include "core/storage/memtable/partition_index.h"
#include "core/storage/memtable/skip_list.h"
#include "core/storage/memtable/token_directory.h"
#include "core/storage/stream/column_bounds.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

struct ReadingBlock;
class RowPacker;
namespace series {
struct StaticCell;
}

class Memtable {
 public:
  // Hashed tokens are spread evenly, which finds partitions quickly. `ordered`: they rise with the values of an index.
  enum class Tokens : uint8_t { hashed, ordered };
  explicit Memtable(TableRef table, Tokens tokens = Tokens::hashed);
  Memtable(const Memtable&) = delete;
  ~Memtable();

  // `newest_pin`: the highest sequence that a reader now holds; 0 when there is none.
  void apply(const Mutation& mutation, BytesView prefix, Sequence at, Sequence newest_pin);
  void apply(MutationReader& mutation, BytesView prefix, Sequence at,
             Sequence newest_pin);  // its ranges and rows unread
  // Has the effect of the block's mutations, but counts as one.
  void apply(const ReadingBlock& block, Sequence at, Sequence newest_pin);
  // Of a table that no client writes: the first row of a key stays.
  void put_row(BytesView prefix, BytesView position, BytesView row, Sequence at);
  // Of a table of entries: those of one row of the base table.
  void put_entries(const ValueIndex& index, BytesView prefix, KeyTag tag, BytesView position, BytesView row,
                   Sequence at);
  void use_log(LogPosition end, uint64_t bytes);  // a mutation in it came from here

  // A write of this partition comes soon: its first cache misses begin now, beside others' work. `near`: second step.
  void expect(Token token, bool near) const;

  // The range and the memtable must outlive the stream. Null: the one partition asked for is not here. The stream blocks only with
  // LargeRows::gated, before each large row (sstable/large_blocks.h).
  enum class LargeRows : uint8_t { plain, gated };
  std::unique_ptr<FragmentStream> stream(const ReadRange& range, Sequence at, LargeRows large = LargeRows::plain) const;
  // The current state of the rows that mutation `first` or a later one has written, and all tombstones of ranges and partitions. The stream
  // never blocks, and is valid only until the next write.
  std::unique_ptr<FragmentStream> stream_since(const ReadRange& range, Sequence first) const;
  Sequence oldest() const { return oldest_; }  // its first mutation, which identifies it on its shard
  Sequence newest() const { return newest_; }

  // Filters that clients built, in the order of writing. A file has them on their side (filter_slices.h).
  struct WrittenFilter {
    Sequence at;
    BytesView column_and_part, filter, place;  // place: of the row, as entries have it
  };
  const std::vector<WrittenFilter>& filters() const { return filters_; }

  // For the index of series: a partition gets a head when it is first written, and another whenever a static cell gets a new value.
  bool has_all_heads() const { return keeps_heads_ || empty(); }  // false: the table had no such tag when this was made
  size_t heads() const { return heads_.size(); }
  // Returns its prefix. `cells` become all versions of its static cells, and are valid until the next write.
  BytesView read_head(size_t index, std::vector<series::StaticCell>& cells) const;
  const ColumnBounds& bounds() const { return bounds_; }

  bool empty() const { return partitions_.size() == 0; }
  size_t partitions() const { return partitions_.size(); }
  // Frees a part of its memory; false: hardly any is left. REQUIRES: the caller is the last owner, and reads nothing
  // from it any more.
  bool free_some() { return arena_.free_chunk() || (values_ && values_->free_some()); }
  size_t bytes() const {
    return arena_.bytes() + index_.bytes() + directory_.bytes() + other_bytes_ + heads_.capacity() * sizeof(void*) +
           bounds_.bytes() + filters_.capacity() * sizeof(WrittenFilter) + (values_ ? values_->bytes() : 0);
  }
  const Memtable* values() const { return values_.get(); }  // null: the table had no index when this was made
  size_t largest_row_bytes() const {
    return largest_row_bytes_;
  }  // with all its versions; 0: none has kLargeBlockBytes
  uint64_t rows() const { return rows_; }                     // a packed reading that was overwritten counts twice
  Timestamp min_timestamp() const { return min_timestamp_; }  // of everything in it: purging elsewhere must respect it
  Timestamp max_timestamp() const { return max_timestamp_; }
  const TableRef& table() const { return table_; }
  const std::vector<LogUse>& log_uses() const { return uses_; }
  LogPosition log_through() const { return through_; }  // the highest position in it

  // Defined in partition.h.
  struct Version;
  struct Tombstones;
  struct Partition;
  using Partitions = SkipList<Partition>;

 private:
  class BlockWriter;

  void begin_write(Sequence at);
  void index(const Mutation& mutation, BytesView prefix, Sequence at);
  const Partitions::Node* find(BytesView prefix) const;
  BytesView keep(BytesView bytes);
  Partition& partition_of(BytesView prefix);
  Tombstones& tombstones_of(Partition& partition);
  void delete_partition(Partition& partition, const Deletion& deletion, Sequence at, Sequence newest_pin);
  void delete_range(Partition& partition, const RangeWrite& range, Sequence at, Sequence newest_pin);
  void write_row(Partition& partition, BytesView position, BytesView row, Sequence at, Sequence newest_pin);
  void write_static(Partition& partition, BytesView prefix, BytesView row, Sequence at, Sequence newest_pin);
  bool needs_head(const Partition& partition) const;
  void write_version(Version*& newest, BytesView row, Sequence at, Sequence newest_pin);
  Version* make_version(BytesView row, Sequence at, Version* older);
  void note_timestamp(Timestamp at);
  void note_cells(BytesView row, bool is_static);

  TableRef table_;
  const Tokens tokens_;
  Arena arena_;
  Partitions partitions_;
  PartitionIndex<Partitions::Node> index_;
  TokenDirectory<Partitions::Node> directory_;
  std::vector<std::unique_ptr<Tombstones>> tombstones_;
  const bool keeps_heads_;
  std::vector<const Partitions::Node*> heads_;
  size_t earlier_heads_ = 0;  // that were there before the present write
  ColumnBounds bounds_;
  RowPacker* packer_ = nullptr;  // in the arena, from the first block on
  size_t other_bytes_ = 0, largest_row_bytes_ = 0;
  uint64_t rows_ = 0;
  Timestamp min_timestamp_{INT64_MAX}, max_timestamp_{INT64_MIN};
  std::vector<LogUse> uses_;
  LogPosition through_{};
  Sequence oldest_{0};
  Sequence newest_{0};  // applied: mutations come in their order
  Bytes merged_;        // scratch of apply
  std::shared_ptr<const ValueIndex> value_index_;
  std::unique_ptr<Memtable> values_;
  std::vector<WrittenFilter> filters_;
  std::vector<ValueIndex::Found> found_values_;  // scratch, too
};

}  // namespace ringlet
