// One class for each kind of node: how its value follows from the row.
#include "core/cql/plan/selection_nodes.h"

#include "core/base/answer_too_large.h"
#include "core/cql/expr/cells_within.h"
#include "core/cql/expr/multi_cell.h"
#include "core/cql/expr/number.h"
#include "core/data/value.h"
#include "core/series/field_value.h"

namespace ringlet::cql {
namespace {

using Views = std::vector<std::optional<BytesView>>;

TermValue borrowed(std::optional<BytesView> bytes) { return bytes ? TermValue::borrow(*bytes) : TermValue::null(); }

class KeyNode : public SelectionNode {
 public:
  explicit KeyNode(const Column& column)
      : SelectionNode(column.type), partition_(column.kind == ColumnKind::partition_key), position_(column.position) {}
  Result<TermValue> value(const RowInput& row, const SelectionState&) const override {
    const auto components = partition_ ? row.partition_key() : row.clustering();
    return position_ < components.size() ? TermValue::borrow(components[position_]) : TermValue::null();
  }
  std::pair<Source, size_t> source() const override {
    return {partition_ ? Source::partition_key : Source::clustering, position_};
  }

 private:
  bool partition_;
  size_t position_;
};

class SimpleCellNode : public SelectionNode {
 public:
  SimpleCellNode(TypeRef type, size_t slot) : SelectionNode(std::move(type)), slot_(slot) {}
  Result<TermValue> value(const RowInput& row, const SelectionState&) const override {
    return borrowed(row.simple_value(slot_));
  }
  std::pair<Source, size_t> source() const override { return {Source::simple_cell, slot_}; }
  std::optional<size_t> slot() const override { return slot_; }

 private:
  size_t slot_;
};

class MultiCellNode : public SelectionNode {
 public:
  MultiCellNode(TypeRef type, size_t slot) : SelectionNode(std::move(type)), slot_(slot) {}
  Result<TermValue> value(const RowInput& row, const SelectionState&) const override {
    return borrowed(row.whole_value(slot_));
  }
  std::optional<size_t> slot() const override { return slot_; }

 private:
  size_t slot_;
};

class ReadingNode : public SelectionNode {
 public:
  ReadingNode(std::vector<const Column*> numbers, RowShape& shape)
      : SelectionNode(native_type(TypeKind::double_)), numbers_(std::move(numbers)) {
    for (const Column* column : numbers_) slots_.push_back(shape.slot_of(*column));
  }
  Result<TermValue> value(const RowInput& row, const SelectionState& state) const override {
    for (size_t i = 0; i < slots_.size(); ++i) {
      const auto bytes = row.simple_value(slots_[i]);
      if (!bytes || bytes->empty()) continue;
      TRY_STATUS(state.evaluation.context.work(uint64_t{bytes->size()} * bytes->size()));  // a varint becomes digits
      return TermValue::own(double_bytes(series::number_of(*numbers_[i]->type, *bytes)));
    }
    return TermValue::null();
  }
  std::span<const Column* const> field_columns() const override { return numbers_; }

 private:
  std::vector<const Column*> numbers_;
  std::vector<size_t> slots_;
};

class KeptNode : public SelectionNode {
 public:
  KeptNode(TypeRef type, size_t index) : SelectionNode(std::move(type)), index_(index) {}
  Result<TermValue> value(const RowInput&, const SelectionState& state) const override {
    return borrowed(state.group.kept[index_]);
  }

 private:
  size_t index_;
};

class TermNode : public SelectionNode {
 public:
  explicit TermNode(TermRef term) : SelectionNode(term->type()), term_(std::move(term)) {}
  Result<TermValue> value(const RowInput&, const SelectionState& state) const override {
    TRY(TermValue value, term_->evaluate(state.evaluation));
    if (value.is_unset()) return fail(Errc::invalid, "Invalid unset value in the selection");
    return value;
  }
  bool is_term() const override { return true; }

 private:
  TermRef term_;
};

// Values of several nodes, and views of them that last as long.
struct Values {
  std::vector<TermValue> held;
  Views views;
  Status take(const std::vector<NodeRef>& nodes, const RowInput& row, const SelectionState& state) {
    held.reserve(nodes.size());
    size_t bytes = 0;
    for (const NodeRef& node : nodes) {
      if (!node) {
        held.push_back(TermValue::null());
        continue;
      }
      TRY(TermValue value, node->value(row, state));
      if (!value.is_null()) bytes += value.bytes().size();
      if (bytes > state.row_bytes_max) return row_too_large(state.row_bytes_max);
      held.push_back(std::move(value));
    }
    for (const TermValue& value : held) views.push_back(value.is_null() ? std::nullopt : std::optional(value.bytes()));
    return {};
  }
};

class CallNode : public SelectionNode {
 public:
  CallNode(FunctionRef function, std::vector<NodeRef> arguments)
      : SelectionNode(function->result), function_(std::move(function)), arguments_(std::move(arguments)) {}
  Result<TermValue> value(const RowInput& row, const SelectionState& state) const override {
    if (arguments_.size() == 2) {  // floor() and the operators, without allocating
      TRY(const TermValue left, arguments_[0]->value(row, state));
      TRY(const TermValue right, arguments_[1]->value(row, state));
      const std::optional<BytesView> views[] = {view_of(left), view_of(right)};
      if (left.bytes().size() + right.bytes().size() > state.row_bytes_max) return row_too_large(state.row_bytes_max);
      return call(views, state);
    }
    Values values;
    TRY_STATUS(values.take(arguments_, row, state));
    return call(values.views, state);
  }
  std::span<const NodeRef> arguments() const override { return arguments_; }

 private:
  static std::optional<BytesView> view_of(const TermValue& value) {
    return value.is_null() ? std::nullopt : std::optional(value.bytes());
  }
  Result<TermValue> call(FunctionArguments arguments, const SelectionState& state) const {
    TRY(FunctionValue result, function_->call(arguments, state.evaluation.context));
    if (result && result->size() > state.row_bytes_max) return row_too_large(state.row_bytes_max);
    return result ? TermValue::own(*std::move(result)) : TermValue::null();
  }

  FunctionRef function_;
  std::vector<NodeRef> arguments_;
};

class CompositeNode : public SelectionNode {
 public:
  CompositeNode(TypeRef type, std::vector<NodeRef> parts) : SelectionNode(std::move(type)), parts_(std::move(parts)) {}
  Result<TermValue> value(const RowInput& row, const SelectionState& state) const override {
    Values values;
    TRY_STATUS(values.take(parts_, row, state));
    const bool takes_nulls =
        type()->kind == TypeKind::tuple || type()->kind == TypeKind::user || type()->kind == TypeKind::list;
    for (const auto& view : values.views)
      if (!view && !takes_nulls) return null_inside_collection();
    Bytes joined = join_elements(*type(), values.views);
    return TermValue::own(type()->is_collection() ? normalize(*type(), joined) : std::move(joined));
  }

 private:
  std::vector<NodeRef> parts_;
};

// A value that is asked for some of its parts. Sets and maps are sorted.
class Opened {
 public:
  Status open(const SelectionNode& node, const RowInput& row, const SelectionState& state) {
    if (const auto slot = node.slot()) {
      null_ = !row.whole_value(*slot);
      TRY(parts_, row.parts(*slot));
      return {};
    }
    TRY(held_, node.value(row, state));
    null_ = held_.is_null();
    if (null_) return {};
    TRY_STATUS(state.evaluation.context.work(held_.bytes().size()));
    if (!is_normalized(*node.type())) held_ = TermValue::own(normalize(*node.type(), held_.bytes()));
    TRY(own_parts_, split_elements(*node.type(), held_.bytes()));
    parts_ = own_parts_;
    return {};
  }
  bool is_null() const { return null_; }
  Parts parts() const { return parts_; }
  // As a value that may outlive this.
  TermValue part(size_t i) const {
    if (i >= parts_.size() || !parts_[i]) return TermValue::null();
    return held_.is_null() ? TermValue::borrow(*parts_[i]) : TermValue::own(Bytes(*parts_[i]));
  }

 private:
  bool null_ = true;
  TermValue held_ = TermValue::null();  // of what is no column
  Views own_parts_;
  Parts parts_;
};

class FieldNode : public SelectionNode {
 public:
  FieldNode(NodeRef of, size_t field)
      : SelectionNode(of->type()->parameters[field]), of_(std::move(of)), field_(field) {}
  Result<TermValue> value(const RowInput& row, const SelectionState& state) const override {
    Opened whole;
    TRY_STATUS(whole.open(*of_, row, state));
    return whole.part(field_);
  }

 private:
  NodeRef of_;
  size_t field_;
};

TypeRef element_type(const Type& collection) { return collection.parameters[collection.kind == TypeKind::map ? 1 : 0]; }

class HintNode : public SelectionNode {
 public:
  HintNode(NodeRef of, TypeRef type) : SelectionNode(std::move(type)), of_(std::move(of)) {}
  Result<TermValue> value(const RowInput& row, const SelectionState& state) const override {
    return of_->value(row, state);
  }

 private:
  NodeRef of_;
};

Result<TermValue> element_key(const ElementKey& key, const Evaluation& evaluation) {
  TRY(TermValue value, key.term->evaluate(evaluation));
  if (value.is_unset()) return fail(Errc::invalid, "Invalid unset value for element selection on " + key.of);
  if (value.is_null()) return fail(Errc::invalid, "Invalid null value for element selection on " + key.of);
  return value;
}

// Null unless the node is a column that is stored as many cells.
const CellRun* cells_of(const SelectionNode& node, const RowInput& row) {
  const auto slot = node.slot();
  return slot && node.type()->is_multi_cell() ? &row.column(*slot).elements : nullptr;
}

class ElementNode : public SelectionNode {
 public:
  ElementNode(NodeRef of, ElementKey key)
      : SelectionNode(element_type(*of->type())), of_(std::move(of)), key_(std::move(key)) {}
  Result<TermValue> value(const RowInput& row, const SelectionState& state) const override {
    TRY(const TermValue key, element_key(key_, state.evaluation));
    if (const CellRun* const cells = cells_of(*of_, row)) {
      const Type& type = *of_->type();
      const auto [first, end] = cells_within(type, *cells, key.bytes(), key.bytes());
      if (first == end) return TermValue::null();
      const CellView cell = (*cells)[first];
      return type.kind == TypeKind::map ? TermValue::borrow(cell.value) : TermValue::own(path_key(type, cell));
    }
    Opened whole;
    TRY_STATUS(whole.open(*of_, row, state));
    const auto at = element_at(*of_->type(), whole.parts(), key.bytes());
    if (!at) return TermValue::null();
    return whole.part(of_->type()->kind == TypeKind::map ? 2 * *at + 1 : *at);
  }

 private:
  NodeRef of_;
  ElementKey key_;
};

// Bounds of a slice of elements, both included; an absent or unset one is open.
struct ElementBounds {
  TermValue from = TermValue::unset(), to = TermValue::unset();
  static Result<ElementBounds> of(const ElementKey& from, const ElementKey& to, const Evaluation& evaluation) {
    ElementBounds bounds;
    for (const auto& [key, bound] : {std::pair(&from, &bounds.from), std::pair(&to, &bounds.to)}) {
      if (!key->term) continue;
      TRY(*bound, key->term->evaluate(evaluation));
      if (bound->is_null()) return fail(Errc::invalid, "Invalid null value for slice selection on " + key->of);
    }
    return bounds;
  }
  std::pair<size_t, size_t> within(const Type& collection, Parts parts) const {
    return elements_within(collection, parts, view(from), view(to));
  }
  std::pair<size_t, size_t> within(const Type& collection, const CellRun& cells) const {
    return cells_within(collection, cells, view(from), view(to));
  }

 private:
  static std::optional<BytesView> view(const TermValue& bound) {
    return bound.has_bytes() ? std::optional(bound.bytes()) : std::nullopt;
  }
};

class SliceNode : public SelectionNode {
 public:
  SliceNode(NodeRef of, ElementKey from, ElementKey to)
      : SelectionNode(frozen_type(of->type())), of_(std::move(of)), from_(std::move(from)), to_(std::move(to)) {}
  Result<TermValue> value(const RowInput& row, const SelectionState& state) const override {
    TRY(const ElementBounds bounds, ElementBounds::of(from_, to_, state.evaluation));
    if (const CellRun* const cells = cells_of(*of_, row)) return of_cells(*cells, bounds);
    Opened whole;
    TRY_STATUS(whole.open(*of_, row, state));
    if (whole.is_null()) return TermValue::null();
    const auto [first, end] = bounds.within(*of_->type(), whole.parts());
    // A collection of many cells without any is null; a frozen one may be empty.
    if (first == end && of_->type()->is_multi_cell()) return TermValue::null();
    const size_t step = of_->type()->kind == TypeKind::map ? 2 : 1;
    const Parts inside = whole.parts().subspan(first * step, (end - first) * step);
    return TermValue::own(join_elements(*type(), Views(inside.begin(), inside.end())));
  }

 private:
  TermValue of_cells(const CellRun& cells, const ElementBounds& bounds) const {
    const auto [first, end] = bounds.within(*of_->type(), cells);
    if (first == end) return TermValue::null();
    return TermValue::own(assemble_cells(*of_->type(), cells, first, end));
  }

  NodeRef of_;
  ElementKey from_, to_;
};

TypeRef time_type(CellSelector::What what, const Column& column, const CellChoice& choice) {
  const TypeRef one = native_type(what == CellSelector::What::ttl ? TypeKind::int_ : TypeKind::bigint);
  const bool many = column.type->is_multi_cell() && !choice.field && !choice.element.term;
  return many && what != CellSelector::What::max_writetime ? list_type(one, true) : one;
}

class CellTimeNode : public SelectionNode {
 public:
  CellTimeNode(CellSelector::What what, const Column& column, size_t slot, CellChoice choice)
      : SelectionNode(time_type(what, column, choice)),
        what_(what),
        of_(column.type),
        slot_(slot),
        choice_(std::move(choice)) {}

  Result<TermValue> value(const RowInput& row, const SelectionState& state) const override {
    const ColumnInput& input = row.column(slot_);
    if (!input.live) return TermValue::null();
    if (of_->is_multi_cell() && of_->kind == TypeKind::user) return of_fields(input.elements, row.now());
    TRY(const auto chosen, choose(row, state.evaluation));
    const auto [first, end] = chosen;
    if (first == end) return TermValue::null();
    if (!of_->is_multi_cell()) return one(input.cell, row.now());
    if (choice_.element.term) return one(input.elements[first], row.now());
    constexpr size_t kCellWork = 4;
    TRY_STATUS(state.evaluation.context.work(kCellWork * (end - first)));
    Times times(*this, end - first, row.now());
    auto cell = input.elements.from(first);
    for (size_t i = first; i < end; ++i, ++cell) times.add(&*cell);
    return std::move(times).all();
  }

 private:
  // Those of several cells: the newest, or a list of all.
  class Times {
   public:
    Times(const CellTimeNode& node, size_t count, Seconds now) : node_(node), now_(now) {
      ByteWriter(list_).big<int32_t>(static_cast<int32_t>(count));
    }
    void add(const CellView* cell) {  // null: a field without a value
      if (node_.what_ == CellSelector::What::max_writetime) {
        if (cell != nullptr && (!newest_ || cell->at > newest_->at)) newest_ = *cell;
        return;
      }
      const TermValue time = cell != nullptr ? node_.one(*cell, now_) : TermValue::null();
      ByteWriter out(list_);  // nulls may be in it, as in no list that is stored
      out.big<int32_t>(time.is_null() ? -1 : static_cast<int32_t>(time.bytes().size()));
      if (!time.is_null()) out.bytes(time.bytes());
    }
    TermValue all() && { return newest_ ? node_.one(*newest_, now_) : TermValue::own(std::move(list_)); }

   private:
    const CellTimeNode& node_;
    Seconds now_;
    Bytes list_;
    std::optional<CellView> newest_;
  };

  // Which elements, or entries, are asked for; of a frozen value whether there are any. Of no collection: the first of one.
  Result<std::pair<size_t, size_t>> choose(const RowInput& row, const Evaluation& evaluation) const {
    const size_t all = of_->is_multi_cell() ? row.column(slot_).elements.size() : 1;
    if (!choice_.field && !choice_.element.term && !choice_.sliced) return std::pair(size_t{0}, all);
    ElementBounds bounds;
    if (choice_.sliced) {
      TRY(bounds, ElementBounds::of(choice_.from, choice_.to, evaluation));
    } else if (!choice_.field) {
      TRY(bounds.from, element_key(choice_.element, evaluation));
      bounds.to = TermValue::borrow(bounds.from.bytes());
    }
    if (!choice_.field && of_->is_multi_cell()) return bounds.within(*of_, row.column(slot_).elements);
    TRY(const Parts parts, row.parts(slot_));
    if (choice_.field) return std::pair(size_t{0}, size_t{parts[*choice_.field].has_value()});
    return bounds.within(*of_, parts);
  }

  // Of a user type that is stored by field: a place for each in the list.
  TermValue of_fields(const CellRun& cells, Seconds now) const {
    std::vector<std::optional<CellView>> fields(of_->parameters.size());
    cells.each([&fields](const CellView& cell) {
      if (const size_t field = path_field(cell); field < fields.size()) fields[field] = cell;
    });
    if (choice_.field) return fields[*choice_.field] ? one(*fields[*choice_.field], now) : TermValue::null();
    Times times(*this, fields.size(), now);
    for (const auto& cell : fields) times.add(cell ? &*cell : nullptr);
    return std::move(times).all();
  }

  TermValue one(const CellView& cell, Seconds now) const {
    Bytes bytes;
    if (what_ != CellSelector::What::ttl) {
      ByteWriter(bytes).big<int64_t>(cell.at.raw);
      return TermValue::own(std::move(bytes));
    }
    if (cell.kind != CellKind::expiring) return TermValue::null();
    // Before the clock is trusted nobody knows how much is left: show what was asked for.
    const int64_t left = cell.boot != 0 ? cell.ttl : cell.local.raw - now.raw;
    ByteWriter(bytes).big<int32_t>(static_cast<int32_t>(left));
    return TermValue::own(std::move(bytes));
  }

  CellSelector::What what_;
  TypeRef of_;
  size_t slot_;
  CellChoice choice_;
};

}  // namespace

Status AggregateNode::add(const RowInput& row, BytesView position, SelectionState& state) const {
  if (!argument_) return state.aggregates[index_]->add({});
  TRY(const TermValue value, argument_->value(row, state));
  if (value.is_null()) return {};
  state.has_met_value[index_] = true;
  // Collections are compared element by element.
  if (argument_->type()->is_collection()) TRY_STATUS(state.evaluation.context.work(value.bytes().size()));
  return state.add_to(index_, [&](AggregateState& own) { return own.add_at(position, value.bytes()); });
}

std::unexpected<Error> row_too_large(size_t bytes_max) {
  return answer_too_large("a row of the response is larger than " + std::to_string(bytes_max >> 10) +
                          " KiB: select fewer columns, or each of them only once");
}

Result<TermValue> AggregateNode::value(const RowInput&, const SelectionState& state) const {
  if (!state.group.results.empty()) return borrowed(state.group.results[index_]);
  if (state.has_null_means && state.aggregates[index_]->is_mean_of_nothing()) return TermValue::null();
  state.has_wrapped_sum |= state.aggregates[index_]->has_wrapped();
  TRY(FunctionValue result, state.aggregates[index_]->result());
  return result ? TermValue::own(*std::move(result)) : TermValue::null();
}

std::optional<Floor> bind_floor(const SelectionNode& call, const SelectionState& state) {
  const NodeRef& last_node = call.arguments().back();
  const auto duration = call.arguments()[1]->value(state.first.row, state),
             last = last_node->value(state.first.row, state);
  if (!duration || !last || duration->bytes().empty() || last->bytes().empty()) return std::nullopt;
  return Floor::of(duration->bytes(), last_node->type()->kind, last->bytes());
}

NodeRef kept_node(TypeRef type, size_t index) { return std::make_shared<KeptNode>(std::move(type), index); }
NodeRef key_node(const Column& column) { return std::make_shared<KeyNode>(column); }
NodeRef cell_node(const Column& column, size_t slot) {
  if (column.type->is_multi_cell()) return std::make_shared<MultiCellNode>(column.type, slot);
  return std::make_shared<SimpleCellNode>(column.type, slot);
}
NodeRef reading_node(std::vector<const Column*> numbers, RowShape& shape) {
  return std::make_shared<ReadingNode>(std::move(numbers), shape);
}
NodeRef term_node(TermRef term) { return std::make_shared<TermNode>(std::move(term)); }
NodeRef call_node(FunctionRef function, std::vector<NodeRef> arguments) {
  return std::make_shared<CallNode>(std::move(function), std::move(arguments));
}
NodeRef field_node(NodeRef of, size_t field) { return std::make_shared<FieldNode>(std::move(of), field); }
NodeRef hint_node(NodeRef of, TypeRef type) { return std::make_shared<HintNode>(std::move(of), std::move(type)); }
NodeRef element_node(NodeRef of, ElementKey key) {
  return std::make_shared<ElementNode>(std::move(of), std::move(key));
}
NodeRef slice_node(NodeRef of, ElementKey from, ElementKey to) {
  return std::make_shared<SliceNode>(std::move(of), std::move(from), std::move(to));
}
NodeRef composite_node(TypeRef type, std::vector<NodeRef> parts) {
  return std::make_shared<CompositeNode>(std::move(type), std::move(parts));
}
NodeRef cell_time_node(CellSelector::What what, const Column& column, size_t slot, CellChoice choice) {
  return std::make_shared<CellTimeNode>(what, column, slot, std::move(choice));
}

}  // namespace ringlet::cql
