// Finds the segments, decides by their headers and the list in metadata.db which of them count, and replays those in
// order. Damage is reported as a hole and passed over. A disk that cannot be read, another format version, or an intact
// record that cannot be applied ends the start.
#include "core/storage/log/log_replay.h"

#include <algorithm>

#include "core/storage/log/flushed_prefix.h"

namespace ringlet {
namespace {

using log_format::kSegmentHeaderBytes;
using log_format::SegmentHeader;

constexpr uint64_t kStepBytes = 512u << 10;  // of a segment that is flushed and freed part by part

struct Segment {
  SegmentId id;
  std::string path;
  std::unique_ptr<File> file;
  uint64_t bytes = 0;
  std::optional<SegmentHeader> header;  // when it is intact and of this life of the file
  std::optional<uint64_t> end;          // as the successor tells it
  bool abandoned = false;
  bool made = false;            // the part of its header that it was made with is intact
  uint64_t synced_through = 0;  // as its records tell
  bool trimmed = false;         // by this replay: it is shorter than the list said at the start
};

class Replayer {
 public:
  explicit Replayer(LogReplayWork& work) : work_(work), files_(work.files), report_(work.report) {}

  Task<Result<LogReplayed>> run() {
    if (work_.local != nullptr) {
      CO_TRY(flushed_prefix_, co_await load_flushed_prefix(*work_.local));
    }
    CO_TRY_STATUS(find_segments());
    report_missing();
    link_segments();
    for (const Segment& segment : segments_) {
      files_.add(segment.id, segment.bytes, keeper_of(segment));
      if (segment.abandoned) files_.give_up(segment.id);
      if (const auto listed = listing_of(segment.id)) files_.note_synced(segment.id, listed->synced_through);
      note_oldest(segment);
      if (segment.id == flushed_prefix_.segment) (void)free_prefix(segment);  // a power cut may have come before that
    }
    for (Segment& segment : segments_) {
      if (!segment.abandoned) CO_TRY_STATUS(co_await replay_segment(segment));
      if (is_disk_full()) CO_TRY_STATUS(co_await give_back(segment));
    }
    CO_TRY_STATUS(settle_last());
    co_return found_;
  }

 private:
  bool is_disk_full() const { return work_.local != nullptr && work_.local->reserve().full(); }

  // Flushes what was replayed through `replayed`, and unlinks the segments that this releases. The last segment with records stays.
  Task<Status> give_back(Segment& replayed) {
    const auto follows = [&](const Segment& other) {
      return other.id > replayed.id && other.header && !other.abandoned;
    };
    if (std::ranges::none_of(segments_, follows)) co_return Status{};
    CO_TRY_STATUS(co_await make_room());
    for (Segment& segment : segments_)
      if (segment.id <= replayed.id) segment.file.reset();  // an open file keeps its space
    co_await work_.unlink_below(SegmentId{replayed.id.raw + 1});
    co_return Status{};
  }

  uint64_t first_offset(const Segment& segment) const {
    return segment.id == flushed_prefix_.segment ? flushed_prefix_.offset : kSegmentHeaderBytes;
  }

  Status free_prefix(const Segment& segment) {
    files_.abandon(segment.id);  // a file with a hole has no reserved space to recycle
    return free_flushed_prefix(*segment.file, std::min(first_offset(segment), segment.bytes));
  }

  // Whether the sstables of the segment's records may not fit beside it.
  bool needs_steps(const Segment& segment) const {
    if (!is_disk_full() || !segment.header || segment.bytes <= 2 * kStepBytes) return false;
    const Result<DiskSpace> space = work_.disk.space();
    return space && space->free_bytes < 2 * segment.bytes;
  }

  // After a flush of what was replayed up to `end`. Returns false if something before it is still needed, or the space stays taken.
  Task<bool> give_back_prefix(const Segment& segment, uint64_t end) {
    co_await work_.unlink_below(segment.id);
    const bool is_oldest = files_.needed().begin()->first == segment.id && !files_.has_files_to_unlink();
    if (!is_oldest || files_.uses.used(segment.id) || files_.uses.used(segment.header->previous_segment))
      co_return false;
    const LogPosition flushed{segment.id, end};
    MUST(end > first_offset(segment));
    if (!co_await store_flushed_prefix(*work_.local, flushed)) co_return false;
    flushed_prefix_ = flushed;
    co_return free_prefix(segment).has_value();
  }

  Task<Status> make_room() {
    if (is_disk_full() && !std::exchange(trimmed_, true)) co_await trim_unused_ends();
    co_return co_await work_.make_room();
  }

  // The length of the segment's records, or nullopt if the rest of the file must stay as evidence of damage.
  std::optional<uint64_t> used_bytes(const Segment& segment, uint64_t synced_through) const {
    if (segment.end) return segment.end;
    Bytes bytes(segment.bytes, '\0');
    if (segment.file->read_now(0, bytes).value_or(0) != bytes.size()) return {};
    LogScan::Part part;
    part.from = first_offset(segment);
    part.synced_through = synced_through;
    const auto ignore = [](const log_format::FoundRecord&, uint64_t) { return Status{}; };
    const LogScan scan = scan_log_segment(bytes, segment.id, {}, ignore, part);
    if (!scan.status || !scan.holes.empty() || (!segment.header && !segment.made)) return {};
    // A torn tail may be the start of a longer record. It stays, and so does the report of it.
    return std::max(scan.end + scan.torn_bytes, synced_through);
  }

  // Cuts the preallocated space off the segments, which are never written again. That is the room for the first flushes. The list is
  // stored first, because a file that is shorter than listed counts as damaged. A failure only leaves the space taken.
  Task<void> trim_unused_ends() {
    constexpr uint64_t kBlockBytes = 4096;
    std::vector<std::pair<Segment*, uint64_t>> cuts;
    LogList list = files_.needed();
    for (Segment& segment : segments_) {
      const auto listed = listing_of(segment.id);
      if (!segment.file || segment.abandoned || !listed || segment.bytes < listed->bytes) continue;
      const auto used = used_bytes(segment, listed->synced_through);
      const uint64_t bytes = used ? (*used / kBlockBytes + 2) * kBlockBytes : segment.bytes;
      if (bytes > segment.bytes / 8 * 7) continue;
      list[segment.id].bytes = bytes;
      cuts.emplace_back(&segment, bytes);
    }
    if (cuts.empty() || !co_await store_log_list(*work_.local, std::move(list))) co_return;
    for (const auto& [segment, bytes] : cuts) {
      segment->trimmed = true;
      segment->bytes = bytes;
      files_.resize(segment->id, bytes);
      if (segment->file->truncate_now(bytes)) (void)segment->file->sync_now();
    }
  }

  Status find_segments() {
    // Until this sync a power cut could undo names that the folder shows, and bring back a released segment.
    TRY_STATUS(work_.disk.sync_directory(std::string(kLogFolder)));
    TRY(const auto names, work_.disk.list(std::string(kLogFolder)));
    for (const std::string& name : names) {
      const std::optional<SegmentId> id = log_segment_of(name);
      if (!id) continue;
      Segment segment{*id, log_segment_path(*id), nullptr, 0, {}, {}, false, false};
      TRY(segment.file, work_.disk.open(segment.path, OpenMode::write));
      TRY(segment.bytes, segment.file->size_now());
      TRY_STATUS(read_header(segment));
      if (counts(segment)) {
        if (!listed_as_is(segment)) TRY_STATUS(segment.file->sync_now());  // its size goes on the list
        segments_.push_back(std::move(segment));
      } else {
        segment.file.reset();
        (void)work_.disk.remove(segment.path);  // a file that stays counts for nothing at the next start, too
      }
    }
    std::ranges::sort(segments_, {}, &Segment::id);
    return {};
  }

  bool counts(const Segment& segment) const {
    if (!work_.list || work_.list->contains(segment.id)) return true;
    return segment.header && (work_.list->empty() || segment.id > work_.list->rbegin()->first);
  }

  bool listed_as_is(const Segment& segment) const {
    const auto listed = listing_of(segment.id);
    return listed && listed->bytes == segment.bytes;
  }

  std::optional<ListedSegment> listing_of(SegmentId id) const {
    if (!work_.list) return {};
    const auto at = work_.list->find(id);
    return at == work_.list->end() ? std::nullopt : std::optional(at->second);
  }

  void report_missing() {
    if (!work_.list) return;
    for (const auto& [id, listed] : *work_.list) {
      if (std::ranges::binary_search(segments_, id, {}, &Segment::id)) continue;
      report_.holes.push_back(log_segment_path(id) +
                              " is missing, though metadata.db lists it: the records it held are lost on this node");
    }
  }

  void report_short(const Segment& segment) {
    uint64_t expected = segment.end.value_or(0);
    if (const auto listed = listing_of(segment.id); listed && !segment.end) expected = listed->bytes;
    if (segment.bytes >= expected || segment.trimmed) return;
    report_.holes.push_back(segment.path + " is truncated: " + std::to_string(segment.bytes) + " of its " +
                            std::to_string(expected) + " bytes remain; records in the rest are lost on this node");
  }

  Status read_header(Segment& segment) {
    char raw[kSegmentHeaderBytes];
    TRY(const size_t bytes, segment.file->read_now(0, raw));
    const auto header = log_format::decode_segment_header({raw, bytes});
    segment.made = log_format::is_made_segment({raw, bytes}, segment.id);
    if (header && header->segment == segment.id) segment.header = *header;
    if (!header && header.error().code == Errc::invalid)
      return fail(Errc::invalid, segment.path + ": " + header.error().detail);
    return {};
  }

  // Sets the end of each segment, as its successor's header tells it. Goes from the newest back, since the header of an
  // abandoned segment does not count.
  void link_segments() {
    for (auto segment = segments_.rbegin(); segment != segments_.rend(); ++segment) {
      if (segment->abandoned || !segment->header) continue;
      for (Segment& before : segments_) {
        if (before.id == segment->header->previous_segment) before.end = segment->header->previous_end;
        if (before.id > segment->header->previous_segment && before.id < segment->id) before.abandoned = true;
      }
    }
  }

  static std::optional<SegmentId> keeper_of(const Segment& segment) {
    if (!segment.header || segment.header->previous_segment == SegmentId{}) return {};
    return segment.header->previous_segment;
  }

  void note_oldest(const Segment& segment) {
    const bool older = segment.header && segment.header->moved_bytes != 0;
    const SegmentId oldest = older ? segment.header->previous_segment : segment.id;
    found_.oldest = std::min(found_.oldest.value_or(oldest), oldest);
  }

  Task<Status> replay_segment(Segment& segment) {
    report_short(segment);
    resize_for_overwrite(bytes_, segment.bytes);
    CO_TRY(const size_t read, segment.file->read_now(0, bytes_));
    bytes_.resize(read);
    uint64_t reached = 0;
    const auto visit = [&](const log_format::FoundRecord& record, uint64_t end) {
      reached = end;
      return take(segment, record, end);
    };
    LogScan::Part part;
    part.from = first_offset(segment);
    bool goes_in_steps = needs_steps(segment);
    part.pause = [&] {
      return (goes_in_steps && reached >= part.from + kStepBytes) || (work_.wants_room && work_.wants_room());
    };
    const auto listed = listing_of(segment.id);
    if (listed) part.synced_through = listed->synced_through;
    files_.note_synced(segment.id, std::max(part.synced_through, segment.end.value_or(0)));
    uint64_t records = 0, holes = 0;
    LogScan scan;
    do {
      scan = scan_log_segment(bytes_, segment.id, segment.end, visit, part);
      CO_TRY_STATUS(scan.status);
      report_holes(segment, scan);
      records += scan.records;
      holes += scan.holes.size();
      part.from = scan.end;
      if (scan.paused) CO_TRY_STATUS(co_await make_room());
      // Damage stays as evidence until the start has recorded it.
      if (scan.paused && goes_in_steps) goes_in_steps = holes == 0 && co_await give_back_prefix(segment, scan.end);
    } while (scan.paused);
    if (!segment.header && records == 0 && holes == 0) {  // made, and never begun
      if (listed && !segment.made && segment.bytes == listed->bytes)
        report_.holes.push_back(segment.path + " has lost its header: any records in it are lost on this node");
      co_return Status{};
    }
    ++report_.segments;
    report_torn(segment, scan);
    last_ = &segment;
    found_.end = {segment.id, scan.end};
    co_return Status{};
  }

  void report_holes(const Segment& segment, const LogScan& scan) {
    for (const LogScan::Hole& hole : scan.holes)
      report_.holes.push_back(segment.path + ": bytes " + std::to_string(hole.begin) + " to " +
                              std::to_string(hole.end) +
                              " were synced to disk and are now corrupt: records in them are lost on this node");
  }

  // Called for each segment, the last call holds: only the end of the log may be torn.
  void report_torn(const Segment& segment, const LogScan& scan) {
    report_.torn_tail = scan.torn_tail;
    report_.torn.clear();
    if (!scan.torn_tail) return;
    report_.torn = segment.path + ": truncated at offset " + std::to_string(scan.end) + ", " +
                   std::to_string(scan.torn_bytes) +
                   " bytes after it are not a complete record: either a write interrupted by the shutdown or, if the "
                   "disk lost synced data, acknowledged writes";
  }

  Status take(Segment& segment, const log_format::FoundRecord& found, uint64_t end) {
    segment.synced_through = std::max(segment.synced_through, found.header.synced_through);
    if (found.header.kind != log_format::RecordKind::mutation) return {};
    std::vector<ShardId> others;
    const LogRecord record{found.header.table, found.header.shard,        found.header.shard_count,
                           found.payload,      position_of(segment, end), &others};
    TRY(const std::optional<ShardId> shard, work_.replay(record));
    if (shard) files_.uses.add(record.end.segment, record.table, *shard, record.payload.size());
    for (const ShardId other : others) files_.uses.add(record.end.segment, record.table, other, record.payload.size());
    ++report_.records;
    report_.bytes += record.payload.size();
    return {};
  }

  static LogPosition position_of(const Segment& segment, uint64_t end) {
    if (!segment.header || end > kSegmentHeaderBytes + segment.header->moved_bytes) return {segment.id, end};
    return {segment.header->previous_segment, segment.header->previous_end + end - kSegmentHeaderBytes};
  }

  // Makes the end of the log durable. After a kill the page cache may hold records that were never synced, and reads
  // show them from now on. A sync of them may have failed before the kill; then only a sync of bytes that are written
  // once more proves anything. So the last batch is written again, and synced.
  Status settle_last() {
    if (last_ == nullptr) return {};
    MUST(last_->file != nullptr);
    const auto listed = listing_of(last_->id);
    const uint64_t flushed = last_->id == flushed_prefix_.segment ? flushed_prefix_.offset : 0;
    const uint64_t synced = std::max({last_->synced_through, listed ? listed->synced_through : 0, flushed});
    const uint64_t end = found_.end.offset, from = std::min(synced, end);
    bytes_.resize(end - from);
    TRY(const size_t read, last_->file->read_now(from, bytes_));
    if (read > 0) TRY_STATUS(last_->file->write_now(from, BytesView(bytes_).substr(0, read)));
    return last_->file->sync_now();
  }

  LogReplayWork& work_;
  LogFiles& files_;
  LogReplayReport& report_;
  std::vector<Segment> segments_;
  Segment* last_ = nullptr;
  bool trimmed_ = false;
  LogPosition flushed_prefix_;
  Bytes bytes_;
  LogReplayed found_;
};

}  // namespace

Task<Result<LogReplayed>> replay_log(LogReplayWork& work) {
  Replayer replayer(work);
  co_return co_await replayer.run();
}

}  // namespace ringlet
