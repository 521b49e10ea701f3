// The times become a slice, so the engine passes over the files that have none of them. An error ends the look.
#include "core/query/row_probe.h"

#include "core/data/timestamps.h"
#include "core/data/value.h"
#include "core/series/description.h"

namespace ringlet {
namespace {

constexpr uint32_t kProbedFragmentsMax = 4096;
constexpr Duration kProbeTimeMax = seconds(1);

Slice probed_slice(const Column& time, series::Window times) {
  const auto position_of = [&time](series::Time at) {
    Bytes value;
    Bytes position;
    ByteWriter(value).big(at);
    append_ordered(*time.type, value, time.descending, position);
    return position;
  };
  if (time.descending) return {position_of(times.last), position_of(times.first - 1)};
  return {position_of(times.first), position_of(times.last + 1)};
}

}  // namespace

Task<uint32_t> count_probed_rows(Shard& shard, TableRef table, RowProbe probe, const Clock& clock) {
  const Column* const time = series::time_column(*table);
  const series::Window times{std::max(probe.times.first, INT64_MIN + 1), std::min(probe.times.last, INT64_MAX - 1)};
  if (time == nullptr || time->kind != ColumnKind::clustering || time->position != 0 ||
      time->type->kind != TypeKind::timestamp || times.first > times.last)
    co_return 0;
  ReadRange range;
  range.slices = {probed_slice(*time, times)};
  range.static_row = false;
  const RequestContext context{.clock = clock, .deadline = clock.now() + kProbeTimeMax};
  const auto read = co_await shard.engine.read_in_turn(table->id, range, context);
  if (!read) co_return 0;
  FragmentStream& stream = (*read)->stream();
  uint32_t rows = 0;
  Fragment fragment;
  for (uint32_t seen = 0; seen < kProbedFragmentsMax && rows < probe.rows_max; ++seen) {
    const Result<Step> step = stream.next(fragment);
    if (!step || *step == Step::end) break;
    if (*step == Step::blocked) {
      if (!co_await stream.load(context)) break;
    } else if (fragment.kind == Fragment::Kind::row &&
               probe.written.contains(newest_timestamp_of_row(fragment.row).raw)) {
      ++rows;
    }
  }
  co_return rows;
}

}  // namespace ringlet
