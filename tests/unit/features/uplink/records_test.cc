// The bytes of uplinks in metadata.db: frozen.
#include "core/features/uplink/records.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_SUITE("uplink records") {
  TEST_CASE("what a person asked for is read again, and nothing else") {
    UplinkSettings one;
    one.name = "cloud";
    one.to = {{"db.example.com", 9042}};
    one.user = "u";
    one.password = "p";
    one.tls = true;
    one.tables = {{"k", "t", {"far", "t2", {"a"}}}};
    const Bytes stored = encode_uplinks({one});
    CHECK_EQ(
        to_hex(stored),
        "010105636c6f7564010e64622e6578616d706c652e636f6da352017501700100f040000000cd2f000001016b0174036661720274320101"
        "6100");
    CHECK(decode_uplinks(stored).value() == std::vector<UplinkSettings>{one});
    for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_uplinks(BytesView(stored).substr(0, n)).has_value());
    CHECK_FALSE(decode_uplinks(stored + "x").has_value());
  }

  TEST_CASE("how far a shard is, and what was lost, is read again") {
    UplinkProgress progress;
    progress.shard_count = 2;
    progress.cursors["k.t"] = {SegmentId{3}, 400};
    progress.losses = {5, Timestamp{1}, Timestamp{2}};
    progress.refused_rows = 6;
    Bytes of_version_1;
    REQUIRE(from_hex("010201036b2e7403819005020406", of_version_1));
    CHECK(decode_progress(of_version_1).value() == progress);
    progress.waited_seconds[FileId{7}] = 8;
    const Bytes stored = encode_progress(progress, kFirstFormat);
    CHECK_EQ(to_hex(stored), "020201036b2e7403819005020406010708");
    CHECK(decode_progress(stored).value() == progress);
    for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_progress(BytesView(stored).substr(0, n)).has_value());
  }

  TEST_CASE("from format version 2 on, progress also has expired rows and what is owed of each file") {
    UplinkProgress progress{.losses = {5, Timestamp{1}, Timestamp{2}}, .expired_rows = 4};
    progress.files[{FileId{7}, true}] = {{3, Timestamp{1}, Timestamp{2}}, Timestamp{1}, 9, true};
    const Bytes stored = encode_progress(progress, kRingUplinksFormat);
    CHECK_EQ(to_hex(stored), "0301000502040000040107030302040209");
    CHECK(decode_progress(stored).value() == progress);
    for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_progress(BytesView(stored).substr(0, n)).has_value());
  }

  TEST_CASE("a catalog entry and a node's marks have frozen bytes") {
    const UplinkSettings one{.name = "c",
                             .to = {{"h", 1}},
                             .tables = {{"k", "t", {"k", "t", {}, "p=1", {"p"}}}},
                             .keep_bytes = 2,
                             .keep_seconds = 3,
                             .id = 0x0102030405060708,
                             .certificate = "C",
                             .key = "K",
                             .consistency = 4,
                             .is_keep_bytes_explicit = true,
                             .copies = 5};
    const Bytes entry = encode_uplink_entry(one);
    CHECK_EQ(to_hex(entry),
             "010163010168010000000002030001016b0174016b01740003703d3101020304050607080143014b040105010170");
    CHECK(decode_uplink_entry(entry).value() == one);
    for (size_t n = 0; n < entry.size(); ++n)
      CHECK_FALSE(decode_uplink_entry(BytesView(entry).substr(0, n)).has_value());
    const std::vector<UplinkMark> marks = {{9, "c", 2}};
    CHECK_EQ(to_hex(encode_marks(marks)), "01010000000000000009016302");
    CHECK(decode_marks(encode_marks(marks)).value() == marks);
  }

  TEST_CASE("from format version 3 on, progress has ranges") {
    UplinkProgress progress;
    progress.ranges["t"] = {.all = {{.rows = {3, Timestamp{1}, Timestamp{2}},
                                     .expires = Seconds{4},
                                     .deleted = Seconds{5},
                                     .waited_seconds = 6,
                                     .state = WriteRange::State::awaits_columns,
                                     .is_for_columns = true,
                                     .spans_shards = true}},
                            .cursor = {1, "p", "c"},
                            .missing_columns = {"z"},
                            .missing_seconds = 7,
                            .truncated_through = {SegmentId{8}, 9},
                            .doubted_through = Timestamp{2}};
    progress.losses = {5, Timestamp{1}, Timestamp{2}};
    const std::string fields =
        "0100050204000000000101740100000000000000000000000000000000030204080a060206010170016301017a07080904";
    Bytes of_version_4;
    REQUIRE(from_hex("04" + fields, of_version_4));
    CHECK(decode_progress(of_version_4).value() == progress);
    progress.ranges["t"].removal_mark = "7";
    progress.ranges["t"].grace_seconds = 10;
    const Bytes stored = encode_progress(progress, kBackfillFormat);
    CHECK_EQ(to_hex(stored), "05" + fields + "01370a");
    CHECK(decode_progress(stored).value() == progress);
    for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_progress(BytesView(stored).substr(0, n)).has_value());
    CHECK_EQ(to_hex(encode_progress(progress, kRingUplinksFormat)), "03010005020400000000");
  }

  TEST_CASE("an entry has version 2 only if it adds columns or is append-only") {
    UplinkSettings one{.name = "c", .to = {{"h", 1}}, .tables = {{"k", "t", {"k", "t", {}}}}, .id = 1};
    const Bytes plain = encode_uplink_entry(one);
    one.adds_columns = one.is_append_only = true;
    CHECK_EQ(to_hex(encode_uplink_entry(one)), "02" + to_hex(plain).substr(2) + "03");
    CHECK(decode_uplink_entry(encode_uplink_entry(one)).value() == one);
  }

  TEST_CASE("an entry whose name could leave the uplinks' folder is corrupt") {
    const UplinkSettings one{.name = "../x", .to = {{"h", 1}}, .tables = {{"k", "t", {"k", "t", {}}}}, .id = 1};
    CHECK_FALSE(decode_uplink_entry(encode_uplink_entry(one)).has_value());
  }

  TEST_CASE("with another number of shards nobody skips what one of them had not sent") {
    UplinkProgress first, second;
    first.cursors["k.t"] = {SegmentId{3}, 400};
    first.losses.rows = 1;
    second.cursors["k.t"] = {SegmentId{2}, 900};
    second.losses.rows = 2;
    const auto one = spread_progress({first, second}, 1);
    CHECK_EQ(one.at(0).cursors.at("k.t"), LogPosition{SegmentId{2}, 900});
    CHECK_EQ(one.at(0).losses.rows, 3);
    CHECK_EQ(spread_progress({first, second}, 2).at(0).cursors.at("k.t"), LogPosition{SegmentId{3}, 400});
    CHECK(spread_progress({}, 3).at(2) == UplinkProgress{});
  }
}

}  // namespace ringlet
