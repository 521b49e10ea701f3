// The count of incomplete windows, and the records' bytes.
#include "core/features/rollup/rollup_record.h"

#include <algorithm>

#include "core/base/checksum.h"

namespace ringlet {
namespace {

constexpr uint8_t kRollupRecordsVersion = 3;

}  // namespace

bool RollupRecord::count_incomplete(BytesView window) {
  const auto hash = static_cast<uint32_t>(hash64(window));
  if (std::ranges::find(counted, hash) != counted.end()) return false;
  if (counted.size() >= kCountedMax) counted.pop_front();
  counted.push_back(hash);
  ++incomplete_windows;
  return true;
}

Bytes encode_rollup_records(const RollupRecords& records) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kRollupRecordsVersion);
  out.unsigned_vint(records.size());
  for (const auto& [target, record] : records) {
    out.bytes(target.bytes());
    out.unsigned_vint(record.incomplete_windows);
    out.unsigned_vint(record.waited_seconds);
    out.unsigned_vint(record.columns.size());
    for (const ColumnMark mark : record.columns) out.big(mark);
    out.unsigned_vint(record.counted.size());
    for (const uint32_t hash : record.counted) out.big(hash);
    out.unsigned_vint(record.accounted.size());
    for (const auto& [stream, position] : record.accounted) {
      out.signed_vint(stream);
      out.signed_vint(position);
    }
    out.signed_vint(record.accounted_at.raw);
  }
  return bytes;
}

Result<RollupRecords> decode_rollup_records(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.u8();
  if (version < 1 || version > kRollupRecordsVersion)
    return fail(Errc::corrupt,
                "metadata.db: the roll-up records have version " + std::to_string(version) + ", not 1 to 3");
  RollupRecords records;
  for (uint64_t left = in.unsigned_vint(); left > 0; --left) {
    const BytesView id = in.bytes(sizeof(TableId));
    if (in.bad()) break;
    RollupRecord& record = records[uuid_from_bytes(id)];
    record.incomplete_windows = in.unsigned_vint();
    record.waited_seconds = in.unsigned_vint();
    for (uint64_t marks = in.unsigned_vint(); marks > 0 && !in.bad(); --marks)
      record.columns.insert(in.big<ColumnMark>());
    for (uint64_t windows = in.unsigned_vint(); windows > 0 && !in.bad(); --windows)
      record.counted.push_back(in.big<uint32_t>());
    for (uint64_t streams = version == 1 ? 0 : in.unsigned_vint(); streams > 0 && !in.bad(); --streams) {
      const int64_t stream = in.signed_vint();
      record.accounted[stream] = in.signed_vint();
    }
    if (version >= 3) record.accounted_at.raw = in.signed_vint();
  }
  if (in.bad() || !in.done()) return fail(Errc::corrupt, "metadata.db: the roll-up records are corrupt");
  return records;
}

}  // namespace ringlet
