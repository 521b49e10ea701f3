// Column blocks are decoded one sequence at a time, and no key or row is built.
#include "core/replication/series/row_batch.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/data/counter.h"
#include "core/data/row_position.h"
#include "core/data/value_order.h"
#include "core/series/expired_readings.h"
#include "core/storage/columns/column_run.h"
#include "core/storage/compaction/tombstone_gc.h"

namespace ringlet::series {
namespace {

using columns::CellState;
using columns::head_of;
using columns::is_in_all_rows;
using columns::kGroupRows;

constexpr uint64_t kSign = uint64_t{1} << 63, kUuidTicksMask = (uint64_t{1} << 60) - 1;
constexpr uint64_t kOdd = 0x9E3779B97F4A7C15, kDead = 0x5851F42D4C957F2D;

// The hash is part of the peer protocol.
uint64_t mix(uint64_t hash, uint64_t word) {
  hash = (hash ^ word) * kOdd;
  return hash ^ (hash >> 32);
}
uint64_t finish(uint64_t hash, uint64_t word) {
  hash ^= word;
  return mix(mix(hash, hash >> 29), 0);
}
uint64_t cell_hash(uint64_t key, ColumnId column, Word timestamp, Word value) {
  return finish(mix(key + column.raw * kOdd, timestamp), value);
}

// Eight bytes from `offset` on, padded with zeros.
uint64_t word_at(BytesView bytes, size_t offset) {
  const size_t left = bytes.size() - offset;
  if (left >= 8) return load_big<uint64_t>(&bytes[offset]);
  return columns::load_field(&bytes[offset], left) << (64 - 8 * left);
}

uint64_t key_hash(BytesView position) {
  uint64_t hash = position.size();
  for (size_t offset = 0; offset < position.size(); offset += 8) hash = mix(hash, word_at(position, offset));
  return hash;
}

Word widened_float(Word bits) { return word_of(double{std::bit_cast<float>(static_cast<uint32_t>(bits))}); }
Word as_real(Word integer) { return word_of(static_cast<double>(integer_of(integer))); }
bool has_value(uint64_t state) {
  return state == static_cast<uint64_t>(CellState::live) || state == static_cast<uint64_t>(CellState::expiring);
}

// An integer, or the ticks of a timeuuid, from the first eight bytes of its ordered form.
Word from_ordered(uint64_t bytes, uint32_t width, bool descending) {
  if (descending) bytes = ~bytes;
  return width > 8 ? bytes & kUuidTicksMask : word_of(integer_of(bytes ^ kSign) >> (64 - 8 * width));
}

Word from_value(TypeKind type, BytesView value) {
  const uint64_t bytes = word_at(value, 0);
  if (type == TypeKind::timeuuid) return time_first(bytes) & kUuidTicksMask;
  return type == TypeKind::float_ ? widened_float(bytes >> 32) : word_of(integer_of(bytes) >> (64 - 8 * value.size()));
}

const columns::ParsedSequence& parsed(BytesView block, columns::SequenceId id) {
  return reinterpret_cast<const columns::ParsedSequence*>(&block[head_of(block).sequences_at])[id];
}

}  // namespace

RowBatch::RowBatch(const FoldPlan& plan, bool wants_hashes)
    : fields(plan.fields.size()),
      plan_(plan),
      wants_hashes_(wants_hashes),
      purge_{plan.scan.now, gc_before(plan.table, plan.scan.now), Timestamp{INT64_MAX}} {
  for (const auto& field : plan.fields) splits_keys_ |= field.value.is_key() && field.kind != Kind::integer;
}

void RowBatch::convert_times(const Word* raw, const Word* nanos) {
  const bool is_uuid = plan_.time.width > 8, wants_nanos = plan_.scan.windows.tick == Tick::nanosecond;
  for (uint32_t i = 0; i < rows; ++i) {
    int64_t time = integer_of(raw[i]), within = 0;
    if (is_uuid) {
      const int64_t ticks = time - kUuidEpochOffsetTicks;
      time = floor_divide(ticks, kUuidTicksPerMilli);
      within = (ticks - time * kUuidTicksPerMilli) * (kNanosPerMilli / kUuidTicksPerMilli);
    }
    if (nanos != nullptr) within = std::clamp<int64_t>(integer_of(nanos[i]), 0, kNanosPerMilli - 1);
    if (wants_nanos) {
      constexpr Window kMillis{INT64_MIN / kNanosPerMilli - 1, INT64_MAX / kNanosPerMilli};
      const Time wrapped = integer_of(word_of(time) * word_of(kNanosPerMilli) + word_of(within));
      time = kMillis.contains(time) && (wrapped ^ time) >= 0 ? wrapped : kNoNanos;
    }
    times[i] = time;
  }
}

// --- encoded rows ---

uint64_t RowBatch::hash_of(BytesView position, const Deletion& deletion) const {
  if (!wants_hashes_ || deletion.none() || purgeable(deletion, purge_)) return 0;
  return finish(key_hash(position) + kDead, word_of(deletion.at.raw));
}

uint64_t RowBatch::hash_of_static(BytesView row) const { return wants_hashes_ ? hash_of_rest(kOdd, row, true) : 0; }

uint64_t RowBatch::hash_of_rest(uint64_t key, BytesView row, bool with_live_cells) const {
  uint64_t sum = 0;
  const auto add_dead = [&](ColumnId column, const Deletion& deletion, Word what) {
    if (const uint64_t hash = hash_of({}, deletion); hash != 0) sum += cell_hash(key, column, hash, what);
  };
  RowReader reader(row);
  add_dead({}, reader.deletion(), 0);
  if (const Liveness& marker = reader.liveness(); !marker.live_at(purge_.now))
    add_dead({}, {marker.at, Seconds{marker.expires.raw - marker.ttl}}, 1);
  for (const ComplexDeletion& complex : reader.complex_deletions()) add_dead(complex.column, complex.deletion, 0);
  for (CellView cell; reader.next(cell);) {
    if (!cell.live_at(purge_.now))
      add_dead(cell.column, {cell.at, Seconds{cell.local.raw - cell.ttl}}, hash64(cell.path));
    else if (with_live_cells)
      sum += cell_hash(key, cell.column, word_of(cell.at.raw), hash64(cell.value, hash64(cell.path)));
  }
  return sum;
}

// Returns whether the row has the column. `bytes` is empty only for an empty value.
bool RowBatch::read_value(const Source& source, Word& word, BytesView& bytes) {
  if (source.column == nullptr) return false;
  const Column& column = *source.column;
  const CellView* cell = nullptr;
  if (!source.is_key()) {
    const auto found = std::ranges::lower_bound(cells_, column.id, {}, &CellView::column);
    if (found == cells_.end() || found->column != column.id) return false;
    cell = &*found;
    bytes = cell->value;
  } else if (!splits_keys_ && position_.size() == plan_.position_bytes) {
    word = from_ordered(word_at(position_, source.offset), source.width, column.descending);
    bytes = position_;
    return true;
  } else {
    if (column.position >= keys_.size()) return false;
    bytes = keys_[column.position];
  }
  const bool is_number = source.width != 0 && bytes.size() == source.width;
  has_met_empty |= bytes.empty() && kind_of(*column.type) != Kind::bytes;
  word = is_number ? from_value(column.type->kind, bytes) : 0;
  if (cell == nullptr) return true;
  if (cell->kind == CellKind::counter) word = word_of(counter_sum(bytes));
  if (wants_hashes_)
    hashes[0] += cell_hash(key_hashes_[0], column.id, word_of(cell->at.raw),
                           is_number && source.width <= 8 ? word : hash64(bytes));
  return true;
}

bool RowBatch::read_time() {
  Word raw = 0, nanos = 0;
  BytesView bytes;
  if (!read_value(plan_.time, raw, bytes)) return false;
  has_met_empty |= bytes.empty();
  if (bytes.empty()) return false;
  convert_times(&raw, read_value(plan_.nanos, nanos, bytes) ? &nanos : nullptr);
  return true;
}

Status RowBatch::read_row(BytesView position, BytesView row) {
  RowReader reader(row);
  const bool has_marker = reader.liveness().live_at(purge_.now);
  uint32_t dead = 0;
  tombstones = 0;
  cells_.clear();
  // The later cells of a live row matter only to its hash.
  const bool reads_all = wants_hashes_ || !has_marker;
  const ColumnId last = plan_.columns.empty() ? ColumnId{} : plan_.columns.back();
  for (CellView cell; reader.next(cell) && (reads_all || cell.column <= last);) {
    if (!cell.live_at(purge_.now)) {
      ++dead;
      if (cell.kind == CellKind::expiring && !plan_.counts_expired) continue;
      tombstones += std::ranges::count(plan_.scan.fields, cell.column, &ScanField::column) != 0 ? 1 : 0;
    } else if (!cell.has_path || cells_.empty()) {
      cells_.push_back(cell);
    }
  }
  if (wants_hashes_) {
    const uint64_t key = key_hashes_[0] = key_hash(position);
    hashes[0] = has_marker ? finish(key, word_of(reader.liveness().at.raw)) : 0;
    if (!has_marker || dead != 0 || !reader.deletion().none()) hashes[0] += hash_of_rest(key, row, !has_marker);
  }
  rows = has_marker || !cells_.empty() ? 1 : 0;
  if (rows == 0) {
    tombstones = plan_.counts_expired ? std::max(dead, 1u) : deletions_in_reading(row, purge_.now);
    return {};
  }
  position_ = position;
  if (plan_.reads_keys && (splits_keys_ || position.size() != plan_.position_bytes))
    TRY_STATUS(split_position(plan_.table, position, reader.clustering_as_written(), keys_));
  if (plan_.scan.axis && !read_time()) rows = 0;
  for (size_t i = 0; i < fields.size(); ++i) {
    const FoldPlan::Field& field = plan_.fields[i];
    Values& out = fields[i];
    out.has_all = read_value(field.value, out.words[0], out.bytes) &&
                  (!out.bytes.empty() || field.kind == Kind::bytes || field.is_only_counted);
    if (Word other = 0; read_value(field.fallback, other, out.bytes) && !out.bytes.empty() && !out.has_all) {
      out.words[0] = as_real(other);
      out.has_all = true;
    }
    out.has[0] = out.has_all ? 1 : 0;
  }
  passing_ = find_passing();
  return {};
}

// --- tests ---

uint64_t RowBatch::find_passing() const {
  uint64_t passing = UINT64_MAX;
  for (const ScanTest& test : plan_.scan.tests) {
    const Values& values = fields[test.field];
    passing &=
        word_loops().find_within(order_of(plan_.fields[test.field].kind), test.ranks, {values.words.data(), rows});
    for (uint32_t row = 0; !values.has_all && row < rows; ++row) passing &= ~(uint64_t{values.has[row] == 0} << row);
  }
  return passing;
}

uint32_t RowBatch::keep_passing(std::array<uint8_t, kGroupRows>& from) {
  uint32_t kept = 0;
  for (uint64_t left = rows == 0 ? 0 : passing_; left != 0; left &= left - 1)
    from[kept++] = static_cast<uint8_t>(std::countr_zero(left));
  if (kept == rows) return kept;
  const auto move_forward = [&](auto& array) {
    for (uint32_t row = 0; row < kept; ++row) array[row] = array[from[row]];
  };
  move_forward(times);
  for (Values& values : fields) {
    move_forward(values.words);
    if (!values.has_all) move_forward(values.has);
  }
  return kept;
}

// --- column blocks ---

const columns::Slot* RowBatch::slot_of(const Source& source) const {
  return columns::find_slot(block_, source.column->id);
}

bool RowBatch::can_decode(const Source& source, bool is_only_counted) const {
  const columns::Slot* const slot = source.column == nullptr ? nullptr : slot_of(source);
  if (slot == nullptr || (is_only_counted && !wants_hashes_ && source.width == 0)) return true;
  const columns::ValueCoding coding = slot->coding;
  const bool is_real = kind_of(*source.column->type) == Kind::real;
  return source.width != 0 && coding.width == source.width &&
         coding.kind == (is_real ? columns::ValueKind::floating : columns::ValueKind::integer);
}

bool RowBatch::open_block(BytesView block) {
  block_ = block;
  const columns::Head& head = head_of(block);
  if (plan_.reads_keys && (splits_keys_ || head.key_bytes - head.prefix_bytes - 2u != plan_.position_bytes))
    return false;
  for (const Source* source : {&plan_.time, &plan_.nanos})
    if (source->column != nullptr && !source->is_key()) return false;
  if (wants_hashes_ && !is_in_all_rows(block, columns::slots_of(block).front())) return false;
  key_fields_.resize(plan_.reads_keys || wants_hashes_ ? head.fields : 0);
  return std::ranges::all_of(plan_.fields, [this](const FoldPlan::Field& field) {
    return can_decode(field.value, field.is_only_counted) && can_decode(field.fallback, false);
  });
}

// The values of the batch's rows.
const Word* RowBatch::sequence(columns::SequenceId id, Words& buffer) {
  static constexpr Words kZeros{};
  if (id == 0) return kZeros.data();
  const columns::Head& head = head_of(block_);
  const columns::SequenceReader reader{&block_[head.bits_at],
                                       reinterpret_cast<const columns::ParsedGroup*>(&block_[head.groups_at])};
  const uint32_t skipped = begin_ % kGroupRows;
  if (reader.read_group(parsed(block_, id), begin_ / kGroupRows, skipped + rows, buffer.data()))
    return &buffer[skipped];
  is_corrupt_ = true;
  return kZeros.data();
}

// word_at() of each row's position.
void RowBatch::key_bytes(size_t offset, Words& out) {
  const columns::Head& head = head_of(block_);
  offset += head.prefix_bytes + 1u;
  std::fill_n(out.begin(), rows, word_at(block_.substr(head.key_at, head.key_bytes - 1u), offset));
  for (size_t f = 0; f < key_fields_.size(); ++f) {
    const size_t begin = head.field[f].offset, end = begin + head.field[f].width, word_end = offset + 8;
    if (end <= offset || begin >= word_end) continue;
    const size_t up = 8 * (word_end - std::min(end, word_end)), down = 8 * (end - std::min(end, word_end));
    const uint64_t mask = UINT64_MAX >> (64 - 8 * (end - begin)) >> down << up;
    const Word* const values = &key_fields_[f][begin_ % kGroupRows];
    for (size_t i = 0; i < rows; ++i) out[i] = (out[i] & ~mask) | (values[i] >> down << up & mask);
  }
}

void RowBatch::key_column(const Source& source, Words& out) {
  key_bytes(source.offset, out);
  for (size_t i = 0; i < rows; ++i) out[i] = from_ordered(out[i], source.width, source.column->descending);
}

// The baseline vector instructions cannot multiply 64 bits, so vectors would slow these loops down.
void RowBatch::hash_keys() {
  const columns::Head& head = head_of(block_);
  const size_t bytes = head.key_bytes - head.prefix_bytes - 2u;
  Words buffer, other_buffer;
  key_hashes_.fill(bytes);
  for (size_t offset = 0; offset < bytes; offset += 8) {
    key_bytes(offset, buffer);
#pragma clang loop vectorize(disable)
    for (size_t i = 0; i < rows; ++i) key_hashes_[i] = mix(key_hashes_[i], buffer[i]);
  }
  const Word* const first_field = key_fields_.empty() ? sequence(0, buffer) : &key_fields_[0][begin_ % kGroupRows];
  const Word* const time = sequence(head.time, buffer);
  const uint64_t base = head.time_base, factor = head.clock_factor;
  const Word* const later = sequence(columns::slots_of(block_).front().timestamp, other_buffer);
#pragma clang loop vectorize(disable)
  for (size_t i = 0; i < rows; ++i) {
    timestamps_[i] = base + time[i] + factor * first_field[i];
    hashes[i] = finish(key_hashes_[i], timestamps_[i] + later[i]);
  }
}

void RowBatch::read_words(const columns::Slot& slot, Words& out) {
  Words buffer, other_buffer;
  const Word* const digits = sequence(slot.digits, buffer);
  const columns::ValueCoding coding = slot.coding;
  if (const uint64_t entries = slot.entries; entries != 0) {
    const char* const dictionary = &block_[head_of(block_).dictionaries_at + slot.dictionary_at];
    for (size_t i = 0; i < rows; ++i) {
      if (digits[i] >= entries) is_corrupt_ = true;
      out[i] = load_little<Word>(dictionary + 8 * static_cast<size_t>(std::min(digits[i], entries - 1)));
    }
  } else {
    const Word* const corrections = sequence(slot.corrections, other_buffer);
    if (coding.kind == columns::ValueKind::floating && coding.width == 8) {  // the usual case, without branches
      const double scale = columns::kPowersOfTen[coding.exponent];
      for (size_t i = 0; i < rows; ++i)
        out[i] = word_of(static_cast<double>(integer_of(digits[i])) / scale) + corrections[i];
    } else {
      for (size_t i = 0; i < rows; ++i) out[i] = coding.predict(digits[i]) + corrections[i];
    }
  }
  if (coding.kind == columns::ValueKind::floating && coding.width == 4)
    for (size_t i = 0; i < rows; ++i) out[i] = widened_float(out[i]);
}

void RowBatch::read_column(const Source& source, Values& out) {
  const columns::Slot* const slot = slot_of(source);
  out.has_all = source.is_key() || (slot != nullptr && is_in_all_rows(block_, *slot));
  out.has.fill(out.has_all ? 1 : 0);
  if (source.is_key()) return key_column(source, out.words);
  if (slot == nullptr) return;
  Words buffer;
  if (!out.has_all) {
    const Word* const states = sequence(slot->state, buffer);
    for (size_t i = 0; i < rows; ++i) out.has[i] = has_value(states[i]) ? 1 : 0;
  }
  read_words(*slot, out.words);
  if (!wants_hashes_) return;
  const Word* const later = sequence(slot->timestamp, buffer);
  for (size_t i = 0; i < rows; ++i)
    if (out.has[i] != 0)
      hashes[i] += cell_hash(key_hashes_[i], source.column->id, timestamps_[i] + later[i], out.words[i]);
}

void RowBatch::read_field(size_t field, bool reversed) {
  Values& out = fields[field];
  read_column(plan_.fields[field].value, out);
  if (const Source& fallback = plan_.fields[field].fallback; fallback.column != nullptr) {
    Values other{};
    read_column(fallback, other);
    for (size_t i = 0; i < rows; ++i)
      if (other.has[i] != 0 && std::exchange(out.has[i], 1) == 0) out.words[i] = as_real(other.words[i]);
  }
  if (!reversed) return;
  std::reverse(out.words.begin(), out.words.begin() + rows);
  std::reverse(out.has.begin(), out.has.begin() + rows);
}

void RowBatch::read_keys() {
  for (size_t f = 0; f < key_fields_.size(); ++f) sequence(static_cast<columns::SequenceId>(1 + f), key_fields_[f]);
  if (!plan_.scan.axis) return;
  Words raw, nanos;
  key_column(plan_.time, raw);
  if (plan_.nanos.is_key()) key_column(plan_.nanos, nanos);
  convert_times(raw.data(), plan_.nanos.is_key() ? nanos.data() : nullptr);
}

Result<Time> RowBatch::time_at(uint32_t row) {
  begin_ = row;
  rows = 1;
  read_keys();
  if (is_corrupt_) return columns::corrupt_columns();
  return times[0];
}

// The tested fields come first, so that a group without a passing row costs nothing more. A digest needs all fields in any case.
Status RowBatch::read_group(uint32_t begin, uint32_t end, bool reversed) {
  begin_ = begin;
  rows = end - begin;
  const auto comes_first = [this](const FoldPlan::Field& field) {
    return field.is_tested && !wants_hashes_ && !field.value.is_key() && !field.fallback.is_key();
  };
  const bool tests_first =
      !plan_.scan.tests.empty() && std::ranges::all_of(plan_.scan.tests, [&](const ScanTest& test) {
        return comes_first(plan_.fields[test.field]);
      });
  if (tests_first) {
    for (size_t f = 0; f < fields.size(); ++f)
      if (plan_.fields[f].is_tested) read_field(f, reversed);
    passing_ = find_passing();
    if (passing_ == 0) return is_corrupt_ ? Status(columns::corrupt_columns()) : Status{};
  }
  read_keys();
  if (wants_hashes_) hash_keys();
  for (size_t f = 0; f < fields.size(); ++f)
    if (!tests_first || !plan_.fields[f].is_tested) read_field(f, reversed);
  if (!tests_first) passing_ = find_passing();
  if (reversed) {
    std::reverse(times.begin(), times.begin() + rows);
    std::reverse(hashes.begin(), hashes.begin() + rows);
  }
  return is_corrupt_ ? Status(columns::corrupt_columns()) : Status{};
}

}  // namespace ringlet::series
