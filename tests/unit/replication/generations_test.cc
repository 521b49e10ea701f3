#include "core/replication/generations.h"

#include <doctest/doctest.h>

namespace ringlet::testing {

static Timestamp hour(int64_t number) { return Timestamp{number * 3600 * 1'000'000}; }

TEST_SUITE("generations") {
  TEST_CASE("the bytes of version 1 are frozen, and malformed ones are none") {
    const NodeId peer = uuid_from_bytes("0123456789abcdef");
    const Bytes bytes = encode_generations({{Timestamp{1}, Timestamp{3}}, {{peer, Timestamp{2}}}});
    CHECK_EQ(to_hex(bytes), "010202063031323334353637383961626364656604");
    CHECK_EQ(decode_generations(bytes).of_peers.at(peer).raw, 2);
    CHECK(decode_generations(BytesView(bytes).substr(0, 10)).own.empty());
    CHECK(decode_generations(encode_generations({{Timestamp{3}, Timestamp{1}}, {}})).own.empty());
  }

  TEST_CASE("the stored progress keeps its bytes, and any higher figure is beyond it") {
    const Progress progress{2, 3, 4, 5};
    const StoredProgress stored{{{Timestamp{1}, progress}}, {{Uuid{{7}}, {Timestamp{6}, {}}}}, Timestamp{8}};
    const Bytes bytes = encode_stored_progress(stored);
    CHECK_EQ(to_hex(bytes), "0110010202030405070000000000000000000000000000000c00000000");
    CHECK(decode_stored_progress(bytes).value() == stored);
    CHECK_FALSE(decode_stored_progress(bytes.substr(0, bytes.size() - 1)));
    for (const Progress beyond : {Progress{3, 0, 0, 0}, {2, 4, 0, 0}, {0, 0, 5, 0}, {0, 0, 0, 6}})
      CHECK(beyond.is_beyond(progress));
    CHECK_FALSE(Progress{1, 9, 4, 5}.is_beyond(progress));
  }

  TEST_CASE("a copy lacks what began after the copy was made, and a peer that was away for long accuses nobody") {
    const GenerationList list{hour(10), hour(11), hour(20)};
    CHECK(lacks(list, hour(15)));
    CHECK(lacks(list, hour(21)));
    CHECK_FALSE(lacks(list, hour(11)));
    CHECK_FALSE(lacks(list, hour(9)));
    CHECK_FALSE(lacks({}, hour(9)));
  }

  TEST_CASE("a copy is too old where the node went on for hours, and deletions since may be past their grace") {
    const GenerationList list{hour(10), hour(100)};
    CHECK(may_hold_deleted_rows(list, hour(20), hour(100), 48 * 3600));
    CHECK_FALSE(may_hold_deleted_rows(list, hour(20), hour(100), 240 * 3600));
    CHECK_FALSE(may_hold_deleted_rows(list, hour(11), hour(100), 0));
  }
}

}  // namespace ringlet::testing
