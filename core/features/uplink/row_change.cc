// Splits mutations and fragment streams into changes, and hashes them.
#include "core/features/uplink/row_change.h"

#include <algorithm>
#include <utility>

#include "core/base/checksum.h"
#include "core/base/murmur3.h"
#include "core/cql/expr/time_window.h"
#include "core/data/keys.h"
#include "core/data/value.h"

namespace ringlet {

RowTimes times_of(const RowChange& change) {
  RowTimes times;
  const auto note = [&times](Timestamp at) {
    if (at == kNoTimestamp) return;
    times.oldest = std::min(times.oldest, at);
    times.newest = std::max(times.newest, at);
  };
  // An expiry that was set before the clock was trusted says nothing yet.
  const auto note_value = [&times](Seconds expires, uint32_t boot) {
    const Seconds end = boot == 0 ? expires : kNoExpiry;
    times.deleted = std::min(times.deleted, end);
    times.expires = std::exchange(times.has_values, true) ? std::max(times.expires, end) : end;
  };
  const auto note_deletion = [&](const Deletion& deletion) {
    note(deletion.at);
    if (!deletion.none()) times.deleted = std::min(times.deleted, deletion.local);
  };
  note_deletion(change.deletion);
  if (change.row.empty()) return times;
  RowReader row(change.row);
  note(row.liveness().at);
  note_deletion(row.deletion());
  if (!row.liveness().none()) note_value(row.liveness().expires, row.liveness().boot);
  for (const ComplexDeletion& emptied : row.complex_deletions()) note_deletion(emptied.deletion);
  for (CellView cell; row.next(cell);) {
    note(cell.at);
    if (cell.kind == CellKind::tombstone)
      times.deleted = std::min(times.deleted, cell.local);
    else
      note_value(cell.kind == CellKind::expiring ? cell.local : kNoExpiry, cell.boot);
  }
  return times;
}

int64_t reading_time_of(const RowChange& change, const Table& table, const Column& time) {
  if (change.kind != RowChange::Kind::row || time.kind != ColumnKind::clustering) return INT64_MAX;
  ByteReader in(change.position);
  for (const Column& column : table.clustering) {
    const auto value = read_ordered(*column.type, column.descending, in);
    if (!value) break;
    if (&column == &time) return value->empty() ? INT64_MAX : cql::milliseconds_of(time.type->kind, *value);
  }
  return INT64_MAX;
}

uint64_t hash_of(const RowChange& change, const TableId& table, uint64_t copy) {
  Bytes head(table.bytes());
  ByteWriter out(head);
  out.u8(static_cast<uint8_t>(change.kind));
  for (const BytesView part : {change.partition_key, change.position, change.end}) out.sized_bytes(part);
  out.big(change.deletion.at.raw);
  return hash64(change.row, hash64(head, copy));
}

MutationChanges::MutationChanges(BytesView body) : reader_(body), token_(token_of(reader_.partition_key)) {}

std::optional<RowChange> MutationChanges::next() {
  using Kind = RowChange::Kind;
  RowChange change{.token = token_, .partition_key = reader_.partition_key};
  if (!reader_.partition_deletion.none()) {
    change.kind = Kind::partition_deletion;
    change.deletion = std::exchange(reader_.partition_deletion, {});
    return change;
  }
  if (!reader_.static_row.empty()) {
    change.kind = Kind::static_row;
    change.row = std::exchange(reader_.static_row, {});
    return change;
  }
  has_ranges_ = has_ranges_ && reader_.next_range(range_);
  if (has_ranges_)
    return RowChange{Kind::range_deletion, token_, change.partition_key, range_.start, range_.end, {}, range_.deletion};
  if (!reader_.next_row(change.position, change.row)) return std::nullopt;
  return change;
}

Result<std::optional<RowChange>> FragmentChanges::add(const Fragment& fragment) {
  using Kind = RowChange::Kind;
  if (fragment.kind == Fragment::Kind::partition) {
    TRY(PartitionPrefix prefix, read_partition_prefix(fragment.prefix));
    token_ = prefix.token;
    partition_key_ = std::move(prefix.partition_key);
    if (fragment.deletion.none()) return std::nullopt;
    return RowChange{Kind::partition_deletion, token_, partition_key_, {}, {}, {}, fragment.deletion};
  }
  if (fragment.kind == Fragment::Kind::marker) {
    range_start_ = std::exchange(last_marker_, Bytes(fragment.position));
    if (fragment.before.none()) return std::nullopt;
    return RowChange{Kind::range_deletion, token_, partition_key_, range_start_, last_marker_, {}, fragment.before};
  }
  if (fragment.kind == Fragment::Kind::static_row)
    return RowChange{Kind::static_row, token_, partition_key_, {}, {}, fragment.row};
  return RowChange{Kind::row, token_, partition_key_, fragment.position, {}, fragment.row};
}

}  // namespace ringlet
