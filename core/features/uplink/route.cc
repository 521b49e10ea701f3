// The target's table is the local one with other names and fewer columns.
#include "core/features/uplink/route.h"

#include <algorithm>

#include "core/data/change_log.h"
#include "core/data/keys.h"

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

Result<RowMapper> RowMapper::make(TableRef table, const UplinkRoute& route, std::span<const std::string> withheld) {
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
  RowMapper mapper(std::move(table), std::move(there), std::move(filter));
  mapper.withheld_ = std::move(withheld_ids);
  mapper.site_ = route.site;
  return mapper;
}

RowMapper::RowMapper(TableRef here, TableRef there, KeyFilter filter)
    : here_(std::move(here)), there_(std::move(there)), filter_(std::move(filter)), hidden_(hidden_columns(*here_)) {}

// The site may make the key too long. Then the target rejects that row, and the table goes on.
Bytes RowMapper::partition_key_there(BytesView partition_key) const {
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

bool RowMapper::takes_columns_of(const RowChange& change) const {
  if (change.row.empty()) return true;
  RowReader row(change.row);
  if (!row.liveness().none() || !row.deletion().none()) return true;
  const Table& there = *target_table();
  for (const ComplexDeletion& emptied : row.complex_deletions())
    if (there.find(emptied.column) != nullptr) return true;
  for (CellView cell; row.next(cell);)
    if (there.find(cell.column) != nullptr) return true;
  return withholds_part_of(change);
}

bool RowMapper::withholds_part_of(const RowChange& change) const {
  if (withheld_.empty() || change.row.empty()) return false;
  RowReader row(change.row);
  for (const ComplexDeletion& emptied : row.complex_deletions())
    if (std::ranges::count(withheld_, emptied.column) > 0) return true;
  for (CellView cell; row.next(cell);)
    if (std::ranges::count(withheld_, cell.column) > 0) return true;
  return false;
}

// Each write repeats the key, and has a timestamp and a TTL.
static void measure(TargetRow& row) {
  constexpr size_t kWriteBytes = 52, kLengthBytes = 4;
  const Table& table = *row.table;
  row.writes = row.deletion.none() ? 0 : 1;
  if (!row.cells.empty()) {
    RowReader reader(row.cells);
    row.writes += (reader.liveness().none() ? 0 : 1) + (reader.deletion().none() ? 0 : 1);
    for (const ComplexDeletion& emptied : reader.complex_deletions())
      row.writes += table.find(emptied.column) != nullptr ? 1 : 0;
    Timestamp last = reader.liveness().at;
    for (CellView cell; reader.next(cell);) {
      if (table.find(cell.column) == nullptr) continue;
      row.writes += std::exchange(last, cell.at) != cell.at || row.writes == 0 ? 1 : 0;
      row.bytes += kLengthBytes + cell.path.size() + cell.value.size();
    }
  }
  row.bytes += row.writes * (kWriteBytes + (kLengthBytes * (table.partition_key.size() + table.clustering.size())) +
                             row.partition_key.size() + row.position.size() + row.end.size());
}

TargetRow RowMapper::map(const RowChange& change, const RowTimes& times) const {
  TargetRow row{.kind = change.kind,
                .table = there_,
                .source = here_,
                .token = change.token,
                .partition_key = partition_key_there(change.partition_key),
                .source_key = Bytes(change.partition_key),
                .position = Bytes(change.position),
                .end = Bytes(change.end),
                .deletion = change.deletion,
                .times = times};
  if (!change.row.empty() && !hide_columns(change.row, hidden_, row.cells)) row.cells = change.row;
  measure(row);
  return row;
}

}  // namespace ringlet
