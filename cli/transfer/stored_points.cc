// One read for each row, so the importer uses this only for a table that has rows, or with --overwrite.
#include "cli/transfer/stored_points.h"

#include "core/data/identifier.h"

namespace ringlet::cli {

Result<StoredPoints> StoredPoints::prepare(CqlClient& client, const TableName& table,
                                           const std::vector<TableColumn>& columns, const std::string& fixed_keys) {
  StoredPoints points;
  std::string selected, where = fixed_keys;
  for (size_t i = 0; i < columns.size(); ++i) {
    const std::string name = quote_if_needed(columns[i].name);
    if (columns[i].is_key()) {
      where += name + " = ? AND ";
      points.keys_.push_back(i);
    } else if (columns[i].role == ColumnRole::regular) {
      selected += (selected.empty() ? "" : ", ") + name + ", writetime(" + name + ")";
      points.fields_.push_back(i);
    }
  }
  if (selected.empty()) return points;
  TRY(CqlPrepared select, client.prepare("SELECT " + selected + " FROM " + table.cql() + " WHERE " +
                                         where.substr(0, where.rfind(" AND "))));
  points.select_ = std::move(select.id);
  return points;
}

Result<StoredPoints::Comparison> StoredPoints::compare(CqlClient& client, TransferLevel& level, const CqlValues& values,
                                                       int64_t at, bool overwrites) const {
  Comparison found{.timestamp = at};
  if (fields_.empty()) return found;
  CqlValues key;
  for (const size_t i : keys_) key.push_back(values[i]);
  auto stored =
      rows_of(level.run({}, [&](const CqlOptions& options) { return client.execute(select_, key, options); }));
  if (!stored && stored.error().code == Errc::invalid)
    return found;  // the write rejects this key too, and names its line
  if (!stored) return fail(std::move(stored).error());
  CqlValues row = stored->rows.empty() ? CqlValues{} : std::move(stored->rows.front());
  row.resize(2 * fields_.size());
  for (size_t i = 0; i < fields_.size(); ++i) {
    const std::optional<Bytes>&value = row[2 * i], &written = row[2 * i + 1];
    if (value == values[fields_[i]]) continue;
    found.lacks_values |= !value;
    if (!written || written->size() != sizeof(int64_t)) continue;
    const auto rival = load_big<int64_t>(written->data());
    const bool wins = rival != INT64_MAX && (overwrites || !ingest::is_late_edit(Timestamp{rival}, Timestamp{at}));
    (wins ? found.conflicts.replaced : found.conflicts.edited) = 1;
    if (wins) found.timestamp = std::max(found.timestamp, rival + 1);
  }
  return found;
}

}  // namespace ringlet::cli
