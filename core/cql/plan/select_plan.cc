// Plans a SELECT clause by clause, and binds its values to ranges and limits.
#include "core/cql/plan/select_plan.h"

#include <algorithm>
#include <set>

#include "core/cql/groups/group_plan.h"
#include "core/cql/plan/fold_plan.h"
#include "core/cql/plan/modify_usings.h"
#include "core/cql/plan/select_checks.h"
#include "core/data/identifier.h"
#include "core/data/keys.h"
#include "core/series/description.h"

namespace ringlet::cql {
namespace {

// Adds the columns that reach an aggregate of one column, as they are or through casts and arithmetic.
void add_plainly_aggregated(const Selector& selector, bool is_aggregated, const Table& table,
                            std::vector<const Column*>& columns) {
  constexpr std::string_view kOfOneColumn[] = {"avg", "sum", "min", "max", "count", "first", "last"};
  const auto descend = [&](const Selector& inner) { add_plainly_aggregated(inner, is_aggregated, table, columns); };
  if (const auto* const named = std::get_if<ColumnSelector>(&selector.node)) {
    if (const Column* const column = table.find(named->column); column != nullptr && is_aggregated)
      columns.push_back(column);
  } else if (const auto* const cast = std::get_if<CastSelector>(&selector.node)) {
    descend(*cast->of);
  } else if (const auto* const negation = std::get_if<NegationSelector>(&selector.node)) {
    descend(*negation->of);
  } else if (const auto* const operation = std::get_if<ArithmeticSelector>(&selector.node)) {
    descend(*operation->left);
    descend(*operation->right);
  } else if (const auto* const brackets = std::get_if<TupleSelector>(&selector.node)) {
    std::ranges::for_each(brackets->elements, descend);
  } else if (const auto* const call = std::get_if<FunctionSelector>(&selector.node);
             call != nullptr && !is_aggregated) {
    is_aggregated = std::ranges::count(kOfOneColumn, call->name.name) != 0;
    std::ranges::for_each(call->arguments, descend);
  }
}

bool may_have_sibling_columns(const Table& table) {
  return std::ranges::any_of(table.regulars, [](const Column& column) { return column.name.contains("::"); });
}

// Empty unless a condition tests only one of the columns that hold a field's numbers.
std::string partial_condition_warning(const Select& select, const Table& table) {
  const series::Description description = series::describe(table);
  for (const Relation& relation : select.where) {
    const auto* const test = std::get_if<ColumnRelation>(&relation.node);
    const Column* const column = test != nullptr ? table.find(test->target.column) : nullptr;
    const series::Field* const field = column != nullptr ? description.field_of(*column) : nullptr;
    if (field == nullptr || std::ranges::count(field->numbers, column) == 0) continue;
    for (const Column* other : field->numbers)
      if (other != column)
        return "A condition on " + quote_if_needed(column->name) + " leaves out the values in " +
               quote_if_needed(other->name) + ", which holds the same field: query each column, or use InfluxQL";
  }
  return {};
}

// Empty unless an aggregate leaves out numbers of its field, which a change of type has put into a sibling column.
std::string partial_field_warning(const Select& select, const Table& table) {
  const series::Description description = series::describe(table);
  std::vector<const Column*> named;
  for (const SelectItem& item : select.items) add_plainly_aggregated(item.selector, false, table, named);
  for (const Column* column : named) {
    const series::Field* const field = description.field_of(*column);
    if (field == nullptr || std::ranges::count(field->numbers, column) == 0) continue;
    for (const Column* other : field->numbers)
      if (std::ranges::count(named, other) == 0)
        return "An aggregate of " + quote_if_needed(column->name) + " leaves out the values in " +
               quote_if_needed(other->name) + ", which holds the same field: aggregate reading(" +
               quote_if_needed(column->name) + ") instead";
  }
  return {};
}

// At least one static column, and nothing of single rows.
bool only_statics(const Select& select, const Selection& selection) {
  if (select.items.empty()) return false;
  bool any = false;
  for (const Column* column : selection.columns()) {
    if (column->kind == ColumnKind::clustering || column->kind == ColumnKind::regular) return false;
    any |= column->kind == ColumnKind::static_;
  }
  return any;
}

bool sorts_newest_first(const Table& table) {
  const Column* const time = series::time_column(table);
  return time != nullptr && time->descending;
}

Result<TermRef> prepare_limit(const std::optional<Term>& term, const char* name, const Table& table,
                              TermContext& context) {
  if (!term) return TermRef{};
  return prepare_term(*term, Receiver{table.keyspace, table.name, name, native_type(TypeKind::int_)}, context);
}

Result<uint64_t> bind_limit(const TermRef& term, const Evaluation& evaluation) {  // of either kind
  constexpr uint64_t kNone = std::numeric_limits<uint64_t>::max();
  if (!term) return kNone;
  TRY(const TermValue value, term->evaluate(evaluation));
  if (value.is_unset()) return kNone;
  if (value.is_null() || value.bytes().size() != 4) return invalid("Invalid null value of limit");
  const auto limit = load_big<int32_t>(value.bytes().data());
  if (limit <= 0) return invalid("LIMIT must be strictly positive");
  return static_cast<uint64_t>(limit);
}

bool orders_by_alias(const Select& select) {
  std::set<std::string_view> names;
  for (const Ordering& ordering : select.order_by) names.insert(ordering.column);
  return std::ranges::any_of(select.items,
                             [&](const SelectItem& item) { return item.alias && names.contains(*item.alias); });
}

}  // namespace

// A statement that Cassandra accepts keeps Cassandra's plan, and with it its order of rows.
Result<SelectPlan> SelectPlan::prepare(const Select& select, size_t marker_count, const PlanContext& context) {
  const auto is_expression = [](const Ordering& ordering) { return ordering.expression.has_value(); };
  if (!select.fill && select.having.empty() && std::ranges::none_of(select.order_by, is_expression)) {
    SelectPlan plan;
    const Status planned = plan.prepare_clauses(select, marker_count, context);
    if (std::ranges::none_of(plan.selection_.calls(), needs_group_plan, &AggregateNode::kind)) {
      if (planned) return plan;
      if (select.group_by.empty() || select.distinct || select.per_partition_limit ||
          !(select.allow_filtering || orders_by_alias(select)))
        return fail(planned.error());
    }
  }
  SelectPlan plan;
  plan.group_plan_ = std::make_shared<GroupPlan>();
  TRY_STATUS(plan.prepare_clauses(select, marker_count, context));
  return plan;
}

Status SelectPlan::check_clauses(const Select& select, TermContext& terms) {
  Status follows_key = check_group_by(select, restrictions_, *table_);
  if (group_plan_) {
    if (!follows_key && !select.allow_filtering)
      return invalid("GROUP BY needs ALLOW FILTERING unless it names the leading columns of the primary key");
    return group_plan_->complete(select, restrictions_, table_, *shape_, terms);
  }
  if (!follows_key) return follows_key;
  if (select.distinct) TRY_STATUS(check_distinct(select, selection_, restrictions_, *table_));
  TRY(order_, order_of(select, restrictions_, *table_));
  return {};
}

Status SelectPlan::prepare_clauses(const Select& select, size_t marker_count, const PlanContext& context) {
  TRY(table_, find_table(context, select.table));
  const Table& table = *table_;
  shape_ = std::make_shared<RowShape>(table_);
  BindMarkers binds(marker_count);
  TermContext terms{.plan = context, .binds = binds, .table = &table, .keyspace = table.keyspace};
  TRY(selection_, Selection::prepare(select, table_, *shape_, terms, group_plan_.get()));
  TRY(nearness_, Nearness::prepare(select, table, *shape_, terms));
  if (nearness_ && (selection_.aggregates() || selection_.groups()))
    return invalid("Top-K queries can not be run with aggregation");
  if (nearness_ && select.distinct)
    return invalid(
        "SELECT DISTINCT with WHERE clause only supports restriction by partition key and/or static columns.");
  const RestrictionRules rules{.kind = StatementKind::select,
                               .only_statics = !group_plan_ && only_statics(select, selection_),
                               .allow_filtering = select.allow_filtering,
                               .distinct = select.distinct,
                               .nearest = nearness_.has_value()};
  TRY(restrictions_, Restrictions::prepare(select.where, rules, table_, *shape_, terms));
  TRY_STATUS(check_clauses(select, terms));
  if (selection_.extends_cql()) shape_->restore_tags();
  distinct_ = select.distinct;
  says_allow_filtering_ = select.allow_filtering;

  TRY(per_partition_limit_, prepare_limit(select.per_partition_limit, "[per_partition_limit]", table, terms));
  TRY(limit_, prepare_limit(select.limit, "[limit]", table, terms));
  if (select.usings.timeout) {
    TRY(timeout_, prepare_timeout(*select.usings.timeout, terms));
  }
  if (per_partition_limit_ && select.distinct)
    return invalid("PER PARTITION LIMIT is not allowed with SELECT DISTINCT queries");
  if (per_partition_limit_ && selection_.aggregates() && !selection_.groups())
    return invalid("PER PARTITION LIMIT is not allowed with aggregate queries.");

  static_only_rows_ = !table.statics.empty() && !restrictions_.clustering_is_restricted();
  reads_statics_ = shape_->wants_statics() || static_only_rows_;
  if ((selection_.aggregates() || selection_.groups()) && !(group_plan_ && select.allow_filtering)) {
    if (!restrictions_.partition_key_is_restricted())
      warnings_.push_back("Aggregation query used without partition key");
    else if (restrictions_.partition_key_is_in())
      warnings_.push_back("Aggregation query used on multiple partition keys (IN restriction)");
  }
  if (may_have_sibling_columns(table))
    for (const auto warning_of : {partial_field_warning, partial_condition_warning})
      if (std::string partial = warning_of(select, table); !partial.empty()) warnings_.push_back(std::move(partial));
  if (selection_.fold_plan().has_last_alone && sorts_newest_first(table))
    warnings_.push_back(
        "last() gives the oldest value here, because the table's clustering order is newest first: use first() for the "
        "latest value");
  names_one_row_ = restrictions_.is_plain() && restrictions_.clustering_is_full() && selection_.plain() && !distinct_ &&
                   !limit_ && !per_partition_limit_ && !timeout_ && !table.is_virtual;
  binds_ = std::move(binds).take();
  return {};
}

Result<BoundSelect> SelectPlan::bind(const Evaluation& evaluation, int32_t page_size) const {
  BoundSelect bound;
  bound.plan = this;
  TRY(bound.where, restrictions_.bind(evaluation));
  // An index does not know a tag whose cell is gone, and the filter has the same conditions.
  if (shape_->tag_source() != nullptr)
    std::erase_if(bound.where.values, [](const ValueCondition& one) { return one.of_partition; });
  TRY(bound.limit, bind_limit(limit_, evaluation));
  TRY(bound.per_partition_limit, bind_limit(per_partition_limit_, evaluation));
  TRY(bound.timeout_ns, evaluate_timeout_ns(timeout_, evaluation));
  if (nearness_) {
    const bool limited = bound.limit != std::numeric_limits<uint64_t>::max();
    TRY(bound.nearest, nearness_->bind(evaluation, limited ? std::optional(bound.limit) : std::nullopt));
  }
  const bool sorts = order_.columns > 0 && restrictions_.partition_key_is_in();
  const bool folds = selection_.aggregates() || selection_.groups();
  if (sorts && page_size > 0 && (folds || !bound.where.nothing))
    return invalid(
        "Cannot page queries with both ORDER BY and a IN restriction on the partition key; you must either remove the "
        "ORDER BY "
        "or the IN and sort client side, or disable paging for this query");
  const bool one_row = selection_.aggregates() && !selection_.groups();
  bound.merge_partitions = sorts && !one_row && bound.where.partitions.size() > 1;
  return bound;
}

ReadRange BoundSelect::read_range(size_t i) const {
  ReadRange range;
  if (where.by_key) {
    append_partition_prefix(where.partitions[i].token, where.partitions[i].key, range.first_prefix);
    range.one_partition = true;
  } else {
    range.first_prefix = where.ranges[i].first;
    range.last_prefix = where.ranges[i].last;
  }
  range.values = where.values;
  range.slices = where.slices;
  range.static_row = plan->reads_statics();
  range.reversed = plan->reversed();
  return range;
}

}  // namespace ringlet::cql
