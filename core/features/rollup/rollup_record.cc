// The count of incomplete windows, and the records' bytes.
#include "core/features/rollup/rollup_record.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/fields.h"

namespace ringlet {
namespace {

constexpr uint8_t kRollupRecordsVersion = 3;

bool add_if_new(std::deque<uint32_t>& hashes, BytesView name) {
  const auto hash = static_cast<uint32_t>(hash64(name));
  if (std::ranges::find(hashes, hash) != hashes.end()) return false;
  if (hashes.size() >= RollupRecord::kCountedMax) hashes.pop_front();
  hashes.push_back(hash);
  return true;
}

}  // namespace

bool RollupRecord::count_incomplete(BytesView window) {
  if (!add_if_new(counted, window)) return false;
  ++incomplete_windows;
  return true;
}

bool RollupRecord::note_loss(BytesView window, uint64_t last_change) {
  Bytes name(window);
  ByteWriter(name).big(last_change);
  return add_if_new(counted, name);
}

static void record_fields(Fields& f, RollupRecords& records) {
  const uint8_t version = f.version(kRollupRecordsVersion, 1, kRollupRecordsVersion);
  const auto big_endian = [&f](auto& number) { f.big_endian(number); };
  f.list(records, [&](auto& item) {
    auto& [target, record] = item;
    f(target, record.incomplete_windows, record.waited_seconds);
    f.list(record.columns, big_endian);
    f.list(record.counted, big_endian);
    if (version >= 2) f(record.accounted);
    if (version >= 3) f(record.accounted_at);
  });
}

Bytes encode_rollup_records(const RollupRecords& records) { return encode_record(records, record_fields); }

Result<RollupRecords> decode_rollup_records(BytesView bytes) {
  return decode_record<RollupRecords>(bytes, record_fields, "metadata.db: the record of roll-ups");
}

}  // namespace ringlet
