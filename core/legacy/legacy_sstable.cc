// Rewrites properties, dictionary and footer in memory. The blocks before them keep their offsets and seed, and so their checksums.
#include "core/legacy/legacy_sstable.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/legacy/legacy_catalog.h"
#include "core/storage/sstable/sstable_format.h"
#include "core/storage/sstable/sstable_statistics.h"

namespace ringlet::migrate {
namespace {

constexpr size_t kVersionAt = 112, kChecksumAt = 116;  // in the footer of every version
constexpr BytesView kMagic = "RINGLSST";
constexpr uint32_t kVersion = 3, kVersionWithLargeBlocks = 4;
constexpr uint64_t kTailBytesMax = 4u << 20;  // four keys, and a table of at most 1 MiB
constexpr size_t kDataBlockBytes = 4u << 10;  // what a block holds beside its last row, at most

uint32_t footer_checksum(BytesView footer) { return checksum32(footer.substr(0, kChecksumAt), kFooterSeed); }

Bytes with_current_version(Bytes footer) {
  store_little(footer.data() + kVersionAt, kVersion);
  store_little(footer.data() + kChecksumAt, footer_checksum(footer));
  return footer;
}

// The writer put properties, dictionary and footer behind one another.
bool has_plain_tail(const Footer& footer, uint64_t file_bytes) {
  return footer.file_bytes == file_bytes && file_bytes - footer.properties.offset <= kTailBytesMax &&
         footer.properties.offset + footer.properties.bytes == footer.dictionary.offset &&
         footer.dictionary.offset + footer.dictionary.bytes + kFooterBytes == file_bytes;
}

Result<Bytes> convert_properties(BytesView old, const std::optional<ScannedStatistics>& scanned) {
  constexpr int kCounts = 9, kBounds = 4, kTimesBeforeMaxExpiry = 3;
  ByteReader in(old);
  for (int i = 0; i < kCounts; ++i) in.unsigned_vint();
  for (int i = 0; i < kBounds; ++i) in.sized_bytes();
  for (int i = 0; i < kTimesBeforeMaxExpiry; ++i) in.signed_vint();
  const int64_t max_expiry = in.signed_vint();
  Bytes bytes(old.substr(0, old.size() - in.left()));
  ByteWriter out(bytes);
  out.signed_vint(scanned ? scanned->last_made.raw : max_expiry);
  out.bytes(in.rest());
  if (scanned && scanned->largest_block_bytes != 0) out.unsigned_vint(scanned->largest_block_bytes);
  TRY_STATUS(decode_properties(bytes, {}));
  return bytes;
}

BlockPlace append_block(BlockKind kind, BytesView block, uint64_t seed, SstableTail& tail) {
  const uint64_t offset = tail.file_bytes();
  seal_block(kind, block, kind == BlockKind::dictionary, seed, offset, tail.bytes);
  return {offset, static_cast<uint32_t>(tail.file_bytes() - offset)};
}

// `stored`: properties and dictionary. An error means that the properties are damaged.
Result<SstableTail> convert_tail(Footer footer, BytesView stored, const std::optional<ScannedStatistics>& scanned) {
  const BytesView stored_properties = stored.substr(0, footer.properties.bytes);
  const BytesView stored_dictionary = stored.substr(footer.properties.bytes);
  TRY(const Bytes old,
      unseal_block(BlockKind::properties, stored_properties, footer.seed, footer.properties.offset, {}));
  TRY(const Bytes properties, convert_properties(old, scanned));
  auto table = unseal_block(BlockKind::dictionary, stored_dictionary, footer.seed, footer.dictionary.offset, {});
  if (table) table = convert_table(*table);

  SstableTail tail{.offset = footer.properties.offset};
  footer.properties = append_block(BlockKind::properties, properties, footer.seed, tail);
  if (table) {
    footer.dictionary = append_block(BlockKind::dictionary, *table, footer.seed, tail);
  } else {
    footer.dictionary.offset = tail.file_bytes();
    tail.bytes += stored_dictionary;
  }
  footer.file_bytes = tail.file_bytes() + kFooterBytes;
  if (scanned && scanned->largest_block_bytes != 0) footer.version = kVersionWithLargeBlocks;
  ByteWriter out(tail.bytes);
  encode_footer(footer, out);
  return tail;
}

void count(const Fragment& fragment, StatisticsBuilder& statistics) {
  switch (fragment.kind) {
    case Fragment::Kind::partition:
      statistics.partition(fragment.prefix);
      if (!fragment.deletion.none()) statistics.partition_deletion(fragment.deletion);
      return;
    case Fragment::Kind::marker:
      return statistics.marker(fragment.position, fragment.before, fragment.after);
    case Fragment::Kind::static_row:
      statistics.static_row(fragment.row);
      break;
    case Fragment::Kind::row:
      statistics.row(fragment.position, fragment.row);
      break;
  }
  statistics.data_block(kDataBlockBytes + fragment.prefix.size() + fragment.position.size() + fragment.row.size());
}

}  // namespace

Result<Bytes> read_last_bytes(File& file) {
  TRY(const uint64_t size, file.size_now());
  Bytes bytes(std::min<uint64_t>(size, kFooterBytes), '\0');
  TRY(const size_t read, file.read_now(size - bytes.size(), bytes));
  bytes.resize(read);
  return bytes;
}

bool is_legacy_footer(BytesView bytes) {
  return bytes.size() == kFooterBytes && bytes.ends_with(kMagic) &&
         load_little<uint32_t>(bytes.data() + kVersionAt) == kLegacySstableVersion &&
         load_little<uint32_t>(bytes.data() + kChecksumAt) == footer_checksum(bytes);
}

Result<std::optional<SstableTail>> convert_sstable_tail(File& file, const std::optional<ScannedStatistics>& scanned) {
  TRY(const Bytes old_footer, read_last_bytes(file));
  if (!is_legacy_footer(old_footer)) return std::nullopt;
  TRY(const uint64_t size, file.size_now());
  // Where more cannot be converted, the new version alone makes the node take the file for a damaged one of its own.
  SstableTail footer_alone{size - kFooterBytes, with_current_version(old_footer)};
  const auto footer = decode_footer(footer_alone.bytes, {});
  if (!footer || !has_plain_tail(*footer, size)) return footer_alone;
  Bytes stored(footer_alone.offset - footer->properties.offset, '\0');
  TRY_STATUS(file.read_now(footer->properties.offset, stored));
  return convert_tail(*footer, stored, scanned).value_or(std::move(footer_alone));
}

Result<ScannedStatistics> scan_sstable(SstableReader& reader) {
  TRY_STATUS(reader.verify());
  const ReadRange everything;
  const auto stream = reader.stream(everything);
  StatisticsBuilder statistics;
  for (;;) {
    Fragment fragment;
    TRY(const Step step, stream->next(fragment));
    if (step == Step::end) break;
    MUST(step == Step::fragment);  // background access never suspends
    count(fragment, statistics);
  }
  const SstableStatistics found = statistics.result();
  return ScannedStatistics{found.last_made, found.largest_block_bytes};
}

}  // namespace ringlet::migrate
