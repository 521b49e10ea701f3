// Takes and releases the space that is kept back, as files of allocated blocks. Whoever releases it makes the disk
// count as full.
#include "core/storage/metadata/disk_reserve.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/storage/metadata/disk_plan.h"

namespace ringlet {

constexpr std::string_view kComponent = "storage";
constexpr uint64_t kLastBytesLeast = 1u << 20, kLastBytesMost = 8u << 20, kBlockBytes = 4u << 10;

// Free bytes from which on writes are welcome: both parts can be kept back, with some to spare.
static uint64_t room_for(uint64_t reserve, uint64_t last, bool last_held) {
  const uint64_t bytes = reserve + (last_held ? 0 : last);
  return bytes + bytes / 2;
}

static uint64_t bytes_of(Disk& disk, const char* path) {
  const auto file = disk.open(path, OpenMode::read);
  return file ? (*file)->size_now().value_or(0) : 0;
}

Error DiskReserve::refusal() const {
  const SpaceNeeded needed{std::max<uint64_t>(1, (room_for(bytes_, last_bytes(), last_held_) + (1u << 20) - 1) >> 20)};
  return {Errc::no_space,
          "the disk of " + disk_.place() + " is full: writes are rejected until " + std::to_string(needed.mebibytes) +
              " MiB are free. Delete old snapshots, TRUNCATE or DROP a table, or DELETE rows (an uplink deletes them "
              "at its target too). In a ring, these statements remove the rows from every node. On a server you can "
              "also remove other programs' files or enlarge the disk. Writes "
              "resume automatically",
          needed};
}

bool DiskReserve::release() {
  State held = State::held;
  if (!state_.compare_exchange_strong(held, State::full, std::memory_order_acq_rel)) return false;
  log_.error(kComponent, refusal().detail);
  return disk_.remove(kFile).has_value();
}

bool DiskReserve::release_last() {
  return release() || (last_held_.exchange(false, std::memory_order_acq_rel) && disk_.remove(kLastFile).has_value());
}

void DiskReserve::find() {
  if (const auto there = disk_.exists(kLastFile); there && *there) last_held_ = true;
  if (const auto there = disk_.exists(kFile); there && *there) state_ = State::held;
}

void DiskReserve::keep(uint64_t bytes) {
  const auto space = disk_.space();
  if (bytes == 0 || !space) return;
  bytes_ = std::min(bytes, space->total_bytes / kReserveShareOfDisk);
  if (state_ != State::held && space->free_bytes < room_for(bytes_, last_bytes(), last_held_)) {
    be_full();
    take_what_is_left(space->free_bytes);
    return;
  }
  take_all();
}

void DiskReserve::look() {
  if (!full()) return;
  const auto space = disk_.space();
  if (!space) return;
  // The last part may be incomplete, and what it lacks is needed as well.
  const auto lacks = [this] { return last_bytes() - std::min(last_bytes(), bytes_of(disk_, kLastFile)); };
  if (space->free_bytes >= room_for(bytes_, last_bytes(), last_held_) &&
      space->free_bytes >= room_for(bytes_, lacks(), false))
    take_all();
  else
    take_what_is_left(space->free_bytes);
}

// Fills the last reserve up from the space that there is, before others use it.
void DiskReserve::take_what_is_left(uint64_t free_bytes) {
  if (free_bytes < kBlockBytes) return;
  const auto kept = disk_.open(kLastFile, OpenMode::create_or_open);
  if (!kept) return;
  last_held_ = true;
  const uint64_t held = (*kept)->size_now().value_or(0);
  for (const uint64_t more : {free_bytes, free_bytes - free_bytes / 8}) {  // some file systems need blocks of their own
    const uint64_t bytes = std::min(last_bytes(), held + more / kBlockBytes * kBlockBytes);
    if (bytes <= held || (*kept)->reserve_now(bytes)) return;
  }
}

uint64_t DiskReserve::last_bytes() const { return std::clamp(bytes_ / 4, kLastBytesLeast, kLastBytesMost); }

void DiskReserve::be_full() {
  if (state_.exchange(State::full, std::memory_order_acq_rel) != State::full) log_.error(kComponent, refusal().detail);
}

void DiskReserve::take_all() {
  const Status taken = take(kFile, bytes_);
  if (!taken && taken.error().code == Errc::no_space) return be_full();
  const State before = state_.exchange(taken ? State::held : State::none, std::memory_order_acq_rel);
  if (before == State::full)
    log_.info(kComponent, "the disk of " + disk_.place() + " has free space again: writes are accepted");
  if (taken) last_held_ = take(kLastFile, last_bytes()).has_value();
}

// Allocates `bytes` for the file, without a sync: if a power cut undoes it, the next start allocates them again.
Status DiskReserve::take(const char* file, uint64_t bytes) {
  Status reserved;
  {
    TRY(const auto kept, disk_.open(file, OpenMode::create_or_open));
    reserved = kept->reserve_now(bytes);
  }
  if (!reserved) (void)disk_.remove(file);
  return reserved;
}

}  // namespace ringlet
