// Encodes and decodes mutations. decode_mutation() checks everything, since bytes come in there; MutationReader trusts
// bytes that were checked before.
#include "core/data/mutation.h"

#include <algorithm>

#include "core/base/murmur3.h"
#include "core/base/must.h"
#include "core/data/logged_mutation.h"
#include "core/data/reconcile.h"

namespace ringlet {
namespace {

constexpr uint8_t kVersion = 1;
constexpr uint8_t kHasPartitionDeletion = 1, kHasStaticRow = 2, kByClock = 4, kAhead = 8, kGiven = 16;

// Writes into room that is there already. A write's fields are many and small, and each that is appended to a string on
// its own asks how large that is.
class RoomWriter {
 public:
  explicit RoomWriter(char* at) : at_(at) {}
  void u8(uint8_t v) { *at_++ = static_cast<char>(v); }
  void unsigned_vint(uint64_t v) {
    if (v < 0x80) return u8(static_cast<uint8_t>(v));
    at_ += store_unsigned_vint(at_, v);
  }
  void signed_vint(int64_t v) { unsigned_vint(zigzag(v)); }
  void sized_bytes(BytesView v) {
    unsigned_vint(v.size());
    at_ += v.copy(at_, v.size());
  }
  const char* at() const { return at_; }

 private:
  char* at_;
};

size_t encoded_bytes_max(const Mutation& mutation) {
  constexpr size_t kFields = 8, kFieldsOfRange = 4, kFieldsOfRow = 2;
  const size_t fields = kFields + kFieldsOfRange * mutation.ranges.size() + kFieldsOfRow * mutation.rows.size();
  size_t total = fields * kVintBytesMax + mutation.partition_key.size() + mutation.static_row.size();
  for (const RangeWrite& range : mutation.ranges) total += range.start.size() + range.end.size();
  for (const RowWrite& row : mutation.rows) total += row.position.size() + row.row.size();
  return total;
}

void encode_deletion(const Deletion& deletion, RoomWriter& out) {
  out.signed_vint(deletion.at.raw);
  out.signed_vint(deletion.local.raw);
}

Deletion decode_deletion(ByteReader& in) {
  const Timestamp at{in.signed_vint()};
  return {at, Seconds{in.signed_vint()}};
}

Status malformed(const char* what) { return fail(Errc::corrupt, std::string("mutation: ") + what); }

Status decode_ranges(ByteReader& in, std::vector<RangeWrite>& ranges) {
  for (uint64_t left = in.unsigned_vint(); left > 0 && !in.bad(); --left) {
    RangeWrite& range = ranges.emplace_back();
    range.start = in.sized_bytes();
    range.end = in.sized_bytes();
    range.deletion = decode_deletion(in);
    if (in.bad() || range.start >= range.end || range.deletion.none()) return malformed("a range tombstone is empty");
  }
  return {};
}

Status decode_rows(ByteReader& in, std::vector<RowWrite>& rows) {
  for (uint64_t left = in.unsigned_vint(); left > 0 && !in.bad(); --left) {
    const BytesView position = in.sized_bytes(), row = in.sized_bytes();
    if (!rows.empty() && rows.back().position >= position) return malformed("rows are out of order");
    TRY_STATUS(validate_row(row));
    rows.push_back({Bytes(position), Bytes(row)});
  }
  return {};
}

void merge_row_into(Bytes& into, BytesView from) {
  if (from.empty()) return;
  if (into.empty()) {
    into = from;
    return;
  }
  const BytesView both[] = {into, from};
  Bytes merged;
  merge_rows(both, merged);
  into = std::move(merged);
}

}  // namespace

size_t Mutation::bytes() const {
  size_t total = 64 + partition_key.size() + static_row.size();
  for (const RangeWrite& range : ranges) total += 24 + range.start.size() + range.end.size();
  for (const RowWrite& row : rows) total += 8 + row.position.size() + row.row.size();
  return total;
}

static bool only_deletes(BytesView row) {
  RowReader reader(row);
  for (CellView cell; reader.next(cell);)
    if (cell.kind != CellKind::tombstone) return false;
  return reader.liveness().none();
}

bool Mutation::only_deletes() const {
  return (static_row.empty() || ringlet::only_deletes(static_row)) &&
         std::ranges::all_of(rows, [](const RowWrite& write) { return ringlet::only_deletes(write.row); });
}

void encode_mutation(const Mutation& mutation, ByteWriter& out) {
  out.u8(kVersion);
  out.bytes(mutation.table.bytes());
  encode_mutation_body(mutation, out);
}

void encode_mutation_body(const Mutation& mutation, ByteWriter& out) {
  Bytes& bytes = out.out();
  const size_t begin = bytes.size();
  resize_for_overwrite(bytes, begin + encoded_bytes_max(mutation));
  RoomWriter room(bytes.data() + begin);
  room.unsigned_vint(mutation.schema.raw);
  room.sized_bytes(mutation.partition_key);
  room.u8(static_cast<uint8_t>((mutation.partition_deletion.none() ? 0 : kHasPartitionDeletion) |
                               (mutation.static_row.empty() ? 0 : kHasStaticRow) |
                               (mutation.marks.by_clock ? kByClock : 0) | (mutation.marks.ahead ? kAhead : 0) |
                               (mutation.marks.given ? kGiven : 0)));
  if (!mutation.partition_deletion.none()) encode_deletion(mutation.partition_deletion, room);
  if (!mutation.static_row.empty()) room.sized_bytes(mutation.static_row);
  room.unsigned_vint(mutation.ranges.size());
  for (const RangeWrite& range : mutation.ranges) {
    room.sized_bytes(range.start);
    room.sized_bytes(range.end);
    encode_deletion(range.deletion, room);
  }
  room.unsigned_vint(mutation.rows.size());
  for (const RowWrite& row : mutation.rows) {
    room.sized_bytes(row.position);
    room.sized_bytes(row.row);
  }
  const auto end = static_cast<size_t>(room.at() - bytes.data());
  MUST(end <= bytes.size());
  bytes.resize(end);
}

Result<Mutation> decode_mutation(BytesView bytes) {
  ByteReader in{bytes};
  if (const uint8_t version = in.u8(); version != kVersion) {
    return fail(Errc::corrupt, "mutation: unknown version " + std::to_string(version));
  }
  const BytesView table = in.bytes(16);
  if (in.bad()) return fail(Errc::corrupt, "mutation: malformed header");
  return decode_mutation_body(uuid_from_bytes(table), in.rest());
}

Result<Mutation> decode_mutation_body(const TableId& table, BytesView body) {
  ByteReader in{body};
  Mutation mutation;
  mutation.schema = SchemaVersion{in.unsigned_vint()};
  mutation.partition_key = in.sized_bytes();
  const uint8_t flags = in.u8();
  if (in.bad() || mutation.partition_key.empty() ||
      (flags & ~(kHasPartitionDeletion | kHasStaticRow | kByClock | kAhead | kGiven)) != 0) {
    return fail(Errc::corrupt, "mutation: malformed header");
  }
  mutation.table = table;
  mutation.token = token_of(mutation.partition_key);
  mutation.marks.by_clock = (flags & kByClock) != 0;
  mutation.marks.ahead = (flags & kAhead) != 0;
  mutation.marks.given = (flags & kGiven) != 0;
  if (flags & kHasPartitionDeletion) {
    mutation.partition_deletion = decode_deletion(in);
    if (mutation.partition_deletion.none()) return fail(Errc::corrupt, "mutation: empty partition tombstone");
  }
  if (flags & kHasStaticRow) {
    mutation.static_row = in.sized_bytes();
    TRY_STATUS(validate_row(mutation.static_row));
  }
  TRY_STATUS(decode_ranges(in, mutation.ranges));
  TRY_STATUS(decode_rows(in, mutation.rows));
  if (in.bad() || !in.done()) return fail(Errc::corrupt, "mutation: wrong length");
  return mutation;
}

MutationReader::MutationReader(BytesView body) : in_(body) {
  in_.unsigned_vint();
  partition_key = in_.sized_bytes();
  const uint8_t flags = in_.u8();
  if (flags & kHasPartitionDeletion) partition_deletion = decode_deletion(in_);
  if (flags & kHasStaticRow) static_row = in_.sized_bytes();
}

bool MutationReader::count_down(bool& begun) {
  if (!begun) left_ = in_.unsigned_vint();
  begun = true;
  MUST(!in_.bad());
  return left_-- != 0;
}

bool MutationReader::next_range(RangeWrite& out) {
  if (!count_down(ranges_begun_)) return false;
  out.start = in_.sized_bytes();
  out.end = in_.sized_bytes();
  out.deletion = decode_deletion(in_);
  return true;
}

bool MutationReader::next_row(BytesView& position, BytesView& row) {
  if (!count_down(rows_begun_)) return false;
  position = in_.sized_bytes();
  row = in_.sized_bytes();
  return true;
}

void merge_mutation(Mutation& into, Mutation&& from) {
  MUST(into.table == from.table && into.partition_key == from.partition_key);
  into.schema = std::max(into.schema, from.schema);
  const bool is_mixed = into.stamp.is_mixed || from.stamp.is_mixed || into.stamp.by != from.stamp.by;
  if (into.stamp.by == StampedBy::statement) into.stamp = from.stamp;
  into.stamp.is_mixed = is_mixed;
  into.partition_deletion = newer(into.partition_deletion, from.partition_deletion);
  merge_row_into(into.static_row, from.static_row);
  std::ranges::move(from.ranges, std::back_inserter(into.ranges));
  if (from.rows.empty()) return;
  if (into.rows.empty() || into.rows.back().position < from.rows.front().position) {
    std::ranges::move(from.rows, std::back_inserter(into.rows));
    return;
  }
  if (from.rows.size() == 1) {
    RowWrite& one = from.rows.front();
    const auto at = std::ranges::lower_bound(into.rows, one.position, {}, &RowWrite::position);
    if (at != into.rows.end() && at->position == one.position)
      merge_row_into(at->row, one.row);
    else
      into.rows.insert(at, std::move(one));
    return;
  }

  std::vector<RowWrite> rows;
  rows.reserve(into.rows.size() + from.rows.size());
  std::ranges::merge(std::move_iterator(into.rows.begin()), std::move_iterator(into.rows.end()),
                     std::move_iterator(from.rows.begin()), std::move_iterator(from.rows.end()),
                     std::back_inserter(rows),
                     [](const RowWrite& a, const RowWrite& b) { return a.position < b.position; });
  into.rows.clear();
  for (RowWrite& row : rows) {
    if (!into.rows.empty() && into.rows.back().position == row.position)
      merge_row_into(into.rows.back().row, row.row);
    else
      into.rows.push_back(std::move(row));
  }
}

}  // namespace ringlet
