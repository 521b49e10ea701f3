// Wherever a file cannot be read, the ceiling stands: a mark that is too high costs a warning, and one that is too low could cost a write.
#include "core/migrate/legacy_clock.h"

#include <algorithm>

#include "core/data/logged_mutation.h"
#include "core/data/timestamps.h"
#include "core/env/read_file.h"
#include "core/migrate/staging.h"
#include "core/storage/log/batch_record.h"
#include "core/storage/log/log_replay.h"
#include "core/storage/log/log_segments.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet::migrate {
namespace {

constexpr int64_t kCeilingAheadMicros = 300'000'000;
constexpr uint64_t kSegmentBytesMax = 32u << 20;

Status note_record(const log_format::FoundRecord& record, Timestamp& newest) {
  if (record.header.kind != log_format::RecordKind::mutation) return {};
  if (record.header.table != kBatchTable) {
    TRY(const Mutation mutation, decode_mutation_body(record.header.table, record.payload));
    newest = std::max(newest, newest_timestamp(mutation));
    return {};
  }
  TRY(const auto batch, decode_batch(record.payload));
  if (const auto* begun = std::get_if<BatchBegun>(&batch))
    for (const Mutation& mutation : begun->mutations) newest = std::max(newest, newest_timestamp(mutation));
  return {};
}

Result<Timestamp> newest_in_data(Disk& disk, const std::vector<ManifestFile>& live) {
  Timestamp newest{0};
  for (const ManifestFile& file : live) {
    TRY(const auto reader, SstableReader::open_at(disk, staged(sstable_path(file.table, file.id)), file.id));
    newest = std::max(newest, reader->statistics().max_timestamp);
  }
  const VisitFile scan = [&](const std::string& path) -> Status {
    const auto segment = log_segment_of(std::string_view(path).substr(path.rfind('/') + 1));
    if (!segment) return {};
    TRY(const Bytes bytes, read_file_now(disk, path, kSegmentBytesMax));
    const LogScan::Visit note = [&newest](const log_format::FoundRecord& record, uint64_t) {
      return note_record(record, newest);
    };
    return scan_log_segment(bytes, *segment, std::nullopt, note).status;
  };
  TRY_STATUS(for_each_file(disk, std::string(kLogFolder), scan));
  return newest;
}

}  // namespace

Result<Bytes> convert_clock_mark(Disk& disk, BytesView old, bool stopped_cleanly, const std::vector<ManifestFile>& live,
                                 bool tolerant) {
  ByteReader in(old);
  auto mark = in.big<int64_t>();
  if (in.bad() || !in.done() || mark < 0)
    return fail(Errc::corrupt, "metadata.db: the stored clock mark is not a time");
  if (!stopped_cleanly) {
    const Result<Timestamp> newest = newest_in_data(disk, live);
    const bool is_damaged = !newest && (newest.error().code == Errc::corrupt || newest.error().code == Errc::not_found);
    if (!newest && !is_damaged && !tolerant) return fail(newest.error());
    if (newest) mark = std::clamp(newest->raw, mark - kCeilingAheadMicros, mark);
  }
  Bytes bytes;
  ByteWriter out(bytes);
  for (const int64_t number : {mark, int64_t{0}, int64_t{0}}) out.big(number);
  return bytes;
}

}  // namespace ringlet::migrate
