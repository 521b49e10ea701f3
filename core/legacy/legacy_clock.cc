// Wherever a file cannot be read, the ceiling stands: a mark that is too high costs a warning, and one that is too low could cost a write.
#include "core/legacy/legacy_clock.h"

#include <algorithm>

#include "core/data/logged_mutation.h"
#include "core/data/timestamps.h"
#include "core/env/read_file.h"
#include "core/legacy/staging.h"
#include "core/storage/log/batch_record.h"
#include "core/storage/log/log_replay.h"
#include "core/storage/log/log_segments.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet::migrate {
namespace {

constexpr int64_t kCeilingAheadMicros = 300'000'000;
constexpr uint64_t kSegmentBytesMax = 32u << 20;

// The node gave out no timestamp above its ceiling, so such a timestamp is a client's and says nothing about the node's clock.
struct NewestTimestamp {
  Timestamp ceiling, below_ceiling{0};
  bool any_above = false;  // and the file or mutation that has it may hide one of the node's

  void note(Timestamp at) {
    if (at > ceiling)
      any_above = true;
    else
      below_ceiling = std::max(below_ceiling, at);
  }
};

Status note_record(const log_format::FoundRecord& record, NewestTimestamp& newest) {
  if (record.header.kind != log_format::RecordKind::mutation) return {};
  if (record.header.table != kBatchTable) {
    TRY(const Mutation mutation, decode_mutation_body(record.header.table, record.payload));
    newest.note(newest_timestamp(mutation));
    return {};
  }
  TRY(const auto batch, decode_batch(record.payload));
  if (const auto* begun = std::get_if<BatchBegun>(&batch))
    for (const Mutation& mutation : begun->mutations) newest.note(newest_timestamp(mutation));
  return {};
}

Result<NewestTimestamp> newest_in_data(Disk& disk, const std::vector<ManifestFile>& live, Timestamp ceiling) {
  NewestTimestamp newest{.ceiling = ceiling};
  for (const ManifestFile& file : live) {
    TRY(const auto reader, SstableReader::open_at(disk, staged(sstable_path(file.table, file.id)), file.id));
    newest.note(reader->statistics().max_timestamp);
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
  int64_t ahead = 0;
  if (!stopped_cleanly) {
    const Result<NewestTimestamp> newest = newest_in_data(disk, live, Timestamp{mark});
    const bool is_damaged = !newest && (newest.error().code == Errc::corrupt || newest.error().code == Errc::not_found);
    if (!newest && !is_damaged && !tolerant) return fail(newest.error());
    if (newest && newest->any_above) ahead = mark;
    if (newest) mark = std::max(newest->below_ceiling.raw, mark - kCeilingAheadMicros);
  }
  Bytes bytes;
  ByteWriter out(bytes);
  for (const int64_t number : {mark, int64_t{0}, ahead}) out.big(number);
  return bytes;
}

}  // namespace ringlet::migrate
