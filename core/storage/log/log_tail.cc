// The buffers of the segment being written. Appended bytes stay in memory until a sync covers them. After a failed
// write or sync go_on_in() writes them to the next segment, with checksums for their new place.
#include "core/storage/log/log_tail.h"

#include <utility>

#include "core/base/limits.h"
#include "core/base/planted.h"
#include "core/env/disk_timer.h"

namespace ringlet {
namespace {

using log_format::kSegmentHeaderBytes;

// The records in `bytes`, which lie at `from` of a segment, as they must be written at `to` of another one.
void write_again(BytesView bytes, SegmentId from, uint64_t from_offset, SegmentId to, Bytes& out) {
  for (size_t at = 0; at < bytes.size();) {
    // Checked against the checksums they were made with: what memory holds is all there is of them.
    const auto record = log_format::find_record(bytes, from, from_offset + at, from_offset);
    MUST(record && record->payload_intact);
    log_format::move_record(*record, bytes.substr(at), to, out.size(), out);
    at += record->bytes;
  }
}

void empty(Bytes& buffer) {
  buffer.clear();
  if (buffer.capacity() > kLogBatchBytesMax * 2) Bytes().swap(buffer);
}

}  // namespace

// The distance back to a record of the same write that holds this table's id; 0: there is none near enough, and the
// record at hand must hold it.
uint64_t LogTail::back_to(const TableId& table) {
  const uint64_t here = end(), write_begins = here - unsynced_.size();
  for (const KnownTable& known : known_tables_)
    if (known.at != 0 && known.at >= write_begins && here - known.at <= log_format::kTableReachBytes &&
        known.table == table)
      return here - known.at;
  known_tables_[next_known_++ % known_tables_.size()] = {table, here};
  return 0;
}

LogPosition LogTail::append(log_format::RecordHeader header, BytesView payload) {
  header.synced_through = synced_;
  const uint64_t back = header.kind == log_format::RecordKind::group ? 0 : back_to(header.table);
  log_format::encode(header, payload, segment_.id, end(), unsynced_, back);
  return {segment_.id, end()};
}

void LogTail::fill_page() {
  const uint64_t at = end();
  const size_t waiting = unsynced_.size(), gap = kLogPageBytes - static_cast<size_t>(at % kLogPageBytes);
  if (gap >= waiting % kLogPageBytes || gap < log_format::kRecordHeaderBytesMax || !fits(gap)) return;
  log_format::RecordHeader header{.synced_through = synced_, .kind = log_format::RecordKind::void_};
  // The header's size depends on the length in it, so each attempt corrects the one before.
  size_t length = gap - log_format::kRecordHeaderBytesMax;
  for (int attempt = 0; attempt < 3; ++attempt) {
    header.length = static_cast<uint32_t>(length);
    log_format::encode(header, Bytes(length, '\0'), segment_.id, at, unsynced_);
    if (unsynced_.size() == waiting + gap) return;
    length += waiting + gap - unsynced_.size();
    unsynced_.resize(waiting);
  }
}

void LogTail::cut(uint64_t end) {
  MUST(end >= synced_ + in_flight_bytes_.size());
  unsynced_.resize(end - synced_ - in_flight_bytes_.size());
  known_tables_ = {};
}

Task<Status> LogTail::write_and_sync(BytesView bytes) {
  const Instant begun = timer_ != nullptr ? timer_->begin(DiskTimer::Work::log) : Instant{};
  Status synced = co_await segment_.file->write_and_sync(synced_, bytes);
  if (timer_ != nullptr) timer_->end_sync(begun, bytes.size());
  co_return synced;
}

Task<Status> LogTail::sync() {
  MUST(!sync_in_flight());
  if (unsynced_.empty()) co_return Status{};
  last_sync_ =
      PLANTED(log_not_synced) ? co_await segment_.file->write(synced_, unsynced_) : co_await write_and_sync(unsynced_);
  if (PLANTED(failed_sync_tried_again) && !last_sync_) last_sync_ = co_await segment_.file->sync();
  if (last_sync_) {
    synced_ += unsynced_.size();
    empty(unsynced_);
  } else {
    segment_.file.reset();
    broken_ = true;
  }
  co_return last_sync_;
}

void LogTail::begin_background_sync() {
  MUST(open() && !sync_in_flight() && !unsynced_.empty());
  in_flight_bytes_.swap(unsynced_);
  known_tables_ = {};
  background_sync_.start(sync_in_background());
}

Task<void> LogTail::sync_in_background() { last_sync_ = co_await write_and_sync(in_flight_bytes_); }

Task<Status> LogTail::end_background_sync() {
  co_await background_sync_.finish();
  if (last_sync_) {
    synced_ += in_flight_bytes_.size();
  } else {
    segment_.file.reset();
    broken_ = true;
    in_flight_bytes_ += unsynced_;
    unsynced_.swap(in_flight_bytes_);
  }
  empty(in_flight_bytes_);
  co_return last_sync_;
}

bool LogTail::lost_now() const { return !segment_.file->in_place_now().value_or(true); }

Task<Status> LogTail::go_on_in(LogSegmentFile next) {
  known_tables_ = {};
  if (broken_) co_return co_await move_to(std::move(next));
  MUST(unsynced_bytes() == 0);
  log_format::encode({next.id, segment_.id, synced_, 0}, unsynced_);
  segment_ = std::move(next);
  synced_ = 0;
  co_return Status{};
}

Task<Status> LogTail::move_to(LogSegmentFile next) {
  BytesView records = unsynced_;
  uint64_t from = synced_;
  if (synced_ == 0) {  // not even its header is known to be on the medium
    records.remove_prefix(kSegmentHeaderBytes);
    from = kSegmentHeaderBytes;
  }
  Bytes bytes;
  log_format::encode({next.id, segment_.id, from, records.size()}, bytes);
  write_again(records, segment_.id, from, next.id, bytes);
  CO_TRY_STATUS(co_await next.file->write_and_sync(0, bytes));
  segment_ = std::move(next);
  synced_ = bytes.size();
  empty(unsynced_);
  broken_ = false;
  co_return Status{};
}

}  // namespace ringlet
