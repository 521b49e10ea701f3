// Decides which writes are sent from memory and which from files, and counts them.
#include "core/features/uplink/lane.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/planted.h"

namespace ringlet {

static constexpr size_t kChangeBytes = 160;    // that a write takes besides its mutation
static constexpr size_t kUnreadSlicesMax = 8;  // in a ring they wait for the rounds of the other replicas

std::map<UplinkLane::Number, UplinkLane::Part>::iterator UplinkLane::part_of(const Memtable* memtable) {
  MUST(memtable != nullptr);
  for (auto at = parts_.end(); at != parts_.begin();)
    if ((--at)->second.memtable == memtable) return at;
  return parts_.end();
}

UplinkLane::Part* UplinkLane::part(Number number) {
  const auto found = parts_.find(number);
  return found == parts_.end() ? nullptr : &found->second;
}

UplinkLosses UplinkLane::forget_discarded(const Memtable* memtable, Sequence oldest) {
  UplinkLosses lost;
  for (auto at = part_of(memtable); at != parts_.end(); at = part_of(memtable)) {
    const Sequence first = at->second.first_collected;
    if (first.raw == 0 || first >= oldest) break;
    lost.add(forget_spilled(at->first));
  }
  return lost;
}

void UplinkLane::written(const Write& write) {
  if (write.end != LogPosition{} && write.end <= replayed_) return;
  // The writes of a reading block share one record, which the cursor passes only when all of them are settled.
  if (write.end > newest_) before_newest_ = std::exchange(newest_, write.end);
  const LogPosition before = write.end == newest_ ? before_newest_ : newest_;
  if (write.rows.rows == 0) return;
  auto at = part_of(write.memtable);
  const bool collects = write.collected.raw != 0;
  if (at == parts_.end() || at->second.is_slice() || at->second.is_held() != collects) {
    Part next{
        .memtable = write.memtable, .first_collected = write.collected, .held_since = collects ? write.at : kNever};
    at = parts_.emplace(++last_number_, std::move(next)).first;
  }
  Part& part = at->second;
  part.file.table = write.table->id;
  const size_t bytes = write.mutation.size() + kChangeBytes;
  if (!collects && !part.has_spilled && near_bytes_ + bytes <= near_bytes_max_) {
    near_bytes_ += bytes;
    ++part.in_near;
    near_.emplace(++last_number_,
                  Change{write.table, Bytes(write.mutation), write.token, write.rows, write.at, at->first, before});
    return;
  }
  if (!std::exchange(part.has_spilled, true)) part.before = before;
  part.file.owed.rows.add(write.rows);
  part.file.bytes += write.mutation.size();
}

bool UplinkLane::begin_flush(const Memtable* memtable) {
  auto at = part_of(memtable);
  if (at == parts_.end() && links_every_flush_) at = parts_.emplace(++last_number_, Part{.memtable = memtable}).first;
  if (at != parts_.end()) at->second.is_flushing = true;
  return at != parts_.end();
}

// The merged part has a new number, which voids the rows that were read from the slices. It is held unless one of them was due.
void UplinkLane::merge_parts_of(const Memtable* memtable) {
  const auto is_of_it = [memtable](const auto& one) { return one.second.memtable == memtable; };
  const auto last = part_of(memtable);
  if (last == parts_.end() || (last->second.first_collected.raw == 0 && std::ranges::count_if(parts_, is_of_it) == 1))
    return;
  Part merged{.memtable = memtable};
  bool is_due = false;
  for (const auto& [number, part] : parts_) {
    if (part.memtable != memtable) continue;
    merged.file.owed.rows.add(part.file.owed.rows);
    merged.in_near += part.in_near;
    merged.has_spilled |= part.has_spilled;
    merged.held_since = std::min(merged.held_since, part.held_since);
    is_due |= part.has_spilled && !part.is_held();
  }
  if (is_due) merged.held_since = kNever;
  ++last_number_;
  for (auto& [number, change] : near_)
    if (parts_.at(change.part).memtable == memtable) change.part = last_number_;
  std::erase_if(parts_, is_of_it);
  parts_.emplace(last_number_, std::move(merged));
}

// During an outage the writes go on collecting in one part, because each slice costs a pass over its memtable.
bool UplinkLane::release(Instant now) {
  size_t unread = 0;
  bool is_behind = false, are_all_released = true;
  for (auto& [number, part] : parts_) {
    if (part.is_slice() && part.has_spilled && part.stage != Stage::all_read)
      is_behind |= part.stage == Stage::waiting || ++unread >= kUnreadSlicesMax;
    if (!part.is_held()) continue;
    if (is_behind && !part.is_file()) {
      are_all_released = false;
      continue;
    }
    part.held_since = kNever;
    if (!part.is_file()) part.flushed_at = now;
  }
  return are_all_released;
}

bool UplinkLane::flushed(const Memtable* memtable, const WaitingFile& file, Instant now) {
  merge_parts_of(memtable);
  const auto at = part_of(memtable);
  if (at == parts_.end()) return false;
  Part& part = at->second;
  UplinkLosses spilled = part.file.owed.rows;
  spilled.rows = std::min(spilled.rows, file.owed.rows.rows);  // several writes to one row are one row now
  part.file = file;
  part.file.owed = {.rows = spilled, .from = spilled.first};
  part.memtable = nullptr;
  part.flushed_at = now;
  return true;
}

void UplinkLane::add(const WaitingFile& file, Instant now) {
  std::erase_if(parts_, [&](const auto& one) { return one.second.is_file() && one.second.file.key() == file.key(); });
  const uint64_t position = file.owed.position;
  parts_.emplace(
      ++last_number_,
      Part{.file = file, .has_spilled = true, .flushed_at = now, .own_position = position, .read_position = position});
}

std::map<UplinkLane::Number, UplinkLane::Change>::iterator UplinkLane::erase(
    std::map<Number, Change>::iterator change) {
  near_bytes_ -= change->second.mutation.size() + kChangeBytes;
  Part& part = parts_.at(change->second.part);
  MUST(part.in_near > 0);
  if (--part.in_near == 0 && !part.has_spilled && !part.is_flushing && !part.needs_link && !part.is_file())
    parts_.erase(change->second.part);
  return near_.erase(change);
}

// A static row may be all that is left.
UplinkLosses UplinkLane::Part::owed() const {
  UplinkLosses rows = file.owed.rows;
  if (has_spilled && rows.first <= rows.last) rows.rows = std::max<uint64_t>(rows.rows, 1);
  return rows;
}

void UplinkLane::settle_near(Number change, uint64_t rows, uint64_t uncounted) {
  const auto at = near_.find(change);
  if (at == near_.end()) return;  // it was given up meanwhile
  MUST(rows <= at->second.rows.rows && uncounted <= at->second.uncounted);
  at->second.rows.rows -= rows;
  at->second.uncounted -= uncounted;
  if (at->second.rows.rows == 0 && at->second.uncounted == 0) erase(at);
}

void UplinkLane::keep_link_for(Number change) {
  if (const auto at = near_.find(change); at != near_.end()) parts_.at(at->second.part).needs_link = true;
}

void UplinkLane::settle_file(Number number) {
  Part& part = parts_.at(number);
  MUST(part.is_readable());
  part.has_spilled = false;
  part.file.owed = {.from = Timestamp{INT64_MAX}};
  if (part.is_slice() && !part.is_flushing) parts_.erase(number);
}

void UplinkLane::rewind() {
  for (auto& [number, change] : near_) change.is_taken = false;
  for (auto& [number, part] : parts_) {
    part.stage = Stage::waiting;
    part.kept_from = UINT64_MAX;
    part.own_cursor = part.read_cursor = {};
    part.own_position = part.read_position = part.file.owed.position;
    part.file.owed.is_counted = false;
  }
}

UplinkLosses UplinkLane::give_up(Number number) {
  MUST(parts_.at(number).is_file());
  UplinkLosses lost = parts_.at(number).owed();
  for (auto at = near_.begin(); at != near_.end();) {
    if (at->second.part != number) {
      ++at;
      continue;
    }
    lost.add(at->second.owed());
    at = erase(at);
  }
  parts_.erase(number);
  return lost;
}

UplinkLosses UplinkLane::forget_spilled(Number number) {
  Part& part = parts_.at(number);
  const UplinkLosses lost = std::exchange(part.file.owed.rows, {});
  part.has_spilled = part.is_flushing = false;
  part.file.bytes = 0;
  if (part.in_near == 0) parts_.erase(number);
  return lost;
}

std::vector<WaitingFile> UplinkLane::take_unneeded() {
  std::vector<WaitingFile> taken;
  for (auto at = parts_.begin(); at != parts_.end();) {
    const Part& part = at->second;
    const bool is_unneeded = part.is_unneeded();
    if (is_unneeded || (part.is_file() && !part.has_spilled && PLANTED(uplink_forgets_early)))
      taken.push_back(part.file);
    at = is_unneeded ? parts_.erase(at) : std::next(at);
  }
  return taken;
}

LogPosition UplinkLane::cursor() const {
  LogPosition cursor = newest_;
  if (PLANTED(uplink_cursor_ahead)) return cursor;
  for (const auto& [number, part] : parts_)
    if (!part.is_file() && part.has_spilled) cursor = std::min(cursor, part.before);
  for (const auto& [number, change] : near_)
    if (!parts_.at(change.part).is_file()) return std::min(cursor, change.before);
  return cursor;
}

UplinkFileProgress UplinkLane::progress_of(Number number) const {
  const Part& part = parts_.at(number);
  UplinkFileProgress owed = part.file.owed;
  owed.rows = part.owed();
  owed.is_counted = owed.is_counted && part.read_position == 0 && part.in_near == 0;
  if (part.in_near == 0) return owed;
  owed.position = 0;
  for (const auto& [each, change] : near_) {
    if (change.part != number) continue;
    owed.rows.add(change.owed());
    owed.from = std::min(owed.from, change.rows.first);
  }
  return owed;
}

UplinkLosses UplinkLane::waiting() const {
  UplinkLosses rows;
  for (const auto& [number, change] : near_) rows.add(change.owed());
  for (const auto& [number, part] : parts_) rows.add(part.owed());
  return rows;
}

uint64_t UplinkLane::waiting_bytes() const {
  uint64_t bytes = near_bytes_ - near_.size() * kChangeBytes;
  for (const auto& [number, part] : parts_) bytes += part.has_spilled ? part.file.bytes : 0;
  return bytes;
}

bool UplinkLane::has_due_rows() const {
  const auto is_due = [](const auto& one) { return one.second.has_spilled && !one.second.is_held(); };
  return !near_.empty() || std::ranges::any_of(parts_, is_due);
}

bool UplinkLane::is_empty() const {
  return near_.empty() && std::ranges::none_of(parts_, [](const auto& one) { return one.second.has_spilled; });
}

}  // namespace ringlet
