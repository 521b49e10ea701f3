// The bytes of known damage in metadata.db.
#include "core/node/startup/known_damage.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_SUITE("known damage") {
  TEST_CASE("what is stored is read again, and what is malformed is passed over") {
    const TableId table = *parse_uuid("01020304-0506-0708-090a-0b0c0d0e0f10");
    const DamagedFiles files = {{table, FileId{7}}, {table, FileId{300}}};
    const Bytes stored = encode_damaged_files(files);
    CHECK_EQ(to_hex(stored), "0102030405060708090a0b0c0d0e0f10070102030405060708090a0b0c0d0e0f10812c");
    CHECK(decode_damaged_files(stored) == files);
    CHECK_EQ(decode_damaged_files(BytesView(stored).substr(0, stored.size() - 1)).size(), 1);

    const std::vector<DataLoss> losses = {{DataLoss::Kind::rebuild, Timestamp{1}, "it is missing"},
                                          {DataLoss::Kind::log_hole, Timestamp{2}, "7.log at offset 5"}};
    const Bytes lost = encode_losses(losses);
    CHECK_EQ(to_hex(lost), "01020d6974206973206d697373696e67000411372e6c6f67206174206f66667365742035");
    CHECK(decode_losses(lost) == losses);
    CHECK_EQ(decode_losses(BytesView(lost).substr(0, lost.size() - 1)).size(), 1);
    CHECK(decode_losses("\x09\x01\x01x").empty());

    const std::vector<DataLoss> scrubbed = {{DataLoss::Kind::scrub, Timestamp{3}, "4 rows", table}};
    CHECK_EQ(to_hex(encode_losses(scrubbed)), "02060102030405060708090a0b0c0d0e0f10063420726f7773");
    CHECK(decode_losses(encode_losses(scrubbed)) == scrubbed);
  }
}

}  // namespace ringlet
