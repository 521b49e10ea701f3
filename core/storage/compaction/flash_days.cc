// Adds up by day, and forgets what is two weeks old.
#include "core/storage/compaction/flash_days.h"

#include <algorithm>

#include "core/base/fields.h"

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

void FlashDays::fields(Fields& f, FlashDays& days) {
  f.version(kVersion);
  f.list(days.days_, [&f](Day& day) {
    f(day.number);
    for (uint64_t& each : day.written.by) f(each);
  });
  f.require(days.days_.size() <= kDaysKept);
  f.require(std::ranges::adjacent_find(days.days_, std::ranges::greater_equal{}, &Day::number) == days.days_.end());
}

Bytes FlashDays::encode() const { return encode_record(*this, fields); }

Result<FlashDays> FlashDays::decode(BytesView bytes) {
  return decode_record<FlashDays>(bytes, fields, "metadata.db: the record of the daily writes");
}

}  // namespace ringlet
