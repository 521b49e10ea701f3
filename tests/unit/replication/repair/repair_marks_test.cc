#include "core/replication/repair/repair_marks.h"

#include <doctest/doctest.h>

namespace ringlet::testing {

TEST_SUITE("repair_marks") {
  TEST_CASE("the bytes of version 2 are frozen, and malformed ones are none") {
    const TableId table = uuid_from_bytes("0123456789abcdef");
    const Bytes bytes = encode_repair_marks({{table, {Seconds{300}, Seconds{5}, Token{-1}, RingVersion{7}, true}}});
    CHECK_EQ(to_hex(bytes), "023031323334353637383961626364656682580affffffffffffffff0701");
    const RepairMark mark = decode_repair_marks(bytes).at(table);
    CHECK_EQ(mark.through, Seconds{300});
    CHECK_EQ(mark.next, Token{-1});
    CHECK(mark.again);
    CHECK(decode_repair_marks(BytesView(bytes).substr(0, 20)).empty());
    CHECK(decode_repair_marks("").empty());
  }

  TEST_CASE("the bytes of replications are frozen, and malformed ones are none") {
    const Replications replications{{"k", {{{"a", "1"}}, {{"b", "2"}}}}};
    const Bytes bytes = encode_replications(replications);
    CHECK_EQ(to_hex(bytes), "01016b0201016101310101620132");
    CHECK((decode_replications(bytes) == replications));
    for (size_t size = 0; size < bytes.size(); ++size)
      CHECK(decode_replications(BytesView(bytes).substr(0, size)).empty());
  }

  TEST_CASE("parts of a range cover it, to the very last token") {
    CHECK_EQ(end_of_part(Token{0}, Token{100}, 30), Token{30});
    CHECK_EQ(end_of_part(Token{90}, Token{100}, 30), Token{100});
    CHECK_EQ(end_of_part(Token{INT64_MIN}, Token{INT64_MAX}, UINT64_MAX), Token{INT64_MAX});
    CHECK_EQ(end_of_part(Token{INT64_MIN}, Token{INT64_MAX}, uint64_t{1} << 63), Token{0});
  }
}

}  // namespace ringlet::testing
