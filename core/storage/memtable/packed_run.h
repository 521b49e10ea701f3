// Presents packed rows as a run (stream/row_run.h), so that aggregates fold a memtable's readings as they fold an sstable's.
//
// The run is a column block in its prepared form, with whole words as residuals. It has no stored form, so only reads may take it.
#pragma once

#include <vector>

#include "core/data/schema.h"
#include "core/storage/columns/column_block.h"
#include "core/storage/memtable/packed_rows.h"
#include "core/storage/stream/row_run.h"

namespace ringlet {

class PackedRun {
 public:
  // Takes rows from the cursor's current one on, if enough of them meet the request. Runs begin short, because a reader may stop early.
  // REQUIRES: the request has a limit, which is within the cursor's slice.
  bool take(const Table& table, BytesView prefix, const RunRequest& request, PackedCursor& cursor, RowRun& run);

 private:
  void write_key(BytesView prefix, BytesView position_head);
  void write_clock();
  void write_column(const Table& table, size_t field, size_t offset);
  void load(PackedFormat::Number number);  // into words_
  columns::SequenceId add_words();
  columns::SequenceId add_sequence(const columns::ParsedSequence& sequence);

  size_t rows_max_ = 2 * size_t{columns::kGroupRows};
  std::vector<PackedRecord> records_;
  std::vector<uint64_t> words_;
  const PackedShape* shape_ = nullptr;
  uint64_t ever_absent_ = 0;
  columns::SequenceId present_state_ = 0;
  columns::Head head_;
  Bytes block_, slots_, sequences_, groups_, dictionaries_, key_, strings_;
};

}  // namespace ringlet
