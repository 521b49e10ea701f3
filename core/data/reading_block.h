// ReadingBlock: plain upserts of many partitions of one table, held as columns. mutation_of() defines what a block means.
//
// A series is a run of rows of one partition. A row's position is the series' head, then the 8 bytes of its `time`, then the low
// `tail_bytes` bytes of its `tail`, both big-endian. The words are pieces of the ordered form, so they compare as unsigned numbers.
// For PRIMARY KEY (series, time, nanos) the head is 0x02, time is ms ^ 2^63, and the tail of 5 bytes is 0x02'8000'0000 + nanos.
//
// Always holds
//   - each series has a key and at least one row, and its rows ascend strictly. Series come in any order, and a partition may have several
//   - series follow each other without gaps, both in `names` and in the rows
//   - fields and static cells ascend strictly by column
//   - each row has a liveness, and its cells have the same timestamp and expiry
#pragma once

#include <span>
#include <vector>

#include "core/data/mutation.h"

namespace ringlet {

// The limits of a block. Longer input becomes several blocks.
inline constexpr size_t kReadingRowsMax = 8192, kReadingFieldsMax = 256;
inline constexpr size_t kReadingCellsMax = 65536;           // rows times fields
inline constexpr size_t kReadingTextBytesMax = 512u << 10;  // `names` and `texts` together
// Rows with a longer head or a longer value in a field are written as mutations.
inline constexpr size_t kReadingHeadBytesMax = 128, kReadingValueBytesMax = 255;

struct ReadingBlock {
  struct Series {
    uint32_t end_row() const { return first_row + rows; }

    Token token;
    uint32_t first_row = 0, rows = 0;
    uint32_t name_at = 0, statics_bytes = 0;  // `names` has its key, head and static cells, in this order
    uint16_t key_bytes = 0, head_bytes = 0;
  };

  struct Field {
    bool has(size_t row) const { return absent.empty() || absent[row] == 0; }

    ColumnId column;
    uint8_t width = 8;  // 1 to 8: a word is the value's bytes, big-endian and zero-extended. 0: see add_text()
    std::vector<uint64_t> words;  // one for each row; arbitrary where the cell is absent
    std::vector<uint8_t> absent;  // empty, or one for each row: 1 if it has no cell here, else 0
  };

  size_t rows() const { return times.size(); }
  bool empty() const { return series.empty(); }
  bool is_within_limits() const;
  size_t bytes() const;           // about what it takes in memory
  size_t mutation_bytes() const;  // about what its mutations take when they are encoded
  Timestamp newest_timestamp() const;

  BytesView key(const Series& one) const { return {names.data() + one.name_at, one.key_bytes}; }
  BytesView head(const Series& one) const { return {names.data() + one.name_at + one.key_bytes, one.head_bytes}; }
  BytesView statics(const Series& one) const {  // see append_static_cell()
    return {names.data() + one.name_at + one.key_bytes + one.head_bytes, one.statics_bytes};
  }
  BytesView text(uint64_t word) const { return {texts.data() + (word >> 32), static_cast<uint32_t>(word)}; }
  BytesView value(const Field& field, size_t row, char (&buffer)[8]) const {
    if (field.width == 0) return text(field.words[row]);
    store_big(buffer, field.words[row]);
    return {buffer + 8 - field.width, field.width};
  }

  // `index` is that of a series. Its static cells have no liveness, but take their timestamp and expiry from this one.
  Liveness static_liveness(size_t index) const {
    return {series_at.empty() ? at : series_at[index], ttl, expires, boot};
  }
  Liveness liveness(size_t index, size_t row) const {
    return {row_at.empty() ? static_liveness(index).at : row_at[row], ttl,
            row_expires.empty() ? expires : row_expires[row], boot};
  }
  void append_position(const Series& one, size_t row, Bytes& out) const;
  void append_row(size_t index, size_t row, Bytes& out) const;  // encoded as in row.h
  void append_static_row(size_t index, Bytes& out) const;       // appends nothing if the series has no static cells

  // The caller appends the series' `count` rows to the columns, before or after this call.
  void add_series(Token token, BytesView its_key, BytesView its_head, BytesView its_statics, uint32_t count);
  uint64_t add_text(BytesView value);  // returns its word, for one cell of a field of width 0
  void clear();                        // removes series, rows and fields

  TableId table;
  SchemaVersion schema;
  WriteStamp stamp;  // as in Mutation: it is not encoded
  StampMarks marks;  // of each series

  Timestamp at{0};
  std::vector<Timestamp> series_at;  // empty, or one for each series, which replaces `at`
  std::vector<Timestamp> row_at;     // empty, or one for each row, which replaces both, except for static cells
  uint32_t ttl = 0, boot = 0;        // without a TTL, boot is 0, `expires` is kNoExpiry and `row_expires` is empty
  Seconds expires = kNoExpiry;
  std::vector<Seconds> row_expires;  // empty, or one for each row, which replaces `expires`, except for static cells

  std::vector<Series> series;
  Bytes names, texts;
  uint8_t tail_bytes = 0;              // 0 to 8
  std::vector<uint64_t> times, tails;  // one of each for each row; without tail bytes the tails are 0
  std::vector<Field> fields;
};

// A series' static cells are a list of (vint column, sized value). They have no timestamps, so a sender can keep them for its next block.
void append_static_cell(ColumnId column, BytesView value, Bytes& statics);

// What a series means: one mutation with all its rows.
Mutation mutation_of(const ReadingBlock& block, size_t index);

// The same for a whole block, with long series cut into mutations of about 32 KiB. The block must outlive it.
class BlockMutations {
 public:
  explicit BlockMutations(const ReadingBlock& block) : block_(block) {}
  bool next(Mutation& out);  // reuses the buffers of `out`; false at the end
  bool at_end() const { return row_ == block_.rows(); }
  size_t series() const { return index_; }  // of the last mutation

 private:
  const ReadingBlock& block_;
  size_t index_ = 0, row_ = 0;
};

// Appends the mutation as one series. An empty block takes its table, marks and TTL from it; the caller sets `tail_bytes`.
// Returns false and changes nothing if the block cannot express the mutation exactly, or would exceed its limits.
bool add_mutation(ReadingBlock& block, const Mutation& mutation);

// A block with the series of these indexes, in this order.
ReadingBlock select_series(const ReadingBlock& block, std::span<const uint32_t> indexes);

}  // namespace ringlet
