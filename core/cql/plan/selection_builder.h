// Inside of selection.h: selectors as written to selection nodes.
#pragma once

#include <map>

#include "core/cql/plan/selection_nodes.h"
#include "core/series/description.h"

namespace ringlet::cql {

class SelectionBuilder {
 public:
  SelectionBuilder(const Table& table, RowShape& shape, TermContext& context)
      : table_(table), shape_(shape), context_(context) {}

  // `expected` is the type that a hint or a function's signature asks for; null: whatever the selector has.
  Result<NodeRef> prepare(const Selector& selector, const TypeRef& expected = nullptr);
  NodeRef column_node(const Column& column);
  // A literal or a marker takes the type of the other side.
  Result<std::pair<NodeRef, NodeRef>> prepare_comparison(const Selector& left, const Selector& right);

  std::vector<std::shared_ptr<const AggregateNode>> aggregates;
  std::vector<const Column*> columns;           // looked at, each once
  std::vector<const CastSelector*> idle_casts;  // to the type that is there already
  std::vector<const Column*> shown_columns;     // used outside the aggregates
  std::vector<ColumnUse> floors;                // floor(column, terms) outside the aggregates
  bool extends_cql = false;                     // a function that Cassandra lacks is called

  // While this is set, selectors read a finished group, and the columns that they need outside the aggregates are listed here.
  std::vector<ColumnUse>* kept = nullptr;
  std::map<std::string, NodeRef> aliases;  // which hide such columns

 private:
  NodeRef keep(const Column& column, NodeRef node);
  Result<NodeRef> prepare_column(const ColumnSelector& selector);
  Result<NodeRef> prepare_term_selector(const TermSelector& selector, const TypeRef& expected);
  Result<NodeRef> prepare_function(const FunctionSelector& selector, const TypeRef& expected);
  Result<NodeRef> prepare_aggregate(const FunctionSelector& selector);
  Result<NodeRef> prepare_aggregated(const std::string& function, const Selector& argument);
  Result<NodeRef> prepare_reading(const FunctionSelector& selector);
  const series::Field* find_field(const Selector& selector);
  NodeRef whole_field_node(const series::Field& field);
  Result<NodeRef> prepare_cell(const CellSelector& selector);
  Result<NodeRef> prepare_cast(const CastSelector& selector);
  Result<NodeRef> prepare_field(const FieldSelector& selector);
  Result<NodeRef> prepare_element(const ElementSelector& selector);
  Result<NodeRef> prepare_slice(const SliceSelector& selector);
  Result<NodeRef> prepare_arithmetic(const ArithmeticSelector& selector, const TypeRef& expected);
  Result<NodeRef> prepare_negation(const NegationSelector& selector, const TypeRef& expected);
  Result<NodeRef> prepare_hint(const TypeHintSelector& selector);
  Result<NodeRef> prepare_tuple(const TupleSelector& selector, const TypeRef& expected);
  Result<NodeRef> prepare_elements(const std::vector<Selector>& elements, TypeKind kind, const TypeRef& expected,
                                   const Selector& whole);
  Result<NodeRef> prepare_map(const MapSelector& selector, const TypeRef& expected, const Selector& whole);

  Result<size_t> field_index(const Type& type, const std::string& field, const Selector& of) const;
  Result<ElementKey> element_key(const Term& key, const Type& collection, const std::string& name);
  // What is known of an operand or argument before its receiver is: a term waits, everything else is prepared.
  struct Operand {
    const Selector* selector;
    std::optional<Term> term = {};
    NodeRef node = nullptr;
    TypeRef type = nullptr;
  };
  Result<Operand> operand(const Selector& selector);
  ArgumentProbe probe(const Operand& operand) const;  // the operand must outlive it
  Result<NodeRef> settle(Operand operand, const TypeRef& to);
  Receiver receiver(std::string name, TypeRef type) const;

  const Table& table_;
  RowShape& shape_;
  TermContext& context_;
  std::map<std::string, NodeRef> calls_by_text_;    // a group holds a repeated aggregate once
  std::optional<series::Description> description_;  // made when it is first needed
  bool inside_aggregate_ = false;
};

}  // namespace ringlet::cql
