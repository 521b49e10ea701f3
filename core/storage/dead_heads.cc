// A read that meets many deleted rows or a deleted range creates an empty head, and later reads extend it. So only reads of such
// partitions watch the writes. A head ends at a tombstone of a row or just inside a deleted range, where a read finds the same again.
#include "core/storage/dead_heads.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/types.h"
#include "core/data/mutation.h"
#include "core/data/read_range.h"
#include "core/data/reconcile.h"
#include "core/data/row.h"
#include "core/storage/stream/fragment.h"
#include "core/storage/table_store.h"

namespace ringlet {
namespace {

constexpr size_t kDeadHeadsMax = 64;          // of a table in a shard
constexpr size_t kDeadHeadKeyBytesMax = 256;  // of a prefix or a position
constexpr uint32_t kDeadRowsLeast = 16;

bool is_same_object(const std::weak_ptr<const void>& known, const auto& present) {
  return !known.owner_before(present) && !present.owner_before(known);
}

bool names_one_row(const Slice& slice) {
  return !slice.start.empty() && slice.end.size() == slice.start.size() + kPositionEnd.size() &&
         slice.end.starts_with(slice.start);
}

}  // namespace

void DeadHeads::note_write(const TableStore& store, BytesView prefix, BytesView encoded, Sequence at) {
  if (newest_ == store.active->newest()) newest_ = at;  // or else find() sees that a write has come another way
  const auto found = heads_.find(prefix);
  if (found == heads_.end()) return;
  Head& head = *found->second;
  const auto watch = [&head](BytesView position) {
    for (Bytes& lowest : head.lowest_written)
      if (position < lowest) lowest = position;
  };
  const auto touch = [&](BytesView position) {
    watch(position);
    if (position <= head.dead.end) head.dead = {};
  };
  MutationReader mutation(encoded);
  if (!mutation.partition_deletion.none()) touch({});
  for (RangeWrite range; mutation.next_range(range);) {
    if (range.start <= head.start && range.end > head.dead.end && range.deletion.at > head.dead.newest) {
      watch(range.start);
      head.dead.tombstones = 0;  // it hides them all
      head.dead.newest = range.deletion.at;
    } else {
      touch(range.start);
    }
  }
  for (BytesView position, row; mutation.next_row(position, row);) touch(position);
}

std::shared_ptr<DeadHeads::Head> DeadHeads::find(const TableStore& store, const ReadRange& range) {
  const auto found = heads_.find(range.first_prefix);
  if (found == heads_.end() || found->second->start != range.slices.front().start) return nullptr;
  if (!is_same_object(table_, store.table) || !is_same_object(files_, store.files) ||
      !is_same_object(memtable_, store.active) || newest_ != store.active->newest()) {
    for (auto& [prefix, head] : heads_) head = std::make_shared<Head>(Head{.start = head->start});
    table_ = store.table;
    files_ = store.files;
    memtable_ = store.active;
    newest_ = store.active->newest();
  }
  return found->second;
}

void DeadHeads::add(const ReadRange& range) {
  const Bytes& start = range.slices.front().start;
  if (std::max(range.first_prefix.size(), start.size()) > kDeadHeadKeyBytesMax) return;
  if (const auto found = heads_.find(range.first_prefix); found != heads_.end() && found->second->start == start)
    return;
  auto added = heads_.insert_or_assign(range.first_prefix, std::make_shared<Head>(Head{.start = start})).first;
  if (heads_.size() > kDeadHeadsMax) heads_.erase(++added == heads_.end() ? heads_.begin() : added);
}

std::unique_ptr<DeadHeadStream> DeadHeadStream::of_read(TableStore& store, const ReadRange& range) {
  if (!range.one_partition || !store.table->has_clustering() || range.reversed || range.slices.size() != 1 ||
      range.slices_of_first || names_one_row(range.slices.front()))
    return nullptr;
  if (store.rows->on() || store.retention.is_split() || store.retention.horizon != kNoTimestamp) return nullptr;
  if (!store.dead_heads) store.dead_heads = std::make_shared<DeadHeads>();
  return std::make_unique<DeadHeadStream>(store, range);
}

DeadHeadStream::DeadHeadStream(TableStore& store, const ReadRange& range)
    : heads_(store.dead_heads), asked_(range), head_(heads_->find(store, range)) {
  if (!head_) return;
  lowest_written_ = head_->lowest_written.insert(head_->lowest_written.end(), kPositionEnd);
  if (head_->dead.end.empty() || head_->dead.end >= range.slices.front().end) return;
  dead_ = head_->dead;
  own_range_ = std::make_unique<ReadRange>(range);
}

DeadHeadStream::~DeadHeadStream() {
  if (is_learning_) finish();
  if (head_) head_->lowest_written.erase(lowest_written_);
}

void DeadHeadStream::skip_dead_head(uint32_t& tombstones) {
  is_learning_ = true;
  tombstones = tombstones_ = dead_.tombstones;
  if (own_range_) own_range_->slices.front().start = dead_.end;
}

Result<Step> DeadHeadStream::next(Fragment& out) {
  Result<Step> step = source_->next(out);
  if (is_learning_ && step && *step == Step::fragment && !learn(out)) finish();
  return step;
}

// Counts as LiveRows does (core/query/live_rows.h).
bool DeadHeadStream::learn(const Fragment& fragment) {
  if (fragment.kind == Fragment::Kind::static_row) return true;
  if (fragment.kind == Fragment::Kind::partition) {
    partition_ = fragment.deletion;
    dead_.newest = std::max(dead_.newest, partition_.at);
    return true;
  }
  if (fragment.is_offer || fragment.position.size() > kDeadHeadKeyBytesMax) return false;
  if (fragment.kind == Fragment::Kind::marker) {
    const BytesView inside = fragment.position.substr(0, fragment.position.size() - 1);
    if (!open_.none() && inside > opened_at_)
      extend(inside, tombstones_ - 1);  // a read from there begins with a marker
    ++tombstones_;
    has_range_ = true;
    open_ = fragment.after;
    opened_at_ = fragment.position;
    dead_.newest = std::max(dead_.newest, open_.at);
    return true;
  }
  if (const Deletion& covering = newer(partition_, open_); !covering.none()) {
    kept_.clear();
    apply_deletion(fragment.row, covering, kept_);
    if (kept_.empty()) return true;
    if (!open_.none()) return false;
  }
  RowReader reader(fragment.row);
  if (CellView cell; reader.deletion().none() || !reader.liveness().none() || reader.next(cell)) return false;
  if (!reader.complex_deletions().empty() || fragment.position.empty()) return false;
  dead_.newest = std::max(dead_.newest, reader.deletion().at);
  extend(fragment.position, tombstones_++);
  return true;
}

void DeadHeadStream::extend(BytesView end, uint32_t tombstones) {
  if (!head_) return;
  dead_.end = end;
  dead_.tombstones = tombstones;
}

void DeadHeadStream::finish() {
  is_learning_ = false;
  if (!head_ && (has_range_ || tombstones_ >= kDeadRowsLeast)) heads_->add(asked_);
  if (head_ && dead_.end > head_->dead.end && dead_.end < *lowest_written_) head_->dead = dead_;
}

}  // namespace ringlet
