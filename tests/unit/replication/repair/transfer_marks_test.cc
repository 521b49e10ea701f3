#include "core/replication/repair/transfer_marks.h"

#include <doctest/doctest.h>

namespace ringlet::testing {

TEST_SUITE("transfer_marks") {
  TEST_CASE("the bytes of version 1 are frozen, and malformed ones are none") {
    const TransferMarks marks{RingVersion{7}, {{3, {Token{-2}, true}}}};
    const Bytes bytes = encode_transfer_marks(marks);
    CHECK_EQ(to_hex(bytes), "01070000000000000003fffffffffffffffe01");
    CHECK_EQ(decode_transfer_marks(bytes).ring.raw, 7);
    CHECK((decode_transfer_marks(bytes).of_tables == marks.of_tables));
    for (size_t size = 0; size < bytes.size(); ++size)
      CHECK(decode_transfer_marks(BytesView(bytes).substr(0, size)).of_tables.empty());
  }

  TEST_CASE("a table has another mark under another replication") {
    const TableId table = uuid_from_bytes("0123456789abcdef");
    CHECK_NE(transfer_key({{"dc", "2"}}, table), transfer_key({{"dc", "3"}}, table));
  }
}

}  // namespace ringlet::testing
