// Sstables of tables that ask for Zstandard.
#include <doctest/doctest.h>

#include "core/storage/sstable/sstable_format.h"
#include "core/storage/stream/table_settings.h"
#include "tests/unit/storage/columns/column_kit.h"
#include "tests/unit/storage/fragment_kit.h"
#include "tests/unit/storage/memory_disk.h"

namespace ringlet::testing {
namespace {

// Log lines, a large row that compresses a thousandfold, a large one that compresses by half, and one of random bytes.
std::vector<OwnedFragment> documents() {
  std::mt19937_64 rng(1);
  Model model;
  const auto add = [&](const std::string& key, const Bytes& value) {
    model[prefix_of_series(key)].rows.emplace_back(Bytes{}, inserted_row(77, {value}));
  };
  for (int i = 0; i < 1000; ++i)
    add("line-" + std::to_string(i), "GET /tables/plant?page=" + std::to_string(rng()) + " HTTP/1.1 200 OK");
  Bytes noise;
  while (noise.size() < 100'000) ByteWriter(noise).big(rng());
  add("zeros", Bytes(1u << 20, '\0'));
  add("hexadecimal", to_hex(noise));
  add("noise", noise.substr(0, 30'000));
  return fragments_of(model, false);
}

// Writes the file as a node would, checks what it holds, and returns its footer.
Footer written_with(const std::vector<OwnedFragment>& fragments, const std::string& compressor,
                    const std::string& level, bool newest_version) {
  const auto table = std::make_shared<Table>(*series_table({}, {TypeKind::blob}));
  table->options.compression = {{"class", "org.apache.cassandra.io.compress." + compressor},
                                {"compression_level", level}};
  SstableOptions options{.id = FileId{7}};
  apply_table_settings(*table, newest_version ? kColumnBlocksFormat : 1, options);
  MemoryDisk disk;
  const auto writer = SstableWriter::create(disk, table, options).value();
  for (const OwnedFragment& fragment : fragments) REQUIRE(writer->add(fragment.view()));
  REQUIRE(writer->finish());
  const auto reader = SstableReader::open(disk, table->id, options.id, SstableAccess::background, nullptr).value();
  const ReadRange everything;
  REQUIRE(reader->verify());
  REQUIRE(drain(*reader->stream(everything)) == fragments);
  const BytesView bytes = disk.files.begin()->second->bytes;
  return decode_footer(bytes.substr(bytes.size() - kFooterBytes), "").value();
}

Result<Bytes> unsealed(BytesView payload) {
  Bytes stored;
  seal_payload(BlockKind::data, BlockCodec::zstd, payload, 1, 0, stored);
  return unseal_block(BlockKind::data, stored, 1, 0, "f.sst");
}

}  // namespace

TEST_SUITE("sstable zstd") {
  TEST_CASE("a table that asks for Zstandard gets it at any level, once the format is finalized") {
    const auto fragments = documents();
    const Footer lz4 = written_with(fragments, "LZ4Compressor", "3", true);
    CHECK_EQ(lz4.version, 4);
    for (const char* level : {"1", "3", "22", "0", "fast"}) {
      CAPTURE(level);
      const Footer zstd = written_with(fragments, "ZstdCompressor", level, true);
      CHECK_EQ(zstd.version, 5);
      CHECK_LT(zstd.file_bytes, lz4.file_bytes * 7 / 10);
    }
    CHECK_LE(written_with(fragments, "ZstdCompressor", "-5", true).file_bytes, lz4.file_bytes);
    CHECK_EQ(written_with(fragments, "ZstdCompressor", "3", false).version, 4);
  }

  TEST_CASE("a Zstandard block is its size and one frame, and anything else is corrupt") {
    Bytes payload;
    REQUIRE(from_hex("2800000028b52ffd000043010078", payload));  // 40 bytes; a frame that repeats one byte
    CHECK_EQ(unsealed(payload).value(), Bytes(40, 'x'));
    for (size_t size = 1; size < payload.size(); ++size)
      CHECK_EQ(unsealed(payload.substr(0, size)).error().code, Errc::corrupt);
    CHECK_EQ(unsealed(payload + payload.substr(4)).error().code, Errc::corrupt);
    for (const size_t at : {0, 3, 4}) {
      Bytes changed = payload;
      changed[at] ^= 15;
      CHECK_EQ(unsealed(changed).error().code, Errc::corrupt);
    }
  }
}

}  // namespace ringlet::testing
