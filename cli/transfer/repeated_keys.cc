// A row's hash is the sum of its values' hashes, each seeded with its column's name.
#include "cli/transfer/repeated_keys.h"

#include "core/base/checksum.h"
#include "core/base/numbers.h"

namespace ringlet::cli {

std::string repeats_text(uint64_t repeats, uint64_t rows) {
  return "the primary key repeats in " + grouped(repeats) + " of " + counted(rows, "row") +
         ", and the table keeps one row per key. To keep all rows, import into a new table with --key NAME,..., or add "
         "--time-zone if local times repeat an hour";
}

void RepeatedKeys::add(const CqlValues& values, std::span<const TableColumn> columns) {
  uint64_t key = 0, row = 0;
  for (size_t i = 0; i < values.size(); ++i) {
    const uint64_t hash = values[i] ? hash64(*values[i], hash64(columns[i].name)) : 0;
    key += columns[i].is_key() ? hash : 0;
    row += hash;
  }
  keys_.add(key);
  whole_rows_.add(row);
  ++rows_;
}

Result<RepeatedKeys::Counts> RepeatedKeys::finish() {
  TRY(const uint64_t repeats, keys_.finish());
  if (repeats == 0) return Counts{.rows = rows_};
  TRY(const uint64_t copies, whole_rows_.finish());
  return Counts{rows_, repeats, repeats - std::min(copies, repeats)};
}

}  // namespace ringlet::cli
