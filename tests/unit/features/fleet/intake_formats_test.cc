// Column blocks and lists of columns as bytes.
#include <doctest/doctest.h>

#include <random>

#include "core/features/fleet/intake/site_schema.h"
#include "core/features/fleet/intake/write_block.h"
#include "core/features/uplink/route.h"

namespace ringlet {
namespace {

template <class T>
Bytes big(T number) {
  Bytes bytes;
  ByteWriter(bytes).big(number);
  return bytes;
}

// A statement's text serves as its ID.
Bytes block_of(const std::vector<UplinkBatch>& batches) {
  WriteBlockBuilder builder;
  for (const UplinkBatch& batch : batches) {
    std::vector<BytesView> ids(batch.statements.size());
    for (size_t i = 0; i < ids.size(); ++i) ids[i] = batch.statements[i].text;
    if (!builder.add(batch, ids)) return "too large";
  }
  return builder.finish(6);
}

bool decodes_to(BytesView bytes, const std::vector<UplinkBatch>& batches) {
  using Values = std::vector<std::optional<Bytes>>;
  WriteBlock block;
  if (!decode_write_block(bytes, block) || block.batches.size() != batches.size()) return false;
  for (size_t i = 0; i < batches.size(); ++i) {
    std::multiset<std::pair<Bytes, Values>> sent, found;
    for (const auto& statement : batches[i].statements) sent.emplace(statement.text, statement.values);
    for (const auto& statement : block.batches[i]) {
      Values values;
      for (const BoundValue& value : statement.values)
        values.push_back(value.kind == BoundValue::Kind::bytes ? std::optional(Bytes(value.bytes)) : std::nullopt);
      found.emplace(statement.id, values);
    }
    if (sent != found) return false;
  }
  return true;
}

std::optional<Bytes> random_value(uint64_t shape, std::mt19937_64& random) {
  switch (shape % 8) {
    case 0:
      return big(random());
    case 1:
      return big(random() % 20 == 0 ? random() : std::bit_cast<uint64_t>(static_cast<double>(random() % 999) / -10));
    case 2:
      return big(std::bit_cast<uint32_t>(static_cast<float>(random() % 999) / 100));
    case 3:
      return big(random()).substr(0, random() % 9);
    case 4:
      return big(static_cast<uint32_t>(random() % 32)) + big(random() | 1ULL << 62).substr(0, 1 + random() % 3);
    case 5:
      return big(random()).substr(0, 1 + shape / 8 % 7);
    case 6:
      return std::nullopt;
    default:
      return random_value(random(), random);
  }
}

TEST_SUITE("intake_formats") {
  TEST_CASE("a column block returns any values exactly") {
    std::mt19937_64 random(1);
    for (int round = 0; round < 40; ++round) {
      std::vector<UplinkBatch> batches(1 + random() % 4);
      const uint64_t shapes = random();
      for (UplinkBatch& batch : batches)
        for (uint64_t rows = 1 + random() % 150; rows > 0; --rows) {
          const size_t markers = random() % 4 == 0 ? 1 : 5;
          auto& statement = batch.statements.emplace_back(std::to_string(markers));
          statement.ttl = markers - 1;
          for (size_t i = 0; i < markers; ++i) statement.values.push_back(random_value(shapes >> (8 * i), random));
        }
      REQUIRE(decodes_to(block_of(batches), batches));
    }
  }

  TEST_CASE("a column block has these bytes, and is rejected if it is cut or extended") {
    std::vector<UplinkBatch> batches(2);
    for (int64_t i = 0; i < 6; ++i) {
      const int64_t time = 1'767'225'600'000 + i * 10'000 + i * i;
      const auto value = std::bit_cast<uint64_t>(20 + static_cast<double>(i % 3) / 2);
      batches[0].statements.push_back(
          {"insert", {"sensor=boiler", big(time), big(value), big(time * 1000 + i % 2), big(60)}, 4, Seconds{1060}});
    }
    batches[1].statements.push_back({"delete", {std::nullopt, ""}});
    const Bytes bytes = block_of(batches);
    CHECK_EQ(to_hex(bytes),
             "012e020687d0040664656c6574650006696e736572740d73656e736f723d626f696c65722cabac92937c927eef2e59908000a0e07"
             "faa6db789ab380504efa0850206994704d115085c3210880a02389e00");
    CHECK(decodes_to(bytes, batches));
    for (size_t size = 0; size <= bytes.size() + 1; ++size) {
      WriteBlock block;
      CHECK_EQ(decode_write_block((bytes + '\0').substr(0, size), block).has_value(), size == bytes.size());
    }
  }

  TEST_CASE("a column block leaves out the tags that the series key holds, and returns them exactly") {
    const auto table = std::make_shared<Table>(Table{.keyspace = "k", .name = "t"});
    const TypeRef text = native_type(TypeKind::text);
    table->partition_key = {{ColumnId{1}, "series", text, ColumnKind::partition_key}};
    table->statics = {{ColumnId{2}, "room", text, ColumnKind::static_}, {ColumnId{3}, "id", text, ColumnKind::static_}};
    const RowMapper mapper = RowMapper::make(table, {.keyspace = "k", .table = "t", .site = "north"}).value();
    std::vector<UplinkBatch> batches;
    const auto add = [&](const std::string& key, const std::string& room, const std::string& id) {
      Bytes row;
      RowBuilder builder(row);
      builder.cell({.column = ColumnId{2}, .at = Timestamp{5}, .value = room});
      builder.cell({.column = ColumnId{3}, .at = Timestamp{5}, .value = id});
      builder.finish();
      CHECK(CqlEncoder().append(mapper.map({RowChange::Kind::static_row, {}, key, {}, {}, row}, {}), {},
                                batches.emplace_back().statements));
      batches.back().statements.at(0).text = "tags";
    };
    add(R"(id=first-pump,room=hall\ 1\,\=a\b)", R"(hall 1,=a\b)", "first-pump");
    add("id=7,room=basement", "basement", "7");
    const Bytes bytes = block_of(batches);
    CHECK(decodes_to(bytes, batches));
    for (const char* tag : {"first-pump", "hall", "basement"}) CHECK_EQ(bytes.find(tag), bytes.rfind(tag));
    CHECK_EQ(to_hex(bytes),
             "01100206000304746167732169643d66697273742d70756d702c726f6f6d3d68616c6c5c20315c2c5c3d615c621269643d37"
             "2c726f6f6d3d626173656d656e7419bb55a98480244549044802100080020001343ab93737f1a900");

    WriteBlock block;
    CHECK_FALSE(decode_write_block(Bytes(bytes).replace(bytes.find("=basement"), 1, "_"), block));
    for (const char* key : {"id=8,room=renamed", "id=8", "=,=\\", "-"}) {
      add(key, "attic", "8");
      CHECK(decodes_to(block_of(batches), batches));
      batches.pop_back();
    }
  }

  TEST_CASE("a small column block cannot expand beyond the limits") {
    std::vector<UplinkBatch> batches(1);
    batches[0].statements.assign(5000, {"i", {Bytes(100, 'x')}});
    Bytes bytes = block_of(batches);
    CHECK(decodes_to(bytes, batches));
    bytes.replace(bytes.find("xxx") - 1, 1, char{120} + Bytes(20, 'x'));
    WriteBlock block;
    CHECK_FALSE(decode_write_block(bytes, block));
    batches[0].statements.assign(5000, {"i", {Bytes(120, 'x')}});
    CHECK_EQ(block_of(batches), "too large");
    batches[0].statements.assign(kWriteBlockCellsMax / 3 + 1, {"i", {"x"}});
    CHECK_EQ(block_of(batches), "too large");
  }

  TEST_CASE("each batch of a block has its own answer") {
    const Bytes bytes = encode_block_answers(
        {{}, fail(Errc::invalid, "bad"), fail(Errc::invalid, "bad"), fail(Errc::unavailable, "down")},
        {Timestamp{3}, 4, 5});
    CHECK_EQ(to_hex(bytes), "06040501036261640201020404646f776e0103");
    UplinkBatch good, bad, down;
    REQUIRE(decode_block_answers(bytes, std::array{&good, &bad, &bad, &down}));
    CHECK((good.answer.value() && good.acceptance.horizon.raw == 3 && good.acceptance.serial == 5));
    CHECK_EQ(bad.answer->error().detail, "bad");
    CHECK_EQ(down.answer->error().code, Errc::overloaded);
    CHECK_FALSE(decode_block_answers(bytes, std::array{&good, &bad, &bad}));

    const Bytes question = WriteBlockBuilder().finish(6, std::pair("k", "t"));
    CHECK_EQ(to_hex(question), "01000006000000016b0174");
    WriteBlock empty;
    CHECK((decode_write_block(question, empty) && empty.table.value().second == "t"));
  }

  TEST_CASE("a list of columns, its response and the charges have these bytes") {
    const TypeRef text = native_type(TypeKind::text);
    ColumnList list{"k",
                    "t",
                    {"", "a.b"},
                    {{{}, "p", text, ColumnKind::partition_key},
                     {{}, "c", text, ColumnKind::clustering, 0, true},
                     {{}, "v", list_type(user_type("k", "u", {"x"}, {text}, true), false)}}};
    CHECK_EQ(to_hex(encode_column_list(list)),
             "01016b01740003612e62030170010d00000163010d010101760c20003001016b01750101780d0300");
    CHECK(decode_column_list(encode_column_list(list)));
    ColumnList described = list;
    described.series = "s";
    described.meters = "m";
    CHECK_EQ(encode_column_list(described), encode_column_list(list) + "\x01s\x01m");
    CHECK(decode_column_list(encode_column_list(described))->meters == "m");
    CHECK_EQ(to_hex(encode_hub_table({"t", 7, {{"v", "v::text"}}, "k.t \"v\""})),
             "0101740701017607763a3a74657874076b2e7420227622");
    CHECK_EQ(to_hex(encode_site_charges({"north", {{"north", 4}}})), "01056e6f72746801056e6f72746804");
    for (const Bytes& name : {Bytes("site"), Bytes("p"), Bytes(), Bytes("\xFF"), Bytes(256, 'n')}) {
      list.columns.back().name = name;
      CHECK_FALSE(decode_column_list(encode_column_list(list)));
    }
  }

  TEST_CASE("only columns are renamed in a statement") {
    const Table table{.keyspace = "v", .name = "v"};
    const HubTable there{"v_1", 7, {{"v", "v::text"}, {"a\"b", "c"}, {"gone", ""}}, "no room"};
    CHECK_EQ(*there.translate(R"(UPDATE v.v SET v.v = ?, vv = ?, "a""b" = "a""b" + ?, "x v" = ?)", table),
             R"(/*7*/UPDATE v.v_1 SET "v::text".v = ?, vv = ?, c = c + ?, "x v" = ?)");
    CHECK_EQ(there.translate("DELETE gone FROM v.v", table).error().detail, "no room");
  }
}

}  // namespace
}  // namespace ringlet
