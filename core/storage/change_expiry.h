// ExpirySpan: which parts of a change log hold writes with a TTL, and when the first of those expires. Pure.
//
// The flush of a change log commits its span in a setting of metadata.db, so the span outlasts both the changes and the expired values.
// A reader that has missed changes can therefore tell whether a value may have expired unseen.
//
// Version 1: u8 version, vint n, n x (signed vints: stream, first, last, earliest expiry).
// Earlier releases do not read this setting, so no format version gates it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/types.h"
#include "core/base/uuid.h"

namespace ringlet {

struct ExpirySpan {
  int64_t stream = 0, first = 0, last = 0;  // the positions of the first and the last change with a TTL
  Seconds earliest;
  void include(const ExpirySpan& other);  // REQUIRES: it has the same stream
  friend bool operator==(const ExpirySpan&, const ExpirySpan&) = default;
};
using ExpirySpans = std::vector<ExpirySpan>;         // of one change log in one shard, oldest first
using StreamPositions = std::map<int64_t, int64_t>;  // by stream

inline constexpr size_t kExpirySpansMax = 16;

std::string expiry_spans_setting(const TableId& log, ShardId shard);

// When the first row or value of this mutation expires, or kNoExpiry. Static columns do not count.
Seconds earliest_expiry(BytesView body);

// Beyond kExpirySpansMax, two neighbors are merged, so that older spans are longer.
void append_span(ExpirySpans& spans, const ExpirySpan& span);

// Whether the log may have dropped changes of the span that lie behind `read`. `beginnings` has the oldest position of each stream.
bool was_dropped_unread(const ExpirySpan& span, const StreamPositions& read, const StreamPositions& beginnings);

Bytes encode_expiry_spans(const ExpirySpans& spans);
Result<ExpirySpans> decode_expiry_spans(BytesView bytes);

}  // namespace ringlet
