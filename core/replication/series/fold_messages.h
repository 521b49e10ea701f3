// What a coordinator asks one shard to fold, and the page of partial results that it gets. The same pages travel between shards and
// between nodes (rpc/messages.h). Pure. The decoders give Errc::corrupt. Numbers are vints, and words are 8 little-endian bytes.
//
// Command   table 16 bytes; shard, shards, flags (bit 0 results, 1 digests, 2 heads only, 3 counts rows, 4 nanoseconds, 5 checks rows,
//           and from format version 4 on, 6 skips NaN, and from 5 on, 7 has tests, 8 has tags, 9 may round, 10 lists
//           values), wants, the four limits;
//           signed length, months, offset, first time, last time, now; sized zone; axis, nanos; n x (column, fallback, u8 needs);
//           if it has tests n x (field, lowest rank, highest rank); if it has tags n x n x (column, n x sized value); if it lists
//           values the column and its sized place; n x range (rpc/read_bounds.h). A column is its ID + 1, or 0 for none
// Page      u8 1 if it completes the ranges, the node's shards, then entries
// Values    in reply to a command that lists them: the head of a page; unless the shard has no index, its number of series, the sized place
//           where it continues, and then for each value its sized bytes and u32 big-endian short token
// Entry     range, sized prefix, sized next position, u8 flags (bit 0 a digest follows, 1 the partition is deleted, 2 the tags' index led to it), [word], rows, rows from
//           columns, tombstones, sized piece
// Piece     u8 1 if it is inexact, sized static row, n, then n windows or points
// Window    time, rows, and for each field its count, and unless that is 0 the members of Summary that it needs
// Points    n times, and for each field: sized flags of the rows that have a value (none: all do), then those values
// A time is the signed change of the step between times. A value is a word, or sized bytes.
#pragma once

#include "core/replication/series/fold_plan.h"

namespace ringlet::series {

inline constexpr uint32_t kFoldRangesMax = 256, kPieceItemsMax = 8192, kFoldPageBytes = 64u << 10;

struct FoldCommand {
  TableId table;
  uint16_t shard = 0, shards = 1;  // a node with another number of shards replies only with that number
  bool wants_results = true, wants_digests = false;
  bool heads_only = false;                 // only the first piece of each partition
  uint32_t items_max = 1;                  // points or windows in a piece
  uint32_t page_bytes = 0, page_rows = 0;  // the page ends after the piece that reaches one of them
  uint32_t tombstones_max = UINT32_MAX;    // it ends at once when a piece exceeds this
  Scan scan{};
  struct Listing {
    ColumnId tag;
    Bytes place;  // from the last reply
  };
  std::optional<Listing> listing = {};  // asks for the values of a tag instead of a fold
};
Bytes encode_fold_command(const FoldCommand& command);
Result<FoldCommand> decode_fold_command(BytesView bytes);

struct FoldEntry {
  uint32_t range = 0;
  BytesView prefix;
  BytesView next_position;  // empty: the partition ends here
  bool is_deleted = false, is_by_index = false;
  uint64_t digest = 0;  // a partition without an entry has the digest 0
  uint64_t rows = 0, rows_from_columns = 0, tombstones = 0;
  BytesView piece;  // empty: nothing is live, or no results were requested
};
struct FoldPage {
  bool is_complete = false;  // otherwise the scan continues after the last entry
  uint16_t shards = 1;
  std::vector<FoldEntry> entries;  // they point into the page's bytes
};
Bytes begin_fold_page(uint16_t shards);
void append_entry(const FoldEntry& entry, Bytes& page);
inline void mark_incomplete(Bytes& page) { page.front() = 0; }
Result<FoldPage> decode_fold_page(BytesView bytes, size_t ranges);

struct ValuePage {  // its views point into the page's bytes
  struct Value {
    BytesView bytes;
    uint32_t short_token = 0;
  };
  uint16_t shards = 1;
  bool has_index = false;
  uint64_t series = 0;
  BytesView place = {};  // empty: these are the last values
  std::vector<Value> values = {};
};
void append_tag_value(const ValuePage::Value& value, Bytes& values);
Bytes encode_value_page(uint16_t shards, uint64_t series, BytesView place, BytesView values);
Result<ValuePage> decode_value_page(BytesView bytes);

struct FieldSummary {
  Summary summary;
  Bytes first, last;  // of Kind::bytes
};

class PieceWriter {
 public:
  explicit PieceWriter(const FoldPlan& plan) : plan_(plan), columns_(plan.fields.size()) {}
  void clear();
  void add_window(SummaryWindow window, std::span<const FieldSummary> fields);
  void add_times(std::span<const Time> times);
  // `words` are those of the rows that have a value. Of Kind::bytes there is at most one, and `bytes` is its value.
  void add_values(size_t field, std::span<const uint8_t> has, std::span<const Word> words, BytesView bytes);
  BytesView finish(BytesView static_row, uint32_t items, bool is_inexact);  // valid until the next call

 private:
  struct Column {
    Bytes has, values;
  };
  const FoldPlan& plan_;
  std::vector<Column> columns_;
  Bytes items_, piece_;
  Word time_ = 0, step_ = 0;
};
Status decode_piece(const FoldPlan& plan, BytesView bytes, Piece& piece);  // leaves its prefix as it is

}  // namespace ringlet::series
