// Each list is a count, and then its elements with sized bounds.
#include "core/replication/rpc/read_bounds.h"

namespace ringlet {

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

}  // namespace ringlet
