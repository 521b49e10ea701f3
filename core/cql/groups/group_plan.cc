// Plans and evaluates GROUP BY, HAVING and ORDER BY. Null sorts last in both directions, and fails every comparison.
#include "core/cql/groups/group_plan.h"

#include <algorithm>

#include "core/cql/expr/number.h"
#include "core/cql/syntax/render.h"
#include "core/data/keys.h"
#include "core/data/value.h"
#include "core/series/meter_source.h"

namespace ringlet::cql {
namespace {

constexpr uint64_t kWindowSignBit = uint64_t{1} << 63;

bool is_sortable(const Type& type) { return type.parameters.empty() && type.kind != TypeKind::duration; }

Status append_sorted(const SelectionNode& node, bool descending, const RowInput& row, const SelectionState& state,
                     Bytes& out) {
  TRY(const TermValue value, node.value(row, state));
  const Type& type = *node.type();
  if (value.is_null()) {
    out += '\xff';
  } else if (is_sortable(type) && type.kind != TypeKind::counter) {
    append_ordered(type, value.bytes(), descending, out);
  } else {
    append_ordered(*native_type(is_sortable(type) ? TypeKind::bigint : TypeKind::blob), value.bytes(), descending, out);
  }
  return {};
}

// In GROUP BY, a column hides an alias of its name.
Selector without_alias(const Selector& key, const Select& select, const Table& table) {
  const auto* named = std::get_if<ColumnSelector>(&key.node);
  if (named == nullptr || table.find(named->column) != nullptr) return key;
  for (const SelectItem& item : select.items)
    if (item.alias == named->column) return item.selector;
  return key;
}

Result<NodeRef> prepare_group_key(const Selector& key, SelectionBuilder& builder, GroupPlan& plan) {
  TRY(NodeRef node, builder.prepare(key));
  const bool is_floor = !builder.floors.empty() && builder.floors.back().node == node;
  if (!is_floor && !std::holds_alternative<ColumnSelector>(key.node))
    return invalid("GROUP BY takes columns and floor() of a column with constant arguments, but not " + to_cql(key));
  const Column* const column = builder.shown_columns.back();
  if (is_floor && is_instant(*column->type) && (column == plan.time || plan.fill != Fill::Kind::none)) {
    if (plan.window) return invalid("GROUP BY takes only one floor() of the time: remove " + to_cql(key));
    plan.window = node;
    plan.window_column = column;
    return node;
  }
  plan.keys.push_back(node);
  plan.key_sources.push_back(column);
  plan.has_only_tags &= is_tag(*column);
  if (!is_floor) plan.key_columns.push_back(column);
  return node;
}

Result<GroupPlan::Test> prepare_group_test(const GroupCondition& condition, SelectionBuilder& builder) {
  if (!condition.right) {
    TRY(NodeRef node, builder.prepare(condition.left));
    return GroupPlan::Test{std::move(node), nullptr, condition.op};
  }
  TRY(const auto sides, builder.prepare_comparison(condition.left, *condition.right));
  const TypeRef &left = sides.first->type(), &right = sides.second->type();
  const auto is_string = [](const TypeRef& type) {
    return type->kind == TypeKind::text || type->kind == TypeKind::ascii;
  };
  if (is_sortable(*left) && (left->kind == right->kind || (is_number(left->kind) && is_number(right->kind)) ||
                             (is_string(left) && is_string(right)) || (is_instant(*left) && is_instant(*right))))
    return GroupPlan::Test{sides.first, sides.second, condition.op};
  return invalid("HAVING cannot compare " + to_cql(condition.left) + " of type " + to_cql(*left) + " with " +
                 to_cql(*condition.right) + " of type " + to_cql(*right) +
                 ": compare numbers, times or other single values of one type");
}

Result<std::strong_ordering> compare_mixed(const Type& a_type, BytesView a, const Type& b_type, BytesView b) {
  if (a.empty() || b.empty()) return a.size() <=> b.size();
  if (is_instant(a_type) && a_type.kind != b_type.kind)
    return milliseconds_of(a_type.kind, a) <=> milliseconds_of(b_type.kind, b);
  if (!is_number(a_type.kind)) return compare_values(a_type, a, b);
  const TypeKind common = arithmetic_kind(a_type.kind, b_type.kind);
  TRY(const Bytes left, widened(a_type.kind, a, common));
  TRY(const Bytes right, widened(b_type.kind, b, common));
  return compare_values(*native_type(common), left, right);
}

Result<bool> group_test_holds(const GroupPlan::Test& test, const SelectionState& state) {
  using enum RelationOperator;
  TRY(const TermValue left, test.left->value(state.first.row, state));
  if (!test.right) return left.is_null() == (test.op == equal);
  TRY(const TermValue right, test.right->value(state.first.row, state));
  if (left.is_null() || right.is_null()) return false;
  TRY(const auto order, compare_mixed(*test.left->type(), left.bytes(), *test.right->type(), right.bytes()));
  if (order == 0) return test.op == equal || test.op == less_equal || test.op == greater_equal;
  if (order < 0) return test.op == not_equal || test.op == less || test.op == less_equal;
  return test.op == not_equal || test.op == greater || test.op == greater_equal;
}

TypeKind fill_constant_kind(const Term& constant) {
  const auto* literal = std::get_if<Literal>(&constant.node);
  if (literal == nullptr) return TypeKind::double_;
  if (literal->kind == Literal::Kind::string) return TypeKind::text;
  if (literal->kind == Literal::Kind::boolean) return TypeKind::boolean;
  return literal->kind == Literal::Kind::integer ? TypeKind::bigint : TypeKind::double_;
}

const Column* first_column_of(const Relation& relation, const Table& table) {
  if (const auto* single = std::get_if<ColumnRelation>(&relation.node)) return table.find(single->target.column);
  const auto* tuple = std::get_if<TupleRelation>(&relation.node);
  return tuple != nullptr ? table.find(tuple->columns[0]) : nullptr;
}

Status prepare_any_time(const Select& select, const TableRef& table, RowShape& shape, TermContext& terms,
                        GroupPlan& plan) {
  std::vector<Relation> others;
  for (const Relation& relation : select.where) {
    const Column* const column = first_column_of(relation, *table);
    if (column == nullptr || !plan.is_of_time(*column))
      others.push_back(relation);
    else if (plan.description.is_bucket(*column))
      plan.restricted_buckets.push_back(column);
  }
  BindMarkers described(terms.binds.columns().size());  // WHERE has described its markers already
  TermContext again{terms.plan, described, terms.table, terms.keyspace};
  TRY(plan.any_time,
      Restrictions::prepare(others, {.allow_filtering = true, .only_filters = true}, table, shape, again));
  return {};
}

void plan_series_layout(const Table& table, const Restrictions& restrictions, GroupPlan& plan) {
  const auto alternates = [&](const Column& column) {
    return !is_tag(column) && !plan.is_of_time(column) && !restrictions.is_equal(column) &&
           (column.kind == ColumnKind::regular || column.position > plan.time->position);
  };
  for (const Column& column : table.partition_key) plan.spans_partitions |= plan.is_of_time(column);
  for (const Column& column : table.clustering)
    plan.interleaves_series |= plan.identifies_series(column) && alternates(column);
  for (const Column* column : plan.key_sources) {
    plan.interleaves_series |= alternates(*column);
    plan.groups_by_time |= plan.is_of_time(*column);
    plan.groups_by_clustering_time |= plan.is_of_time(*column) && !is_tag(*column);
  }
}

}  // namespace

void append_window(series::Time first, Bytes& key) {
  ByteWriter(key).big<uint64_t>(series::word_of(first) ^ kWindowSignBit);
}

series::Time window_of_key(BytesView key) {
  return series::integer_of(load_big<uint64_t>(&key[key.size() - kWindowBytes]) ^ kWindowSignBit);
}

Status GroupPlan::prepare(const Select& select, const Table& table, SelectionBuilder& builder,
                          std::vector<NodeRef>& all_keys) {
  description = series::describe(table);
  if (description.has_readings()) time = description.time;
  if (select.fill) fill = select.fill->kind;
  for (const auto& conditions : select.having) {
    having.emplace_back();
    for (const GroupCondition& condition : conditions) {
      TRY(having.back().emplace_back(), prepare_group_test(condition, builder));
    }
  }
  for (const Ordering& ordering : select.order_by) {
    TRY(NodeRef node, builder.prepare(ordering.expression.value_or(Selector{ColumnSelector{ordering.column}})));
    if (node->is_term())
      return invalid("ORDER BY does not take a constant or a position: name a column, an alias or an aggregate");
    if (!is_sortable(*node->type()) && !ordering.near)
      return invalid("ORDER BY cannot sort groups by a value of type " + to_cql(*node->type()));
    order.push_back({std::move(node), ordering.descending});
  }
  builder.kept = nullptr;
  for (const Selector& key : select.group_by) {
    TRY(all_keys.emplace_back(), prepare_group_key(without_alias(key, select, table), builder, *this));
  }
  for (const auto& call : builder.aggregates) {
    has_steps |= takes_steps(call->kind());
    has_time_weights |= call->kind() == AggregateKind::time_weighted;
  }
  if (select.fill && !window) return invalid("FILL needs windows of time: add floor(time, 5m) or the like to GROUP BY");
  if (all_keys.empty() && builder.aggregates.empty())
    return invalid("HAVING needs GROUP BY or an aggregate: use WHERE to select rows");
  if (has_steps && (time == nullptr || (window && window_column != time)))
    return invalid(
        "increase() and time_weighted_avg() need the time as a clustering column, of type timestamp or timeuuid");
  return {};
}

Status GroupPlan::complete(const Select& select, const Restrictions& restrictions, const TableRef& table,
                           RowShape& shape, TermContext& terms) {
  if (select.distinct || select.per_partition_limit)
    return invalid(
        "DISTINCT and PER PARTITION LIMIT work only with Cassandra's forms of GROUP BY, ORDER BY and aggregates: use "
        "GROUP BY and LIMIT instead");
  const auto is_key = [&](const Column& column) {
    return std::ranges::find(key_columns, &column) != key_columns.end() || restrictions.is_equal(column);
  };
  const bool names_partition = !select.group_by.empty() && std::ranges::all_of(table->partition_key, is_key);
  if (has_steps) {
    plan_series_layout(*table, restrictions, *this);
    meters = series::meters_of(terms.plan.schema, description);
    TRY_STATUS(prepare_any_time(select, table, shape, terms, *this));
  }
  is_per_partition = names_partition && !spans_partitions;
  if (fill == Fill::Kind::none) return {};
  for (const ColumnUse& use : kept)
    if (use.column != window_column && !is_key(*use.column) && !(names_partition && is_tag(*use.column)))
      return invalid("FILL has no value for the column " + use.column->name +
                     ": add it to GROUP BY, or put it in an aggregate such as last()");
  if (const auto& constant = select.fill->constant) {
    const Receiver receiver{table->keyspace, table->name, "[fill]", native_type(fill_constant_kind(*constant))};
    TRY(fill_constant, prepare_term(*constant, receiver, terms));
  }
  return {};
}

// A site's role may read only its own partitions, so no option makes other sites' readings part of its series.
bool GroupPlan::is_of_time(const Column& column) const {
  return &column == time || &column == description.nanos ||
         (description.is_bucket(column) && &column != description.site);
}

bool GroupPlan::identifies_series(const Column& column) const {
  return description.is_key(column) || std::ranges::count(description.undecided, &column) > 0;
}

Status GroupPlan::append_series_keys(const RowInput& row, const SelectionState& state, Bytes& name) const {
  for (size_t i = 0; i < keys.size(); ++i)
    if (!is_of_time(*key_sources[i])) TRY_STATUS(append_sorted(*keys[i], false, row, state, name));
  return {};
}

void GroupPlan::show_window(FinishedGroup& group) const {
  const series::Time first = window_of_key(group.key);
  for (size_t i = 0; i < kept.size(); ++i) {
    if (kept[i].column != window_column) continue;
    const Type& type = *kept[i].node->type();
    if (type.kind == TypeKind::timestamp)
      group.kept[i] = *from_word(type, series::word_of(first));
    else if (type.kind == TypeKind::timeuuid)
      group.kept[i] = time_uuid(ticks_of(Timestamp{first * 1000}), 0).bytes();
    else
      group.kept[i].reset();  // its WRITETIME or TTL
  }
}

Status GroupPlan::append_line(const RowInput& row, const SelectionState& state, Bytes& key) const {
  for (const NodeRef& node : keys)
    if (!is_per_partition || node->source().first != SelectionNode::Source::partition_key)
      TRY_STATUS(append_sorted(*node, false, row, state, key));
  return {};
}

Result<bool> GroupPlan::passes(const SelectionState& state) const {
  for (const std::vector<Test>& tests : having) {
    bool all = true;
    for (size_t i = 0; all && i < tests.size(); ++i) {
      TRY(all, group_test_holds(tests[i], state));
    }
    if (all) return true;
  }
  return having.empty();
}

Status GroupPlan::append_order(const SelectionState& state, Bytes& key) const {
  for (const Order& by : order) TRY_STATUS(append_sorted(*by.value, by.descending, state.first.row, state, key));
  return {};
}

}  // namespace ringlet::cql
