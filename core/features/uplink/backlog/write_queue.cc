// Decides which writes are sent from memory and which from files, and counts them.
#include "core/features/uplink/backlog/write_queue.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/planted.h"

namespace ringlet {

static constexpr size_t kBufferedWriteBytes = 160;  // that a write takes besides its mutation
static constexpr size_t kUnreadSealedMax = 8;       // in a ring they wait for the intervals of the other replicas

std::map<WriteQueue::Number, WriteQueue::Segment>::iterator WriteQueue::segment_of(const Memtable* memtable) {
  MUST(memtable != nullptr);
  for (auto at = segments_.end(); at != segments_.begin();)
    if ((--at)->second.memtable == memtable) return at;
  return segments_.end();
}

WriteQueue::Segment* WriteQueue::segment(Number number) {
  const auto found = segments_.find(number);
  return found == segments_.end() ? nullptr : &found->second;
}

RowSpan WriteQueue::forget_discarded(const Memtable* memtable, Sequence oldest) {
  RowSpan lost;
  for (auto at = segment_of(memtable); at != segments_.end(); at = segment_of(memtable)) {
    const Sequence first = at->second.first_collected;
    if (first.raw == 0 || first >= oldest) break;
    lost.add(forget_spilled(at->first));
  }
  return lost;
}

void WriteQueue::written(const Write& write) {
  if (write.end != LogPosition{} && write.end <= replayed_) return;
  // The writes of a reading block share one record, which the cursor passes only when all of them are settled.
  if (write.end > newest_) before_newest_ = std::exchange(newest_, write.end);
  const LogPosition before = write.end == newest_ ? before_newest_ : newest_;
  if (write.rows.rows == 0) return;
  auto at = segment_of(write.memtable);
  const bool collects = write.collected.raw != 0;
  if (at == segments_.end() || at->second.is_sealed() || at->second.is_held() != collects) {
    Segment next{
        .memtable = write.memtable, .first_collected = write.collected, .held_since = collects ? write.at : kNever};
    at = segments_.emplace(++last_number_, std::move(next)).first;
  }
  Segment& segment = at->second;
  segment.file.table = write.table->id;
  const size_t bytes = write.mutation.size() + kBufferedWriteBytes;
  if (!collects && !segment.has_spilled && buffer_bytes_ + bytes <= buffer_bytes_max_) {
    buffer_bytes_ += bytes;
    ++segment.in_buffer;
    buffer_.emplace(++last_number_, BufferedWrite{write.table, Bytes(write.mutation), write.token, write.rows, write.at,
                                                  at->first, before});
    return;
  }
  MUST(!segment.is_file() && !segment.is_sealed());  // a reader may be past the row
  if (!std::exchange(segment.has_spilled, true)) segment.before = before;
  segment.spilled_at = std::min(segment.spilled_at, write.at);
  segment.file.owed.rows.add(write.rows);
  segment.file.bytes += write.mutation.size();
}

bool WriteQueue::begin_flush(const Memtable* memtable) {
  auto at = segment_of(memtable);
  if (at == segments_.end() && links_every_flush_)
    at = segments_.emplace(++last_number_, Segment{.memtable = memtable}).first;
  if (at != segments_.end()) at->second.is_flushing = true;
  return at != segments_.end();
}

// The merged segment has a new number, which voids the rows that were read from the sealed segments. It is held unless one of them was due.
void WriteQueue::merge_segments_of(const Memtable* memtable) {
  const auto is_of_it = [memtable](const auto& one) { return one.second.memtable == memtable; };
  const auto last = segment_of(memtable);
  if (last == segments_.end() ||
      (last->second.first_collected.raw == 0 && std::ranges::count_if(segments_, is_of_it) == 1))
    return;
  Segment merged{.memtable = memtable};
  bool is_due = false;
  for (const auto& [number, segment] : segments_) {
    if (segment.memtable != memtable) continue;
    merged.file.owed.rows.add(segment.file.owed.rows);
    merged.deferred.add(segment.deferred);
    merged.spilled_at = std::min(merged.spilled_at, segment.spilled_at);
    merged.in_buffer += segment.in_buffer;
    merged.has_spilled |= segment.has_spilled;
    merged.held_since = std::min(merged.held_since, segment.held_since);
    is_due |= segment.has_spilled && !segment.is_held();
  }
  if (is_due) merged.held_since = kNever;
  ++last_number_;
  for (auto& [number, write] : buffer_)
    if (segments_.at(write.segment).memtable == memtable) write.segment = last_number_;
  std::erase_if(segments_, is_of_it);
  segments_.emplace(last_number_, std::move(merged));
}

// During an outage the writes go on collecting in one segment, because each sealed segment costs a scan over its memtable.
bool WriteQueue::release(Instant now) {
  size_t unread = 0;
  bool is_behind = false, are_all_released = true;
  for (auto& [number, segment] : segments_) {
    if (segment.is_sealed() && segment.has_spilled && segment.stage != ReadStage::sends_all)
      is_behind |= segment.stage == ReadStage::reads_own || ++unread >= kUnreadSealedMax;
    if (!segment.is_held()) continue;
    if (is_behind && !segment.is_file()) {
      are_all_released = false;
      continue;
    }
    segment.held_since = kNever;
    if (!segment.is_file()) segment.flushed_at = now;
  }
  return are_all_released;
}

bool WriteQueue::flushed(const Memtable* memtable, const WaitingFile& file, Instant now) {
  merge_segments_of(memtable);
  const auto at = segment_of(memtable);
  if (at == segments_.end()) return false;
  Segment& segment = at->second;
  RowSpan spilled = segment.file.owed.rows;
  spilled.rows = std::min(spilled.rows, file.owed.rows.rows);  // several writes to one row are one row now
  segment.file = file;
  segment.file.owed = {.rows = spilled, .from = spilled.first};
  segment.memtable = nullptr;
  segment.flushed_at = now;
  return true;
}

void WriteQueue::add(const WaitingFile& file, Instant now) {
  std::erase_if(segments_,
                [&](const auto& one) { return one.second.is_file() && one.second.file.key() == file.key(); });
  const uint64_t position = file.owed.position;
  segments_.emplace(++last_number_, Segment{.file = file,
                                            .has_spilled = true,
                                            .flushed_at = now,
                                            .own_position = position,
                                            .read_position = position,
                                            .spilled_at = file.is_copy ? kNever : now});
}

std::map<WriteQueue::Number, WriteQueue::BufferedWrite>::iterator WriteQueue::erase(
    std::map<Number, BufferedWrite>::iterator write) {
  MUST(buffer_bytes_ >= write->second.mutation.size() + kBufferedWriteBytes);
  buffer_bytes_ -= write->second.mutation.size() + kBufferedWriteBytes;
  Segment& segment = segments_.at(write->second.segment);
  MUST(segment.in_buffer > 0);
  if (--segment.in_buffer == 0 && !segment.has_spilled && !segment.is_flushing && !segment.needs_link &&
      !segment.has_deferred() && !segment.is_file())
    segments_.erase(write->second.segment);
  return buffer_.erase(write);
}

// A static row may be all that is left.
RowSpan WriteQueue::Segment::owed() const {
  RowSpan rows = file.owed.rows;
  rows.add(deferred);
  if ((has_spilled || has_deferred()) && rows.first <= rows.last) rows.rows = std::max<uint64_t>(rows.rows, 1);
  return rows;
}

void WriteQueue::settle_write(Number write, uint64_t rows, uint64_t uncounted) {
  const auto at = buffer_.find(write);
  if (at == buffer_.end()) return;  // it was evicted meanwhile
  MUST(rows <= at->second.rows.rows && uncounted <= at->second.uncounted);
  at->second.rows.rows -= rows;
  at->second.uncounted -= uncounted;
  if (at->second.rows.rows == 0 && at->second.uncounted == 0) erase(at);
}

void WriteQueue::keep_link_for(Number write) {
  if (const auto at = buffer_.find(write); at != buffer_.end()) segments_.at(at->second.segment).needs_link = true;
}

void WriteQueue::settle_segment(Number number) {
  Segment& segment = segments_.at(number);
  MUST(segment.is_readable() && segment.kept_from == UINT64_MAX);
  segment.has_spilled = false;
  segment.file.owed = {.from = Timestamp{INT64_MAX}};
  segment.spilled_at = kNever;
  if (segment.is_sealed() && !segment.is_flushing && !segment.has_deferred()) segments_.erase(number);
}

void WriteQueue::rewind() {
  for (auto& [number, write] : buffer_) write.is_taken = false;
  for (auto& [number, segment] : segments_) {
    segment.stage = ReadStage::reads_own;
    segment.kept_from = UINT64_MAX;
    segment.own_cursor = segment.read_cursor = {};
    segment.own_position = segment.read_position = segment.file.owed.position;
    segment.file.owed.is_counted = false;
  }
}

RowSpan WriteQueue::evict(Number number) {
  MUST(segments_.at(number).is_file());
  RowSpan lost = segments_.at(number).owed();
  for (auto at = buffer_.begin(); at != buffer_.end();) {
    if (at->second.segment != number) {
      ++at;
      continue;
    }
    lost.add(at->second.owed());
    at = erase(at);
  }
  MUST(segments_.at(number).in_buffer == 0);
  segments_.erase(number);
  return lost;
}

RowSpan WriteQueue::forget_spilled(Number number) {
  Segment& segment = segments_.at(number);
  RowSpan lost = std::exchange(segment.file.owed.rows, {});
  lost.add(std::exchange(segment.deferred, {}));
  segment.spilled_at = kNever;
  segment.has_spilled = segment.is_flushing = false;
  segment.file.bytes = 0;
  if (segment.in_buffer == 0) segments_.erase(number);
  return lost;
}

std::vector<WaitingFile> WriteQueue::take_unneeded() {
  std::vector<WaitingFile> taken;
  for (auto at = segments_.begin(); at != segments_.end();) {
    const Segment& segment = at->second;
    const bool is_unneeded = segment.is_unneeded();
    if (is_unneeded || (segment.is_file() && !segment.has_spilled && PLANTED(uplink_forgets_early)))
      taken.push_back(segment.file);
    at = is_unneeded ? segments_.erase(at) : std::next(at);
  }
  return taken;
}

static void defer_in(WriteQueue::Segment& segment, const RowSpan& row, LogPosition before) {
  MUST(row.first <= row.last);
  segment.deferred_before = segment.has_deferred() ? std::min(segment.deferred_before, before) : before;
  segment.deferred.add(row);
}

void WriteQueue::defer_write(Number write, const RowSpan& row) {
  defer_in(segments_.at(buffer_.at(write).segment), row, buffer_.at(write).before);
}

void WriteQueue::defer_spilled(Number segment, const RowSpan& row) {
  defer_in(segments_.at(segment), row, segments_.at(segment).before);
}

// Otherwise both the buffer and the file would yield their rows.
void WriteQueue::spill_taken_writes(Number number) {
  Segment& segment = segments_.at(number);
  MUST(segment.has_spilled);
  for (auto at = buffer_.begin(); at != buffer_.end();) {
    const BufferedWrite& write = at->second;
    if (write.segment != number || !write.is_taken) {
      ++at;
      continue;
    }
    segment.file.owed.rows.add(write.owed());
    segment.file.owed.from = std::min(segment.file.owed.from, write.rows.first);
    segment.before = std::min(segment.before, write.before);
    at = erase(at);
  }
}

bool WriteQueue::resume_deferred(Instant since) {
  bool has_resumed = false;
  for (auto& [number, segment] : segments_) {
    if (!segment.has_deferred()) continue;
    UplinkFileProgress owed{.rows = segment.deferred, .from = segment.deferred.first};
    if (segment.has_spilled) {
      owed.rows.add(segment.file.owed.rows);
      owed.from = std::min(owed.from, segment.file.owed.from);
    }
    segment.file.owed = owed;
    segment.before = segment.has_spilled ? std::min(segment.before, segment.deferred_before) : segment.deferred_before;
    segment.is_retry = segment.is_file() && (!segment.has_spilled || segment.stage == ReadStage::sends_all);
    segment.spilled_at = std::min(segment.is_retry ? kNever : segment.spilled_at, since);
    has_resumed = segment.has_spilled = true;
    segment.deferred = {};
    segment.stage = ReadStage::reads_own;
    segment.own_cursor = segment.read_cursor = {};
    segment.own_position = segment.read_position = 0;
    spill_taken_writes(number);
  }
  return has_resumed;
}

RowSpan WriteQueue::deferred() const {
  RowSpan rows;
  for (const auto& [number, segment] : segments_) rows.add(segment.deferred);
  return rows;
}

LogPosition WriteQueue::cursor() const {
  LogPosition cursor = newest_;
  if (PLANTED(uplink_cursor_ahead)) return cursor;
  for (const auto& [number, segment] : segments_) {
    if (!segment.is_file() && segment.has_spilled) cursor = std::min(cursor, segment.before);
    if (!segment.is_file() && segment.has_deferred()) cursor = std::min(cursor, segment.deferred_before);
  }
  for (const auto& [number, write] : buffer_)
    if (!segments_.at(write.segment).is_file()) return std::min(cursor, write.before);
  return cursor;
}

UplinkFileProgress WriteQueue::progress_of(Number number) const {
  const Segment& segment = segments_.at(number);
  UplinkFileProgress owed = segment.file.owed;
  owed.rows = segment.owed();
  owed.is_counted = owed.is_counted && segment.read_position == 0;
  if (segment.in_buffer == 0 && !segment.has_deferred()) return owed;
  owed.is_counted = false;
  owed.from = std::min(owed.from, segment.deferred.first);
  owed.position = 0;
  for (const auto& [each, write] : buffer_) {
    if (write.segment != number) continue;
    owed.rows.add(write.owed());
    owed.from = std::min(owed.from, write.rows.first);
  }
  return owed;
}

RowSpan WriteQueue::waiting() const {
  RowSpan rows;
  for (const auto& [number, write] : buffer_) rows.add(write.owed());
  for (const auto& [number, segment] : segments_) rows.add(segment.owed());
  return rows;
}

uint64_t WriteQueue::waiting_bytes() const {
  uint64_t bytes = buffer_bytes_ - buffer_.size() * kBufferedWriteBytes;
  for (const auto& [number, segment] : segments_) bytes += segment.has_spilled ? segment.file.bytes : 0;
  return bytes;
}

bool WriteQueue::has_due_rows() const {
  const auto is_due = [](const auto& one) { return one.second.has_spilled && !one.second.is_held(); };
  return !buffer_.empty() || std::ranges::any_of(segments_, is_due);
}

bool WriteQueue::can_gather() const {
  return buffer_bytes_ < buffer_bytes_max_ / 3 &&
         std::ranges::none_of(segments_, [](const auto& one) { return one.second.needs_flush(); });
}

bool WriteQueue::is_empty() const {
  return buffer_.empty() && std::ranges::none_of(segments_, [](const auto& one) { return one.second.has_spilled; });
}

}  // namespace ringlet
