// RollupEnd: what the table of a removed roll-up records about it, so that it never counts as complete for later times. Pure.
//
// The table's extension "ringlet.rollup_end", version 1 (core/base/fields.h), from format version 5 on. A new definition removes it.
// "ringlet.rollup_start" has the same bytes, with the time before which the source had lost its rows when the roll-up was added.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/result.h"
#include "core/catalog/format_version.h"
#include "core/query/origins.h"

namespace ringlet {

inline constexpr const char* kRollupEndExtension = "ringlet.rollup_end";
inline constexpr const char* kRollupStartExtension = "ringlet.rollup_start";

struct RollupEnd {
  uint32_t every_seconds = 0;
  int64_t through_ms = kUnknownThrough;  // the windows that end by then are complete
};

Bytes encode_rollup_end(const RollupEnd& end);
Result<RollupEnd> decode_rollup_end(BytesView bytes);

std::optional<RollupEnd> rollup_end(const Table& target);  // none: it never was a roll-up, or is filled again
uint32_t rollup_window_seconds(const Table& target);       // of a present or a removed roll-up; 0: it is neither
int64_t rollup_start_ms(const Table& target);  // earlier windows are missing or partial; 0: none is known to be
// Retention or the default TTL has removed what was written before this time, or a roll-up never had it. 0: nothing is missing.
int64_t kept_from_ms(const Table& table, Timestamp horizon, int64_t now_ms);
TableRef with_rollup_start(const Table& target, int64_t source_kept_from_ms, FormatVersion format);
// Removes the roll-up. `origins` may be null.
TableRef with_rollup_ended(const Table& target, const Origins* origins, FormatVersion format);

}  // namespace ringlet
