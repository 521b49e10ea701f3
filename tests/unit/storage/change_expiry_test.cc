// The spans that say where a change log had writes with a TTL: their bytes, their limit, and the test for dropped changes.
#include "core/storage/change_expiry.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace ringlet {

TEST_CASE("a change log's expiry spans keep their bytes, and those that are cut short are rejected") {
  const ExpirySpans spans = {{1, 2, 3, Seconds{4}, Timestamp{5}}};
  const Bytes stored = encode_expiry_spans(spans);
  CHECK_EQ(to_hex(stored), "0201020406080a");
  CHECK(decode_expiry_spans("\x01\x01\x02\x04\x06\x08").value() == ExpirySpans{{1, 2, 3, Seconds{4}}});
  CHECK(decode_expiry_spans(stored).value() == spans);
  for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_expiry_spans(stored.substr(0, n)).has_value());
}

TEST_CASE("merged expiry spans cover every flush, and date a recent one far more exactly than an old one") {
  constexpr int64_t kFlushes = 1000;
  ExpirySpans spans;
  for (int64_t flush = 0; flush < kFlushes; ++flush)
    append_span(spans, {7, 10 * flush, (10 * flush) + 5, Seconds{flush}});
  CHECK_EQ(spans.size(), kExpirySpansMax);
  for (int64_t flush = 0; flush < kFlushes; ++flush) {
    const auto span = std::ranges::find_if(spans, [flush](const ExpirySpan& one) { return one.last > 10 * flush; });
    REQUIRE(span != spans.end());
    CHECK_LE(span->first, 10 * flush);
    CHECK_LE(span->earliest.raw, flush);
    CHECK_LE(flush - span->earliest.raw, 3 * (kFlushes - flush));
  }
}

TEST_CASE("an expiry span is dropped unread only if the log lost a part of it behind the cursor") {
  const ExpirySpan span{7, 10, 20, Seconds{0}};
  CHECK(was_dropped_unread(span, {}, {}));
  CHECK(was_dropped_unread(span, {{7, 15}}, {{7, 30}}));
  CHECK_FALSE(was_dropped_unread(span, {{7, 20}}, {}));
  CHECK_FALSE(was_dropped_unread(span, {{7, 15}}, {{7, 15}}));
  CHECK_FALSE(was_dropped_unread(span, {{7, 5}}, {{7, 10}}));
}

}  // namespace ringlet
