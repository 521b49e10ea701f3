// Compares row by row, and within a row cell by cell. A row's liveness counts as a value, which only a deletion of the row removes.
#include "core/replication/repair/lone_values.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/data/keys.h"

namespace ringlet {
namespace {

using RowPlace = std::tuple<Bytes, Fragment::Kind, BytesView>;  // partition, static or not, position

bool has_row(const Fragment& fragment) {
  return fragment.kind == Fragment::Kind::row || fragment.kind == Fragment::Kind::static_row;
}

RowPlace place_of(const Fragment& row) {
  return {Bytes(row.prefix), row.kind, row.kind == Fragment::Kind::row ? row.position : BytesView()};
}

std::map<RowPlace, BytesView> rows_by_place(const FragmentPage& page) {
  std::map<RowPlace, BytesView> rows;
  PageReader reader(page);
  for (Fragment fragment; !reader.at_end();) {
    reader.next(fragment);
    if (has_row(fragment)) rows.emplace(place_of(fragment), fragment.row);
  }
  return rows;
}

// Returns a row with the tombstones, which is empty if there are none. `theirs` is empty if the others lack the row.
Bytes delete_lone_values(BytesView merged, BytesView theirs, Timestamp deleted_below, Seconds now,
                         Timestamp& oldest_kept) {
  std::set<std::pair<ColumnId, BytesView>> their_cells;
  bool they_have_liveness = false;
  if (!theirs.empty()) {
    RowReader their_row(theirs);
    they_have_liveness = !their_row.liveness().none();
    for (CellView cell; their_row.next(cell);) their_cells.emplace(cell.column, cell.path);
  }
  const auto was_deleted = [&](Timestamp at) {
    if (at >= deleted_below) oldest_kept = std::min(oldest_kept, at);
    return at < deleted_below;
  };
  Bytes tombstones;
  RowBuilder builder(tombstones);
  RowReader row(merged);
  if (row.liveness().live_at(now) && !they_have_liveness && was_deleted(row.liveness().at))
    builder.deletion({row.liveness().at, now});
  builder.clustering_as_written(row.clustering_as_written());
  for (CellView cell; row.next(cell);)
    if (cell.live_at(now) && !their_cells.contains({cell.column, cell.path}) && was_deleted(cell.at))
      builder.cell({.column = cell.column,
                    .kind = CellKind::tombstone,
                    .at = cell.at,
                    .local = now,
                    .has_path = cell.has_path,
                    .path = cell.path,
                    .path_as_written = cell.path_as_written});
  const bool is_empty = builder.empty();
  builder.finish();
  return is_empty ? Bytes() : tombstones;
}

}  // namespace

LoneValues find_lone_values(const FragmentPage& all, const FragmentPage& others, const TableId& table,
                            Timestamp deleted_below, Seconds now) {
  const std::map<RowPlace, BytesView> theirs = rows_by_place(others);
  LoneValues found;
  Bytes prefix;  // of the last mutation
  PageReader reader(all);
  for (Fragment fragment; !reader.at_end();) {
    reader.next(fragment);
    if (!has_row(fragment) || fragment.row.empty()) continue;
    const auto their_row = theirs.find(place_of(fragment));
    Bytes tombstones = delete_lone_values(fragment.row, their_row == theirs.end() ? BytesView() : their_row->second,
                                          deleted_below, now, found.oldest);
    if (tombstones.empty()) continue;
    if (prefix != fragment.prefix) {
      prefix = fragment.prefix;
      auto key = read_partition_prefix(prefix);
      MUST(key.has_value());
      Mutation& begun = found.deletions.emplace_back();
      begun.table = table;
      begun.token = key->token;
      begun.partition_key = std::move(key->partition_key);
    }
    Mutation& mutation = found.deletions.back();
    if (fragment.kind == Fragment::Kind::static_row)
      mutation.static_row = std::move(tombstones);
    else
      mutation.rows.push_back({Bytes(fragment.position), std::move(tombstones)});
  }
  return found;
}

}  // namespace ringlet
