// Any bytes as an sstable: opening, verifying and reading answer with fragments or with `corrupt`, whatever the bytes say.
//
// First byte 0: the rest is the file as it is, so checksums stop nearly everything. Else the rest is parts (u16 size, bytes):
// one data block, one index block (none: the data block is the root), one filter block, properties; they are sealed with true
// checksums and given a true footer, so that the decoders behind the checksums are reached. With a first byte of 0xC2 to 0xC4 the data
// block is the payload of codec 2 to 4.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "core/base/must.h"
#include "core/env/task_group.h"
#include "core/storage/sstable/block_cache.h"
#include "core/storage/sstable/sstable.h"
#include "core/storage/sstable/sstable_format.h"
#include "core/storage/sstable/sstable_salvage.h"
#include "tests/fuzz/read_only_disk.h"
#include "tests/unit/storage/shard/set_clock.h"

using namespace ringlet;

namespace {

constexpr FileId kId{7};
constexpr int kFragmentsMost = 2000;

Task<void> load_into(FragmentStream& stream, const RequestContext& context, Status& status) {
  status = co_await stream.load(context);
}

// A large block is loaded even where the page cache has it. The disk here never waits, so the load ends at once.
Result<Step> next_loaded(FragmentStream& stream, Fragment& out) {
  const SetClock clock;
  const RequestContext context{.clock = clock};
  TRY(const Step step, stream.next(out));
  if (step != Step::blocked) return step;
  Status loaded;
  TaskGroup().spawn(load_into(stream, context, loaded));
  TRY_STATUS(loaded);
  return step;
}

// Forged parts may disagree with each other, but what is read stays inside of them.
void read_all(SstableReader& reader, const ReadRange& range) {
  const auto stream = reader.stream(range);
  Fragment fragment;
  for (int i = 0; i < kFragmentsMost; ++i) {
    const auto step = next_loaded(*stream, fragment);
    if (!step) {
      MUST(step.error().code == Errc::corrupt);
      return;
    }
    if (*step == Step::end) return;
    if (*step == Step::blocked) continue;
    (void)validate_row(fragment.row);
    if (i % 7 == 6) stream->skip_partition();
  }
}

void read_every_way(SstableReader& reader) {
  ReadRange range;
  for (const bool reversed : {false, true}) {
    range = {};
    range.reversed = reversed;
    read_all(reader, range);
    range.slices = {Slice{Bytes("\x02", 1), Bytes("\x02\x80", 2)}, Slice{Bytes("\x02\x80\x01", 3), kPositionEnd}};
    read_all(reader, range);
    range.first_prefix = reader.statistics().first_prefix;
    range.one_partition = true;
    read_all(reader, range);
  }
}

// As the file of a node whose manifest has an id of zeros.
void read_beginning(Disk& disk) {
  SalvageReport report;
  const auto stream = salvage_beginning(disk, sstable_path({}, kId), kId, {Uuid{}}, report);
  Fragment fragment;
  for (int i = 0; stream && i < kFragmentsMost; ++i) {
    const auto step = (*stream)->next(fragment);
    MUST(step);
    if (*step == Step::end) return;
  }
}

void open_and_read(const Bytes& file) {
  fuzz::ReadOnlyDisk disk([&file](const std::string&) { return &file; });
  read_beginning(disk);
  BlockCache cache(64u << 10);
  for (const SstableAccess access : {SstableAccess::shard, SstableAccess::background}) {
    auto reader = SstableReader::open(disk, TableId{}, kId, access, access == SstableAccess::shard ? &cache : nullptr);
    if (!reader) {
      MUST(reader.error().code == Errc::corrupt || reader.error().code == Errc::invalid);
      return;
    }
    (void)(*reader)->dictionary();
    (void)(*reader)->verify();
    read_every_way(**reader);
  }
}

Bytes file_of_parts(uint8_t mode, ByteReader in) {
  Bytes file;
  Footer footer{.id = kId, .seed = block_seed(kId, {})};
  const auto seal_next = [&](BlockKind kind) {
    const BytesView part = in.bytes(std::min<size_t>(in.little<uint16_t>(), in.left()));
    if (part.empty() && (kind == BlockKind::index || kind == BlockKind::filter)) return BlockPlace{};
    const BlockPlace place{file.size(), static_cast<uint32_t>(part.size() + kTrailerBytes)};
    Bytes block(part);
    if (block.empty()) block.push_back('\0');
    const size_t start = file.size();
    if (kind == BlockKind::data && mode >= 0xC2 && mode <= 0xC4)
      seal_payload(kind, static_cast<BlockCodec>(mode & 7), block, footer.seed, place.offset, file);
    else
      seal_block(kind, block, false, footer.seed, place.offset, file);
    return BlockPlace{place.offset, static_cast<uint32_t>(file.size() - start)};
  };
  footer.index = {seal_next(BlockKind::data), 0};
  if (const BlockPlace index = seal_next(BlockKind::index); index.bytes > 0) footer.index = {index, 1};
  footer.filter = {seal_next(BlockKind::filter), 0};
  footer.properties = seal_next(BlockKind::properties);
  footer.dictionary = seal_next(BlockKind::dictionary);
  footer.file_bytes = file.size() + kFooterBytes;
  ByteWriter out(file);
  encode_footer(footer, out);
  return file;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const BytesView rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  open_and_read(data[0] == 0 ? Bytes(rest) : file_of_parts(data[0], ByteReader(rest)));
  return 0;
}
