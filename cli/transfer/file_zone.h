// FileZone: the time zone of a file's local times, as a flag, a header or a value names it. Pure.
//
// Always holds
//   - an offset counts east of UTC, so UTC-07:00 is in America
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ringlet::cli {

// In seconds, for +01:00, GMT-7 or an abbreviation. CET is +01:00 in summer too, as in date(1).
std::optional<int64_t> fixed_offset_of(std::string_view name);

// The zone other than UTC in a name such as "Date Time, GMT-07:00", or an empty text.
std::string zone_in_header(std::string_view name);

// The moments at which a zone's clocks show a local time.
struct ZonedTime {
  enum class Kind : uint8_t { unique, repeated, skipped };
  Kind kind = Kind::unique;
  int64_t first_ms = 0, second_ms = 0;  // they differ only if it is repeated
  int64_t change_ms = 0;                // when the clocks were changed, unless it is unique
};

class FileZone {
 public:
  // A region or an offset. The abbreviations that CQL knows are regions, as they are there, and the others are not accepted.
  static std::optional<FileZone> named(std::string_view name);

  bool is_fixed() const { return region_.empty(); }
  ZonedTime resolve(int64_t local_ms) const;

 private:
  // The offsets in seconds around one day. Looking them up takes longer than reading a row.
  struct Day {
    int64_t number = INT64_MIN, before = 0, after = 0, change = 0;
  };
  Day look_up(int64_t number) const;

  std::string region_;
  mutable Day day_;
};

}  // namespace ringlet::cli
