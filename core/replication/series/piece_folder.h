// PieceFolder: folds the live rows of one partition into a piece, until that is full or the scan needs no more of them. Pure.
//
// Where it stops depends only on the rows and the command, never on how the rows were batched, so equal replicas stop at the same row.
#pragma once

#include "core/replication/series/fold_messages.h"
#include "core/replication/series/row_batch.h"

namespace ringlet::series {

class PieceFolder {
 public:
  enum class State : uint8_t { open, full, satisfied };

  PieceFolder(const FoldPlan& plan, const FoldCommand& command, Windows windows);
  void begin(bool reversed);
  uint32_t add(RowBatch& batch);  // returns the rows used. If the piece is full, at least one is left
  // Adds all rows of a column block from its summaries. They pass the tests, and have these times. False: they must be read.
  bool add_block(BytesView block, Window times);
  void satisfy() { state_ = State::satisfied; }
  State state() const { return state_; }
  BytesView finish(BytesView static_row, bool is_inexact);  // empty if there is nothing to send

 private:
  uint32_t add_passing(RowBatch& batch);
  uint32_t add_points(const RowBatch& batch, uint32_t begin);
  uint32_t add_to_window(const RowBatch& batch, uint32_t begin);
  Window window_at(Time time);
  uint32_t end_of_search(const RowBatch& batch, uint32_t begin, uint32_t end);
  void add_values(const RowBatch& batch, size_t field, uint32_t begin, uint32_t end);
  void keep_ends(size_t field, std::span<const Time> times, std::span<const Word> words, BytesView bytes);
  void close_window();
  bool has_room();

  const FoldPlan& plan_;
  const FoldCommand& command_;
  Windows windows_;
  Window times_, window_;
  PieceWriter writer_;
  std::vector<FieldSummary> fields_;
  std::vector<Summary> of_block_;  // scratch
  State state_ = State::open;
  bool reversed_ = false;
  uint32_t items_ = 0;
  uint64_t window_rows_ = 0;
  size_t value_bytes_ = 0;
  Time row_number_ = 0;                 // stands in for the time where there is no axis
  std::optional<int64_t> last_millis_;  // in which the search for first or last values ends
};

}  // namespace ringlet::series
