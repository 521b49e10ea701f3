// A hash takes the key's columns from the last to the first, because a hub puts the site in front of them.
#include "core/features/ingest/late_series.h"

#include <algorithm>
#include <ranges>

#include "core/base/checksum.h"
#include "core/data/keys.h"
#include "core/series/description.h"

namespace ringlet::ingest {

bool LateSpan::counts(int64_t newest_ms, int64_t now_ms) const {
  constexpr int64_t kQueueMillisMax = int64_t{31} * 86'400'000;
  return newest_ms <= until_ms || (is_queued && until_ms >= now_ms - kQueueMillisMax);
}

void LateSpan::add(const LateSpan& other) {
  if (until_ms < other.from_ms - kGapMillis) {
    *this = other;
  } else if (other.until_ms >= from_ms - kGapMillis) {
    *this = {std::min(from_ms, other.from_ms), std::max(until_ms, other.until_ms), std::max(marked_ms, other.marked_ms),
             is_queued || other.is_queued};
  }
}

const LateSpan* find_late_span(const LateSeries& all, uint64_t series) {
  auto found = all.find(series);
  if (found == all.end()) found = all.find(kAllSeries);
  return found == all.end() ? nullptr : &found->second;
}

uint64_t late_series_hash(const series::Description& description, BytesView partition_key) {
  const std::vector<BytesView> parts = split_partition_key(*description.table, partition_key);
  uint64_t hash = 1;
  for (const Column* column : std::views::reverse(description.key))
    if (column->kind == ColumnKind::partition_key) hash = hash64(parts[column->position], hash);
  return hash;
}

uint64_t late_series_hash_at_hub(const std::string& site, uint64_t hash_at_site) {
  return hash_at_site == kAllSeries ? kAllSeries : hash64(site, hash_at_site);
}

void fields_of(Fields& f, LateMark& mark) {
  constexpr int64_t kMarkMillisMax = int64_t{1} << 55;
  constexpr size_t kTableNameBytesMax = 512;
  LateSpan& span = mark.span;
  f(mark.table, mark.series, span.from_ms, span.until_ms, span.is_queued);
  f.require(mark.table.size() <= kTableNameBytesMax && -kMarkMillisMax <= span.from_ms &&
            span.from_ms <= span.until_ms && span.until_ms <= kMarkMillisMax);
}

}  // namespace ringlet::ingest
