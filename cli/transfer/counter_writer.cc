// Two statements for each counter column of each part: a static one is found by its partition's key alone.
#include "cli/transfer/counter_writer.h"

#include <algorithm>

#include "core/data/identifier.h"

namespace ringlet::cli {

Result<CounterWriter> CounterWriter::prepare(CqlClient client, const TableName& table,
                                             const std::vector<TableColumn>& columns, std::span<const RecordPart> parts,
                                             TransferLevel& level) {
  CounterWriter writer(std::move(client), level);
  writer.types_.assign(columns.size(), native_type(TypeKind::counter));
  for (const RecordPart& part : parts) {
    writer.counters_.emplace_back();
    for (const size_t value : part.values)
      if (columns[value].is_counter) TRY_STATUS(writer.prepare_counter(table, columns, part, value));
  }
  return writer;
}

Status CounterWriter::prepare_counter(const TableName& table, const std::vector<TableColumn>& columns,
                                      const RecordPart& part, size_t value) {
  const bool is_static = columns[value].role == ColumnRole::static_column;
  Counter counter{value, {}, {}, {}};
  std::string where, left_out;
  for (size_t i = 0; i < columns.size(); ++i) {
    const ColumnRole role = columns[i].role;
    if (role != ColumnRole::partition_key && (role != ColumnRole::clustering || is_static)) continue;
    if (!std::ranges::binary_search(part.values, i)) {
      left_out += ", " + quote_if_needed(columns[i].name);
      continue;
    }
    where += (where.empty() ? " WHERE " : " AND ") + quote_if_needed(columns[i].name) + " = ?";
    counter.keys.push_back(i);
  }
  const std::string name = quote_if_needed(columns[value].name);
  TRY(CqlPrepared read, client_.prepare("SELECT " + name + left_out + " FROM " + table.cql() + where + " LIMIT 1"));
  TRY(CqlPrepared add, client_.prepare("UPDATE " + table.cql() + " SET " + name + " = " + name + " + ?" + where));
  for (size_t i = 0; i < counter.keys.size() && i < read.binds.size(); ++i)
    types_[counter.keys[i]] = read.binds[i].type;
  counter.read = std::move(read.id);
  counter.add = std::move(add.id);
  counters_.back().push_back(std::move(counter));
  return {};
}

Status CounterWriter::write(const CqlValues& values, size_t part) {
  for (const Counter& counter : counters_[part])
    if (const auto& wanted = values[counter.value])
      TRY_STATUS(bring_to(counter, load_big<int64_t>(wanted->data()), values));
  return {};
}

Status CounterWriter::bring_to(const Counter& counter, int64_t wanted, const CqlValues& values) {
  CqlValues keys;
  for (const size_t key : counter.keys) keys.push_back(values[key]);
  TRY(const CqlRows rows,
      rows_of(level_->run({}, [&](const CqlOptions& at) { return client_.execute(counter.read, keys, at); })));
  // A row that lacks clustering columns stands before those that begin like it and have them.
  const auto is_null = [](const auto& value) { return !value; };
  const bool is_there =
      !rows.rows.empty() && rows.rows[0][0] && std::all_of(rows.rows[0].begin() + 1, rows.rows[0].end(), is_null);
  const int64_t current = is_there ? load_big<int64_t>(rows.rows[0][0]->data()) : 0;
  if (is_there && current == wanted) return {};
  Bytes difference;  // modulo 2^64, as the counter itself counts
  ByteWriter(difference).big<uint64_t>(static_cast<uint64_t>(wanted) - static_cast<uint64_t>(current));
  keys.insert(keys.begin(), std::move(difference));
  TRY(const CqlAnswer answer, client_.execute(counter.add, keys, {.consistency = level_->code()}));
  if (const auto* error = std::get_if<CqlError>(&answer.body)) return fail(as_error(*error));
  return {};
}

}  // namespace ringlet::cli
