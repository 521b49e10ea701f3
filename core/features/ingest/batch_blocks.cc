// A first pass finds the partitions that fit and their columns, and a second one fills the blocks.
#include "core/features/ingest/batch_blocks.h"

#include <algorithm>

namespace ringlet::ingest {
namespace {

// A block has a word for each absent cell too, which the batch has not counted as memory.
constexpr size_t kWordsPerCellMax = 4, kSparseWordsMax = 128;
// With less text than this, a block has room for any further row with its key and static cells.
constexpr size_t kBlockTextBytesGoal = kReadingTextBytesMax / 2, kBlockStaticBytesMax = kReadingTextBytesMax / 8;

uint8_t word_width(TypeKind kind) {
  using enum TypeKind;
  if (kind == double_ || kind == bigint || kind == timestamp || kind == time) return 8;
  if (kind == float_ || kind == int_ || kind == date) return 4;
  if (kind == smallint) return 2;
  return kind == boolean || kind == tinyint ? 1 : 0;
}

uint64_t word_of(BytesView value) {
  if (value.size() == sizeof(uint64_t)) return load_big<uint64_t>(&value.front());
  uint64_t word = 0;
  for (const char byte : value) word = word << 8 | static_cast<uint8_t>(byte);
  return word;
}

[[gnu::always_inline]] inline size_t place_of(const std::vector<ColumnId>& columns, ColumnId column, size_t guess) {
  if (guess < columns.size() && columns[guess] == column) [[likely]]
    return guess;
  return static_cast<size_t>(std::ranges::lower_bound(columns, column) - columns.begin());
}

size_t used_rows(const ReadingBlock& block) { return block.empty() ? 0 : block.series.back().end_row(); }

void trim_block(ReadingBlock& block) {
  const size_t rows = used_rows(block);
  block.times.resize(rows);
  block.tails.resize(rows);
  for (ReadingBlock::Field& field : block.fields) {
    field.words.resize(rows);
    field.absent.resize(std::memchr(field.absent.data(), 1, rows) == nullptr ? 0 : rows);
  }
}

}  // namespace

void BatchBlocks::clear() {
  plans_.clear();
  blocks_.resize(std::min<size_t>(blocks_.size(), 1));
  used_blocks_ = 0;
}

std::span<ReadingBlock> BatchBlocks::take(Timestamp at, Seconds now, const std::optional<History>& history,
                                          std::span<const TableId> excluded) {
  plans_.resize(store_.tables.size());
  for (TableUse& use : store_.tables)
    plans_[use.index].is_wanted = use.layout.ends_with_time && std::ranges::count(excluded, use.layout.table->id) == 0;
  for (Partition& partition : store_.partitions)
    partition.fits_block = partition.fits_block && plans_[partition.table->index].is_wanted && plan_blocks(partition);
  for (TableUse& use : store_.tables) {
    BlockPlan& plan = plans_[use.index];
    plan.is_wanted = plan.columns.size() <= kReadingFieldsMax &&
                     plan.rows * plan.columns.size() <= kWordsPerCellMax * plan.cells + kSparseWordsMax;
  }
  for (Partition& partition : store_.partitions) {
    if (!partition.fits_block || !plans_[partition.table->index].is_wanted) continue;
    BytesView statics = store_.statics_of(partition);
    if (statics.size() > kBlockStaticBytesMax) continue;
    for (order_.begin(partition); !order_.is_done(); statics = {})
      add_series(partition, statics, history, block_with_room(*partition.table, at, now));
    partition.rows = {};
  }
  blocks_.resize(used_blocks_);
  for (ReadingBlock& block : blocks_) {
    trim_block(block);
    if (history) block.stamp.by = StampedBy::statement;
  }
  return blocks_;
}

// Adds the partition's columns to the plan of its table. False: a block cannot hold it.
bool BatchBlocks::plan_blocks(const Partition& partition) {
  if (partition.rows.first == kNone) return false;
  BlockPlan& plan = plans_[partition.table->index];
  const Layout& layout = partition.table->layout;
  const BytesView head = layout.head_of(store_.view(store_.rows[partition.rows.first].position));
  for (uint32_t at = partition.rows.first; at != kNone; at = store_.rows[at].next) {
    const Row& row = store_.rows[at];
    if (layout.epoch_position.empty() && (row.as_written.size > 0 || layout.head_of(store_.view(row.position)) != head))
      return false;
    for (uint32_t i = 0; i < row.cells.count; ++i) {
      const Cell& cell = store_.cells[row.cells.first + i];
      if (cell.value.size > kReadingValueBytesMax) return false;
      const auto place = plan.columns.begin() + static_cast<ptrdiff_t>(place_of(plan.columns, cell.column, i));
      if (place == plan.columns.end() || *place != cell.column) plan.columns.insert(place, cell.column);
    }
    ++plan.rows;
    plan.cells += row.cells.count;
  }
  return head.size() <= kReadingHeadBytesMax;
}

// Until trim_block(), the columns of a block have as many rows as it may get.
ReadingBlock& BatchBlocks::block_with_room(TableUse& use, Timestamp at, Seconds now) {
  BlockPlan& plan = plans_[use.index];
  if (plan.open != kNone) {
    ReadingBlock& open = blocks_[plan.open];
    if (used_rows(open) < open.rows() && open.names.size() + open.texts.size() < kBlockTextBytesGoal) return open;
    plan.rows -= used_rows(open);
  }
  plan.open = used_blocks_++;
  ReadingBlock& block = plan.open < blocks_.size() ? blocks_[plan.open] : blocks_.emplace_back();
  const Table& table = *use.layout.table;
  const size_t rows =
      std::min({plan.rows, kReadingRowsMax, kReadingCellsMax / std::max<size_t>(plan.columns.size(), 1)});
  const Liveness liveness = liveness_in(table, at, now);
  block.clear();
  block.table = table.id;
  block.schema = table.version;
  block.stamp = {.at = at, .by = StampedBy::node};
  block.marks = {};
  block.at = at;
  block.ttl = liveness.ttl;
  block.boot = liveness.boot;
  block.expires = liveness.expires;
  block.tail_bytes = use.layout.tail_bytes();
  block.times.resize(rows);
  block.tails.resize(rows);
  for (const ColumnId column : plan.columns)
    block.fields.push_back({column, word_width(table.find(column)->type->kind), std::vector<uint64_t>(rows),
                            std::vector<uint8_t>(rows, 1)});
  return block;
}

// Moves the partition's next rows into the block, as far as they fit.
void BatchBlocks::add_series(const Partition& partition, BytesView statics, const std::optional<History>& history,
                             ReadingBlock& block) {
  const TableUse& use = *partition.table;
  const size_t first = used_rows(block);
  const BytesView head = partition.tags.at == kNone
                             ? use.layout.head_of(store_.view(store_.rows[order_.all().front()].position))
                             : store_.view({partition.tags.at - 1, 1});
  const uint64_t tail_mask = (uint64_t{1} << (8 * block.tail_bytes)) - 1;
  if (history) block.series_at.push_back(order_.timestamp_of(order_.all(), *use.layout.table, *history, block.at));
  size_t row = first;
  do {
    const std::span<const uint32_t> merged = order_.take_same_position(partition);
    const char* const time = store_.bytes.data() + store_.rows[merged.front()].position.at + head.size();
    block.times[row] = load_big<uint64_t>(time);
    block.tails[row] = load_big<uint64_t>(time + block.tail_bytes) & tail_mask;
    if (history) block.row_at.push_back(order_.timestamp_of(merged, *use.layout.table, *history, block.at));
    for (size_t point = merged.size(); point-- > 0;) {  // backwards, because the last value of a column wins
      const Cells cells = store_.rows[merged[point]].cells;
      for (uint32_t i = cells.count; i-- > 0;) {
        const Cell& cell = store_.cells[cells.first + i];
        ReadingBlock::Field& field = block.fields[place_of(plans_[use.index].columns, cell.column, i)];
        if (std::exchange(field.absent[row], 0) == 1)
          field.words[row] =
              field.width == 0 ? block.add_text(store_.view(cell.value)) : word_of(store_.view(cell.value));
      }
    }
  } while (++row < block.rows() && !order_.is_done() && block.names.size() + block.texts.size() < kBlockTextBytesGoal);
  block.add_series(Token{static_cast<int64_t>(partition.hash)}, store_.view(partition.key), head, statics,
                   static_cast<uint32_t>(row - first));
}

}  // namespace ringlet::ingest
