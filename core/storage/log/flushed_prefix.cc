// The prefix is freed by punching a hole, so the later records keep the offsets that their checksums cover.
#include "core/storage/log/flushed_prefix.h"

#include "core/base/fields.h"
#include "core/storage/log/commit_log_format.h"

namespace ringlet {
namespace {

constexpr const char* kFlushedPrefixSetting = "log-flushed-prefix";

void flushed_prefix_fields(Fields& f, LogPosition& end) {
  f.version(1);
  f(end.segment, end.offset);
  f.require(end.offset >= log_format::kSegmentHeaderBytes);
}

}  // namespace

Bytes encode_flushed_prefix(LogPosition end) { return encode_record(end, flushed_prefix_fields); }

Result<LogPosition> decode_flushed_prefix(BytesView bytes) {
  return decode_record<LogPosition>(bytes, flushed_prefix_fields, "metadata.db: the flushed prefix of the commit log");
}

Task<Result<LogPosition>> load_flushed_prefix(LocalStore& local) {
  CO_TRY(const auto stored, co_await local.setting(kFlushedPrefixSetting));
  co_return stored ? decode_flushed_prefix(*stored) : LogPosition{};
}

Task<Status> store_flushed_prefix(LocalStore& local, LogPosition end) {
  return local.set_setting(kFlushedPrefixSetting, encode_flushed_prefix(end));
}

Status free_flushed_prefix(File& segment, uint64_t end) {
  constexpr uint64_t kBlockBytes = 4096, kKeptBytes = kBlockBytes + log_format::kTableReachBytes;
  if (end < kKeptBytes + kBlockBytes) return {};
  TRY_STATUS(segment.punch_hole_now(kBlockBytes, (end - kKeptBytes) / kBlockBytes * kBlockBytes));
  return segment.sync_now();  // a journaling file system reuses the blocks only after this
}

}  // namespace ringlet
