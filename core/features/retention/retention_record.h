// RetentionRecord: what a node stores about retention, in the setting "retention" of metadata.db.
//
// Version 1
//   u8 version, horizons (core/data/horizons.h), signed vint agreed time,
//   u8 1 if the clock is unset, [signed vint its first timestamp],
//   vint steps x (signed vint first timestamp, signed vint time, signed vint microseconds)
// Version 2, written only while a step is in doubt: each step ends with u8 ClockStep::Doubt
// Version 3, written only after a reset (core/data/horizon_reset.h): it ends with vint tables x (16 bytes ID, vint resets)
#pragma once

#include "core/data/horizons.h"
#include "core/time/clock_history.h"

namespace ringlet {

inline constexpr uint8_t kRetentionRecordVersion = 3;

struct RetentionRecord {
  HorizonMap horizons;
  Timestamp agreed_time{0};
  std::optional<Timestamp> unset_from;
  std::vector<ClockStep> steps;
  std::map<TableId, uint64_t> resets;  // that this node has carried out
  friend bool operator==(const RetentionRecord&, const RetentionRecord&) = default;
};

Bytes encode_retention_record(const RetentionRecord& record);
Result<RetentionRecord> decode_retention_record(
    BytesView bytes);  // Errc::corrupt, or Errc::invalid for another version

}  // namespace ringlet
