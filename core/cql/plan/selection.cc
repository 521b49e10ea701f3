// Writes result rows from input rows, one by one or folded into groups. A result row beyond its bound is an error.
#include "core/cql/plan/selection.h"

#include <algorithm>
#include <map>

#include "core/base/must.h"
#include "core/cql/groups/group_plan.h"
#include "core/cql/plan/fold_plan.h"
#include "core/cql/plan/selection_builder.h"
#include "core/cql/syntax/render.h"
#include "core/data/json_value.h"

namespace ringlet::cql {
namespace {

void append_cell(std::optional<BytesView> value, Bytes& out) {
  ByteWriter writer(out);
  writer.big<int32_t>(value ? static_cast<int32_t>(value->size()) : -1);
  if (value) writer.bytes(*value);
}

std::optional<BytesView> component(std::span<const BytesView> components, size_t i) {
  return i < components.size() ? std::optional(components[i]) : std::nullopt;
}

Status append_key(const NodeRef& node, const RowInput& row, const SelectionState& state, Bytes& out) {
  TRY(const TermValue value, node->value(row, state));
  append_cell(value.is_null() ? std::nullopt : std::optional(value.bytes()), out);
  return {};
}

}  // namespace

Result<Selection> Selection::prepare(const Select& select, TableRef table, RowShape& shape, TermContext& context,
                                     GroupPlan* groups) {
  Selection selection;
  SelectionBuilder builder(*table, shape, context);
  if (groups != nullptr) builder.kept = &groups->kept;
  std::vector<ResultColumn> columns;
  const auto add = [&](NodeRef node, std::string name) {
    columns.push_back({table->keyspace, table->name, std::move(name), node->type()});
    selection.nodes_.push_back(std::move(node));
  };
  if (select.items.empty())
    for (const Column* column : table->star()) add(builder.column_node(*column), column->name);
  for (const SelectItem& item : select.items) {
    TRY(NodeRef node, builder.prepare(item.selector));
    add(std::move(node), item.alias ? *item.alias : selector_name(item.selector, builder.idle_casts));
  }
  selection.columns_ = builder.columns;
  if (groups != nullptr) {
    for (size_t i = 0; i < select.items.size(); ++i)
      if (select.items[i].alias) builder.aliases.emplace(*select.items[i].alias, selection.nodes_[i]);
    TRY_STATUS(groups->prepare(select, *table, builder, selection.group_keys_));
  } else {
    for (const Selector& key : select.group_by) {
      TRY(selection.group_keys_.emplace_back(), builder.prepare(key));
    }
  }
  if (select.json) {
    for (const ResultColumn& column : columns) selection.json_keys_.push_back(json_key(column.name));
    columns = {{table->keyspace, table->name, "[json]", native_type(TypeKind::text)}};
  }
  selection.metadata_ = make_result_metadata(std::move(columns));
  selection.aggregate_calls_ = std::move(builder.aggregates);
  selection.aggregates_ = !selection.aggregate_calls_.empty();
  selection.fold_plan_ = std::make_shared<FoldPlan>(plan_fold(
      *table, shape, selection.aggregate_calls_, selection.group_keys_, builder.shown_columns, builder.floors));
  selection.shape_ = &shape;
  selection.extends_cql_ = groups != nullptr || builder.extends_cql;
  std::map<std::pair<SelectionNode::Source, size_t>, size_t> shown;
  for (const NodeRef& node : selection.nodes_)
    if (node->source().first != SelectionNode::Source::computed)
      selection.repeats_ = std::max(selection.repeats_, ++shown[node->source()]);
  selection.plain_ = !select.json && std::ranges::all_of(selection.nodes_, [](const NodeRef& node) {
    return node->source().first != SelectionNode::Source::computed;
  });
  return selection;
}

// --- runs ------------------------------------------------------------------------------------------------------------
SelectionRun::SelectionRun(const Selection& selection, const Evaluation& evaluation, size_t row_bytes_max)
    : selection_(selection),
      state_(std::make_unique<SelectionState>(
          SelectionState{evaluation, {}, RowCopy(*selection.shape_), {}, {}, false, row_bytes_max, 0, {}, {}})) {
  state_->has_null_means = selection.extends_cql();
  begin_partition();
}
SelectionRun::~SelectionRun() = default;
SelectionRun::SelectionRun(SelectionRun&&) noexcept = default;

bool SelectionRun::folds() const { return selection_.aggregates() || selection_.groups(); }
bool SelectionRun::group_is_open() const { return state_->open; }

bool SelectionRun::starts_new_group(const RowInput& row) const {
  if (!selection_.groups() || !state_->open) return false;
  state_->scratch.clear();
  for (const NodeRef& key : selection_.group_keys_)
    if (!append_key(key, row, *state_, state_->scratch)) return true;  // add() meets the same error and says it
  return state_->scratch != state_->group_key;
}

Status SelectionRun::add(const RowInput& row, Bytes& out, BytesView position) {
  if (folds()) return fold(row, position, out);
  return append_row(row, out);
}

Status SelectionRun::fold(const RowInput& row, BytesView position, Bytes& out) {
  if (starts_new_group(row)) TRY_STATUS(finish_group(out));
  if (!state_->open) {
    state_->group_key.clear();
    for (const NodeRef& key : selection_.group_keys_) TRY_STATUS(append_key(key, row, *state_, state_->group_key));
    open_group_at(row);
  }
  for (const auto& call : selection_.aggregate_calls_) TRY_STATUS(call->add(row, position, *state_));
  return {};
}

void SelectionRun::begin_partition() { state_->has_met_value.assign(selection_.aggregate_calls_.size(), false); }

bool SelectionRun::has_met_all_values() const {
  for (size_t i = 0; i < selection_.aggregate_calls_.size(); ++i) {
    const NodeRef& argument = selection_.aggregate_calls_[i]->argument();
    const auto slot = argument ? argument->slot() : std::nullopt;
    const bool is_static = slot && selection_.shape_->columns()[*slot]->kind == ColumnKind::static_;
    if (!state_->has_met_value[i] && !is_static) return false;
  }
  return true;
}

bool SelectionRun::group_edge(bool backwards, Bytes& position) {
  return state_->window.find_edge(selection_.fold_plan(), *state_, backwards, position);
}

bool SelectionRun::open_next_window(BytesView position) {
  MUST(!state_->open);
  if (!state_->window.move_to(selection_.fold_plan(), *state_, position)) return false;
  open_group();
  return true;
}

void SelectionRun::add_count(size_t call, uint64_t count) { state_->aggregates[call]->add_count(count); }

Status SelectionRun::add_value(size_t call, BytesView value) {
  return state_->add_to(call, [value](AggregateState& own) { return own.add(value); });
}

Status SelectionRun::add_words(size_t call, std::span<const uint64_t> words, size_t width) {
  return state_->add_to(call, [words, width](AggregateState& own) { return own.add_words(words, width); });
}

void SelectionRun::open_group_at(const RowInput& row) {
  open_group();
  row.copy_to(state_->first);
  state_->window.forget();
}

void SelectionRun::open_group() {
  state_->open = true;
  state_->aggregates.clear();
  state_->aggregate_bytes = 0;
  for (const auto& call : selection_.aggregate_calls_) state_->aggregates.push_back(call->start());
}

Status SelectionRun::finish_group(Bytes& out) {
  if (!state_->open) return {};
  state_->open = false;
  return append_row(state_->first.row, out);
}

Status SelectionRun::finish(Bytes& out) {
  if (selection_.aggregates() && !selection_.groups() && !state_->open) open_group();
  return folds() ? finish_group(out) : Status{};
}

Status SelectionRun::append_row(const RowInput& row, Bytes& out) {
  ++rows_;
  if (!selection_.json_keys_.empty()) return append_json(row, out);
  const size_t begin = out.size();
  for (const NodeRef& node : selection_.nodes_) {
    if (selection_.plain_ || node->source().first != SelectionNode::Source::computed)
      selection_.append_source(*node, row, out);
    else
      TRY_STATUS(append_key(node, row, *state_, out));
    if (out.size() - begin > state_->row_bytes_max) [[unlikely]]
      return row_too_large(state_->row_bytes_max);
  }
  return {};
}

void Selection::append_plain(const RowInput& row, Bytes& out) const {
  for (const NodeRef& node : nodes_) append_source(*node, row, out);
}

void Selection::append_source(const SelectionNode& node, const RowInput& row, Bytes& out) const {
  const auto [source, at] = node.source();
  switch (source) {
    case SelectionNode::Source::partition_key:
      return append_cell(component(row.partition_key(), at), out);
    case SelectionNode::Source::clustering:
      return append_cell(component(row.clustering(), at), out);
    case SelectionNode::Source::simple_cell:
      return append_cell(row.simple_value(at), out);
    case SelectionNode::Source::computed:
      MUST(false);
  }
}

Status SelectionRun::append_json(const RowInput& row, Bytes& out) {
  std::string json = "{";
  for (size_t i = 0; i < selection_.nodes_.size(); ++i) {
    TRY(const TermValue value, selection_.nodes_[i]->value(row, *state_));
    json += (i > 0 ? ", " : "") + selection_.json_keys_[i] + ": ";
    json += value.is_null() ? "null" : to_json(*selection_.nodes_[i]->type(), value.bytes());
    if (json.size() > state_->row_bytes_max) return row_too_large(state_->row_bytes_max);
  }
  append_cell(json + "}", out);
  return {};
}

}  // namespace ringlet::cql
