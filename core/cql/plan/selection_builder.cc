// One function for each kind of selector. An operand whose type follows from the others (a marker, a literal) is
// prepared last.
#include "core/cql/plan/selection_builder.h"

#include <algorithm>

#include "core/cql/expr/number.h"
#include "core/cql/expr/type_resolver.h"
#include "core/cql/syntax/render.h"

namespace ringlet::cql {
namespace {

template <class... F>
struct Overloaded : F... {
  using F::operator()...;
};

// A term in brackets, or a list of terms, is still a term: its type is its receiver's. None where the selector is more.
std::optional<Term> term_of(const Selector& selector) {
  if (const auto* term = std::get_if<TermSelector>(&selector.node)) return term->term;
  if (const auto* tuple = std::get_if<TupleSelector>(&selector.node))
    return tuple->elements.size() == 1 ? term_of(tuple->elements[0]) : std::nullopt;
  const auto* list = std::get_if<ListSelector>(&selector.node);
  if (!list) return std::nullopt;
  ListLiteral literal;
  for (const Selector& element : list->elements) {
    auto term = term_of(element);
    if (!term) return std::nullopt;
    literal.elements.push_back(*std::move(term));
  }
  return Term{std::move(literal)};
}

std::unexpected<Error> cannot_infer(const Selector& selector) {
  return invalid("Cannot infer type for term " + to_cql(selector) +
                 " in selection clause (try using a cast to force a type)");
}

}  // namespace

Receiver SelectionBuilder::receiver(std::string name, TypeRef type) const {
  return {table_.keyspace, table_.name, std::move(name), std::move(type)};
}

Result<NodeRef> SelectionBuilder::prepare(const Selector& selector, const TypeRef& expected) {
  return std::visit(
      Overloaded{
          [&](const ColumnSelector& n) { return prepare_column(n); },
          [&](const TermSelector& n) { return prepare_term_selector(n, expected); },
          [&](const CountRowsSelector&) -> Result<NodeRef> {
            if (inside_aggregate_)
              return invalid("aggregate functions cannot be used as arguments of aggregate functions");
            const Aggregate count{AggregateKind::count, native_type(TypeKind::bigint), nullptr};
            auto node = std::make_shared<AggregateNode>(aggregates.size(), count, nullptr);
            aggregates.push_back(node);
            return node;
          },
          [&](const FunctionSelector& n) { return prepare_function(n, expected); },
          [&](const CellSelector& n) { return prepare_cell(n); },
          [&](const CastSelector& n) { return prepare_cast(n); },
          [&](const FieldSelector& n) { return prepare_field(n); },
          [&](const ElementSelector& n) { return prepare_element(n); },
          [&](const SliceSelector& n) { return prepare_slice(n); },
          [&](const ArithmeticSelector& n) { return prepare_arithmetic(n, expected); },
          [&](const NegationSelector& n) { return prepare_negation(n, expected); },
          [&](const TypeHintSelector& n) { return prepare_hint(n); },
          [&](const TupleSelector& n) { return prepare_tuple(n, expected); },
          [&](const ListSelector& n) { return prepare_elements(n.elements, TypeKind::list, expected, selector); },
          [&](const SetSelector& n) { return prepare_elements(n.elements, TypeKind::set, expected, selector); },
          [&](const MapSelector& n) { return prepare_map(n, expected, selector); },
      },
      selector.node);
}

NodeRef SelectionBuilder::column_node(const Column& column) {
  if (std::ranges::find(columns, &column) == columns.end()) columns.push_back(&column);
  if (!inside_aggregate_) shown_columns.push_back(&column);
  if (column.kind == ColumnKind::partition_key || column.kind == ColumnKind::clustering)
    return keep(column, key_node(column));
  return keep(column, cell_node(column, shape_.slot_of(column)));
}

NodeRef SelectionBuilder::keep(const Column& column, NodeRef node) {
  if (kept == nullptr || inside_aggregate_) return node;
  kept->push_back({&column, std::move(node)});
  return kept_node(kept->back().node->type(), kept->size() - 1);
}

Result<NodeRef> SelectionBuilder::prepare_column(const ColumnSelector& selector) {
  if (const auto alias = aliases.find(selector.column); alias != aliases.end() && kept != nullptr && !inside_aggregate_)
    return alias->second;
  TRY(const Column* column, find_column(table_, selector.column));
  return column_node(*column);
}

Result<NodeRef> SelectionBuilder::prepare_term_selector(const TermSelector& selector, const TypeRef& expected) {
  const TypeRef type = expected ? expected : own_type(selector.term, context_);
  if (!type) return cannot_infer(Selector{selector});
  if (assignable(selector.term, type, context_) == Assignable::no)
    return invalid("Cannot cast value " + to_cql(selector.term) + " to type " + to_cql(*type));
  TRY(TermRef term, prepare_term(selector.term, receiver("[selection]", type), context_));
  return term_node(std::move(term));
}

// --- operands --------------------------------------------------------------------------------------------------------
Result<SelectionBuilder::Operand> SelectionBuilder::operand(const Selector& selector) {
  Operand operand{.selector = &selector, .term = term_of(selector)};
  if (operand.term) {
    operand.type = own_type(*operand.term, context_);
    return operand;
  }
  TRY(operand.node, prepare(selector));
  operand.type = operand.node->type();
  return operand;
}

ArgumentProbe SelectionBuilder::probe(const Operand& operand) const {
  const auto fits = [this, &operand](const TypeRef& to) {
    return operand.term ? assignable(*operand.term, to, context_) : value_assignable(operand.type, to);
  };
  const auto* list = operand.term ? std::get_if<ListLiteral>(&operand.term->node) : nullptr;
  const auto elements = list ? std::optional(static_cast<uint32_t>(list->elements.size())) : std::nullopt;
  return {operand.type, fits, to_cql(*operand.selector), elements};
}

Result<NodeRef> SelectionBuilder::settle(Operand operand, const TypeRef& to) {
  if (operand.node) return operand.node;
  TRY(TermRef term, prepare_term(*operand.term, receiver("[selection]", to), context_));
  return term_node(std::move(term));
}

Result<std::pair<NodeRef, NodeRef>> SelectionBuilder::prepare_comparison(const Selector& left, const Selector& right) {
  TRY(const Operand a, operand(left));
  TRY(const Operand b, operand(right));
  const auto beside = [this](const Operand& own, const Operand& other) -> Result<NodeRef> {
    if (other.type && (!own.type || probe(own).fits(other.type) != Assignable::no)) return settle(own, other.type);
    return own.type ? settle(own, own.type) : cannot_infer(*own.selector);
  };
  TRY(NodeRef first, beside(a, b));
  TRY(NodeRef second, beside(b, a));
  return std::pair(std::move(first), std::move(second));
}

// --- functions -------------------------------------------------------------------------------------------------------
Result<NodeRef> SelectionBuilder::prepare_function(const FunctionSelector& selector, const TypeRef& expected) {
  const bool native = !selector.name.keyspace || *selector.name.keyspace == "system";
  if (native && is_aggregate_name(selector.name.name)) return prepare_aggregate(selector);
  if (native && selector.name.name == "reading") return prepare_reading(selector);
  const size_t shown_before = shown_columns.size();
  std::vector<Operand> operands;
  for (const Selector& argument : selector.arguments) {
    TRY(Operand prepared, operand(argument));
    operands.push_back(std::move(prepared));
  }
  FunctionLookup lookup{
      .name = selector.name, .arguments = {}, .result = expected, .table = &table_, .in_selection = true};
  for (const Operand& o : operands) lookup.arguments.push_back(probe(o));
  TRY(FunctionRef function, find_function(lookup));
  std::vector<NodeRef> arguments;
  for (size_t i = 0; i < operands.size(); ++i) {
    TRY(NodeRef argument, settle(std::move(operands[i]), function->arguments[i]));
    arguments.push_back(std::move(argument));
  }
  extends_cql |=
      function->name == "coalesce" || (function->name == "floor" && function->arguments.back()->kind == TypeKind::text);
  NodeRef call = call_node(std::move(function), std::move(arguments));
  if (selector.name.name == "floor" && shown_columns.size() == shown_before + 1 &&
      std::holds_alternative<ColumnSelector>(selector.arguments[0].node) &&
      std::ranges::all_of(call->arguments().subspan(1), &SelectionNode::is_term))
    floors.push_back({shown_columns.back(), call});
  return call;
}

const series::Field* SelectionBuilder::find_field(const Selector& selector) {
  const auto* named = std::get_if<ColumnSelector>(&selector.node);
  if (named == nullptr) return nullptr;
  if (!description_) description_ = series::describe(table_);
  return description_->field(named->column);
}

NodeRef SelectionBuilder::whole_field_node(const series::Field& field) {
  extends_cql = true;
  if (inside_aggregate_ && field.numbers.size() == 1 && field.numbers[0]->type->kind == TypeKind::double_)
    return column_node(*field.numbers[0]);
  for (const Column* column : field.numbers)
    if (std::ranges::find(columns, column) == columns.end()) columns.push_back(column);
  if (!inside_aggregate_) shown_columns.push_back(field.column);
  return keep(*field.column, reading_node(field.numbers, shape_));
}

Result<NodeRef> SelectionBuilder::prepare_reading(const FunctionSelector& selector) {
  if (selector.arguments.size() != 1 || !std::holds_alternative<ColumnSelector>(selector.arguments[0].node))
    return invalid("reading() takes the name of one column, as in avg(reading(value))");
  const series::Field* const field = find_field(selector.arguments[0]);
  if (field != nullptr && !field->numbers.empty()) return whole_field_node(*field);
  TRY(const Column* column, find_column(table_, std::get<ColumnSelector>(selector.arguments[0].node).column));
  return invalid("reading() cannot read " + column->name +
                 ", because it is not a regular column whose field has numbers or booleans: select the column itself");
}

// A numeric column without siblings keeps its type, so that large integers stay exact.
Result<NodeRef> SelectionBuilder::prepare_aggregated(const std::string& function, const Selector& argument) {
  const bool is_of_series = find_series_aggregate(function, native_type(TypeKind::double_)).has_value();
  const series::Field* const field = is_of_series ? find_field(argument) : nullptr;
  if (field == nullptr || field->numbers.empty() ||
      (field->numbers.size() + field->others.size() == 1 && is_number(field->column->type->kind)))
    return prepare(argument);
  return whole_field_node(*field);
}

Result<NodeRef> SelectionBuilder::prepare_aggregate(const FunctionSelector& selector) {
  const std::string& name = selector.name.name;
  if (inside_aggregate_) return invalid("aggregate functions cannot be used as arguments of aggregate functions");
  const size_t required = name == "percentile" ? 2 : 1;
  if (selector.arguments.size() != required)
    return invalid("Invalid number of arguments in call to function system." + name + ": " + std::to_string(required) +
                   " required but " + std::to_string(selector.arguments.size()) + " provided");
  const std::string text = kept != nullptr ? to_cql(Selector{selector}) : "";
  if (const auto known = calls_by_text_.find(text); known != calls_by_text_.end()) return known->second;
  inside_aggregate_ = true;
  auto argument = prepare_aggregated(name, selector.arguments[0]);
  inside_aggregate_ = false;
  TRY(NodeRef node, std::move(argument));
  TRY(const Aggregate aggregate, find_aggregate(name, node->type()));
  extends_cql |= is_at_end(aggregate.kind);
  auto call = std::make_shared<AggregateNode>(aggregates.size(), aggregate, std::move(node));
  aggregates.push_back(call);
  if (required == 2) {
    TRY(call->percent, prepare(selector.arguments[1], native_type(TypeKind::double_)));
    if (!call->percent->is_term() || !is_number(call->percent->type()->kind))
      return invalid("percentile() takes a number or a bind marker as its percentage, as in percentile(value, 95)");
  }
  if (kept != nullptr && text.find_first_of("?:") == std::string::npos) calls_by_text_[text] = call;
  return call;
}

Result<NodeRef> SelectionBuilder::prepare_cast(const CastSelector& selector) {
  TRY(const TypeRef to, resolve_type(*selector.type, context_.plan.schema, context_.keyspace));
  TRY(Operand of, operand(*selector.of));
  if (!of.type) return cannot_infer(*selector.of);
  const TypeRef from = of.type;
  if (from->kind == to->kind) {
    // To Cassandra a descending column is of another type: the cast stays in the result's name.
    const auto* named = std::get_if<ColumnSelector>(&selector.of->node);
    if (named == nullptr || !(*find_column(table_, named->column))->descending) idle_casts.push_back(&selector);
    return settle(std::move(of), from);
  }
  auto function = cast_function(from, to);
  if (!function) return fail(Errc::invalid, to_cql(*selector.of) + " cannot be cast to " + to_cql(*to));
  TRY(NodeRef node, settle(std::move(of), from));
  return call_node(*std::move(function), {std::move(node)});
}

Result<NodeRef> SelectionBuilder::prepare_arithmetic(const ArithmeticSelector& selector, const TypeRef& expected) {
  TRY(Operand left, operand(*selector.left));
  TRY(Operand right, operand(*selector.right));
  TRY(const FunctionRef function,
      find_operation({.op = selector.op, .left = probe(left), .right = probe(right), .result = expected}));
  TRY(NodeRef left_node, settle(std::move(left), function->arguments[0]));
  TRY(NodeRef right_node, settle(std::move(right), function->arguments[1]));
  return call_node(function, {std::move(left_node), std::move(right_node)});
}

Result<NodeRef> SelectionBuilder::prepare_negation(const NegationSelector& selector, const TypeRef& expected) {
  TRY(NodeRef of, prepare(*selector.of, expected));
  FunctionRef function = negation_function(of->type());
  if (!function) return invalid("the '-' operation is not supported for " + to_cql(*selector.of));
  return call_node(std::move(function), {std::move(of)});
}

Result<NodeRef> SelectionBuilder::prepare_hint(const TypeHintSelector& selector) {
  TRY(const TypeRef type, resolve_type(*selector.type, context_.plan.schema, context_.keyspace));
  TRY(NodeRef node, prepare(*selector.of, type));
  if (value_assignable(node->type(), type) == Assignable::no)
    return invalid("Cannot assign value " + to_cql(Selector{selector}) + " to " + to_cql(Selector{selector}) +
                   " of type " + to_cql(*type));
  return same_type(*node->type(), *type) ? node : hint_node(std::move(node), type);
}

}  // namespace ringlet::cql
