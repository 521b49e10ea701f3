// The part of Batch that moves contested rows to the positions that shared_time.h chooses.
#include <algorithm>
#include <set>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/data/value.h"
#include "core/features/ingest/batch.h"
#include "core/features/ingest/limits.h"

namespace ringlet::ingest {
namespace {

void append_nanos(const Table& table, int32_t nanos, Bytes& position) {
  char bytes[sizeof nanos];
  store_big(bytes, static_cast<uint32_t>(nanos));
  const Column& column = table.clustering.back();
  append_ordered(*column.type, BytesView(bytes, sizeof bytes), column.descending, position);
}

bool holds_value(BytesView row, ColumnId column, BytesView value) {
  if (row.empty()) return false;
  RowReader reader(row);
  for (CellView cell; reader.next(cell);)
    if (cell.column == column) return cell.kind != CellKind::tombstone && cell.value == value;
  return false;
}

}  // namespace

// A position without its last component, which has a fixed size.
BytesView Batch::millisecond_of(const Table& table, BytesView position) {
  Bytes nanos;
  append_nanos(table, 0, nanos);
  return position.substr(0, position.size() - std::min(position.size(), nanos.size()));
}

std::optional<int32_t> Batch::nanos_of(const Table& table, BytesView position) {
  const Column& column = table.clustering.back();
  ByteReader in(position.substr(millisecond_of(table, position).size()));
  const Result<Bytes> bytes = read_ordered(*column.type, column.descending, in);
  if (!bytes || bytes->size() != sizeof(int32_t)) return std::nullopt;
  return load_big<int32_t>(bytes->data());
}

std::vector<Batch::Lookup> Batch::lookups() const {
  std::map<uint32_t, std::set<BytesView>> times;
  for (const Contested& point : contested_)
    times[point.partition].insert(
        millisecond_of(*partitions_[point.partition].table->layout.table, view(rows_[point.row].position)));
  std::vector<Lookup> all;
  for (const auto& [index, milliseconds] : times) {
    const Partition& partition = partitions_[index];
    Lookup& lookup =
        all.emplace_back(index, partition.table->layout.table->id, Token{static_cast<int64_t>(partition.hash)});
    append_partition_prefix(lookup.token, view(partition.key), lookup.range.first_prefix);
    lookup.range.one_partition = true;
    lookup.range.static_row = partition.statics.first != kNone;
    lookup.range.slices.clear();
    for (const BytesView millisecond : milliseconds) {
      lookup.range.slices.push_back({Bytes(millisecond), Bytes(millisecond) + kPositionEnd});
      lookup.keys.push_back(key_of(partition, millisecond));
    }
  }
  return all;
}

uint64_t Batch::key_of(const Partition& partition, BytesView millisecond) {
  return hash64(millisecond, hash64(partition.table->layout.table->id.bytes(), partition.hash));
}

PointValues Batch::values_of(const Contested& point, BytesView stored_statics) const {
  const Layout& layout = partitions_[point.partition].table->layout;
  const bool is_json = point.labels == Labels::members;
  PointValues values{.origin = point.origin + point.ordinal,
                     .names_all_labels = point.labels != Labels::own_tags,
                     .follows_object = point.ordinal > 0};
  const Cells cells = rows_[point.row].cells;
  for (uint32_t i = 0; i < cells.count; ++i) {
    const Cell& cell = cells_[cells.first + i];
    values.columns[cell.column] = {view(cell.value),
                                   i < point.tags || (is_json && is_label(*layout.table->find(cell.column)))};
  }
  for (const Cell& tag : std::span(cells_).subspan(point.static_tags.first, point.static_tags.count))
    values.changes_static_tag |= !holds_value(stored_statics, tag.column, view(tag.value));
  return values;
}

void Batch::separate(const Lookup& lookup, const FragmentPage& stored, RecentOrigins& origins) {
  Partition& partition = partitions_[lookup.partition];
  const Table& table = *partition.table->layout.table;
  std::map<Bytes, SharedTime, std::less<>> times;
  const auto time_of = [&](BytesView position) -> SharedTime& {
    const BytesView millisecond = millisecond_of(table, position);
    return times.try_emplace(Bytes(millisecond), table, key_of(partition, millisecond), origins).first->second;
  };
  Deletion deletion;
  BytesView statics;
  Fragment fragment;
  for (PageReader page(stored); !page.at_end();) {
    page.next(fragment);
    if (fragment.kind == Fragment::Kind::partition) deletion = fragment.deletion;
    if (fragment.kind == Fragment::Kind::static_row) statics = fragment.row;
    if (fragment.kind != Fragment::Kind::row) continue;
    if (const auto nanos = nanos_of(table, fragment.position))
      time_of(fragment.position).add_stored(*nanos, fragment.row, deletion);
  }

  // `times` has views of bytes_, so nothing is added to that until all points are placed.
  std::vector<std::pair<uint32_t, std::optional<int32_t>>> moves;
  for (const Contested& point : contested_) {
    if (point.partition != lookup.partition) continue;
    const BytesView position = view(rows_[point.row].position);
    const std::optional<int32_t> sent = nanos_of(table, position);
    MUST(sent.has_value());
    SharedTime& time = time_of(position);
    if (const auto placed = time.place(*sent, values_of(point, statics)); placed != sent)
      moves.emplace_back(point.row, placed);
    if (time.has_replaced() && point.if_replacing) note(*point.if_replacing, *partition.table);
  }
  for (const auto& [row, nanos] : moves) {
    if (!nanos) {
      reject_row(partition, row,
                 Error(Errc::invalid,
                       "too many other series have a point with this key and time: send a finer time, "
                       "or name the device in the topic or the table's key"));
      continue;
    }
    scratch_ = millisecond_of(table, view(rows_[row].position));
    append_nanos(table, *nanos, scratch_);
    rows_[row].position = keep(scratch_);
    partition.is_sorted = false;
  }
}

void Batch::reject_lookup(const Lookup& lookup, const Error& error) {
  for (const Contested& point : contested_)
    if (point.partition == lookup.partition) reject_row(partitions_[point.partition], point.row, error);
}

void Batch::reject_row(Partition& partition, uint32_t row, Error error) {
  remove_row(partition, row);
  reject(rows_[row].source, std::move(error), partition.table->layout.table.get());
}

void Batch::remove_row(Partition& partition, uint32_t row) {
  uint32_t before = kNone;
  for (uint32_t at = partition.rows.first; at != row; at = rows_[at].next) {
    MUST(at != kNone);
    before = at;
  }
  (before == kNone ? partition.rows.first : rows_[before].next) = rows_[row].next;
  if (partition.rows.last == row) partition.rows.last = before;
  --partition.table->points;
  --points_;
}

}  // namespace ringlet::ingest
