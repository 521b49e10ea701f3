// Any bytes as one of Cassandra's sstables: reading answers with fragments that everything behind it takes, or with an error.
//
// u8 version (0 mc, 1 nb, 2 oa), u16 size and bytes of the header, then the data. CRCs of the header are made true ones, so that what
// lies behind them is reached; with bit 3 it is all of Statistics.db as it is. With bit 4 CompressionInfo.db follows it, sized as well.
#include <cstdint>
#include <map>
#include <string>

#include "core/base/crc32.h"
#include "core/base/must.h"
#include "core/formats/cassandra/data_stream.h"
#include "core/formats/cassandra/statements.h"
#include "core/storage/stream/merge_stream.h"
#include "tests/fuzz/read_only_disk.h"

using namespace ringlet;

namespace {

constexpr int kFragmentsMost = 2000;

Bytes statistics_of(BytesView header, bool has_checksums) {
  Bytes file, list;
  ByteWriter out(file);
  const auto checksum = [&](uint32_t crc) {
    if (has_checksums) out.big(crc);
  };
  out.big(int32_t{1});
  const uint32_t count_crc = crc32_of(file);
  checksum(count_crc);
  ByteWriter(list).big(cassandra::kHeaderKind);
  ByteWriter(list).big(int32_t{has_checksums ? 20 : 12});
  out.bytes(list);
  checksum(crc32_of(list, count_crc));
  out.bytes(header);
  checksum(crc32_of(header));
  return file;
}

void read(Disk& disk, const cassandra::FileName& name) {
  const auto sstable = cassandra::open_sstable(disk, name);
  if (!sstable) return;
  const cassandra::Header& header = sstable->header;
  Table like;
  like.keyspace = "k", like.name = "t";
  for (size_t i = 0; i < header.partition_key.size(); ++i) like.partition_key.push_back({.name = "p"});
  for (size_t i = 0; i < header.clustering.size(); ++i) like.clustering.push_back({.name = "c"});
  const auto table = cassandra::table_of({&header}, like);
  MUST(table);
  auto stream = cassandra::stream_of(*sstable, *table);
  if (!stream) return;
  const auto merged = apply_own_deletions(*std::move(stream), false);
  cassandra::Statements statements(*table);
  std::vector<cassandra::Statement> made;
  Fragment fragment;
  for (int i = 0; i < kFragmentsMost; ++i) {
    const auto step = merged->next(fragment);
    if (!step || *step == Step::end) return;
    made.clear();
    if (*step == Step::fragment) (void)statements.add(fragment, Seconds{1700000000}, made);
    if (i % 13 == 12) merged->skip_partition();
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  ByteReader in(BytesView(reinterpret_cast<const char*>(data), size));
  const uint8_t kind = in.u8();
  const auto era = static_cast<cassandra::Era>((kind & 3) % 3);
  const cassandra::FileName name{"x-1-big-", era};
  std::map<std::string, Bytes> files;
  const auto part = [&in] { return in.bytes(std::min<size_t>(in.big<uint16_t>(), in.left())); };
  const BytesView header = part();
  files[name.stem + "Statistics.db"] = kind & 8 ? Bytes(header) : statistics_of(header, era != cassandra::Era::three);
  if (kind & 16) files[name.stem + "CompressionInfo.db"] = part();
  files[name.stem + "Data.db"] = in.rest();
  fuzz::ReadOnlyDisk disk([&files](const std::string& path) {
    const auto found = files.find(path);
    return found == files.end() ? nullptr : &found->second;
  });
  read(disk, name);
  return 0;
}
