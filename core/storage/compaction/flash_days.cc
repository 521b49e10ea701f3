// Adds up by day, and forgets what is two weeks old.
#include "core/storage/compaction/flash_days.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr int64_t kDayMicros = int64_t{86400} * 1000000;
constexpr uint8_t kVersion = 1;

}  // namespace

void FlashDays::add(const WrittenBytes& more, Timestamp now) {
  const auto today = static_cast<uint32_t>(std::clamp<int64_t>(now.raw / kDayMicros, 0, UINT32_MAX));
  if (days_.empty() || days_.back().number < today) days_.push_back({today, {}});
  days_.back().written += more;
  std::erase_if(days_, [newest = days_.back().number](const Day& day) { return newest - day.number >= kDaysKept; });
}

Bytes FlashDays::encode() const {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  out.unsigned_vint(days_.size());
  for (const Day& day : days_) {
    out.unsigned_vint(day.number);
    for (const uint64_t each : day.written.by) out.unsigned_vint(each);
  }
  return bytes;
}

Result<FlashDays> FlashDays::decode(BytesView bytes) {
  ByteReader in(bytes);
  FlashDays days;
  const uint8_t version = in.u8();
  const uint64_t count = in.unsigned_vint();
  bool makes_sense = version == kVersion && count <= kDaysKept;
  for (uint64_t i = 0; makes_sense && i < count; ++i) {
    const uint64_t number = in.unsigned_vint();
    makes_sense = number <= UINT32_MAX && (days.days_.empty() || number > days.days_.back().number);
    Day& day = days.days_.emplace_back(Day{static_cast<uint32_t>(number), {}});
    for (uint64_t& each : day.written.by) each = in.unsigned_vint();
  }
  if (!makes_sense || in.bad() || !in.done())
    return fail(Errc::corrupt, "metadata.db: the daily write statistics are corrupt");
  return days;
}

}  // namespace ringlet
