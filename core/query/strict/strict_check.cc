// What Cassandra lacks in reads and writes. A plan does not keep its tree, so the text is parsed again; only test suites pay for that.
#include "core/query/strict/strict_check.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/ascii.h"
#include "core/cql/plan/index_rules.h"
#include "core/cql/syntax/lexer.h"
#include "core/cql/syntax/parser.h"
#include "core/data/change_log.h"
#include "core/data/custom_type.h"
#include "core/data/json.h"
#include "core/data/json_value.h"
#include "core/data/row.h"
#include "core/query/strict/strict_parts.h"

namespace ringlet {

std::unexpected<Error> strict::rejected(const std::string& what) {
  return fail(Errc::invalid, "Apache Cassandra 5.0 does not accept " + what +
                                 ". This node runs with --strict-cassandra, so rewrite the statement without that");
}

namespace {

using cql::RelationOperator;
using strict::rejected;

constexpr size_t kCassandraIndexedBytesMax = 65535;
constexpr const char* kLargeIndexedValue = "an indexed value of 64 KiB or more";

Status check_marker_names(std::string_view text, const std::vector<cql::BindMarker>& markers) {
  cql::Lexer lexer(text);
  cql::Lexeme previous;
  for (cql::Lexeme token = lexer.next(); token.kind != cql::TokenKind::end; previous = token, token = lexer.next()) {
    if (previous.kind != cql::TokenKind::colon || !cql::is_reserved(token.keyword)) continue;
    const std::string word = cql::identifier_of(token);
    if (std::ranges::any_of(markers, [&word](const cql::BindMarker& marker) { return marker.name == word; }))
      return rejected("the reserved word " + word + " as the name of a bind marker");
  }
  return {};
}

Status check_relation_operator(RelationOperator op) {
  return op == RelationOperator::between ? rejected("BETWEEN") : Status{};
}

bool picks_values(RelationOperator op) { return op == RelationOperator::equal || op == RelationOperator::in; }

bool is_picked(const Column& column, const std::vector<cql::Relation>& where) {
  return std::ranges::any_of(where, [&column](const cql::Relation& relation) {
    if (const auto* one = std::get_if<cql::ColumnRelation>(&relation.node))
      return picks_values(one->op) && one->target.column == column.name;
    const auto* several = std::get_if<cql::TupleRelation>(&relation.node);
    return several != nullptr && picks_values(several->op) && std::ranges::count(several->columns, column.name) > 0;
  });
}

bool has_index_on(const Table& table, const std::string& column) {
  return std::ranges::count(table.indexes, column, &TableIndex::column) > 0;
}

bool matches_suffixes(const Table& table, const Column& column) {
  return std::ranges::any_of(table.indexes, [&column](const TableIndex& index) {
    const auto mode = index.options.find("mode");
    return index.column == column.name && mode != index.options.end() && equal_ignoring_case(mode->second, "contains");
  });
}

bool has_composite_literal(const Type& type, const JsonValue& value) {
  if (value.kind == JsonValue::Kind::string)
    return has_text_form(type) && !is_lexical_uuid(type) && !value.text.starts_with("0x");
  for (size_t i = 0; i < value.items.size() && !type.parameters.empty(); ++i) {
    size_t part = type.kind == TypeKind::tuple ? i : type.parameters.size() - 1;
    if (type.kind == TypeKind::user && i < value.names.size())
      part = static_cast<size_t>(std::ranges::find(type.field_names, name_of_json_key(value.names[i])) -
                                 type.field_names.begin());
    if (part < type.parameters.size() && has_composite_literal(*type.parameters[part], value.items[i])) return true;
  }
  return false;
}

// The clauses of one statement, or of one in a batch.
class ClauseCheck {
 public:
  ClauseCheck(const cql::PlanContext& plan, const Table& table, size_t markers, const StrictExecution* execution)
      : table_(table), execution_(execution), expressions_(plan, table, markers, execution) {}

  Status check(const cql::Select& select, const cql::SelectPlan& plan) const {
    if (select.bypass_cache) return rejected("BYPASS CACHE");
    if (select.fill) return rejected("FILL");
    if (!select.having.empty()) return rejected("HAVING");
    if (is_change_log(table_.id)) return rejected("a change log as a table");
    TRY_STATUS(check_usings(select.usings));
    TRY_STATUS(check_where(select.where));
    for (const cql::SelectItem& item : select.items) {
      if (strict::lacks_type(item.selector))
        return rejected("a literal in the selection without a type, which is written as (int) 1");
      TRY_STATUS(expressions_.selector(item.selector));
    }
    for (const cql::Selector& key : select.group_by) TRY_STATUS(expressions_.selector(key));
    for (const cql::Ordering& ordering : select.order_by)
      if (ordering.near) TRY_STATUS(expressions_.term(*ordering.near));
    if (plan.group_plan() != nullptr) return rejected("GROUP BY or ORDER BY that does not follow the primary key");
    if (plan.selection().extends_cql()) return rejected("this selection, for example a time zone in floor()");
    return execution_ == nullptr ? Status{} : check_partitions(plan);
  }

  Status check(const cql::Insert& insert, bool /*is_in_conditional_batch*/) const {
    TRY_STATUS(check_usings(insert.usings));
    TRY_STATUS(expressions_.terms(insert.values));
    for (size_t i = 0; i < std::min(insert.columns.size(), insert.values.size()); ++i)
      TRY_STATUS(check_from_json(insert.columns[i], insert.values[i]));
    const auto document = insert.json ? json_of(*insert.json) : std::nullopt;
    for (size_t i = 0; document && i < document->names.size(); ++i)
      TRY_STATUS(check_json(name_of_json_key(document->names[i]), document->items[i]));
    return {};
  }

  Status check(const cql::Update& update, bool is_in_conditional_batch) const {
    for (const cql::Assignment& assignment : update.assignments) {
      TRY_STATUS(check_target(assignment.target));
      TRY_STATUS(expressions_.term(assignment.value));
      TRY_STATUS(check_from_json(assignment.target.column, assignment.value));
    }
    return check_change(update, is_in_conditional_batch);
  }

  Status check(const cql::Delete& removal, bool is_in_conditional_batch) const {
    for (const cql::ColumnTarget& target : removal.targets) TRY_STATUS(check_target(target));
    return check_change(removal, is_in_conditional_batch);
  }

  static Status check_usings(const cql::Usings& usings) {
    return usings.timeout ? rejected("USING TIMEOUT") : Status{};
  }

 private:
  Status check_change(const auto& change, bool is_in_conditional_batch) const {
    TRY_STATUS(check_usings(change.usings));
    for (const cql::Condition& condition : change.conditions) {
      TRY_STATUS(check_target(condition.target));
      TRY_STATUS(expressions_.terms(condition.operand.terms));
    }
    const auto lists_keys = [this](const cql::Relation& relation) { return lists_partitions(relation); };
    if (is_in_conditional_batch && std::ranges::any_of(change.where, lists_keys))
      return rejected("IN on the partition key in a conditional batch");
    return check_where(change.where);
  }

  bool lists_partitions(const cql::Relation& relation) const {
    const auto* one = std::get_if<cql::ColumnRelation>(&relation.node);
    if (one == nullptr || one->op != RelationOperator::in) return false;
    const Column* const column = table_.find(one->target.column);
    if (column == nullptr || column->kind != ColumnKind::partition_key) return false;
    if (!one->operand.marker_is_list) return one->operand.terms.size() != 1;
    if (execution_ == nullptr) return false;
    const BytesView list =
        execution_->evaluation.values[std::get<cql::BindMarker>(one->operand.terms[0].node).index].bytes;
    constexpr BytesView kCountOfOne("\0\0\0\1", sizeof(int32_t));
    return !list.empty() && !list.starts_with(kCountOfOne);
  }

  Status check_target(const cql::ColumnTarget& target) const {
    return target.element ? expressions_.term(*target.element) : Status{};
  }

  Status check_where(const std::vector<cql::Relation>& where) const {
    for (const cql::Relation& relation : where) {
      if (const auto* one = std::get_if<cql::ColumnRelation>(&relation.node)) {
        TRY_STATUS(check_column_relation(*one));
      } else if (const auto* several = std::get_if<cql::TupleRelation>(&relation.node)) {
        TRY_STATUS(check_tuple_relation(*several, where));
      } else if (const auto* token = std::get_if<cql::TokenRelation>(&relation.node)) {
        TRY_STATUS(check_relation_operator(token->op));
        TRY_STATUS(expressions_.terms(token->operand.terms));
      }
    }
    return {};
  }

  Status check_column_relation(const cql::ColumnRelation& relation) const {
    TRY_STATUS(check_relation_operator(relation.op));
    TRY_STATUS(check_target(relation.target));
    TRY_STATUS(expressions_.terms(relation.operand.terms));
    const Column* const column = table_.find(relation.target.column);
    if (relation.op != RelationOperator::like || column == nullptr) return {};
    if (!cql::has_like_index(table_, *column)) return rejected("LIKE on a column without a SASI index");
    const auto pattern = expressions_.value_of(relation.operand.terms.front(), TypeKind::text);
    if (pattern && pattern->starts_with('%') && !matches_suffixes(table_, *column))
      return rejected("LIKE '%...' on a prefix index");
    return {};
  }

  // Cassandra makes a filter of the relation if an earlier clustering column is open, or if a scan goes by that column's index.
  Status check_tuple_relation(const cql::TupleRelation& relation, const std::vector<cql::Relation>& where) const {
    TRY_STATUS(check_relation_operator(relation.op));
    TRY_STATUS(expressions_.terms(relation.operand.terms));
    if (picks_values(relation.op)) return {};
    const bool scans =
        !std::ranges::all_of(table_.partition_key, [&where](const Column& key) { return is_picked(key, where); });
    for (const Column& column : table_.clustering) {
      if (column.name == relation.columns.front()) break;
      if (!is_picked(column, where) || (scans && has_index_on(table_, column.name)))
        return rejected("a multi-column slice in filtering");
    }
    return {};
  }

  Status check_partitions(const cql::SelectPlan& plan) const {
    const QueryOptions& options = execution_->options;
    const auto bound = plan.bind(execution_->evaluation, options.page_size);
    if (!bound) return {};
    const cql::BoundRestrictions& where = bound->where;
    // Cassandra's pager reads one partition after the other, and so gets past this rule.
    const bool is_paged = plan.selection().aggregates() || plan.selection().groups() ||
                          (options.page_size > 0 && bound->limit > static_cast<uint64_t>(options.page_size));
    const bool is_serial =
        options.consistency == Consistency::serial || options.consistency == Consistency::local_serial;
    if (is_serial && where.partitions.size() > 1 && !is_paged)
      return rejected("a SELECT of several partitions at SERIAL without paging, or with a LIMIT within one page");
    for (const cql::ColumnTest& test : where.filter.tests)
      for (const Bytes& value : test.values)
        if (value.size() > kCassandraIndexedBytesMax && has_index_on(table_, test.column->name))
          return rejected(kLargeIndexedValue);
    return {};
  }

  std::optional<JsonValue> json_of(const cql::Term& term) const {
    if (std::ranges::none_of(table_.star(), [](const Column* column) { return holds_custom(*column->type); }))
      return std::nullopt;
    const auto text = expressions_.value_of(term, TypeKind::text);
    if (!text || !execution_->evaluation.context.room(json_memory(*text))) return std::nullopt;
    auto json = parse_json(*text);
    return json ? std::optional(*std::move(json)) : std::nullopt;
  }

  static bool holds_custom(const Type& type) {
    return type.is_custom() ||
           std::ranges::any_of(type.parameters, [](const TypeRef& part) { return holds_custom(*part); });
  }

  Status check_from_json(const std::string& column, const cql::Term& term) const {
    const auto* call = std::get_if<cql::FunctionCall>(&term.node);
    if (call == nullptr || (call->name.name != "fromjson" && call->name.name != "from_json")) return {};
    const auto json = json_of(call->arguments.front());
    return json ? check_json(column, *json) : Status{};
  }

  Status check_json(const std::string& name, const JsonValue& value) const {
    const Column* const column = table_.find(name);
    if (column == nullptr || !has_composite_literal(*column->type, value)) return {};
    return rejected("a literal for a CompositeType in JSON");
  }

  const Table& table_;
  const StrictExecution* execution_;
  strict::ExpressionCheck expressions_;
};

Status check_indexed_cells(const Table& table, BytesView row) {
  if (row.empty()) return {};
  RowReader reader(row);
  for (CellView cell; reader.next(cell);)
    for (const TableIndex& index : table.indexes) {
      const Column* const column = table.find(index.column);
      if (column == nullptr || column->id != cell.column) continue;
      const bool is_of_path = index.part == IndexedPart::keys || (cell.has_path && column->type->kind == TypeKind::set);
      const size_t bytes = is_of_path ? cell.path.size()
                                      : cell.value.size() + (index.part == IndexedPart::entries ? cell.path.size() : 0);
      if (index.kind == IndexKind::legacy && bytes >= kCassandraIndexedBytesMax) return rejected(kLargeIndexedValue);
    }
  return {};
}

}  // namespace

Status check_strict(const PreparedStatement& statement, const Schema& schema, const StrictExecution* execution) {
  const cql::PlanContext context{schema, statement.keyspace};
  if (const auto* other = std::get_if<cql::Statement>(&statement.plan))
    return strict::check_definition(*other, statement.text, context);
  TRY(const cql::ParsedStatement parsed, cql::parse_statement(statement.text));
  TRY_STATUS(check_marker_names(statement.text, parsed.markers));
  const auto clauses = [&](const auto& plan) {
    return ClauseCheck(context, *plan.table(), parsed.markers.size(), execution);
  };
  if (const auto* select = std::get_if<cql::SelectPlan>(&statement.plan))
    return clauses(*select).check(std::get<cql::Select>(parsed.statement), *select);
  if (const auto* batch = std::get_if<PreparedBatch>(&statement.plan)) {
    const auto& tree = std::get<cql::Batch>(parsed.statement);
    TRY_STATUS(ClauseCheck::check_usings(tree.usings));
    for (size_t i = 0; i < tree.statements.size(); ++i) {
      const auto check = [&](const auto& one) {
        return clauses(batch->statements[i]).check(one, statement.conditional);
      };
      TRY_STATUS(std::visit(check, tree.statements[i]));
    }
    return {};
  }
  const ClauseCheck write = clauses(std::get<cql::ModifyPlan>(statement.plan));
  const bool is_in_conditional_batch = execution != nullptr && execution->is_in_conditional_batch;
  if (const auto* insert = std::get_if<cql::Insert>(&parsed.statement))
    return write.check(*insert, is_in_conditional_batch);
  if (const auto* update = std::get_if<cql::Update>(&parsed.statement))
    return write.check(*update, is_in_conditional_batch);
  return write.check(std::get<cql::Delete>(parsed.statement), is_in_conditional_batch);
}

Status check_strict_mutations(std::span<const Mutation> mutations, const Schema& schema) {
  for (const Mutation& mutation : mutations) {
    const TableRef table = schema.table(mutation.table);
    if (!table || table->indexes.empty()) continue;
    TRY_STATUS(check_indexed_cells(*table, mutation.static_row));
    for (const RowWrite& write : mutation.rows) TRY_STATUS(check_indexed_cells(*table, write.row));
  }
  return {};
}

}  // namespace ringlet
