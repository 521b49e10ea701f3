// Each list is a count, and then its elements with sized bounds.
#include "core/replication/rpc/read_bounds.h"

#include "core/data/keys.h"

namespace ringlet {

constexpr uint8_t kOnePartition = 1, kStaticRow = 2, kReversed = 4, kFirstApart = 8, kDigest = 16;  // of a read
constexpr uint8_t kDespiteGaps = 32;  // only to a node that has refused for a gap, so never to a release before 0.5.0

void write_slices(const std::vector<Slice>& slices, ByteWriter& out) {
  out.unsigned_vint(slices.size());
  for (const Slice& slice : slices) {
    out.sized_bytes(slice.start);
    out.sized_bytes(slice.end);
  }
}

// Ascending and disjoint, as ReadRange wants them.
Result<std::vector<Slice>> read_slices(ByteReader& in) {
  std::vector<Slice> slices;
  for (uint64_t left = in.unsigned_vint(); left > 0 && !in.bad(); --left) {
    Slice slice{Bytes(in.sized_bytes()), Bytes(in.sized_bytes())};
    if (slice.start >= slice.end || (!slices.empty() && slice.start < slices.back().end))
      return fail(Errc::corrupt, "malformed peer message: slices are out of order");
    slices.push_back(std::move(slice));
  }
  return slices;
}

void write_conditions(const std::vector<ValueCondition>& values, ByteWriter& out) {
  out.unsigned_vint(values.size());
  for (const ValueCondition& condition : values) {
    out.u8(condition.of_partition ? 1 : 0);
    out.sized_bytes(condition.all_bits);
    out.unsigned_vint(condition.ranges.size());
    for (const ValueRange& range : condition.ranges) {
      out.sized_bytes(range.first);
      out.sized_bytes(range.last);
    }
  }
}

// Each condition has a range at least, and those ascend.
Result<std::vector<ValueCondition>> read_conditions(ByteReader& in) {
  std::vector<ValueCondition> values;
  for (uint64_t left = in.unsigned_vint(); left > 0 && !in.bad(); --left) {
    ValueCondition condition;
    const uint8_t of_partition = in.u8();
    condition.of_partition = of_partition == 1;
    condition.all_bits = in.sized_bytes();
    for (uint64_t ranges = in.unsigned_vint(); ranges > 0 && !in.bad(); --ranges) {
      ValueRange range{Bytes(in.sized_bytes()), Bytes(in.sized_bytes())};
      const bool ascends = condition.ranges.empty() || condition.ranges.back().first < range.first;
      if (!ascends || (!range.is_one() && range.last < range.first))
        return fail(Errc::corrupt, "malformed peer message: values are out of order");
      condition.ranges.push_back(std::move(range));
    }
    if (condition.ranges.empty() || of_partition > 1)
      return fail(Errc::corrupt, "malformed peer message: a condition has no values");
    values.push_back(std::move(condition));
  }
  return values;
}

void write_range(const ReadRange& range, bool wants_digest, ByteWriter& out) {
  out.u8(static_cast<uint8_t>((range.one_partition ? kOnePartition : 0) | (range.static_row ? kStaticRow : 0) |
                              (range.reversed ? kReversed : 0) | (range.slices_of_first ? kFirstApart : 0) |
                              (wants_digest ? kDigest : 0) | (range.despite_gaps ? kDespiteGaps : 0)));
  out.sized_bytes(range.first_prefix);
  out.sized_bytes(range.last_prefix);
  write_slices(range.slices, out);
  if (range.slices_of_first) write_slices(*range.slices_of_first, out);
  write_conditions(range.values, out);
}

Result<bool> read_range(ByteReader& in, ReadRange& range) {
  const uint8_t flags = in.u8();
  range.one_partition = (flags & kOnePartition) != 0;
  range.static_row = (flags & kStaticRow) != 0;
  range.reversed = (flags & kReversed) != 0;
  range.despite_gaps = (flags & kDespiteGaps) != 0;
  range.first_prefix = in.sized_bytes();
  range.last_prefix = in.sized_bytes();
  TRY(range.slices, read_slices(in));
  if (flags & kFirstApart) {
    TRY(range.slices_of_first, read_slices(in));
  }
  TRY(range.values, read_conditions(in));
  if (in.bad() || flags >= 2 * kDespiteGaps) return fail(Errc::corrupt, "malformed peer message: invalid read request");
  const size_t prefix_bytes = partition_prefix_bytes(range.first_prefix);
  if (range.one_partition && (prefix_bytes == 0 || prefix_bytes != range.first_prefix.size()))
    return fail(Errc::corrupt, "malformed peer message: a read request has no valid partition key");
  return (flags & kDigest) != 0;
}

}  // namespace ringlet
