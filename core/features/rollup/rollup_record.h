// RollupRecord: what a node remembers about a roll-up beside its cursors, in the setting "rollup_records" of metadata.db. Pure.
//
// Version 3
//   u8 version, vint n, n x (target's id, vint incomplete windows, vint seconds waited,
//                            vint marks x u64, vint counted windows and losses x u32,
//                            vint streams x (signed vint stream, signed vint position), signed vint their time)
// Version 2 lacks the time, and version 1 the streams too.
//
// Earlier releases do not read this setting, so no format version gates it.
#pragma once

#include <deque>
#include <map>

#include "core/base/result.h"
#include "core/features/rollup/rollup_columns.h"

namespace ringlet {

struct RollupRecord {
  static constexpr size_t kCountedMax = 2048;

  // Returns false if the window is among the last kCountedMax windows and losses that were noted.
  bool count_incomplete(BytesView window);
  // Likewise for one of a window's losses. It is known by its last change, which is read again after a restart.
  bool note_loss(BytesView window, uint64_t last_change);

  uint64_t incomplete_windows = 0;
  std::deque<uint32_t> counted;  // hashes of those windows and their losses, oldest first
  uint64_t waited_seconds = 0;   // of running time, for which max_age has waited for missing columns
  ColumnMarks columns;           // whose values up to the stored cursors are in the target
  // By stream: changes up to here are in the target, or their loss is counted. Unlike a cursor, this outlasts a scan and an empty stream.
  std::map<int64_t, int64_t> accounted;
  Timestamp accounted_at{0};  // the changes behind those positions arrived after this time
  friend bool operator==(const RollupRecord&, const RollupRecord&) = default;
};
using RollupRecords = std::map<TableId, RollupRecord>;  // by target

Bytes encode_rollup_records(const RollupRecords& records);
Result<RollupRecords> decode_rollup_records(BytesView bytes);

}  // namespace ringlet
