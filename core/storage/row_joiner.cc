// Sorts a group's rows by partition and position, and adds each run to a block as one series. What no block takes stays a mutation.
#include "core/storage/row_joiner.h"

#include <algorithm>

#include "core/data/logged_mutation.h"
#include "core/data/reading_table.h"
#include "core/data/reconcile.h"
#include "core/storage/log/reading_codec.h"

namespace ringlet {
namespace {

constexpr size_t kJoinedRowsMin = 32;  // of a block; fewer rows do not repay its fixed cost
// In bytes of encoded mutations.
constexpr size_t kJoinedRowBytesMax = 4096, kJoinedRunBytesGoal = 64u << 10, kJoinedGroupBytesMax = 1u << 20;
constexpr size_t kJoinedBlocksMax = 4;

// One null or one long value would otherwise keep its whole run out of the block.
bool is_insert_of_short_values(BytesView encoded) {
  RowReader row(encoded);
  for (CellView cell; row.next(cell);)
    if (cell.has_path || cell.value.size() > kReadingValueBytesMax ||
        (cell.kind != CellKind::live && cell.kind != CellKind::expiring))
      return false;
  return !row.liveness().none();
}

}  // namespace

struct RowJoiner::Row {
  const TableId& table() const { return (*write->store)->table->id; }

  static bool precedes(const Row* a, const Row* b) {
    if (a->write->store != b->write->store && a->table() != b->table()) return a->table() < b->table();
    if (a->write->token != b->write->token) return a->write->token < b->write->token;
    return a->position < b->position;
  }

  const WriteGroup::Write* write;
  BytesView body, header, statics, position, cells;  // the header has the schema version, the key and the flags
  bool is_joined = false;
};

// The engine has counted the block by its series, and as one write at the log.
void RowJoiner::Joined::written(const Status& status) {
  store->writes_ended += waiters.size() - 1;
  if (status) {
    counts->writes += waiters.size() - block.series.size();
    counts->user_bytes += uint64_t{mutation_bytes} - block.mutation_bytes();
  }
  for (WriteWaiter* waiter : waiters) waiter->written(status);
}

std::span<LogAppend> RowJoiner::join(WriteGroup& group) {
  const std::span<LogAppend> records = group.records();
  if (records.size() < kJoinedRowsMin || shard_.options.format() < kReadingBlocksFormat) return records;
  std::vector<Row> rows = rows_of(group);
  std::vector<Row*> sorted(rows.size());
  for (size_t i = 0; i < rows.size(); ++i) sorted[i] = &rows[i];
  std::ranges::sort(sorted, &Row::precedes);
  for (std::span left(sorted); left.size() >= kJoinedRowsMin && blocks_.size() < kJoinedBlocksMax;)
    left = left.subspan(fill_block(left));
  run_.rows.clear();
  if (blocks_.empty()) return records;
  rebuild(group, rows);
  return group.records();
}

// Returns none unless they are most of the group, because the other writes have to be copied.
std::vector<RowJoiner::Row> RowJoiner::rows_of(const WriteGroup& group) {
  std::vector<Row> rows;
  size_t bytes = 0;
  for (size_t i = 0; i < group.writes().size() && bytes < kJoinedGroupBytesMax; ++i) {
    const WriteGroup::Write& write = group.writes()[i];
    if (write.block != nullptr || write.bytes > kJoinedRowBytesMax || !reading_tail_bytes(*(*write.store)->table))
      continue;
    Row row{.write = &write, .body = group.answers()[i].record};
    MutationReader mutation(row.body);
    RangeWrite range;
    if (!mutation.partition_deletion.none() || mutation.next_range(range) ||
        !mutation.next_row(row.position, row.cells) || mutation.next_row(row.position, row.cells) ||
        !is_insert_of_short_values(row.cells))
      continue;
    const auto key_at = static_cast<size_t>(mutation.partition_key.data() - row.body.data());
    row.header = row.body.substr(0, key_at + mutation.partition_key.size() + 1);
    row.statics = mutation.static_row;
    rows.reserve(group.writes().size());
    rows.push_back(row);
    bytes += write.bytes;
  }
  if (2 * bytes < group.writes().back().at + group.writes().back().bytes) rows.clear();
  return rows;
}

// Makes at most one block of the first rows, and returns how many it has looked at.
size_t RowJoiner::fill_block(std::span<Row* const> rows) {
  if (rows[0]->write->store != rows[kJoinedRowsMin - 1]->write->store) return 1;
  Joined& joined = blocks_.emplace_back();
  joined.store = *rows[0]->write->store;
  joined.counts = &shard_.counts;
  joined.block.tail_bytes = reading_tail_bytes(*joined.store->table).value();
  size_t seen = 0;
  while (seen < rows.size() && *rows[seen]->write->store == joined.store &&
         joined.mutation_bytes < 2 * kJoinedRunBytesGoal) {
    const auto run = rows.subspan(seen, take_run(rows.subspan(seen), size_t{8} + joined.block.tail_bytes));
    seen += run.size();
    if (!add_mutation(joined.block, run_)) continue;
    for (Row* row : run) {
      row->is_joined = true;
      joined.waiters.push_back(row->write->waiter);
      joined.mutation_bytes += row->body.size();
    }
  }
  if (joined.block.rows() >= kJoinedRowsMin && takes_whole(shard_, joined.block)) return seen;
  for (Row* row : rows.first(seen)) row->is_joined = false;
  blocks_.pop_back();
  return seen;
}

// Merges the first rows into run_, while their positions differ only in the last `word_bytes`. Returns how many.
size_t RowJoiner::take_run(std::span<Row* const> rows, size_t word_bytes) {
  const Row& first = *rows[0];
  run_ = decode_mutation_body(first.table(), first.body).value();
  const BytesView head = first.position.substr(0, first.position.size() - word_bytes);
  Bytes statics;
  for (size_t i = 1, bytes = 0; i < rows.size() && bytes < kJoinedRunBytesGoal; ++i) {
    const Row& row = *rows[i];
    if (row.write->store != first.write->store || row.header != first.header || !row.position.starts_with(head) ||
        row.position <= rows[i - 1]->position)
      break;
    run_.rows.push_back({Bytes(row.position), Bytes(row.cells)});
    bytes += row.body.size();
    if (row.statics.empty()) continue;
    const BytesView both[] = {run_.static_row, row.statics};
    statics.clear();
    merge_rows(both, statics);
    run_.static_row.swap(statics);
  }
  return run_.rows.size();
}

void RowJoiner::rebuild(WriteGroup& group, std::span<const Row> rows) {
  WriteGroup next;
  for (Joined& joined : blocks_) next.add(joined.block, {}, codec_, joined.store, joined);
  auto row = rows.begin();
  for (size_t i = 0; i < group.writes().size(); ++i) {
    const WriteGroup::Write& write = group.writes()[i];
    const LogAppend& logged = group.answers()[i];
    const bool is_row = row != rows.end() && row->write == &write;
    if (is_row && (row++)->is_joined) continue;
    if (write.block != nullptr)
      next.add(*write.block, logged.record, codec_, *write.store, *write.waiter);
    else
      next.add(decode_mutation_body(logged.table, logged.record).value(), *write.store, *write.waiter);
  }
  group = std::move(next);
}

}  // namespace ringlet
