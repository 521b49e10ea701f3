// When a read of one partition fetches a file's filter.
#include <doctest/doctest.h>

#include "core/base/checksum.h"
#include "core/data/keys.h"
#include "core/storage/sstable/block_cache.h"
#include "core/storage/sstable/sstable.h"
#include "tests/unit/storage/fragment_kit.h"
#include "tests/unit/storage/memory_disk.h"

namespace ringlet::testing {
namespace {

Bytes prefix_of(int64_t token) {
  Bytes prefix;
  append_partition_prefix(Token{token}, "key", prefix);
  return prefix;
}

// A row without columns at each even token below 40,000.
std::shared_ptr<SstableReader> file_of_even_tokens(MemoryDisk& disk, BlockCache& cache) {
  const TableRef table = sample_table();
  Bytes row;
  RowBuilder builder(row);
  builder.liveness({.at = Timestamp{5}});
  builder.finish();
  const auto writer = SstableWriter::create(disk, table, {.id = FileId{7}}).value();
  for (int64_t token = 0; token < 40'000; token += 2) {
    const Bytes prefix = prefix_of(token);
    REQUIRE(writer->add({.kind = Fragment::Kind::partition, .prefix = prefix}));
    REQUIRE(writer->add({.kind = Fragment::Kind::row, .prefix = prefix, .row = row}));
  }
  REQUIRE(writer->finish());
  return SstableReader::open(disk, table->id, FileId{7}, SstableAccess::shard, &cache).value();
}

TEST_SUITE("sstable_filter") {
  TEST_CASE("a file that has all partitions asked for is read without its filter, until one is missing") {
    MemoryDisk disk;
    BlockCache cache(0);
    const auto reader = file_of_even_tokens(disk, cache);
    ReadRange range;
    range.one_partition = true;
    const auto blocks_for = [&](int64_t token) {
      range.first_prefix = prefix_of(token);
      const uint64_t before = cache.counts().misses;
      const auto stream = reader->find(range, reader->look(range, hash64(range.first_prefix)), kAheadBytesMost);
      CHECK_EQ(stream ? drain(*stream).size() : 0, token % 2 == 0 ? 2 : 0);
      return cache.counts().misses - before;
    };
    blocks_for(0);
    const uint64_t with_filter = blocks_for(8);
    for (int64_t token = 0; token < 40'000; token += 1000) blocks_for(token);
    CHECK_LT(blocks_for(8), with_filter);
    blocks_for(9);
    CHECK_EQ(blocks_for(8), with_filter);
  }
}

}  // namespace
}  // namespace ringlet::testing
