// What a node stores of its gaps, and of when its writes arrived.
#include "core/node/startup/known_gaps.h"

#include <doctest/doctest.h>

#include "core/data/token_range.h"
#include "core/replication/rpc/messages.h"
#include "core/storage/metadata/arrivals.h"

namespace ringlet {

TEST_SUITE("known_gaps") {
  TEST_CASE("gaps keep their bytes") {
    const Gaps gaps{{Uuid{{1}}, {{Token{-2}, Token{3}}, Timestamp{4}, true, false, 3, {FileId{5}}}}};
    const Bytes bytes = encode_gaps(gaps);
    CHECK_EQ(to_hex(bytes), "010100000000000000000000000000000003060801030105");
    CHECK_EQ(encode_gaps(decode_gaps(bytes).value()), bytes);
    CHECK_FALSE(decode_gaps(bytes.substr(0, bytes.size() - 1)));
  }

  TEST_CASE("a read touches a gap if it includes one of its tokens") {
    const TokenSpan gap{Token{10}, Token{20}};
    CHECK(touches(ReadRange{}, gap));
    CHECK(touches(range_of_tokens(Token{0}, Token{10}), gap));
    CHECK(touches(range_of_tokens(Token{20}, Token{INT64_MAX}), gap));
    CHECK_FALSE(touches(range_of_tokens(Token{0}, Token{9}), gap));
    CHECK_FALSE(touches(range_of_tokens(Token{21}, Token{30}), gap));
    for (const int64_t token : {9, 10, 20, 21}) {
      ReadRange partition{.one_partition = true};
      append_partition_prefix(Token{token}, "key", partition.first_prefix);
      CHECK_EQ(touches(partition, gap), token == 10 || token == 20);
    }
  }

  TEST_CASE("a refusal for a gap, and a read despite one, keep their bytes between nodes") {
    Error refusal = gap_refusal("k.t");
    refusal.detail = "x";
    const Bytes refused = encode_refusal({}, refusal);
    CHECK(to_hex(refused).ends_with("0500000b0178"));
    CHECK(is_gap_refusal(std::get<Error>(decode_message(refused).value().body)));
    const Bytes read = encode_read({}, {.table = {}, .range = {.slices = {}, .despite_gaps = true}});
    CHECK(to_hex(read).ends_with("220000000001"));
    CHECK(std::get<PageCommand>(decode_message(read).value().body).range.despite_gaps);
  }

  TEST_CASE("arrivals keep their bytes, and malformed ones allow any arrival") {
    Arrivals arrivals;
    add_arrival(arrivals, {{}, Seconds{1}, Timestamp{3}});
    CHECK_EQ(to_hex(encode_arrivals(arrivals)), "01c0546006");
    CHECK(decode_arrivals(encode_arrivals(arrivals)) == arrivals);
    CHECK_EQ(oldest_arrival_since(decode_arrivals("\x01\xc0"), Seconds{1'800'000'000}).raw, INT64_MIN);
  }

  TEST_CASE("no write is taken to have arrived before it did, however many periods pass and wherever the clock goes") {
    Arrivals arrivals;
    std::vector<std::pair<int64_t, int64_t>> writes;  // the true time, and the timestamp
    for (int64_t hour = 0; hour < 400; ++hour) {
      const int64_t now = hour * 3600, timestamp = hour % 37 == 0 ? -hour : now;
      add_arrival(arrivals, {{}, Seconds{hour % 3 == 1 ? 0 : now}, Timestamp{timestamp}});
      writes.emplace_back(now, timestamp);
      for (const auto& [at, stamp] : writes) REQUIRE_LE(oldest_arrival_since(arrivals, Seconds{at}).raw, stamp);
    }
    CHECK_LE(arrivals.size(), 32);
    CHECK_EQ(oldest_arrival_since(arrivals, Seconds{397 * 3600}).raw, 396 * 3600);
  }
}

}  // namespace ringlet
