// Encodes rows with cassandra::Statements, which takes them as fragments.
#include "core/features/uplink/targets/cql_target.h"

#include <algorithm>
#include <memory>

#include "core/base/must.h"
#include "core/cql/expr/plan_context.h"
#include "core/cql/plan/modify_plan.h"
#include "core/cql/syntax/parser.h"
#include "core/data/keys.h"
#include "core/data/value.h"
#include "core/features/uplink/target_schema.h"

namespace ringlet {

Status CqlEncoder::append(const TargetRow& row, Seconds now, std::vector<cassandra::Statement>& out) {
  using Kind = RowChange::Kind;
  if (!statements_ || statements_->table() != row.table) statements_.emplace(row.table).keep_expired();
  Bytes prefix;
  append_partition_prefix(row.token, row.partition_key, prefix);
  const Deletion of_partition = row.kind == Kind::partition_deletion ? row.deletion : Deletion{};
  TRY_STATUS(statements_->add({.prefix = prefix, .deletion = of_partition}, now, out));
  if (row.kind == Kind::range_deletion) {
    constexpr auto kMarker = Fragment::Kind::marker;
    TRY_STATUS(statements_->add({.kind = kMarker, .position = row.position, .after = row.deletion}, now, out));
    return statements_->add({.kind = kMarker, .position = row.end, .before = row.deletion}, now, out);
  }
  if (row.cells.empty()) return {};
  const auto kind = row.kind == Kind::static_row ? Fragment::Kind::static_row : Fragment::Kind::row;
  return statements_->add({.kind = kind, .position = row.position, .row = row.cells}, now, out);
}

Task<Status> CqlTarget::write(std::vector<RowBatch>& batches, Seconds now, Instant deadline) {
  CqlEncoder encoder;
  std::vector<UplinkBatch> encoded;
  for (RowBatch& batch : batches) {
    MUST(!batch.rows.empty() && !batch.answer);
    // The last row has the newest definition of the table.
    UplinkBatch one{.table = batch.rows.back()->table,
                    .is_history = batch.rows.front()->origin != RowOrigin::written,
                    .source = batch.rows.back()->source,
                    .sent_at = batch.sent_at};
    Status status;
    for (const TargetRow* row : batch.rows) {
      if (status) status = encoder.append(*row, now, one.statements);
      one.bytes += row->bytes;
      if (row->kind != RowChange::Kind::row) continue;
      one.oldest = std::min(one.oldest, row->times.oldest);
      one.newest = std::max(one.newest, row->times.newest);
    }
    if (status && !one.statements.empty())
      encoded.push_back(std::move(one));
    else
      batch.answer = std::move(status);
  }
  Status link;
  if (!encoded.empty()) link = co_await send(encoded, deadline);
  auto next = encoded.begin();
  for (RowBatch& batch : batches) {
    if (batch.answer) continue;
    batch.acceptance = next->acceptance;
    batch.answer = std::move((next++)->answer);
    if (batch.answer && !*batch.answer) batch.blame = blame_for(batch.answer->error());
  }
  co_return link;
}

// The statements can be run again, so the remark must stay inside their comments.
std::string CqlTarget::describe(const TargetRow& row, Seconds now, std::string remark) const {
  std::ranges::replace_if(remark, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  std::vector<cassandra::Statement> statements;
  if (!CqlEncoder().append(row, now, statements)) return "-- " + remark + "\n";
  std::string text;
  for (const cassandra::Statement& statement : statements)
    text += to_text(statement, row.table) + ";  -- " + remark + "\n";
  return text;
}

Task<Status> CqlTarget::add_columns(TableRef table, std::vector<std::string> names) {
  const std::vector<std::string> statements = add_column_statements(*table, names);
  Status first;
  for (const std::string& statement : statements) {
    if (!first && !co_await connect()) break;
    if (Status altered = co_await alter(statement); first) first = std::move(altered);
  }
  co_return first;
}

Task<Status> CqlTarget::alter(std::string /*statement*/) { co_return fail(Errc::config, "its schema is fixed"); }

// Planned like a client's statement: the plan knows the types of its markers.
static Result<std::vector<ResultColumn>> markers_of(const cassandra::Statement& statement, const TableRef& table) {
  Keyspace keyspace{.name = table->keyspace};
  keyspace.tables[table->name] = table;
  Schema schema;
  schema.keyspaces[table->keyspace] = std::make_shared<const Keyspace>(std::move(keyspace));
  const cql::PlanContext context{schema, {}};
  cql::BindMarkers markers(statement.values.size());
  TRY(const cql::ParsedStatement parsed, cql::parse_statement(statement.text));
  cql::ModifyPlan::Ast ast;
  if (const auto* insert = std::get_if<cql::Insert>(&parsed.statement)) ast = *insert;
  if (const auto* update = std::get_if<cql::Update>(&parsed.statement)) ast = *update;
  if (const auto* removal = std::get_if<cql::Delete>(&parsed.statement)) ast = *removal;
  TRY_STATUS(cql::ModifyPlan::prepare(ast, context, markers));
  return std::move(markers).take();
}

std::vector<TypeRef> marker_types(const cassandra::Statement& statement, const TableRef& table) {
  std::vector<TypeRef> types;
  if (const auto markers = markers_of(statement, table))
    for (const ResultColumn& marker : *markers) types.push_back(marker.type);
  return types;
}

std::string to_text(const cassandra::Statement& statement, const TableRef& table) {
  const std::vector<TypeRef> types = marker_types(statement, table);
  std::string text;
  bool quoted = false;
  size_t next = 0;
  for (const char c : statement.text) {
    quoted ^= c == '"';
    if (c != '?' || quoted) {
      text += c;
      continue;
    }
    const std::optional<Bytes>& value = statement.values[next];
    text += value ? to_literal(types.empty() ? *native_type(TypeKind::blob) : *types[next], *value) : "null";
    ++next;
  }
  return text;
}

}  // namespace ringlet
