// Keeps the state of each file through flushes and compactions.
#include "core/storage/retention/table_retention.h"

#include <algorithm>

namespace ringlet {

static constexpr Duration kFlushHoldMax = millis(500);  // well below a client's timeout

void TableRetention::files_replaced(const std::vector<FileId>& removed, const Files& added) {
  RetainedFile merged{.written_under = horizon, .needs_cut = removed.empty(), .is_compared = !removed.empty()};
  for (const FileId id : removed) {
    const auto input = files.extract(id);
    if (!input) continue;
    merged.arrival = std::max(merged.arrival, input.mapped().arrival);
    merged.written_under = std::min(merged.written_under, input.mapped().written_under);
    merged.needs_cut |= input.mapped().needs_cut;
    merged.is_compared &= input.mapped().is_compared && input.mapped().duplicate_share == 0;
  }
  for (const auto& file : added) {
    RetainedFile& state = files[file->id()] = merged;
    if (state.arrival != 0) continue;
    const std::vector<FileId>& inputs = file->compacted_from();
    state.arrival = inputs.empty() ? file->id().raw : std::ranges::max(inputs).raw;
  }
}

void TableRetention::flushed(const Memtable& memtable, FileId file, uint64_t bytes, Instant now) {
  files[file].written_under = written_under(memtable);
  if (room_bytes == INT64_MAX) return;
  room_bytes -= static_cast<int64_t>(bytes);
  if (room_bytes <= 0 && !is_failing) flushes_held_until = now + kFlushHoldMax;
}

Timestamp TableRetention::written_under(const Memtable& memtable) const {
  for (const auto& [earlier, under] : earlier_memtables)
    if (earlier.lock().get() == &memtable) return under;
  return horizon;
}

}  // namespace ringlet
