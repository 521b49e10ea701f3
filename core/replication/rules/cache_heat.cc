// A window ends as soon as it has enough disk reads or lookups for a rate, so a cold node knows that after its first few reads.
#include "core/replication/rules/cache_heat.h"

#include <algorithm>

namespace ringlet {

void HeatMeter::sample(Instant now, uint64_t lookups, uint64_t disk_reads) {
  constexpr uint64_t kWindowDiskReads = 64, kWindowLookups = 16384;
  constexpr Duration kWindowMax = seconds(2);
  const uint64_t looked = lookups - lookups_, missed = disk_reads - disk_reads_;
  const bool is_old = now - window_start_ > kWindowMax;
  if (missed < kWindowDiskReads && looked < kWindowLookups && !is_old) return;
  const auto windows = static_cast<uint64_t>(std::max<int64_t>((now - window_start_).nanos / kWindowMax.nanos, 1));
  const bool is_rare = is_old && missed < kWindowDiskReads * windows;
  heat_.miss_permille = is_rare ? 0 : static_cast<uint16_t>(missed * kPermille / std::max(looked, missed));
  heat_.is_warming = heat_.miss_permille != 0 && now - start_ < kWarmUpMax;
  window_start_ = now;
  lookups_ = lookups;
  disk_reads_ = disk_reads;
}

uint16_t served_permille(CacheHeat replica, uint16_t least_miss_permille) {
  constexpr int kNoise = 2;
  if (!replica.is_warming || replica.miss_permille <= 2 * (least_miss_permille + kNoise)) return kPermille;
  return static_cast<uint16_t>(kPermille * (least_miss_permille + kNoise) / (replica.miss_permille + kNoise));
}

}  // namespace ringlet
