// Files that Cassandra wrote, read, and what we write for it, read again.
#include "core/formats/cassandra/data_stream.h"

#include <lz4.h>

#include <algorithm>
#include <random>

#include "core/base/crc32.h"
#include "core/data/keys.h"
#include "core/formats/cassandra/sstable_writer.h"
#include "tests/unit/formats/cassandra/golden_files.h"
#include "tests/unit/storage/fragment_kit.h"

using namespace ringlet;
using namespace ringlet::testing;

namespace {

Table like(size_t partition_keys, size_t clusterings) {
  Table table;
  table.keyspace = "t";
  table.name = "copy";
  for (size_t i = 0; i < partition_keys; ++i) table.partition_key.push_back({.name = "k" + std::to_string(i)});
  for (size_t i = 0; i < clusterings; ++i) table.clustering.push_back({.name = "c" + std::to_string(i)});
  return table;
}

Result<std::vector<OwnedFragment>> read_all(Disk& disk, const cassandra::FileName& name) {
  TRY(const auto sstable, cassandra::open_sstable(disk, name));
  const auto& header = sstable.header;
  TRY(const TableRef table,
      cassandra::table_of({&header}, like(header.partition_key.size(), header.clustering.size())));
  TRY(const auto stream, cassandra::stream_of(sstable, table));
  std::vector<OwnedFragment> all;
  for (Fragment fragment;;) {
    TRY(const Step step, stream->next(fragment));
    if (step == Step::end) return all;
    all.emplace_back(fragment);
  }
}

// fragment_kit's positions are two components of one byte.
TableRef table_of_kit() {
  Table table = *sample_table();
  table.clustering.clear();
  for (const char* name : {"a", "b"})
    table.clustering.push_back({.name = name, .type = native_type(TypeKind::tinyint), .kind = ColumnKind::clustering});
  return std::make_shared<const Table>(std::move(table));
}

std::vector<OwnedFragment> written_and_read(const std::vector<OwnedFragment>& fragments, MemoryDisk& disk) {
  auto writer = cassandra::SstableWriter::create(disk, "", table_of_kit(), {.timestamp = 1, .local = 1});
  REQUIRE(writer);
  for (const OwnedFragment& fragment : fragments) REQUIRE((*writer)->add(fragment.view()));
  REQUIRE((*writer)->finish());
  const auto read = read_all(disk, {"/nb-1-big-", cassandra::Era::four});
  REQUIRE_MESSAGE(read, read.error().detail);
  return *read;
}

// A partition that holds nothing is not written.
std::vector<OwnedFragment> without_empty_partitions(const std::vector<OwnedFragment>& all) {
  std::vector<OwnedFragment> kept;
  for (size_t i = 0; i < all.size(); ++i) {
    const bool is_last = i + 1 == all.size() || all[i + 1].kind == Fragment::Kind::partition;
    if (all[i].kind != Fragment::Kind::partition || !all[i].deletion.none() || !is_last) kept.push_back(all[i]);
  }
  return kept;
}

}  // namespace

TEST_SUITE("cassandra files") {
  TEST_CASE("files of every version hold as many rows as Cassandra shows") {
    for (const auto& [folder, partitions, rows] : {std::tuple{"nb/alltypes", 7, 7},
                                                   {"nb/mixedz", 4, 7},
                                                   {"nb/cnt", 2, 3},
                                                   {"oa/mixedz", 4, 7},
                                                   {"oa/edge", 1, 4}}) {
      CAPTURE(folder);
      MemoryDisk disk;
      const auto name = load_golden(folder, disk);
      const auto all = read_all(disk, name);
      REQUIRE_MESSAGE(all, all.error().detail);
      CHECK_EQ(std::ranges::count(*all, Fragment::Kind::partition, &OwnedFragment::kind), partitions);
      CHECK_EQ(std::ranges::count(*all, Fragment::Kind::row, &OwnedFragment::kind), rows);
    }
  }
  TEST_CASE(
      "a dictionary that lies in pieces among the compressor's options, as ScyllaDB documents it, unpacks the chunks") {
    const Bytes dictionary = "a small ring of small machines, which speaks Cassandra's language",
                text = "not " + dictionary;
    Bytes packed(200, '\0'), data, info;
    LZ4_stream_t stream;
    LZ4_initStream(&stream, sizeof stream);
    LZ4_loadDict(&stream, dictionary.data(), static_cast<int>(dictionary.size()));
    packed.resize(static_cast<size_t>(
        LZ4_compress_fast_continue(&stream, text.data(), packed.data(), static_cast<int>(text.size()), 200, 1)));
    REQUIRE_LT(packed.size(), text.size() / 2);
    ByteWriter chunk(data), out(info);
    chunk.little(static_cast<uint32_t>(text.size()));
    chunk.bytes(packed);
    chunk.big(crc32_of(data));
    const auto sized = [&out](const Bytes& bytes) { out.big(static_cast<uint16_t>(bytes.size())), out.bytes(bytes); };
    sized("LZ4WithDictsCompressor");
    out.big(int32_t{3});
    sized(".dictionary.00000001"), sized(dictionary.substr(20));
    sized("crc_check_chance"), sized("1.0");
    sized(".dictionary.00000000"), sized(dictionary.substr(0, 20));
    out.big(int32_t{4096}), out.big(static_cast<int64_t>(text.size())), out.big(int32_t{1}), out.big(int64_t{0});
    MemoryDisk disk;
    disk.files["mt-1-big-Data.db"] = std::make_shared<MemoryDisk::Content>(data);
    disk.files["mt-1-big-CompressionInfo.db"] = std::make_shared<MemoryDisk::Content>(info);
    const auto file = cassandra::DataFile::open(disk, *cassandra::sstable_of("mt-1-big-Data.db").value());
    REQUIRE_MESSAGE(file, file.error().detail);
    Bytes read;
    REQUIRE((*file)->next(read));
    CHECK_EQ(read, text);
  }
  TEST_CASE("any changed byte of the data is told, compressed or not") {
    for (const char* folder : {"nb/alltypes", "nb/mixedz"}) {
      MemoryDisk disk;
      const auto name = load_golden(folder, disk);
      Bytes& data = disk.files[name.stem + "Data.db"]->bytes;
      for (char& byte : data) {
        byte ^= 0x10;
        const auto all = read_all(disk, name);
        REQUIRE(!all);
        CHECK_EQ(all.error().code, Errc::corrupt);
        byte ^= 0x10;
      }
    }
  }
  TEST_CASE("every part that is cut short is told") {
    for (const char* folder : {"nb/alltypes", "nb/mixedz", "oa/edge"}) {
      MemoryDisk disk;
      const auto name = load_golden(folder, disk);
      for (auto& [file, content] : disk.files) {
        const Bytes whole = content->bytes;
        for (size_t bytes = 1; bytes < whole.size(); bytes += 1 + whole.size() / 97) {
          CAPTURE(bytes);
          content->bytes = whole.substr(0, bytes);
          const auto all = read_all(disk, name);
          REQUIRE(!all);
          CHECK_EQ(all.error().code, Errc::corrupt);
        }
        content->bytes = whole;
      }
    }
  }
  TEST_CASE("what is written for Cassandra reads back the same, deletions and all") {
    std::mt19937_64 dice(7);
    for (int round = 0; round < 100; ++round) {
      CAPTURE(round);
      Model model = random_model(dice, {.rows = 20, .ranges = 5});
      for (auto& [prefix, partition] : model) partition.statics.clear();  // the kit's table has none
      const auto fragments = without_empty_partitions(fragments_of(model, true));
      if (fragments.empty()) continue;
      MemoryDisk disk;
      CHECK_EQ(show(written_and_read(fragments, disk)), show(fragments));
    }
  }
  TEST_CASE("a file in which everything expires after 2038 counts its times from a second that Cassandra can hold") {
    MemoryDisk disk;
    auto writer = cassandra::SstableWriter::create(disk, "", table_of_kit(), {.local = 2'300'000'000});
    REQUIRE(writer);
    std::mt19937_64 dice(7);
    Model model = random_model(dice, {.rows = 20});
    for (auto& [prefix, partition] : model) partition.statics.clear();
    for (const OwnedFragment& fragment : fragments_of(model, true)) REQUIRE((*writer)->add(fragment.view()));
    REQUIRE((*writer)->finish());
    const auto sstable = cassandra::open_sstable(disk, {"/nb-1-big-", cassandra::Era::four});
    REQUIRE(sstable);
    CHECK_LT(sstable->header.bases.local, INT32_MAX);
  }

  TEST_CASE("the index leads to the blocks of a wide partition") {
    std::mt19937_64 dice(7);
    std::vector<OwnedFragment> fragments;
    Fragment partition{.kind = Fragment::Kind::partition};
    const Bytes prefix = random_prefix(dice, 1);
    partition.prefix = prefix;
    fragments.emplace_back(partition);
    for (char n = 0; n < 100; ++n) {
      const Bytes position{'\x02', n, '\x02', '\x01'}, row = random_row(dice, 3000);
      fragments.emplace_back(Fragment{.kind = Fragment::Kind::row, .prefix = prefix, .position = position, .row = row});
    }
    MemoryDisk disk;
    CHECK_EQ(show(written_and_read(fragments, disk)), show(fragments));
    ByteReader index(disk.files["/nb-1-big-Index.db"]->bytes);
    CHECK_EQ(index.bytes(index.big<uint16_t>()), "key0");
    CHECK_EQ(index.unsigned_vint(), 0);
    ByteReader blocks(index.sized_bytes());
    CHECK(index.done());
    CHECK_EQ(blocks.unsigned_vint(), 2 + 4 + 12);  // the key and the deletion that there is not
    blocks.bytes(12);
    const uint64_t count = blocks.unsigned_vint();
    CHECK(count > 2);
    const BytesView all = blocks.rest();
    const BytesView offsets = all.substr(all.size() - 4 * count);
    uint64_t end = 2 + 4 + 12;
    for (uint64_t i = 0; i < count; ++i) {
      ByteReader block(all.substr(load_big<uint32_t>(offsets.data() + 4 * i)));
      block.bytes(2 * (1 + 1 + 2 * 2));  // first and last: kind, clustering
      CHECK_EQ(block.unsigned_vint(), end);
      end += static_cast<uint64_t>(block.signed_vint() + 65536);
    }
    cassandra::FileName name{"/nb-1-big-", cassandra::Era::four};
    Bytes data;
    const auto file = cassandra::DataFile::open(disk, name).value();
    while (file->next(data).value()) {
    }
    CHECK_EQ(end, data.size());
  }
  TEST_CASE("a writer that does not finish leaves nothing") {
    MemoryDisk disk;
    {
      REQUIRE(cassandra::SstableWriter::create(disk, "", table_of_kit(), {}));
    }
    CHECK(disk.files.empty());
  }
  TEST_CASE("versions that are not read are told with what to do") {
    CHECK(!cassandra::sstable_of("nb-1-big-Index.db").value());
    CHECK_EQ(cassandra::sstable_of("da-3gsm_0lob_1zdg02we44my8dy25w-bti-Data.db").value()->era, cassandra::Era::five);
    CHECK_EQ(cassandra::sstable_of("me-1-big-Data.db").value()->era, cassandra::Era::three);
    for (const char* name : {"ks-t-jb-1-Data.db", "la-1-big-Data.db", "zz-1-big-Data.db"})
      CHECK(cassandra::sstable_of(name).error().detail.contains("upgradesstables"));
  }
}
