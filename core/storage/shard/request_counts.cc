// Finds the counts of a request's table, and times some of the requests.
#include "core/storage/shard/request_counts.h"

#include <algorithm>
#include <bit>

#include "core/base/limits.h"

namespace ringlet {

void RequestCounts::expect(uint64_t requests_a_second) {
  untimed_mask_ = std::bit_floor(std::clamp<uint64_t>(requests_a_second / kTimedASecond, 1, kTimedOneInDirect)) - 1;
}

TableTimes& RequestCounts::of(const TableId& table) {
  if (last_ == nullptr || last_id_ != table) {
    if (tables.size() >= kTablesMax && !tables.contains(table)) tables.clear();
    last_ = &tables[table];
    last_id_ = table;
  }
  return *last_;
}

RequestTiming::RequestTiming(RequestCounts& counts, const Clock& clock, const TableId& table, RequestKind kind)
    : counts_(counts), table_(table), kind_(kind) {
  ++counts.of(table).counts[static_cast<size_t>(kind)];
  ++counts_.running;
  if (++counts_.asked_ % RequestCounts::kTimedOneIn != 1) return;
  clock_ = &clock;
  begun_ = clock.now();
}

RequestTiming::~RequestTiming() {
  --counts_.running;
  if (clock_ != nullptr) counts_.add_time(table_, kind_, clock_->now() - begun_);
}

}  // namespace ringlet
