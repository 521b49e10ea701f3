// The other table is this one with other names and fewer columns: what it lacks is not told.
#include "core/uplink/route.h"

#include <algorithm>

#include "core/base/murmur3.h"
#include "core/cql/expr/plan_context.h"
#include "core/cql/plan/modify_plan.h"
#include "core/cql/syntax/parser.h"
#include "core/data/change_log.h"
#include "core/data/keys.h"
#include "core/data/mutation.h"
#include "core/data/value.h"

namespace ringlet {

static Status check_table(const Table& table) {
  const std::string name = table.keyspace + "." + table.name;
  if (table.is_counter) return fail(Errc::invalid, name + " has counters, whose increments have no timestamp");
  if (table.is_compact) return fail(Errc::invalid, name + " has COMPACT STORAGE: its rows may lack key columns");
  if (is_change_log(table.id)) return fail(Errc::invalid, name + " is a CDC log: send its base table");
  if (table.is_virtual) return fail(Errc::invalid, name + " is a virtual table: it receives no writes");
  return {};
}

Status check_route(const Table& table, const UplinkRoute& route) {
  TRY_STATUS(check_table(table));
  TRY_STATUS(KeyFilter::make(table, route.where));
  for (const std::string& wanted : route.columns)
    if (table.find(wanted) == nullptr)
      return fail(Errc::invalid, table.keyspace + "." + table.name + " has no column " + wanted);
  return {};
}

Result<RouteTeller> RouteTeller::make(TableRef table, const UplinkRoute& route) {
  TRY_STATUS(check_table(*table));
  TRY(KeyFilter filter, KeyFilter::make(*table, route.where));
  auto there = std::make_shared<Table>(*table);
  there->keyspace = route.keyspace;
  there->name = route.table;
  const auto is_left_out = [&route](const Column& column) {
    return !route.columns.empty() && std::ranges::find(route.columns, column.name) == route.columns.end();
  };
  std::erase_if(there->statics, is_left_out);
  std::erase_if(there->regulars, is_left_out);
  return RouteTeller(std::move(table), std::move(there), std::move(filter));
}

RouteTeller::RouteTeller(TableRef here, TableRef there, KeyFilter filter)
    : here_(std::move(here)),
      filter_(std::move(filter)),
      hidden_(hidden_columns(*here_)),
      statements_(std::move(there)) {
  statements_.keep_expired();
}

Status RouteTeller::add(const Fragment& fragment, Seconds now, std::vector<cassandra::Statement>& out) {
  if (fragment.kind == Fragment::Kind::partition) {
    TRY(PartitionPrefix key, read_partition_prefix(fragment.prefix));
    partition_key_ = std::move(key.partition_key);
    is_taken_ = filter_.takes(*here_, partition_key_);
  }
  if (!is_taken_) return {};
  Bytes shown;
  if (fragment.row.empty() || !hide_columns(fragment.row, hidden_, shown)) return statements_.add(fragment, now, out);
  Fragment without = fragment;
  without.row = shown;
  return shown.empty() ? Status{} : statements_.add(without, now, out);
}

Status RouteTeller::add_mutation(BytesView body, Seconds now, std::vector<cassandra::Statement>& out) {
  using Kind = Fragment::Kind;
  MutationReader mutation(body);
  Bytes prefix;
  append_partition_prefix(token_of(mutation.partition_key), mutation.partition_key, prefix);
  TRY_STATUS(add({.prefix = prefix, .deletion = mutation.partition_deletion}, now, out));
  if (!mutation.static_row.empty()) TRY_STATUS(add({.kind = Kind::static_row, .row = mutation.static_row}, now, out));
  for (RangeWrite range; mutation.next_range(range);) {
    TRY_STATUS(add({.kind = Kind::marker, .position = range.start, .after = range.deletion}, now, out));
    TRY_STATUS(add({.kind = Kind::marker, .position = range.end, .before = range.deletion}, now, out));
  }
  for (BytesView position, row; mutation.next_row(position, row);)
    TRY_STATUS(add({.kind = Kind::row, .position = position, .row = row}, now, out));
  return {};
}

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
