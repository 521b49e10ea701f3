#include "core/formats/parquet/parquet_writer.h"

#include <doctest/doctest.h>

#include "tests/unit/storage/memory_disk.h"

namespace ringlet {
namespace {

using Shape = ParquetField::Shape;
constexpr ParquetValue kInt{ParquetType::int32, ParquetMeaning::none};
constexpr ParquetValue kText{ParquetType::byte_array, ParquetMeaning::text};

Bytes little(uint32_t value) {
  Bytes bytes;
  ByteWriter(bytes).little(value);
  return bytes;
}

// The file that `fill` makes.
Bytes written(std::vector<ParquetField> fields, const ParquetOptions& options,
              const std::function<void(ParquetWriter&)>& fill) {
  testing::MemoryDisk disk;
  auto file = PartFile::create(disk, "lake", "a.parquet");
  REQUIRE(file);
  auto writer = ParquetWriter::begin(**file, std::move(fields), options);
  REQUIRE(writer);
  fill(**writer);
  REQUIRE((*writer)->finish());
  CHECK_FALSE(disk.files.contains("lake/a.parquet"));
  REQUIRE((*file)->publish());
  return disk.files.at("lake/a.parquet")->bytes;
}

}  // namespace

TEST_SUITE("parquet_writer") {
  // pyarrow and DuckDB read these bytes as the rows that the test writes; what reads other tables is tests/compat/lake.
  TEST_CASE("two rows have these bytes") {
    const Bytes file = written({{.name = "id", .value = kInt, .required = true}, {.name = "v", .value = kText}},
                               {.codec = ParquetCodec::none}, [](ParquetWriter& writer) {
                                 writer.add(0, little(1));
                                 writer.add(1, "x");
                                 REQUIRE(writer.end_row());
                                 writer.add(0, little(2));
                                 writer.add(1, std::nullopt);
                                 REQUIRE(writer.end_row());
                               });
    CHECK_EQ(to_hex(file),
             "5041523115001510151015f8dd88381c1504150015061506000001000000020000001500151a151a15c9e9f9e4041c1504150015"
             "0615060000040000000201020001000000781504193c4806736368656d61150400150225001802696400150c250218017625004c"
             "1c0000001604191c192c26081c150219250600191802696415001604163c163c26083c3600280402000000180401000000000000"
             "26441c150c1925060019180176150016041648164826443c360228017818017800000016840116042608168401140000281b7269"
             "6e676c65742076657273696f6e203120286275696c64203029192c1c00001c000000ac00000050415231");
  }

  TEST_CASE("lists, maps and a dictionary have these bytes") {
    const Bytes file = written({{.name = "l", .shape = Shape::list, .value = kInt},
                                {.name = "m", .shape = Shape::map, .value = kInt, .key = kText}},
                               {.codec = ParquetCodec::none}, [](ParquetWriter& writer) {
                                 const Bytes one = little(1);
                                 for (int row = 0; row < 4; ++row) {
                                   const std::optional<BytesView> list[] = {one, std::nullopt, one, one};
                                   const std::optional<BytesView> map[] = {"a", one, "b", std::nullopt};
                                   writer.add_elements(0, std::span(list).first(static_cast<size_t>(row)));
                                   if (row == 0)
                                     writer.add(1, std::nullopt);
                                   else
                                     writer.add_elements(1, map);
                                   REQUIRE(writer.end_row());
                                 }
                               });
    CHECK_EQ(to_hex(file),
             "50415231150415081508158d9ebae00c3c150215000000010000001500153e153e15eccef6f6051c150e15101506150600000800"
             "000006000201020004010c00000002010403020202030202020301030015041514151415e6d9e7930a3c15041500000001000000"
             "61010000006215001536153615f5ccebbc041c150e15101506150600000c0000000400020102000201020002010400000002000c"
             "0201032a150415081508158d9ebae00c3c150215000000010000001500154a154a15bbd9d3eb0d1c150e15101506150600000c00"
             "00000400020102000201020002010e00000002000203020202030202020302020103001504198c4806736368656d611504003502"
             "18016c150215064c3c000000350418046c697374150200150225021807656c656d656e7400350218016d150215024c2c00000035"
             "0418096b65795f76616c7565150400150c250018036b657925004c1c00000015022502180576616c7565001608191c193c26081c"
             "150219350600101938016c046c69737407656c656d656e741500160e169a01169a01263626081c36062804010000001804010000"
             "0000000026a2011c150c19350600101938016d096b65795f76616c7565036b65791500160e169e01169e0126dc0126a2011c3602"
             "28016218016100000026c0021c150219350600101938016d096b65795f76616c75650576616c75651500160e16a60116a60126ee"
             "0226c0021c360828040100000018040100000000000016de031608260816de03140000281b72696e676c65742076657273696f6e"
             "203120286275696c64203029193c1c00001c00001c0000006101000050415231");
  }

  TEST_CASE("what is held in memory stays near the size of a row group") {
    testing::MemoryDisk disk;
    auto file = PartFile::create(disk, "lake", "a.parquet");
    REQUIRE(file);
    auto writer = ParquetWriter::begin(**file, {{.name = "v", .value = kText}}, {.group_bytes = 1u << 20});
    REQUIRE(writer);
    uint64_t written_bytes = 0;
    for (uint32_t i = 0; i < 40'000; ++i) {
      const Bytes value = little(i * 2'654'435'761u) + little(i * 40'503u * i) + Bytes(92, static_cast<char>(i));
      (*writer)->add(0, value);
      REQUIRE((*writer)->end_row());
      written_bytes += value.size();
    }
    CHECK_GT(written_bytes, 3u << 20);
    CHECK_GT((*file)->bytes(), 0);  // groups were written before the end
    REQUIRE((*writer)->finish());
  }
}

}  // namespace ringlet
