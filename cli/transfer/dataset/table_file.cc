// The statements are planned and applied as a node does it: the table has the column numbers that it would have there.
#include "cli/transfer/dataset/table_file.h"

#include <algorithm>

#include "cli/client/text_input.h"
#include "cli/shell/statement_splitter.h"
#include "core/base/utf8.h"
#include "core/cql/syntax/parser.h"
#include "core/os/os_clock.h"
#include "core/os/os_rng.h"
#include "core/query/ddl/schema_statements.h"

namespace ringlet::cli {
namespace {

// Is it about a table or a type, and of that keyspace?
bool concerns(const cql::Statement& statement, const std::string& keyspace) {
  const auto is_there = [&](const cql::QualifiedName& name) { return name.keyspace.value_or(keyspace) == keyspace; };
  if (const auto* table = std::get_if<cql::CreateTable>(&statement)) return is_there(table->name);
  if (const auto* table = std::get_if<cql::AlterTable>(&statement)) return is_there(table->name);
  if (const auto* type = std::get_if<cql::CreateType>(&statement)) return is_there(type->name);
  if (const auto* type = std::get_if<cql::AlterType>(&statement)) return is_there(type->name);
  return false;
}

}  // namespace

Result<TableFile> read_table_file(const std::string& path, const TableName& name) {
  TRY(const std::string text, read_text_file(path));
  const OsClock clock;
  Stamps stamps(clock, ShardId{0}, 1);
  const auto dice = OsRng().stream("dataset");
  const SchemaPlanning planning{name.keyspace, {}, stamps, *dice};
  TableFile file;
  TRY(file.schema, apply(Schema{}, CatalogCommand{{}, {PutKeyspace{name.keyspace, {}}}}));
  StatementSplitter statements;
  statements.feed(text + "\n;");
  while (const auto statement = statements.next()) {
    const auto wrong = [&](const Error& error) {
      return fail(error.code, path + ": line " + std::to_string(statements.line()) + ": " + error.detail);
    };
    const auto parsed = cql::parse_statement(*statement);
    if (!parsed && !is_valid_utf8(*statement)) return wrong({Errc::invalid, "not valid UTF-8: save the file as UTF-8"});
    if (!parsed) return wrong(parsed.error());
    if (!concerns(parsed->statement, name.keyspace)) continue;
    const auto planned = plan_schema_statement(parsed->statement, *file.schema, planning);
    if (!planned) return wrong(planned.error());
    if (!*planned) continue;
    TRY(file.schema, apply(*file.schema, (*planned)->command));
  }
  if (statements.in_statement()) return fail(Errc::invalid, path + ": a quote or a comment is not closed");
  const TableRef made = file.schema->table(name.keyspace, name.table);
  if (!made) return fail(Errc::invalid, path + ": no CREATE TABLE " + name.cql() + " was found");
  if (made->is_counter)
    return fail(Errc::invalid, name.cql() + " is a counter table, which cannot be a read-only data set");
  auto table = std::make_shared<Table>(*made);
  table->id = {};
  table->version = {};
  table->indexes.clear();
  table->options.default_time_to_live = 0;
  TRY(file.schema, apply(*file.schema, CatalogCommand{file.schema->version, {PutTable{table}}}));
  file.table = std::move(table);
  return file;
}

}  // namespace ringlet::cli
