// A digest is a sum of the hashes of rows, so the coordinator can add the rows that a replica lacked.
#include "core/replication/series/series_tail.h"

#include <algorithm>
#include <optional>

#include "core/data/keys.h"
#include "core/replication/series/detour.h"
#include "core/replication/series/row_batch.h"

namespace ringlet::series {
namespace {

struct Tail {
  Bytes newest;                   // a position
  std::vector<uint64_t> sums{0};  // of the hashes of the newest 0, 1, 2, ... rows
};

Task<Result<Tail>> read_tail(FragmentStream& stream, const FoldPlan& plan, uint32_t rows,
                             const RequestContext& context) {
  Tail tail;
  RowBatch batch(plan, true);
  for (Fragment fragment; rows != 0;) {
    CO_TRY(const Step step, stream.next(fragment));
    if (step == Step::end) break;
    if (step == Step::blocked) {
      CO_TRY_STATUS(co_await stream.load(context));
      continue;
    }
    --rows;
    if (fragment.kind != Fragment::Kind::row || fragment.row.empty()) continue;
    if (tail.newest.empty()) tail.newest = fragment.position;
    CO_TRY_STATUS(batch.read_row(fragment.position, fragment.row));
    tail.sums.push_back(tail.sums.back() + batch.hashes[0]);
  }
  co_return tail;
}

std::optional<uint64_t> digest_with_tail(const std::vector<uint64_t>& digests, std::vector<uint64_t> sums) {
  if (digests.empty()) return std::nullopt;
  std::ranges::sort(sums);
  for (const uint64_t sum : sums) {
    const uint64_t whole = digests.front() + sum;
    if (std::ranges::all_of(digests, [&](uint64_t digest) { return std::ranges::binary_search(sums, whole - digest); }))
      return whole;
  }
  return std::nullopt;
}

}  // namespace

std::optional<TailSearch> plan_tail(const FoldPlan& plan, const FoldCommand& command, const Segment& segment,
                                    std::span<Lane* const> lanes, size_t depth) {
  constexpr uint64_t kRowsMin = 32, kRowsMax = 4096, kShareOfRows = 1024;
  if (plan.stops_early || plan.scan.wants == Scan::Wants::partitions || plan.table.clustering.empty())
    return std::nullopt;
  TailSearch search;
  uint64_t fewest = UINT64_MAX, most = 0;
  bool continues = false;
  for (const Lane* lane : lanes) {
    const FoldEntry& entry = *lane->head();
    fewest = std::min(fewest, entry.rows);
    most = std::max(most, entry.rows);
    continues |= !entry.next_position.empty() && !command.heads_only;
    if (entry.next_position.empty() && entry.rows != 0 && entry.tombstones <= command.tombstones_max)
      search.digests.push_back(entry.digest);
  }
  if (!continues && !DetourRule::is_long(depth, most)) return std::nullopt;
  if (search.digests.size() != segment.nodes.size()) search.digests.clear();
  // Beyond the rows that a replica lacks, some have arrived since the fold.
  search.rows = static_cast<uint32_t>(std::min(most - fewest + kRowsMin + most / kShareOfRows, kRowsMax));
  return search;
}

Task<Status> settle_tail(Coordinator& coordinator, const FoldPlan& plan, SeriesReadOptions options, TailSearch search,
                         Segment& segment, const RequestContext& context) {
  ReadRange range = segment.range;
  range.reversed = !plan.table.clustering.front().descending;
  CO_TRY(const auto read,
         co_await coordinator.read(plan.table, range, options.replication_factor, options.level, search.rows, context));
  auto tail = co_await read_tail(read->stream(), plan, search.rows, context);
  co_await read->close();
  if (!tail) co_return fail(std::move(tail).error());
  if (tail->newest.empty()) co_return Status{};
  resume_at(range, {range.first_prefix, tail->newest});
  segment.range.slices = std::move(range.slices);
  segment.digest = digest_with_tail(search.digests, std::move(tail->sums));
  co_return Status{};
}

}  // namespace ringlet::series
