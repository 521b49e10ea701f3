// Anything that is not recognized here is read as rows, which is always correct.
#include "core/cql/groups/scan_plan.h"

#include <algorithm>

#include "core/cql/groups/group_plan.h"
#include "core/cql/plan/fold_plan.h"
#include "core/data/value.h"
#include "core/series/field_value.h"

namespace ringlet::cql {
namespace {

using Wants = series::Scan::Wants;

bool begins_with_timestamp(const Table& table) { return table.clustering[0].type->kind == TypeKind::timestamp; }

// `is_flipped`: the scan's first and last are by time, and the table sorts newest first.
series::Needs needs_of(AggregateKind kind, bool is_flipped) {
  if (is_at_end(kind)) return (kind == AggregateKind::last) != is_flipped ? series::kNeedsLast : series::kNeedsFirst;
  if (kind == AggregateKind::min) return series::kNeedsMin;
  if (kind == AggregateKind::max) return series::kNeedsMax;
  if (kind == AggregateKind::sum) return series::kNeedsSum;
  return kind == AggregateKind::deviation ? series::kNeedsMoments : series::kNeedsCount;
}

const Column* scanned_column(const SelectPlan& plan, const SelectionNode& argument) {
  if (const auto numbers = argument.field_columns(); !numbers.empty()) {
    const bool has_fallback = numbers.size() == 2 && numbers[0]->type->kind == TypeKind::double_ &&
                              series::kind_of(*numbers[1]->type) == series::Kind::integer;
    return has_fallback || (numbers.size() == 1 && series::kind_of(*numbers[0]->type) != series::Kind::bytes)
               ? numbers[0]
               : nullptr;
  }
  const auto [source, at] = argument.source();
  if (source == SelectionNode::Source::computed) return nullptr;
  if (source == SelectionNode::Source::simple_cell) return plan.shape().columns()[at];
  return &(source == SelectionNode::Source::clustering ? plan.table()->clustering : plan.table()->partition_key)[at];
}

// Every floor() that the statement shows must be the one that it groups by, because only the window's first time is known.
bool plan_scan_windows(const SelectionState& state, ScanPlan& out) {
  const FoldPlan& fold = out.plan->selection().fold_plan();
  const NodeRef& window = out.plan->group_plan() != nullptr ? out.plan->group_plan()->window : fold.floor;
  if (!window) return fold.time_floors.empty();
  if (std::ranges::find(fold.time_floors, window) == fold.time_floors.end()) return false;
  out.floor = bind_floor(*window, state);
  const auto rule = out.floor ? out.floor->rule() : std::nullopt;
  if (!rule || !out.floor->at(out.floor->start)) return false;
  out.scan.windows = *rule;
  return std::ranges::all_of(fold.time_floors, [&](const NodeRef& node) {
    const auto floor = bind_floor(*node, state);
    const auto own = floor ? floor->rule() : std::nullopt;
    return own && own->length == rule->length && own->months == rule->months && own->offset == rule->offset &&
           own->zone == rule->zone;
  });
}

bool is_one_series_by_time(const Table& table, const GroupPlan& groups) {
  return groups.time == table.clustering.data() &&
         std::ranges::none_of(table.clustering, [&](const Column& column) { return groups.identifies_series(column); });
}

bool plan_scan_input(const AggregateNode& call, bool merges_series, ScanPlan& out) {
  ScanPlan::Input& input = out.inputs.emplace_back();
  if (!call.argument()) {
    out.scan.counts_rows = true;
    return true;
  }
  const Table& table = *out.plan->table();
  const Column* column = scanned_column(*out.plan, *call.argument());
  const bool at_end = is_at_end(call.kind()), is_flipped = out.scan.axis && table.clustering[0].descending;
  if (column == nullptr || (is_tag(*column) && !at_end)) return false;
  input.is_tag = is_tag(*column);
  if (input.is_tag) column = table.clustering.data();
  const series::Kind kind = series::kind_of(*column->type);
  if (kind == series::Kind::bytes && !at_end && call.kind() != AggregateKind::count) return false;
  const auto numbers = call.argument()->field_columns();
  if (!numbers.empty() && column->type->kind != TypeKind::double_) input.widens = column->type.get();
  // The bits of a sum depend on the order of its additions, and later clustering columns decide among rows of one time.
  const bool must_be_serial = merges_series && out.plan->group_plan() == nullptr;
  if (must_be_serial && numbers.empty() && call.kind() == AggregateKind::sum && kind == series::Kind::real)
    return false;
  if (at_end && table.clustering.size() > 1 && (must_be_serial || is_flipped)) return false;
  if (takes_steps(call.kind()) && !is_one_series_by_time(table, *out.plan->group_plan())) return false;
  auto& fields = out.scan.fields;
  const auto fallback = numbers.size() == 2 ? std::optional(numbers[1]->id) : std::nullopt;
  const auto is_same = [&](const series::ScanField& field) {
    return field.column == column->id && field.fallback == fallback;
  };
  input.field = static_cast<size_t>(std::ranges::find_if(fields, is_same) - fields.begin());
  if (input.field == fields.size()) {
    fields.push_back({column->id, fallback});
    out.kinds.push_back(kind);
  }
  input.needs = needs_of(call.kind(), is_flipped);
  fields[input.field].needs |= input.needs;
  return true;
}

// The numbers that meet the condition, in CQL's order. None: it is no plain comparison of a number.
std::optional<RankRange> passing_ranks(const ColumnTest& test) {
  using enum RelationOperator;
  const Type& type = *test.column->type;
  const series::Kind kind = series::kind_of(type);
  if (test.column->kind != ColumnKind::regular || kind == series::Kind::bytes || type.kind == TypeKind::counter ||
      test.values.size() != 1 || test.values[0].empty() || test.text || test.all_bits || test.map_entry)
    return std::nullopt;
  series::Word word = 0;
  for (const char byte : test.values[0]) word = (word << 8) | static_cast<uint8_t>(byte);
  const size_t unused = 64 - (8 * std::min<size_t>(test.values[0].size(), 8));
  if (type.kind == TypeKind::float_) word = series::word_of(double{std::bit_cast<float>(static_cast<uint32_t>(word))});
  if (kind == series::Kind::integer) word = series::word_of(series::integer_of(word << unused) >> unused);
  const uint64_t rank = rank_of_word(series::order_of(kind), word);
  if (test.op == equal) return RankRange{rank, rank};
  if (test.op == less_equal) return RankRange{0, rank};
  if (test.op == greater_equal) return RankRange{rank, UINT64_MAX};
  if (test.op == less && rank != 0) return RankRange{0, rank - 1};
  if (test.op == greater && rank != UINT64_MAX) return RankRange{rank + 1, UINT64_MAX};
  return std::nullopt;
}

bool plan_scan_tests(const RowFilter& filter, ScanPlan& out) {
  auto& fields = out.scan.fields;
  for (const ColumnTest& test : filter.tests) {
    if (is_tag(*test.column)) continue;
    const std::optional<RankRange> ranks = passing_ranks(test);
    if (!ranks || out.scan.tests.size() == series::kScanTestsMax) return false;
    const auto is_same = [&](const series::ScanField& one) { return one.column == test.column->id && !one.fallback; };
    const auto field = static_cast<uint32_t>(std::ranges::find_if(fields, is_same) - fields.begin());
    if (field == fields.size()) {
      fields.push_back({test.column->id});
      out.kinds.push_back(series::kind_of(*test.column->type));
    }
    out.scan.tests.push_back({field, *ranks});
  }
  return true;
}

// PER PARTITION LIMIT 1 over series, which is how Cassandra's users ask for latest values. The fields are the clustering columns and then
// the regular ones, in the order of a row.
std::optional<ScanPlan> plan_first_rows(const BoundSelect& bound, ScanPlan out) {
  const Table& table = *out.plan->table();
  if (bound.per_partition_limit != 1 || !out.plan->selection().plain() || bound.nearest ||
      bound.where.partitions.size() == 1 || !begins_with_timestamp(table))
    return std::nullopt;
  std::vector<const Column*> columns = out.plan->shape().columns();
  std::erase_if(columns, [](const Column* column) { return is_tag(*column); });
  std::ranges::sort(columns, {}, &Column::id);
  for (const Column& column : table.clustering) columns.insert(columns.begin() + column.position, &column);
  for (const Column* column : columns) {
    const TypeKind type = column->type->kind;
    out.kinds.push_back(series::kind_of(*column->type));
    const bool is_reading =
        out.kinds.back() != series::Kind::bytes || type == TypeKind::text || type == TypeKind::boolean;
    if (!is_reading || type == TypeKind::counter) return std::nullopt;
    out.scan.fields.push_back({column->id});
  }
  out.scan.wants = Wants::points;
  out.scan.rows_hint = 1;
  return out;
}

}  // namespace

std::optional<ScanPlan> plan_scan(const BoundSelect& bound, const SelectionState& state) {
  constexpr size_t kCallsMax = 64;  // keeps the summaries of one window small
  const SelectPlan& plan = *bound.plan;
  const Table& table = *plan.table();
  const Selection& selection = plan.selection();
  const BoundRestrictions& where = bound.where;
  const bool folds = selection.aggregates() || selection.groups();
  if (table.is_virtual || table.is_compact || table.clustering.empty() || bound.merge_partitions || where.nothing ||
      where.full_rows || !where.values.empty() || !where.filter.tuples.empty() || (plan.distinct() && folds))
    return std::nullopt;
  const bool tests_fields = !where.filter.tests_only_tags();
  if (tests_fields && !folds) return std::nullopt;
  ScanPlan out{&plan};
  out.tests_tags = std::ranges::any_of(where.filter.tests, [](const ColumnTest& test) { return is_tag(*test.column); });
  out.scan.windows.tick = series::Tick::millisecond;
  out.scan.checks_rows = !plan.distinct() || !plan.static_only_rows();
  if (plan.distinct()) return out;
  if (!folds) return plan_first_rows(bound, std::move(out));
  if (selection.fold_plan().shows_rows || selection.calls().size() > kCallsMax || !plan_scan_windows(state, out))
    return std::nullopt;
  const bool is_per_partition = plan.group_plan() != nullptr ? plan.group_plan()->is_per_partition : selection.groups();
  const bool merges_series = !is_per_partition && where.partitions.size() != 1;
  bool needs_points = false, needs_times = out.floor.has_value();
  for (const auto& call : selection.calls()) {
    needs_points |= takes_points(call->kind());
    needs_times |= needs_points || (merges_series && is_at_end(call->kind()));
  }
  // A condition on tags reads each partition by itself, which pays only for series.
  if ((needs_times || out.tests_tags) && !begins_with_timestamp(table)) return std::nullopt;
  if (tests_fields && needs_points)
    return std::nullopt;  // the readings beyond the range's edges are found without the tests
  if (needs_times) out.scan.axis = series::TimeAxis{table.clustering[0].id};
  out.scan.wants = needs_points ? Wants::points : Wants::summaries;
  for (const auto& call : selection.calls())
    if (!plan_scan_input(*call, merges_series, out)) return std::nullopt;
  if (!plan_scan_tests(where.filter, out)) return std::nullopt;
  return out;
}

std::optional<series::Scan> plan_test_scan(const BoundSelect& bound) {
  const Table& table = *bound.plan->table();
  if (table.is_virtual || table.is_compact || table.clustering.empty() || !begins_with_timestamp(table) ||
      bound.where.full_rows || !bound.where.values.empty())
    return std::nullopt;
  series::Scan scan;
  for (const ColumnTest& test : bound.where.filter.tests) {
    const std::optional<RankRange> ranks = passing_ranks(test);
    if (!ranks || scan.tests.size() == series::kScanTestsMax) continue;
    scan.tests.push_back({static_cast<uint32_t>(scan.fields.size()), *ranks});
    scan.fields.push_back({test.column->id});
  }
  scan.wants = Wants::points;
  scan.axis = series::TimeAxis{table.clustering[0].id};
  scan.windows.tick = series::Tick::millisecond;
  return scan.tests.empty() ? std::nullopt : std::optional(std::move(scan));
}

Bytes position_of_time(const Table& table, series::Time time) {
  char value[8];
  store_big(value, time);
  Bytes position;
  append_ordered(*table.clustering[0].type, {value, sizeof value}, table.clustering[0].descending, position);
  return position;
}

series::Word ScanPlan::Input::widened(series::Word scanned) const {
  const double real = series::real_of(series::kind_of(*widens), scanned);
  return series::word_of(widens->kind == TypeKind::float_ ? series::widened_decimal(static_cast<float>(real)) : real);
}

Status ScanPlan::add(size_t call, const series::Piece& piece, const series::Summary* summaries, uint64_t rows,
                     const RowInput& row, const SelectionState& selection, AggregateState& state) const {
  const AggregateNode& node = *plan->selection().calls()[call];
  const Input& input = inputs[call];
  if (node.kind() == AggregateKind::count) {
    state.add_count(node.argument() ? summaries[input.field].count : rows);
    return {};
  }
  const series::Summary& summary = summaries[input.field];
  if (summary.count == 0) return {};
  if (input.needs == series::kNeedsSum || input.needs == series::kNeedsMoments) {
    state.has_value = true;
    if (input.widens == nullptr || kinds[input.field] == series::Kind::real) {
      state.merge(summary);
      return {};
    }
    series::Summary of_reals = summary;
    of_reals.real_sum = {};
    of_reals.real_sum.add(summary.integer_sum.value());
    state.merge(of_reals);
    return {};
  }
  const series::Sample sample = input.needs == series::kNeedsMin     ? summary.min
                                : input.needs == series::kNeedsMax   ? summary.max
                                : input.needs == series::kNeedsFirst ? summary.first
                                                                     : summary.last;
  TermValue value = TermValue::null();
  if (input.is_tag) {
    TRY(value, node.argument()->value(row, selection));
  } else if (kinds[input.field] == series::Kind::bytes) {
    value = TermValue::borrow(piece.bytes[static_cast<size_t>(sample.value)]);
  } else {
    TRY(Bytes number, from_word(*node.type(), input.argument_of(sample.value)));
    value = TermValue::own(std::move(number));
  }
  if (value.is_null()) return {};
  state.has_value = true;
  Bytes position = scan.axis && is_at_end(node.kind()) ? position_of_time(*plan->table(), sample.time) : Bytes{};
  return state.add_at(position, value.bytes());
}

}  // namespace ringlet::cql
