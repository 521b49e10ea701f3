// How spans are found, merged and compared with a reader's positions, and their bytes.
#include "core/storage/change_expiry.h"

#include <algorithm>
#include <cmath>

#include "core/base/fields.h"
#include "core/base/must.h"
#include "core/data/mutation.h"

namespace ringlet {
namespace {

constexpr uint8_t kExpirySpansVersion = 2;

double positions_between(int64_t from, int64_t to) {
  return std::abs(static_cast<double>(to) - static_cast<double>(from));
}

}  // namespace

void ExpirySpan::include(const ExpirySpan& other) {
  MUST(stream == other.stream);
  first = std::min(first, other.first);
  last = std::max(last, other.last);
  earliest = std::min(earliest, other.earliest);
  oldest = std::min(oldest, other.oldest);
}

std::string expiry_spans_setting(const TableId& log, ShardId shard) {
  return "change_expiry/" + to_hex(log.bytes()) + "/" + std::to_string(shard.raw);
}

std::optional<ExpirySpan> span_of_change(BytesView body, int64_t stream, int64_t position) {
  static_assert(kNoExpiry > Seconds{0});
  const ExpirySpan lasting{stream, position, position, kNoExpiry};
  ExpirySpan span = lasting;
  const auto note = [&span](Timestamp written, Seconds expires) {
    span.earliest = std::min(span.earliest, expires);
    span.oldest = std::min(span.oldest, written);
  };
  MutationReader mutation(body);
  for (RangeWrite range; mutation.next_range(range);) continue;
  for (BytesView position, row; mutation.next_row(position, row);) {
    RowReader values(row);
    if (const Liveness& live = values.liveness(); !live.none()) note(live.at, live.expires);
    for (CellView cell; values.next(cell);)
      if (cell.kind != CellKind::tombstone) note(cell.at, cell.kind == CellKind::expiring ? cell.local : kNoExpiry);
  }
  return span == lasting ? std::nullopt : std::optional(span);
}

void append_span(ExpirySpans& spans, const ExpirySpan& span) {
  spans.push_back(span);
  if (spans.size() <= kExpirySpansMax) return;
  // The pair that is shortest for its age is merged. Streams change only with the number of shards.
  size_t merged = 0;
  double least = HUGE_VAL;
  for (size_t i = 1; i < spans.size(); ++i) {
    const double share =
        positions_between(spans[i - 1].first, spans[i].last) / (positions_between(spans[i].last, span.last) + 1);
    if (spans[i - 1].stream != spans[i].stream || share >= least) continue;
    least = share;
    merged = i;
  }
  if (merged != 0) spans[merged - 1].include(spans[merged]);
  spans.erase(spans.begin() + static_cast<ptrdiff_t>(merged));
}

bool was_dropped_unread(const ExpirySpan& span, const StreamPositions& read, const StreamPositions& beginnings) {
  const auto cursor = read.find(span.stream), beginning = beginnings.find(span.stream);
  const int64_t read_through = cursor == read.end() ? INT64_MIN : cursor->second;
  const int64_t kept_from = beginning == beginnings.end() ? INT64_MAX : beginning->second;
  return read_through < span.last && read_through < kept_from && span.first < kept_from;
}

static void span_fields(Fields& f, ExpirySpans& spans) {
  const uint8_t version = f.version(kExpirySpansVersion, 1, kExpirySpansVersion);
  f.list(spans, [&f, version](ExpirySpan& span) {
    f(span.stream, span.first, span.last, span.earliest);
    if (version >= 2) f(span.oldest);
  });
}

Bytes encode_expiry_spans(const ExpirySpans& spans) { return encode_record(spans, span_fields); }

Result<ExpirySpans> decode_expiry_spans(BytesView bytes) {
  return decode_record<ExpirySpans>(bytes, span_fields, "metadata.db: the record of a change log's expiry spans");
}

}  // namespace ringlet
