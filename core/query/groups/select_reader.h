// Reads the partitions of an aggregating SELECT, as the pieces of a scan or as rows, and hands those that match WHERE to a subclass.
// It also holds the page that the subclass fills.
//
// Always holds
//   - of a partition whose tags do not match, at most one live row is looked at
//   - if the pieces cannot give the answer of the rows, needs_rows() is set and the page must be made again without a scan
#pragma once

#include <map>

#include "core/cql/groups/scan_plan.h"
#include "core/query/groups/sorted_pieces.h"
#include "core/query/live_rows.h"
#include "core/query/select_steps.h"

namespace ringlet {

class SelectReader {
 public:
  SelectReader(const SelectRequest& request, ReadSource& source, const RequestContext& context,
               const cql::ScanPlan* scan);
  virtual ~SelectReader() = default;
  virtual Task<Result<RowsResult>> run() = 0;
  bool needs_rows() const { return needs_rows_; }
  const SelectCounts& counts() const { return counts_; }
  const std::vector<std::string>& warnings() const { return warnings_; }  // for the client
  const cql::SelectionState& selection_state() { return run_.state(); }

 protected:
  virtual Status begin_partition() = 0;  // `input_` has its tags
  virtual Status take_piece(const series::Piece& piece) = 0;
  virtual Status take_row(
      BytesView position) = 0;  // in `input_`; without a position, the partition has only static values

  Status resume();
  Task<Status> read(std::vector<ReadRange> ranges);
  // Puts the matching pieces into `sorted` instead of handing them over. False: it has no room for them.
  Task<Result<bool>> sort(std::vector<ReadRange> ranges, SortedPieces& sorted);
  Status take_sorted(const series::Piece& piece, Seconds now);
  // Reads the slices of `range` from each partition of a list, in its order and from `line` on. A partition keeps its listed tags.
  Task<Status> read_listed(SortedPieces& list, Bytes line, ReadRange range);
  uint32_t page_rows() const { return page_rows_; }
  uint64_t rows_wanted() const { return std::min(state_.remaining, rows_left_in_page_); }
  Status count_result_row();  // that was appended to `cells_`
  RowsResult take_page();

  const SelectRequest& request_;
  const cql::SelectPlan& plan_;
  const RequestContext& context_;
  const cql::ScanPlan* const scan_;  // null: rows
  cql::SelectionRun run_;
  cql::RowInput input_;
  SelectCounts counts_;
  std::optional<PagingState> resumed_;
  PagingState state_;
  Bytes cells_;
  const bool is_paged_;
  uint64_t rows_left_in_page_;
  bool skips_partition_ = false, stops_ = false, had_row_ = false;  // a subclass may set these
  bool needs_rows_ = false;
  uint32_t rows_hint_ = 1024;
  std::vector<std::string> warnings_;
  ReadSource& source_;

 private:
  series::Scan listing() const;
  Task<Status> read_matching(ReadRange range);
  Task<Status> read_pieces(const series::Scan& scan, std::vector<Bytes>* matching);
  Task<Status> read_tagged(ReadRange whole);
  Task<Status> read_rows(const ReadRange& range);
  Status take(const series::Piece& piece, std::vector<Bytes>* matching);
  Status take(const LiveItem& item, LiveRows& rows);
  Status set_tags(BytesView prefix, BytesView static_row);
  Status add_to_sort(const series::Piece& piece);
  Status open_partition();
  Status end_partition();

  MemoryShare answer_;
  SortedPieces* sorting_ = nullptr;
  std::map<Bytes, Bytes> listed_tags_;  // the static rows of the batch that read_listed() is reading, by prefix
  Seconds tags_time_ = request_.now;
  uint32_t page_rows_ = 0;
  size_t matching_max_ = 0;
  bool is_open_ = false;
  Bytes partition_key_, static_row_;
  std::vector<BytesView> key_parts_, clustering_views_;
  std::vector<Bytes> clustering_;
};

// For groups that follow the primary key, and DISTINCT. Its pages and paging states are interchangeable with those made from rows.
std::unique_ptr<SelectReader> make_scanned_select(const SelectRequest& request, ReadSource& source,
                                                  const RequestContext& context, const cql::ScanPlan* scan);
// For a statement with a GroupPlan.
std::unique_ptr<SelectReader> make_grouped_select(const SelectRequest& request, ReadSource& source,
                                                  const RequestContext& context, const cql::ScanPlan* scan);

}  // namespace ringlet
