// RequestCounts: what the requests that arrived at one shard were, and how long those of each table took: what the system's
// views show. Every request is counted; some look at the clock. On the shard's thread.
#pragma once

#include <array>
#include <map>

#include "core/base/uuid.h"
#include "core/storage/shard/statement_counts.h"

namespace ringlet {

enum class RequestKind : uint8_t { read, scan, write };
inline constexpr size_t kRequestKinds = 3;

struct TableTimes {
  std::array<uint64_t, kRequestKinds> counts{};
  std::array<LatencyHistogram, kRequestKinds> times;
  SizeHistogram rows_read, tombstones_read;  // by each read
  void add_read(uint64_t rows, uint64_t tombstones, uint32_t times = 1) {
    rows_read.add(rows, times);
    tombstones_read.add(tombstones, times);
  }
};

class StatementRun;  // statement_run.h

struct RequestCounts {
  static constexpr uint32_t kTimedOneIn = 8;
  // Of those that take the short way: so many at most, and fewer where a thousand a second are timed anyway.
  static constexpr uint64_t kTimedOneInDirect = 128, kTimedASecond = 1000;
  uint64_t regular = 0, prepared = 0;  // statements carried out
  uint32_t running = 0;
  std::map<TableId, TableTimes>
      tables;  // of those that were dropped too, until there are kTablesMax: then all begin again

  StatementCounts statements;
  StatementRun* newest_run = nullptr;

  TableTimes& of(const TableId& table);  // valid until the next call
  void count_direct(const TableId& table, RequestKind kind, StatementKind statement) {
    ++prepared;
    ++of(table).counts[static_cast<size_t>(kind)];
    statements.count(statement);
  }
  bool times_next_direct() const { return (prepared & untimed_mask_) == 0; }
  void expect(uint64_t requests_a_second);  // sets how many of those to come are timed
  void add_time(const TableId& table, RequestKind kind, Duration took) {
    of(table).times[static_cast<size_t>(kind)].add(took);
  }

 private:
  TableId last_id_{};
  TableTimes* last_ = nullptr;  // most requests are of the table that the one before was of
  friend class RequestTiming;
  uint32_t asked_ = 0;
  uint64_t untimed_mask_ = kTimedOneInDirect - 1;
};

// Lives as long as the request that it counts.
class RequestTiming {
 public:
  RequestTiming(RequestCounts& counts, const Clock& clock, const TableId& table, RequestKind kind);
  ~RequestTiming();
  RequestTiming(const RequestTiming&) = delete;

 private:
  RequestCounts& counts_;
  const Clock* clock_ = nullptr;  // null: not timed
  const TableId table_;
  const RequestKind kind_;
  Instant begun_{};
};

}  // namespace ringlet
