// The bytes of scans and partial results, and the hash of a row, which all releases of a ring must share.
#include <doctest/doctest.h>

#include "core/data/keys.h"
#include "core/replication/rpc/messages.h"
#include "core/replication/series/piece_folder.h"

namespace ringlet::series {
namespace {

FoldCommand example_command() {
  return {.shard = 1,
          .shards = 2,
          .wants_digests = true,
          .items_max = 9,
          .page_bytes = 100,
          .page_rows = 50,
          .scan = {.wants = Scan::Wants::summaries,
                   .ranges = {{}},
                   .axis = TimeAxis{ColumnId{1}},
                   .windows = {.tick = Tick::millisecond, .length = 10, .zone = "UTC"},
                   .times = {5, 60},
                   .fields = {{ColumnId{2}, {}, UINT8_MAX}},
                   .now = Seconds{7}}};
}

}  // namespace

TEST_CASE("a scan of series has golden bytes, and no part of them decodes") {
  const Bytes bytes = encode_fold_command(example_command());
  CHECK(to_hex(encode_fold_request({}, {bytes})) ==
        "2290dcd1041600000000000000000000000000000000000001022301096432f0ffffffff1400000a780e0355544302000103"
        "00ff01020000010001ff00");
  CHECK(encode_fold_command(decode_fold_command(bytes).value()) == bytes);
  for (size_t size = 0; size < bytes.size(); ++size) CHECK(!decode_fold_command(bytes.substr(0, size)));
}

TEST_CASE("a scan that skips NaN has golden bytes") {
  FoldCommand command = example_command();
  command.scan.skips_nan = true;
  const Bytes bytes = encode_fold_command(command);
  CHECK(to_hex(bytes).substr(32, 8) == "01026301");
  CHECK(decode_fold_command(bytes).value().scan.skips_nan);
}

TEST_CASE("a scan with tests of fields has golden bytes") {
  FoldCommand command = example_command();
  command.scan.tests = {{0, {3, UINT64_MAX}}};
  const Bytes bytes = encode_fold_command(command);
  CHECK(to_hex(bytes).substr(32) ==
        "010280a301096432f0ffffffff1400000a780e035554430200010300ff010003ffffffffffffffffff01020000010001ff00");
  CHECK(decode_fold_command(bytes).value().scan.tests.at(0).ranks == command.scan.tests[0].ranks);
}

TEST_CASE("a scan with tags, a listing of a tag's values and its reply have golden bytes") {
  FoldCommand command = example_command();
  command.scan.tags = {{{ColumnId{4}, {"a", "b"}}, {ColumnId{5}, {"c"}}}};
  command.scan.may_round = true;
  command.listing = {ColumnId{4}, "p"};
  const Bytes bytes = encode_fold_command(command);
  CHECK(to_hex(bytes).substr(32) ==
        "0102872301096432f0ffffffff1400000a780e035554430200010300ff01020502016101620601016305017001020000010001ff00");
  CHECK(encode_fold_command(decode_fold_command(bytes).value()) == bytes);
  command.scan.tags[0][0].values = {"b", "a"};
  CHECK(!decode_fold_command(encode_fold_command(command)));

  Bytes values;
  append_tag_value({"a", 0x01020304}, values);
  const Bytes page = encode_value_page(2, 9, "p", values);
  CHECK(to_hex(page) == "0102090170016101020304");
  CHECK(decode_value_page(page).value().values.at(0).short_token == 0x01020304);
  CHECK(!decode_value_page(begin_fold_page(2)).value().has_index);
  for (size_t size = 3; size < page.size(); ++size) CHECK(!decode_value_page(page.substr(0, size)));
}

TEST_CASE("partial results and their digest have golden bytes, and no part of a piece decodes") {
  Table table;
  table.clustering = {{ColumnId{1}, "t", native_type(TypeKind::timestamp), ColumnKind::clustering}};
  table.regulars = {{ColumnId{2}, "v", native_type(TypeKind::tinyint)}};
  Bytes time, row, prefix, page = begin_fold_page(2);
  ByteWriter(time).big(int64_t{23});
  append_partition_prefix(Token{1}, "k", prefix);
  RowBuilder builder(row);
  builder.liveness({Timestamp{4}});
  builder.cell({.column = ColumnId{2}, .at = Timestamp{4}, .value = "\x05"});
  builder.finish();
  FoldCommand command = example_command();
  for (const Scan::Wants wants : {Scan::Wants::summaries, Scan::Wants::points}) {
    command.scan.wants = wants;
    const FoldPlan plan = FoldPlan::make(table, command.scan).value();
    RowBatch batch(plan, true);
    REQUIRE(batch.read_row(make_position(table, {time}), row));
    PieceFolder folder(plan, command, Windows::make(command.scan.windows).value());
    folder.add(batch);
    const BytesView bytes = folder.finish({}, false);
    append_entry(
        {.range = static_cast<uint32_t>(wants), .prefix = prefix, .digest = batch.hashes[0], .rows = 1, .piece = bytes},
        page);
    Piece piece;
    for (size_t size = 0; size <= bytes.size(); ++size)
      CHECK(decode_piece(plan, bytes.substr(0, size), piece).has_value() == (size == bytes.size()));
  }
  CHECK(to_hex(encode_fold_reply({}, {page})) ==
        "c07ee552041700000102010b80000000000000016b0001000118edf2bf3ee9361b0100006600000128010105000000000000"
        "0000000000000000000500000000000000170000000000000005000000000000001700000000000000170000000000000005"
        "000000000000001700000000000000050000000000000000000000000014400000000000000000020b80000000000000016b"
        "0001000118edf2bf3ee9361b0100000d0000012e000500000000000000");
  CHECK(decode_fold_page(page, 3).value().entries.size() == 2);
  CHECK(!decode_fold_page(page, 2));
}

}  // namespace ringlet::series
