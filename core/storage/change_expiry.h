// ExpirySpan: a part of a change log with writes that a TTL or retention may remove, and when the first of those goes. Pure.
//
// The flush of a change log commits its span in a setting of metadata.db, so the span outlasts both the changes and the removed values.
// A reader that has missed changes can therefore tell whether a value may have gone unseen.
//
// Version 2: u8 version, vint n, n x (signed vints: stream, first, last, earliest expiry, oldest timestamp). Version 1 lacks the last.
// Earlier releases do not read this setting, so no format version gates it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/types.h"
#include "core/base/uuid.h"

namespace ringlet {

struct ExpirySpan {
  int64_t stream = 0, first = 0, last = 0;  // the positions of the first and the last such change
  Seconds earliest;
  Timestamp oldest{INT64_MAX};            // of the writes
  void include(const ExpirySpan& other);  // REQUIRES: it has the same stream
  friend bool operator==(const ExpirySpan&, const ExpirySpan&) = default;
};
using ExpirySpans = std::vector<ExpirySpan>;         // of one change log in one shard, oldest first
using StreamPositions = std::map<int64_t, int64_t>;  // by stream

inline constexpr size_t kExpirySpansMax = 16;

std::string expiry_spans_setting(const TableId& log, ShardId shard);

// The span of one mutation, or none if it writes no row. A table without retention may get one before the change is read.
std::optional<ExpirySpan> span_of_change(BytesView body, int64_t stream, int64_t position);

// Beyond kExpirySpansMax, two neighbors are merged, so that older spans are longer.
void append_span(ExpirySpans& spans, const ExpirySpan& span);

// Whether the log may have dropped changes of the span that lie behind `read`. `beginnings` has the oldest position of each stream.
bool was_dropped_unread(const ExpirySpan& span, const StreamPositions& read, const StreamPositions& beginnings);

Bytes encode_expiry_spans(const ExpirySpans& spans);
Result<ExpirySpans> decode_expiry_spans(BytesView bytes);

}  // namespace ringlet
