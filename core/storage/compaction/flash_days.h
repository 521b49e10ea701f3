// What the node wrote to flash on each of the last days, by cause: for people, who ask how a device wears. Pure.
//
// Days are those of the wall clock, in UTC. While it is behind the newest day, what is written counts for that day: no day is there twice.
#pragma once

#include <vector>

#include "core/base/types.h"
#include "core/storage/compaction/flash_day.h"

namespace ringlet {

class FlashDays {
 public:
  static constexpr size_t kDaysKept = 14;
  struct Day {
    uint32_t number = 0;  // since 1970
    WrittenBytes written;
    friend bool operator==(const Day&, const Day&) = default;
  };

  void add(const WrittenBytes& more, Timestamp now);
  const std::vector<Day>& days() const {
    return days_;
  }  // oldest first; a day on which the node did not run is not there

  // In metadata.db: u8 version 1, vint count of days, then for each, the oldest first, vint number and a vint for each cause in the
  // order of WriteCause.
  Bytes encode() const;
  static Result<FlashDays> decode(BytesView bytes);
  friend bool operator==(const FlashDays&, const FlashDays&) = default;

 private:
  static void fields(Fields& f, FlashDays& days);

  std::vector<Day> days_;
};

}  // namespace ringlet
