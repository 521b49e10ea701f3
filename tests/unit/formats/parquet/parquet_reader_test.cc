#include "core/formats/parquet/parquet_reader.h"

#include <doctest/doctest.h>

#include "core/data/json_value.h"
#include "core/formats/parquet/parquet_writer.h"
#include "tests/fuzz/read_only_disk.h"
#include "tests/unit/storage/memory_disk.h"

namespace ringlet {
namespace {

using Kind = TypeKind;

// pyarrow wrote them, with what it does by default; the second one with pages of version 2.
constexpr std::string_view kByPyarrow =
    "5041523115041518151c4c150615001200000c2c0100000002000000030000001506150c150c5c150615001506151015041500121c0000"
    "000601020324001504154215204c15041500120000211018000000615a01001001000000621506150a150a5c1506150215061510150415"
    "00121c00000003050103021504152015244c15041500120000103c010000000000000003000000000000001506151015105c150a150615"
    "06151015061504121c0000000306037b000103021504151e15224c150615001200000f3801000000780100000079010000007a15061512"
    "15125c150815021506151015061504121c000000030803a2000203240015041530152c4c15061500120000180000050104f83f05072800"
    "0040000000000000f0bf1506151215125c150815021506151015061504121c000000030803f300020324001504152015244c1504150012"
    "0000103c352f58c0ed0d0600ffffffffffffffff1506150a150a5c150615021506151015041500121c0000000303010302150415101514"
    "4c15041500120000081c000004e2ffffffff1506150a150a5c150615021506151015041500121c00000003030103021504151015144c15"
    "041500120000081cffffffff000000001506150a150a5c150615021506151015041500121c0000000305010302150419dc350018067363"
    "68656d61150e00150225021802696400150c250218017625004c1c000000350218016c150215064c3c000000350418046c697374150200"
    "150425021807656c656d656e7400350218016d150215024c2c000000350418096b65795f76616c7565150400150c250018036b65792500"
    "4c1c000000150a2502180576616c756500150425021802747325144c8c111c2c0000000000150e1508150218026465250a150415122c5c"
    "1504151200000015022502180175251a4cac1320120000001606191c198c26001c15021935000610191802696415021606167016742640"
    "2608292c15041500150200150015101502003c29061926000600000026001c150c19350006101918017615021606169801167626b80126"
    "7c292c15041500150200150015101502003c163219061926020400000026001c150419350006101938016c046c69737407656c656d656e"
    "741502160a167c16800126b20226f201292c15041500150200150015101502003c2926060419460202020400000026001c150c19350006"
    "101938016d096b65795f76616c7565036b657915021608167c16800126b00326f202292c15041500150200150015101502003c16061926"
    "0602193602000600000026001c150a19350006101938016d096b65795f76616c75650576616c756515021608168e01168a0126ba0426f2"
    "03292c15041500150200150015101502003c2926060219460200000600000026001c150419350006101918027473150216061676167a26"
    "bc0526fc04292c15041500150200150015101502003c29061926020400000026001c150e19350006101918026465150216061666166a26"
    "a60626f605292c15041500150200150015101502003c29061926020400000026001c1502193500061019180175150216061666166a2690"
    "0726e006292c15041500150200150015101502003c29061926020400000016d0071606260816c207002820706172717565742d6370702d"
    "6172726f772076657273696f6e2032372e302e30198c1c00001c00001c00001c00001c00001c00001c00001c0000000403000050415231";
constexpr std::string_view kPagesOfVersion2 =
    "504152311506151015105c150815021508150615041500121c000000030b0200000003051504151015124c150415001200008001000000"
    "ffffffff1506150a150a5c150815021508151015041500121c000000030d01030215041518151a4c15061500120000c00000c03f000020"
    "40cdcccc3d1506150c150c5c150815021508151015041500121c000000030b020324001504194c35001806736368656d61150600150025"
    "021801620015022502180164250c4c6c00000015082502180166001608191c193c26001c150019150619180162150e1608164016402608"
    "491c150015061502003c29061926020600000026001c1502193500061019180164150e16081666166826762648292c1504150015020015"
    "0015101502003c29061926020600000026001c1508193500061019180166150e16081670167226e60126b001292c150415001502001500"
    "15101502003c29061926020600000016960216082608169a02002820706172717565742d6370702d6172726f772076657273696f6e2032"
    "372e302e30193c1c00001c00001c0000000101000050415231";

Bytes bytes_of(std::string_view hex) {
  Bytes bytes;
  REQUIRE(from_hex(hex, bytes));
  return bytes;
}

Result<std::unique_ptr<ParquetReader>> open(const Bytes& bytes) {
  return ParquetReader::open(std::make_unique<fuzz::ReadOnlyFile>(bytes), "a.parquet");
}

// Each row as its values in JSON; "!" where one is none of the type.
Result<std::vector<std::string>> rows_of(const Bytes& bytes, const std::vector<TypeRef>& types) {
  TRY(const auto reader, open(bytes));
  std::vector<size_t> all;
  for (size_t i = 0; i < std::min(types.size(), reader->fields()); ++i) all.push_back(i);
  TRY_STATUS(reader->want(all));
  std::vector<std::string> rows;
  while (true) {
    TRY(const bool more, reader->next());
    if (!more) return rows;
    std::string row;
    for (const size_t i : all) {
      const auto value = reader->value(i, *types[i]);
      row += (i == 0 ? "" : " ") + (!value ? "!" : !*value ? "null" : to_json(*types[i], **value));
    }
    rows.push_back(row);
  }
}

std::vector<TypeRef> types_of_pyarrow() {
  const TypeRef number = native_type(Kind::bigint), text = native_type(Kind::text);
  return {native_type(Kind::int_),
          text,
          list_type(number, false),
          map_type(text, native_type(Kind::double_), false),
          native_type(Kind::timestamp),
          native_type(Kind::decimal),
          number};
}

}  // namespace

TEST_SUITE("parquet reader") {
  TEST_CASE("what pyarrow writes is read, with the types of the table") {
    const auto rows = rows_of(bytes_of(kByPyarrow), types_of_pyarrow());
    REQUIRE_MESSAGE(rows, rows.error().detail);
    CHECK_EQ(*rows, std::vector<std::string>{
                        "1 \"aaaaaaaaaaaaaaaaaaaaaaaa\" ! {\"x\": 1.5} \"2024-01-02 03:04:05.678Z\" 12.50 4294967295",
                        "2 null [] null \"1969-12-31 23:59:59.999Z\" -0.01 null",
                        "3 \"b\" null {\"y\": 2.0, \"z\": -1.0} null null 0"});
    const TypeRef text = native_type(Kind::text), varint = native_type(Kind::varint);
    const auto others = rows_of(bytes_of(kByPyarrow), {text, native_type(Kind::uuid), text});
    REQUIRE(others);
    CHECK_EQ(*others, std::vector<std::string>{"\"1\" ! !", "\"2\" null !", "\"3\" ! null"});
    const auto second = rows_of(bytes_of(kPagesOfVersion2),
                                {native_type(Kind::boolean), native_type(Kind::date), native_type(Kind::float_)});
    REQUIRE_MESSAGE(second, second.error().detail);
    CHECK_EQ(*second, std::vector<std::string>{"true \"1970-01-02\" 1.5", "false null 2.5", "null \"1969-12-31\" null",
                                               "true \"1970-01-02\" 0.1"});
  }

  TEST_CASE("what the writer writes is read back, over pages and row groups") {
    constexpr int32_t kRows = 45'000;
    for (const ParquetCodec codec : {ParquetCodec::none, ParquetCodec::lz4_raw}) {
      testing::MemoryDisk disk;
      auto file = PartFile::create(disk, "lake", "a.parquet");
      REQUIRE(file);
      using Shape = ParquetField::Shape;
      constexpr ParquetValue kInt{ParquetType::int32, ParquetMeaning::none},
          kText{ParquetType::byte_array, ParquetMeaning::text};
      auto writer = ParquetWriter::begin(**file,
                                         {{.name = "id", .value = kInt, .required = true},
                                          {.name = "v", .value = kText},
                                          {.name = "l", .shape = Shape::list, .value = kInt}},
                                         {.codec = codec, .group_bytes = 300'000});
      REQUIRE(writer);
      for (int32_t i = 0; i < kRows; ++i) {
        Bytes number, text = "text " + std::to_string(i);
        ByteWriter(number).little(i);
        const std::vector<std::optional<BytesView>> list(static_cast<size_t>(i % 3), number);
        (*writer)->add(0, number);
        (*writer)->add(1, i % 7 == 0 ? std::nullopt : std::optional<BytesView>(text));
        (*writer)->add_elements(2, list);
        REQUIRE((*writer)->end_row());
      }
      REQUIRE((*writer)->finish());
      REQUIRE((*file)->publish());
      const TypeRef number = native_type(Kind::int_);
      const auto rows =
          rows_of(disk.files.at("lake/a.parquet")->bytes, {number, native_type(Kind::text), list_type(number, false)});
      REQUIRE_MESSAGE(rows, rows.error().detail);
      REQUIRE_EQ(rows->size(), kRows);
      for (int32_t i = 0; i < kRows; ++i) {
        const std::string n = std::to_string(i);
        const std::string list = i % 3 == 0 ? "[]" : i % 3 == 1 ? "[" + n + "]" : "[" + n + ", " + n + "]";
        REQUIRE_EQ((*rows)[static_cast<size_t>(i)], n + (i % 7 == 0 ? " null " : " \"text " + n + "\" ") + list);
      }
    }
  }

  TEST_CASE("a type or a codec is refused if only its lowest byte is a known one") {
    // The first column's type 0 becomes 256 or 1798, and its codec 7 becomes 263. Each takes one more byte.
    const std::pair<std::string, std::string> changes[] = {
        {"150025021801", "15800425021801"}, {"150025021801", "158c1c25021801"}, {"0162150e", "0162158e04"}};
    for (const auto& [known, unknown] : changes) {
      std::string hex(kPagesOfVersion2);
      Bytes file = bytes_of(hex.replace(hex.find(known), known.size(), unknown));
      ++file[file.size() - 8];  // the length of the metadata
      CHECK_FALSE(open(file));
    }
  }

  TEST_CASE("a corrupt byte in the metadata never loses a row or the name of a column") {
    const Bytes whole = bytes_of(kPagesOfVersion2);
    const std::vector types{native_type(Kind::boolean), native_type(Kind::date), native_type(Kind::float_)};
    const size_t end = whole.size() - 8;
    for (size_t n = end - load_little<uint32_t>(&whole[end]); n < end; ++n)
      for (const int mask :
           {0x01, 0x02, 0x04, 0x08, 0x10, 0x20, 0x40, 0x80, 0xFF, int{static_cast<uint8_t>(whole[n])}}) {
        Bytes changed = whole;
        changed[n] = static_cast<char>(changed[n] ^ mask);
        const auto rows = rows_of(changed, types);
        if (!rows) continue;
        INFO("byte " << n << ", mask " << mask);
        CHECK_EQ(rows->size(), 4);
        const auto reader = open(changed);
        for (size_t i = 0; i < types.size(); ++i) CHECK_FALSE((*reader)->name_of(i).empty());
      }
  }

  TEST_CASE("a column with nulls is refused if its schema calls it required") {
    std::string hex(kByPyarrow);
    CHECK_FALSE(open(bytes_of(hex.replace(hex.find("150c2502180176"), 8, "150c2500"))));
  }

  TEST_CASE("a file cut anywhere is refused, and one with any byte changed read or refused") {
    for (const auto hex : {kByPyarrow, kPagesOfVersion2}) {
      const Bytes whole = bytes_of(hex);
      for (size_t n = 0; n < whole.size(); ++n) CHECK_FALSE(open(whole.substr(0, n)));
      for (size_t n = 0; n < whole.size(); ++n)
        for (const char other : {'\0', '\x7F', '\xFF'}) {
          Bytes changed = whole;
          changed[n] = other;
          (void)rows_of(changed, types_of_pyarrow());
        }
    }
  }
}

}  // namespace ringlet
