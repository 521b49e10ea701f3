// RowOrder: the points of one partition of a batch, by position and then by arrival, for the encoders. Pure.
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include "core/features/ingest/batch_rows.h"
#include "core/features/ingest/history.h"

namespace ringlet::ingest {

// Of a row that is written at `at`. `now` is when TTLs start.
inline Liveness liveness_in(const Table& table, Timestamp at, Seconds now) {
  const auto ttl = static_cast<uint32_t>(table.options.default_time_to_live);
  return {at, ttl, ttl == 0 ? kNoExpiry : Seconds{now.raw + ttl}};
}

class RowOrder : BatchParts {
 public:
  explicit RowOrder(const BatchRows& store) : store_(store) {}

  void clear() {
    order_.clear();
    next_row_ = 0;
  }
  void begin(const Partition& partition) {
    clear();
    for (uint32_t row = partition.rows.first; row != kNone; row = store_.rows[row].next) order_.push_back(row);
    if (partition.is_sorted) return;
    std::ranges::sort(order_, [this](uint32_t a, uint32_t b) {
      const int order = store_.view(store_.rows[a].position).compare(store_.view(store_.rows[b].position));
      return order != 0 ? order < 0 : a < b;
    });
  }

  std::span<const uint32_t> all() const { return order_; }
  size_t taken() const { return next_row_; }
  bool is_done() const { return next_row_ == order_.size(); }

  // The next points that make one row.
  [[gnu::always_inline]] std::span<const uint32_t> take_same_position(const Partition& partition) {
    const size_t first = next_row_++;
    while (!partition.is_sorted && next_row_ < order_.size() &&
           store_.view(store_.rows[order_[next_row_]].position) == store_.view(store_.rows[order_[first]].position))
      ++next_row_;
    return std::span(order_).subspan(first, next_row_ - first);
  }

  // Of imported points that are written together.
  Timestamp timestamp_of(std::span<const uint32_t> rows, const Table& table, const History& history,
                         Timestamp now) const {
    Timestamp newest = kNoTimestamp;
    for (const uint32_t row : rows)
      newest = std::max(newest, history.timestamp_of(table, store_.rows[row].time_ns, store_.rows[row].source, now));
    return newest;
  }

 private:
  const BatchRows& store_;
  std::vector<uint32_t> order_;
  size_t next_row_ = 0;
};

}  // namespace ringlet::ingest
