// Deletions come first, from the widest to the narrowest; then a row's cells, in one row of the log for each timestamp and time to live.
#include "core/storage/change_rows.h"

#include <algorithm>
#include <map>

#include "core/base/checksum.h"
#include "core/base/murmur3.h"
#include "core/data/keys.h"
#include "core/data/shard_of.h"
#include "core/data/value.h"

namespace ringlet {
namespace {

constexpr BytesView kTrue{"\x01", 1};
constexpr int kOffsetBits = 32;  // of a position; above them stands the segment

template <class T>
Bytes big_bytes(T value) {
  Bytes bytes;
  ByteWriter(bytes).big(value);
  return bytes;
}

// One row of the log.
struct Change {
  ChangeOperation operation;
  Timestamp at;
  uint32_t ttl = 0;
  std::map<ColumnId, std::vector<Bytes>> cells = {};  // by the log's columns: a value, or the parts of one
};

Bytes element_key(const Type& type, const CellView& cell) {
  if (!cell.path_as_written.empty()) return Bytes(cell.path_as_written);
  ByteReader in(cell.path);
  return read_ordered(*element_key_type(type), false, in).value_or(Bytes{});
}

void add_value(const Column& column, const CellView& cell, std::vector<Bytes>& parts) {
  if (column.type->is_multi_cell()) parts.push_back(element_key(*column.type, cell));
  if (!column.type->is_multi_cell() || column.type->kind != TypeKind::set) parts.emplace_back(cell.value);
}

// `parts`: numbers of fields, each followed by its value.
Bytes user_value(const Type& type, const std::vector<Bytes>& parts) {
  std::vector<std::optional<BytesView>> fields(type.parameters.size());
  for (size_t i = 0; i < parts.size(); i += 2)
    if (const size_t field = ByteReader(parts[i]).big<uint16_t>(); field < fields.size()) fields[field] = parts[i + 1];
  return join_elements(type, fields);
}

class ChangeWriter {
 public:
  ChangeWriter(const Table& base, BytesView partition_key, LogPosition end, Timestamp now, ChangePart part,
               Mutation& out)
      : base_(base), partition_(split_partition_key(base, partition_key)), now_(now), part_(part), out_(out) {
    append_ordered(*native_type(TypeKind::bigint), big_bytes(change_position(end)), false, position_);
  }

  void add_deletion(ChangeOperation operation, const Deletion& deletion, const std::vector<Bytes>& clustering) {
    if (!deletion.none()) add({operation, deletion.at}, clustering);
  }

  void add_range(const RangeWrite& range) {
    using enum ChangeOperation;
    std::vector<Bytes> start, end;
    const bool starts_after = read_bound(range.start, start), ends_after = read_bound(range.end, end);
    add_deletion(starts_after ? range_start_exclusive : range_start_inclusive, range.deletion, start);
    add_deletion(ends_after ? range_end_inclusive : range_end_exclusive, range.deletion, end);
  }

  void add_row(BytesView row, const std::vector<Bytes>& clustering) {
    RowReader values(row), tombstones(row);
    add_deletion(ChangeOperation::row_deletion, values.deletion(), clustering);
    if (const Liveness& live = values.liveness(); !live.none())
      of_row_.push_back({ChangeOperation::insert, live.at, live.ttl});
    for (CellView cell; values.next(cell);)
      if (const Column* column = base_.find(cell.column); column != nullptr && cell.kind != CellKind::tombstone)
        add_value(*column, cell, change_of(cell.at, cell.ttl).cells[change_column::value(cell.column)]);
    // A collection that is written whole is emptied a microsecond before: both are one row.
    for (const auto& [id, deletion] : values.complex_deletions())
      if (base_.find(id) != nullptr)
        change_of(Timestamp{std::min(deletion.at.raw, INT64_MAX - 1) + 1}).cells[change_column::deleted(id)] = {
            Bytes(kTrue)};
    for (CellView cell; tombstones.next(cell);) {
      const Column* column = base_.find(cell.column);
      if (column == nullptr || cell.kind != CellKind::tombstone) continue;
      auto& cells = change_of(cell.at).cells;
      if (cell.has_path)
        cells[change_column::deleted_elements(cell.column)].push_back(element_key(*column->type, cell));
      else
        cells[change_column::deleted(cell.column)] = {Bytes(kTrue)};
    }
    for (Change& change : of_row_) add(std::move(change), clustering);
    of_row_.clear();
  }

  void finish() {
    if (!last_) return;
    if (part_.is_last) last_->cells[change_column::end_of_batch] = {Bytes(kTrue)};
    write(*last_);
  }

 private:
  // True: the bound lies behind everything that begins with these values.
  bool read_bound(BytesView position, std::vector<Bytes>& values) const {
    ByteReader in(position);
    for (const Column& column : base_.clustering)
      if (!in.done() && in.rest() != kPositionEnd)
        values.push_back(read_ordered(*column.type, column.descending, in).value_or(Bytes{}));
    return !in.done();
  }

  // Without `ttl`: of a deletion, which goes with whatever has its timestamp.
  Change& change_of(Timestamp at, std::optional<uint32_t> ttl = {}) {
    for (Change& change : of_row_)
      if (change.at == at && change.ttl == ttl.value_or(change.ttl)) return change;
    return of_row_.emplace_back(Change{ChangeOperation::update, at, ttl.value_or(0)});
  }

  // Each row waits for the next one, or to be marked as the last.
  void add(Change change, const std::vector<Bytes>& clustering) {
    for (size_t i = 0; i < partition_.size(); ++i)
      change.cells[change_column::value(base_.partition_key[i].id)] = {Bytes(partition_[i])};
    for (size_t i = 0; i < clustering.size(); ++i)
      change.cells[change_column::value(base_.clustering[i].id)] = {clustering[i]};
    if (last_) write(*last_);
    last_ = std::move(change);
  }

  // Of the columns that hold several cells of the base table, in their place the whole value.
  void join_parts(Change& change) const {
    for (const auto* columns : {&base_.statics, &base_.regulars})
      for (const Column& column : *columns) {
        if (!column.type->is_multi_cell()) continue;
        const TypeRef key = element_key_type(*column.type);
        for (const ColumnId id : {change_column::value(column.id), change_column::deleted_elements(column.id)}) {
          const auto found = change.cells.find(id);
          if (found == change.cells.end()) continue;
          std::vector<Bytes>& parts = found->second;
          const TypeKind kind = id == change_column::value(column.id) ? column.type->kind : TypeKind::set;
          const TypeRef type =
              kind == TypeKind::set ? set_type(key, true) : map_type(key, column.type->parameters.back(), true);
          parts = {kind == TypeKind::user ? user_value(*column.type, parts)
                                          : join_elements(*type, {parts.begin(), parts.end()})};
        }
      }
  }

  void write(Change& change) {
    join_parts(change);
    change.cells[change_column::operation] = {Bytes(1, static_cast<char>(change.operation))};
    change.cells[change_column::timestamp] = {big_bytes(change.at.raw)};
    if (change.ttl != 0) change.cells[change_column::ttl] = {big_bytes(int64_t{change.ttl})};
    RowWrite written{position_, {}};
    append_ordered(*native_type(TypeKind::int_), big_bytes(static_cast<int32_t>(part_.rows_before + out_.rows.size())),
                   false, written.position);
    RowBuilder row(written.row);
    row.liveness({.at = now_});
    for (const auto& [id, parts] : change.cells) {
      CellView cell;
      cell.column = id;
      cell.at = now_;
      cell.value = parts.front();
      row.cell(cell);
    }
    row.finish();
    out_.rows.push_back(std::move(written));
  }

  const Table& base_;
  const std::vector<BytesView> partition_;
  const Timestamp now_;
  const ChangePart part_;
  Mutation& out_;
  Bytes position_;  // what the rows' positions begin with
  std::vector<Change> of_row_;
  std::optional<Change> last_;
};

}  // namespace

ChangeStream change_stream(const Uuid& manifest, ShardId shard, uint16_t shard_count) {
  // Few enough bits for a number of JavaScript.
  for (uint64_t id = hash64(Bytes(manifest.bytes()) + big_bytes(shard_count)) >> 16;; ++id) {
    Bytes key = big_bytes(id);
    if (const Token token = token_of(key); shard_of(token, shard_count) == shard) return {std::move(key), token};
  }
}

int64_t change_position(LogPosition end) { return static_cast<int64_t>(end.segment.raw << kOffsetBits | end.offset); }

Mutation change_rows(const Table& base, BytesView body, const ChangeStream& stream, LogPosition end, Timestamp now,
                     ChangePart part) {
  Mutation rows;
  rows.token = stream.token;
  rows.partition_key = stream.key;
  MutationReader mutation(body);
  ChangeWriter writer(base, mutation.partition_key, end, now, part, rows);
  writer.add_deletion(ChangeOperation::partition_deletion, mutation.partition_deletion, {});
  for (RangeWrite range; mutation.next_range(range);) writer.add_range(range);
  if (!mutation.static_row.empty()) writer.add_row(mutation.static_row, {});
  for (BytesView position, row; mutation.next_row(position, row);)
    writer.add_row(
        row, split_position(base, position, RowReader(row).clustering_as_written()).value_or(std::vector<Bytes>{}));
  writer.finish();
  return rows;
}

}  // namespace ringlet
