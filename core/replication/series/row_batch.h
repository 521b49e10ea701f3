// RowBatch: the times, values and hashes of one encoded row, or of up to 64 rows of a column block. Pure.
//
// A row has the same hash in both forms. It covers the key, the row marker, the scanned cells with their timestamps, and the tombstones
// that no replica may have purged yet. A digest is a sum of such hashes.
#pragma once

#include <array>

#include "core/data/reconcile.h"
#include "core/replication/series/fold_plan.h"
#include "core/storage/columns/column_block.h"

namespace ringlet::series {

class RowBatch {
 public:
  using Words = std::array<Word, columns::kGroupRows>;
  struct Values {
    Words words;
    std::array<uint8_t, columns::kGroupRows> has;
    bool has_all = false;
    BytesView bytes;  // of Kind::bytes, whose batches have one row
  };

  RowBatch(const FoldPlan& plan, bool wants_hashes);

  // Deletions must have been applied. Leaves `rows` 0 if the row is dead or has no time; it has a hash all the same.
  Status read_row(BytesView position, BytesView row);
  bool open_block(BytesView block);                                // false: its rows must be read one by one
  Status read_group(uint32_t begin, uint32_t end, bool reversed);  // REQUIRES: live rows of one group of that block
  Result<Time> time_at(uint32_t row);                              // of that block. REQUIRES: the scan has an axis

  uint64_t hash_of_static(BytesView row) const;
  uint64_t hash_of(BytesView position, const Deletion& deletion) const;  // 0 if it does not count

  // Moves the times and values of the rows that pass the scan's tests to the front, and returns their number. `from` gets their places.
  uint32_t keep_passing(std::array<uint8_t, columns::kGroupRows>& from);

  static constexpr Time kNoNanos = INT64_MIN;  // the time of a row that nanoseconds cannot express
  uint32_t rows = 0, tombstones = 0;
  bool has_met_empty = false;  // a time or a number without bytes; the caller resets it
  std::array<Time, columns::kGroupRows> times{};
  Words hashes{};
  std::vector<Values> fields;

 private:
  using Source = FoldPlan::Source;
  uint64_t hash_of_rest(uint64_t key, BytesView row, bool with_live_cells) const;
  bool read_value(const Source& source, Word& word, BytesView& bytes);
  bool read_time();
  void convert_times(const Word* raw, const Word* nanos);

  const columns::Slot* slot_of(const Source& source) const;
  bool can_decode(const Source& source, bool is_only_counted) const;
  const Word* sequence(columns::SequenceId id, Words& buffer);
  void key_bytes(size_t offset, Words& out);
  void key_column(const Source& source, Words& out);
  void read_column(const Source& source, Values& out);
  void read_words(const columns::Slot& slot, Words& out);
  void read_keys();
  void hash_keys();
  void read_field(size_t field, bool reversed);
  uint64_t find_passing() const;

  const FoldPlan& plan_;
  const bool wants_hashes_;
  const PurgeRule purge_;
  Words key_hashes_{}, timestamps_{};
  uint64_t passing_ = 0;  // a bit for each row. If none is set, the batch may lack the times and the untested values

  // Of one row.
  BytesView position_;
  std::vector<CellView> cells_;  // the live ones
  std::vector<Bytes> keys_;      // empty if the position is read in place
  bool splits_keys_ = false;

  // Of a block.
  BytesView block_;
  uint32_t begin_ = 0;
  bool is_corrupt_ = false;
  std::vector<Words> key_fields_;
};

}  // namespace ringlet::series
