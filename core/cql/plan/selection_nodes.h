// Inside of selection.h: prepared selectors as a tree of nodes. Nodes are immutable; what a run remembers is its state's.
#pragma once

#include "core/cql/expr/aggregates.h"
#include "core/cql/expr/row_input.h"
#include "core/cql/plan/group_window.h"
#include "core/cql/plan/selection.h"

namespace ringlet::cql {

std::unexpected<Error> row_too_large(size_t bytes_max);

struct FinishedGroup {  // of a GroupPlan
  Bytes key;
  std::vector<FunctionValue> kept, results;  // by GroupPlan::kept, and by aggregate
  std::vector<FunctionValue> held = {};      // by aggregate: time_weighted_avg() of the empty windows that follow
};

struct SelectionState {
  Evaluation evaluation;
  std::vector<std::unique_ptr<AggregateState>> aggregates;
  RowCopy first;  // the open group's first row: what is no aggregate shows that row
  Bytes group_key, scratch;
  bool open = false;     // a group has begun
  size_t row_bytes_max;  // of a result row, and of what its aggregates hold until there is one
  size_t aggregate_bytes = 0;
  std::vector<bool> has_met_value;  // by aggregate, in this partition
  GroupWindow window;
  FinishedGroup group = {};
  bool has_null_means = false;           // for no values
  mutable bool has_wrapped_sum = false;  // among the results that were read

  // Calls add(state) of one aggregate, within row_bytes_max.
  template <class Add>
  Status add_to(size_t index, Add add) {
    AggregateState& own = *aggregates[index];
    const size_t before = own.bytes();
    TRY_STATUS(add(own));
    aggregate_bytes += own.bytes() - before;
    return aggregate_bytes <= row_bytes_max ? Status{} : row_too_large(row_bytes_max);
  }
};

class SelectionNode {
 public:
  explicit SelectionNode(TypeRef type) : type_(std::move(type)) {}
  virtual ~SelectionNode() = default;
  const TypeRef& type() const { return type_; }
  virtual Result<TermValue> value(const RowInput& row, const SelectionState& state) const = 0;
  // For SelectionRun's fast path: where a plain column comes from. Kind and component or slot.
  enum class Source : uint8_t { computed, partition_key, clustering, simple_cell };
  virtual std::pair<Source, size_t> source() const { return {Source::computed, 0}; }
  // Where it is a static or regular column as it is: the slot, whose parts the row takes apart once for all who ask.
  virtual std::optional<size_t> slot() const { return std::nullopt; }
  virtual bool is_term() const { return false; }  // it does not depend on the row
  virtual std::span<const std::shared_ptr<const SelectionNode>> arguments() const { return {}; }  // of a function call
  virtual std::span<const Column* const> field_columns() const { return {}; }                     // of reading()

 private:
  TypeRef type_;
};
using NodeRef = std::shared_ptr<const SelectionNode>;

struct ColumnUse {
  const Column* column;
  NodeRef node;  // which reads it
};

// Of a call of floor() whose other arguments are terms. nullopt if one of them has no value.
std::optional<Floor> bind_floor(const SelectionNode& call, const SelectionState& state);

// A call of an aggregate: `argument` is null for COUNT(*).
class AggregateNode : public SelectionNode {
 public:
  AggregateNode(size_t index, const Aggregate& aggregate, NodeRef argument)
      : SelectionNode(aggregate.result),
        index_(index),
        kind_(aggregate.kind),
        argument_(std::move(argument)),
        start_(aggregate.start) {}
  AggregateKind kind() const { return kind_; }
  const NodeRef& argument() const { return argument_; }
  std::unique_ptr<AggregateState> start() const { return argument_ ? start_(argument_->type()) : start_count(); }
  Status add(const RowInput& row, BytesView position, SelectionState& state) const;
  Result<TermValue> value(const RowInput& row, const SelectionState& state) const override;

  NodeRef percent;  // of percentile()

 private:
  size_t index_;
  AggregateKind kind_;
  NodeRef argument_;
  std::unique_ptr<AggregateState> (*start_)(const TypeRef&);
};

// What stands in the brackets of m[k] and m[a..b].
struct ElementKey {
  TermRef term;
  std::string of;  // for errors
};

NodeRef key_node(const Column& column);                                     // partition key or clustering
NodeRef cell_node(const Column& column, size_t slot);                       // static or regular
NodeRef kept_node(TypeRef type, size_t index);                              // of FinishedGroup::kept
NodeRef reading_node(std::vector<const Column*> numbers, RowShape& shape);  // series::Field::numbers
NodeRef term_node(TermRef term);
NodeRef call_node(FunctionRef function, std::vector<NodeRef> arguments);
NodeRef field_node(NodeRef of, size_t field);
NodeRef hint_node(NodeRef of, TypeRef type);                       // the same bytes as another type
NodeRef element_node(NodeRef of, ElementKey key);                  // of a map or a set
NodeRef slice_node(NodeRef of, ElementKey from, ElementKey to);    // the term of either may be null
NodeRef composite_node(TypeRef type, std::vector<NodeRef> parts);  // list, set, map, tuple, user type

// WRITETIME, MAXWRITETIME, TTL of a column, or of one element, field or slice of it.
struct CellChoice {
  std::optional<size_t> field;
  ElementKey element, from, to;
  bool sliced = false;
};
NodeRef cell_time_node(CellSelector::What what, const Column& column, size_t slot, CellChoice choice);

}  // namespace ringlet::cql
