// The other table is this one with other names and fewer columns: what it lacks is not told.
#include "core/features/uplink/route.h"

#include <algorithm>

#include "core/cql/expr/plan_context.h"
#include "core/cql/plan/modify_plan.h"
#include "core/cql/syntax/parser.h"
#include "core/data/change_log.h"
#include "core/data/keys.h"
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
  TRY_STATUS(KeyFilter::make(table, route.where, route.key_names));
  for (const std::string& wanted : route.columns)
    if (table.find(wanted) == nullptr)
      return fail(Errc::invalid, table.keyspace + "." + table.name + " has no column " + wanted);
  return {};
}

constexpr std::string_view kSiteKeyName = "site", kRenamedSuffix = "::tag";

std::string name_beside_site(const std::string& column) {
  std::string_view stem = column;
  while (stem.ends_with(kRenamedSuffix)) stem.remove_suffix(kRenamedSuffix.size());
  return stem == kSiteKeyName ? column + std::string(kRenamedSuffix) : column;
}

static void put_site_first(Table& table) {
  for (std::vector<Column>* columns : {&table.partition_key, &table.clustering, &table.statics, &table.regulars})
    for (Column& column : *columns) column.name = name_beside_site(column.name);
  for (Column& column : table.partition_key) ++column.position;
  table.partition_key.insert(
      table.partition_key.begin(),
      Column{table.next_column_id, std::string(kSiteKeyName), native_type(TypeKind::text), ColumnKind::partition_key});
  ++table.next_column_id.raw;
  table.indexes.clear();
}

Result<RouteTeller> RouteTeller::make(TableRef table, const UplinkRoute& route, std::span<const std::string> withheld) {
  TRY_STATUS(check_table(*table));
  TRY(KeyFilter filter, KeyFilter::make(*table, route.where, route.key_names));
  auto there = std::make_shared<Table>(*table);
  there->keyspace = route.keyspace;
  there->name = route.table;
  const auto is_left_out = [&route](const Column& column) {
    return !route.columns.empty() && std::ranges::find(route.columns, column.name) == route.columns.end();
  };
  const auto is_withheld = [&withheld](const Column& column) { return std::ranges::count(withheld, column.name) > 0; };
  std::vector<ColumnId> withheld_ids;
  for (std::vector<Column>* columns : {&there->statics, &there->regulars}) std::erase_if(*columns, is_left_out);
  if (!route.site.empty()) put_site_first(*there);
  for (std::vector<Column>* columns : {&there->statics, &there->regulars}) {
    for (const Column& column : *columns)
      if (is_withheld(column)) withheld_ids.push_back(column.id);
    std::erase_if(*columns, is_withheld);
  }
  RouteTeller teller(std::move(table), std::move(there), std::move(filter));
  teller.withheld_ = std::move(withheld_ids);
  teller.site_ = route.site;
  return teller;
}

RouteTeller::RouteTeller(TableRef here, TableRef there, KeyFilter filter)
    : here_(std::move(here)),
      filter_(std::move(filter)),
      hidden_(hidden_columns(*here_)),
      statements_(std::move(there)) {
  statements_.keep_expired();
}

// The site may make the key too long. Then the target rejects that row, and the table goes on.
Bytes RouteTeller::partition_key_there(BytesView partition_key) const {
  if (site_.empty()) return Bytes(partition_key);
  std::vector<BytesView> components = split_partition_key(*here_, partition_key);
  components.insert(components.begin(), site_);
  Bytes key;
  ByteWriter out(key);
  for (const BytesView component : components) {
    out.big(static_cast<uint16_t>(component.size()));
    out.bytes(component);
    out.u8(0);
  }
  return key;
}

bool RouteTeller::takes_columns_of(const RowChange& change) const {
  if (change.row.empty()) return true;
  RowReader row(change.row);
  if (!row.liveness().none() || !row.deletion().none()) return true;
  const Table& there = *table_there();
  for (const ComplexDeletion& emptied : row.complex_deletions())
    if (there.find(emptied.column) != nullptr) return true;
  for (CellView cell; row.next(cell);)
    if (there.find(cell.column) != nullptr) return true;
  return withholds_part_of(change);
}

bool RouteTeller::withholds_part_of(const RowChange& change) const {
  if (withheld_.empty() || change.row.empty()) return false;
  RowReader row(change.row);
  for (const ComplexDeletion& emptied : row.complex_deletions())
    if (std::ranges::count(withheld_, emptied.column) > 0) return true;
  for (CellView cell; row.next(cell);)
    if (std::ranges::count(withheld_, cell.column) > 0) return true;
  return false;
}

Status RouteTeller::add(const RowChange& change, Seconds now, std::vector<cassandra::Statement>& out) {
  using Kind = RowChange::Kind;
  Bytes prefix;
  append_partition_prefix(change.token, partition_key_there(change.partition_key), prefix);
  const Deletion of_partition = change.kind == Kind::partition_deletion ? change.deletion : Deletion{};
  TRY_STATUS(statements_.add({.prefix = prefix, .deletion = of_partition}, now, out));
  if (change.kind == Kind::partition_deletion) return {};
  if (change.kind == Kind::range_deletion) {
    constexpr auto kMarker = Fragment::Kind::marker;
    TRY_STATUS(statements_.add({.kind = kMarker, .position = change.position, .after = change.deletion}, now, out));
    return statements_.add({.kind = kMarker, .position = change.end, .before = change.deletion}, now, out);
  }
  Bytes shown;
  const BytesView row = hide_columns(change.row, hidden_, shown) ? BytesView(shown) : change.row;
  if (row.empty()) return {};
  const auto kind = change.kind == Kind::static_row ? Fragment::Kind::static_row : Fragment::Kind::row;
  return statements_.add({.kind = kind, .position = change.position, .row = row}, now, out);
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
