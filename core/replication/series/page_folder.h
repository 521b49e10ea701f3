// PageFolder: folds streams of a command's ranges into the entries of one page. It applies deletions itself, because its digests cover them.
//
// Always holds: with digests, the entries depend only on the rows and tombstones, and not on which partitions an index has ruled out.
#pragma once

#include "core/replication/series/piece_folder.h"
#include "core/storage/columns/column_cursor.h"
#include "core/storage/stream/fragment.h"

namespace ringlet::series {

class PageFolder {
 public:
  // The arguments must outlive it.
  static Result<std::unique_ptr<PageFolder>> make(const Table& table, const FoldCommand& command);
  PageFolder(FoldPlan plan, const FoldCommand& command, Windows windows);

  const FoldPlan& plan() const { return plan_; }
  bool is_full() const { return is_full_; }
  const ReadRange* range() const;  // that is being folded; null: the page is done
  uint32_t rows_hint() const;
  // The stream has the range, or the next part of it. `is_by_index`: the tags' index chose that part.
  Task<Status> fold(FragmentStream& stream, bool is_by_index, const RequestContext& context);
  void end_range() { ++range_; }
  Bytes take_page() { return std::move(page_); }

 private:
  Result<Step> take_turn(FragmentStream& stream);
  void begin_entry(const Fragment& partition);
  Status test_tags();
  Status end_entry();
  Status take(const Fragment& fragment, FragmentStream& stream);
  void take_static_row(BytesView row);
  void take_marker(BytesView position, const Deletion& opened);
  uint32_t take_batch();
  Status take_row(BytesView position, BytesView row);
  Status try_run(FragmentStream& stream);
  Result<bool> take_unread(const RowRun& run, bool reads_groups);
  Status take_run(RowRun run);

  const FoldPlan plan_;
  const FoldCommand& command_;
  RowBatch batch_;
  PieceFolder piece_;
  TagMatcher tags_;
  columns::ColumnCursor cursor_;
  const bool takes_runs_, takes_offers_;
  Bytes page_;
  uint64_t rows_ = 0;
  uint64_t passed_over_ =
      0;  // expired rows of this partition, or the partition itself. They fill a page too, which bounds its time
  uint32_t range_ = 0, steps_ = 0;
  bool is_full_ = false, reversed_ = false, is_by_index_ = false;

  FoldEntry entry_;  // without a prefix between partitions
  Bytes prefix_, static_row_, next_position_, kept_;
  Deletion deletion_, covering_;  // of the partition, and of the next row
  uint64_t open_hash_ = 0;        // of the range tombstone that is open
  uint32_t rows_until_try_ = 0;
  bool has_untested_tags_ = false, is_ruled_out_ = false;
};

}  // namespace ringlet::series
