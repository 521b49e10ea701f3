// Peers send scans too, so nothing about one is assumed.
#include "core/replication/series/fold_plan.h"

#include <algorithm>

#include "core/data/keys.h"
#include "core/series/expired_readings.h"

namespace ringlet::series {
namespace {

constexpr size_t kTimePositionBytes = 9;  // a tag and the time, which in a timeuuid comes first

uint32_t width_of(const Type& type) {
  constexpr std::pair<TypeKind, uint32_t> kWidths[] = {
      {TypeKind::timestamp, 8}, {TypeKind::double_, 8},  {TypeKind::int_, 4},    {TypeKind::bigint, 8},
      {TypeKind::float_, 4},    {TypeKind::smallint, 2}, {TypeKind::tinyint, 1}, {TypeKind::timeuuid, 16}};
  for (const auto& [kind, width] : kWidths)
    if (kind == type.kind) return width;
  return 0;
}

Result<FoldPlan::Source> source_of(const Table& table, std::optional<ColumnId> id) {
  if (!id) return FoldPlan::Source{};
  uint32_t offset = 1;
  for (const Column& column : table.clustering) {
    if (column.id == *id) return FoldPlan::Source{&column, width_of(*column.type), offset};
    offset += 1 + width_of(*column.type);
  }
  const Column* const column = table.find(*id);
  if (column == nullptr || column->kind != ColumnKind::regular || column->type->is_multi_cell())
    return fail(Errc::invalid, "a column of " + table.name + " was changed during the query: run it again");
  return FoldPlan::Source{column, width_of(*column->type)};
}

bool has_type(const FoldPlan::Source& source, TypeKind kind) {
  return source.column == nullptr || source.column->type->kind == kind;
}
bool is_first_key(const FoldPlan::Source& source) { return source.is_key() && source.column->position == 0; }

void clip_slices(std::vector<Slice>& slices, const Slice& bounds) {
  for (Slice& slice : slices) {
    if (slice.start < bounds.start) slice.start = bounds.start;
    if (slice.end > bounds.end) slice.end = bounds.end;
  }
  std::erase_if(slices, [](const Slice& slice) { return slice.start >= slice.end; });
}

// The position between the rows of the millisecond before `millis` and those of `millis`.
Bytes edge_before(const Table& table, int64_t millis) {
  const Column& column = table.clustering.front();
  const int64_t step_back = column.descending ? 1 : 0;
  Bytes value;
  if (column.type->kind == TypeKind::timestamp)
    ByteWriter(value).big(millis - step_back);
  else
    value = time_uuid(word_of(millis * kUuidTicksPerMilli + kUuidEpochOffsetTicks - step_back), 0).bytes();
  return make_position(table, {value}).substr(0, kTimePositionBytes);
}

void plan_order(FoldPlan& plan) {
  const auto all_need = [&](Needs needs) {
    return std::ranges::all_of(plan.fields, [&](const auto& field) {
      return field.needs == needs || (field.is_tested && field.needs == 0);  // each row of the scan has that one
    });
  };
  const Scan& scan = plan.scan;
  plan.stops_early = scan.wants == Scan::Wants::summaries && !scan.counts_rows && scan.windows.is_whole() &&
                     (all_need(kNeedsFirst) || all_need(kNeedsLast)) && (!scan.axis || is_first_key(plan.time));
  if (!scan.axis) return;
  plan.is_time_first = is_first_key(plan.time);
  const bool is_timestamp = has_type(plan.time, TypeKind::timestamp), descends = plan.time.column->descending;
  if (const Column* const nanos = plan.nanos.column)
    plan.is_in_time_order =
        is_timestamp && !descends && plan.nanos.is_key() && nanos->position == 1 && !nanos->descending;
  else
    plan.is_in_time_order = !descends || (is_timestamp && plan.table.clustering.size() == 1);
}

void plan_columns(FoldPlan& plan) {
  const auto add = [&plan](const FoldPlan::Source& source) {
    if (source.column != nullptr && !source.is_key()) plan.columns.push_back(source.column->id);
  };
  add(plan.time);
  add(plan.nanos);
  for (const FoldPlan::Field& field : plan.fields) {
    add(field.value);
    add(field.fallback);
  }
  std::ranges::sort(plan.columns);
  plan.columns.erase(std::ranges::unique(plan.columns).begin(), plan.columns.end());
}

}  // namespace

Result<FoldPlan> FoldPlan::make(const Table& table, const Scan& scan) {
  FoldPlan plan{table, scan};
  plan.counts_expired = counts_expired_cells(table);
  if (scan.axis) {
    TRY(plan.time, source_of(table, scan.axis->column));
    TRY(plan.nanos, source_of(table, scan.windows.tick == Tick::nanosecond ? scan.axis->nanos : std::nullopt));
  }
  const bool sums_up = scan.wants == Scan::Wants::summaries;
  bool is_valid = (has_type(plan.time, TypeKind::timestamp) || has_type(plan.time, TypeKind::timeuuid)) &&
                  has_type(plan.nanos, TypeKind::int_) &&
                  (!sums_up || scan.windows.is_whole() || is_first_key(plan.time));
  plan.reads_keys = plan.time.is_key() || plan.nanos.is_key();
  for (const ScanField& wanted : scan.fields) {
    Field& field = plan.fields.emplace_back();
    TRY(field.value, source_of(table, wanted.column));
    TRY(field.fallback, source_of(table, wanted.fallback));
    field.kind = kind_of(*field.value.column->type);
    field.needs = field.kind == Kind::bytes ? wanted.needs & (kNeedsCount | kNeedsFirst | kNeedsLast) : wanted.needs;
    field.is_only_counted = sums_up && field.needs <= kNeedsCount;
    plan.reads_keys |= field.value.is_key() || field.fallback.is_key();
    is_valid &=
        !wanted.fallback || (field.kind == Kind::real && kind_of(*field.fallback.column->type) == Kind::integer);
  }
  for (const ScanTest& test : scan.tests) {
    is_valid &= test.field < plan.fields.size() && plan.fields[test.field].kind != Kind::bytes &&
                plan.fields[test.field].value.width != 0;
    if (!is_valid) break;
    plan.fields[test.field].is_tested = true;
    plan.fields[test.field].is_only_counted = false;
  }
  if (!is_valid) return fail(Errc::invalid, "these columns of " + table.name + " cannot be read as a series");
  if (std::ranges::all_of(table.clustering, [](const Column& column) { return width_of(*column.type) != 0; }))
    for (const Column& column : table.clustering) plan.position_bytes += 1 + width_of(*column.type);
  plan_order(plan);
  plan_columns(plan);
  return plan;
}

void FoldPlan::adapt(ReadRange& range) const {
  range.static_row |= !scan.tags.empty() && !range.one_partition;
  const bool descends = time.is_key() && time.column->descending;
  if (stops_early && !fields.empty())
    range.reversed = (std::ranges::count(fields, kNeedsLast, &Field::needs) != 0) != descends;
  if (!is_first_key(time)) return;
  Slice bounds;
  const auto limit = [&](Time edge, int64_t past, Bytes& bound) {
    constexpr Window kUuidMillis{-12'000'000'000'000, 100'000'000'000'000};  // a timeuuid can hold these
    if (edge == INT64_MIN || edge == INT64_MAX) return;
    const int64_t millis = past + (scan.windows.tick == Tick::nanosecond ? floor_divide(edge, kNanosPerMilli) : edge);
    if (kUuidMillis.contains(millis)) bound = edge_before(table, millis);
  };
  limit(scan.times.first, 0, descends ? bounds.end : bounds.start);
  limit(scan.times.last, 1, descends ? bounds.start : bounds.end);
  clip(range, bounds);
}

void clip(ReadRange& range, const Slice& bounds) {
  clip_slices(range.slices, bounds);
  if (range.slices_of_first) clip_slices(*range.slices_of_first, bounds);
}

bool resume_at(ReadRange& range, const ResumePoint& point) {
  if (point.prefix.empty()) return true;
  if (point.position.empty())
    return resume_after(range, {point.prefix, std::nullopt}) &&
           (range.last_prefix.empty() || range.first_prefix < range.last_prefix);
  if (!range.one_partition && (range.first_prefix != point.prefix || !range.slices_of_first))
    range.slices_of_first = range.slices;
  range.first_prefix = point.prefix;
  clip_slices(range.slices_of_first ? *range.slices_of_first : range.slices,
              range.reversed ? Slice{{}, point.position + kPositionEnd} : Slice{point.position});
  return true;
}

}  // namespace ringlet::series
