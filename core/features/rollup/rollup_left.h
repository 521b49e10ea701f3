// LeftWindows: the windows of a roll-up that were left as they were although their source has changed, as spans of time. Pure.
//
// The setting "rollup_left" of metadata.db, version 1
//   u8 version, vint n, n x (target's id, vint spans x (vint cells x sized cell, vint reason, signed vint first, signed vint last))
// Earlier releases do not read this setting, so no format version gates it.
//
// Always holds: there are at most kSpansMax spans. Beyond that, those with the most frequent reason become one, of all series.
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/data/schema.h"

namespace ringlet {

enum class LeftReason : uint8_t {  // frozen values
  housekeeping = 0,
  period = 1,
  partition = 2,
  emptied = 3,
  readings_gone = 4,
  late_values = 5,
};
std::string_view left_reason_name(LeftReason reason);  // for programs
std::string_view left_reason_text(LeftReason reason);

struct LeftSpan {
  std::vector<Bytes> series;  // the key columns before the time; none: several series
  LeftReason reason = LeftReason::housekeeping;
  int64_t first_ms = 0, last_ms = 0;  // beginnings of windows
  friend bool operator==(const LeftSpan&, const LeftSpan&) = default;
};

struct LeftWindows {
  static constexpr size_t kSpansMax = 256;

  void add(LeftSpan span, int64_t every_ms);
  // Takes these windows out of the spans of exactly this series.
  void remove(const std::vector<Bytes>& series, int64_t first_ms, int64_t last_ms, int64_t every_ms);
  // A span with another reason than `readings_gone` is preferred.
  std::optional<LeftReason> find(const std::vector<Bytes>& series, int64_t beginning_ms) const;

  std::vector<LeftSpan> spans;  // the one that changed last is last
  friend bool operator==(const LeftWindows&, const LeftWindows&) = default;
};
using LeftWindowsByTarget = std::map<TableId, LeftWindows>;

Bytes encode_left_windows(const LeftWindowsByTarget& all);
Result<LeftWindowsByTarget> decode_left_windows(BytesView bytes);

}  // namespace ringlet
