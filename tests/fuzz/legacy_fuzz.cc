// Any bytes as what release 49c4b78 stored: as they are, and behind sound checksums, or the converters would never be reached.
#include <cstdint>
#include <tuple>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/catalog/catalog_command.h"
#include "core/legacy/legacy_catalog.h"
#include "core/legacy/legacy_lists.h"
#include "core/legacy/legacy_sstable.h"
#include "core/legacy/read_only_file.h"
#include "core/storage/metadata/record_log.h"
#include "core/storage/sstable/sstable_format.h"

using namespace ringlet;
using namespace ringlet::migrate;

namespace {

class BytesFile final : public ReadOnlyFile {
 public:
  explicit BytesFile(BytesView bytes) : ReadOnlyFile(nullptr), bytes_(bytes) {}
  Result<uint64_t> size_now() override { return bytes_.size(); }
  Result<size_t> read_now(uint64_t offset, std::span<char> out) override {
    return offset > bytes_.size() ? 0 : bytes_.copy(out.data(), out.size(), offset);
  }

 private:
  BytesView bytes_;
};

void as_sstable(BytesView bytes) {
  BytesFile file(bytes);
  const auto tail = convert_sstable_tail(file).value();
  if (!tail) return;
  MUST(tail->offset < bytes.size() && tail->bytes.size() >= kFooterBytes);
  const auto footer = decode_footer(BytesView(tail->bytes).substr(tail->bytes.size() - kFooterBytes), "f");
  MUST(footer || footer.error().code == Errc::corrupt);
}

// The first byte is the size of the properties; the dictionary follows them.
void as_tail(BytesView input) {
  ByteReader in(input);
  const BytesView properties = in.bytes(in.u8());
  if (properties.empty() || in.done()) return;
  Bytes file;
  Footer footer{.version = kLegacySstableVersion};
  seal_block(BlockKind::properties, properties, false, footer.seed, 0, file);
  footer.properties = {0, static_cast<uint32_t>(file.size())};
  seal_block(BlockKind::dictionary, in.rest(), false, footer.seed, file.size(), file);
  footer.dictionary = {footer.properties.bytes, static_cast<uint32_t>(file.size() - footer.properties.bytes)};
  footer.file_bytes = file.size() + kFooterBytes;
  ByteWriter out(file);
  encode_footer(footer, out);
  as_sstable(file);
}

void as_list(BytesView bytes) {
  const Relist relist = [](SnapshotFile& file) {
    ++file.bytes;
    return Status{};
  };
  const auto converted = convert_list(bytes, "f", relist).value_or(std::nullopt);
  if (converted) MUST(!convert_list(*converted, "f", relist).value_or(std::nullopt));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input(reinterpret_cast<const char*>(data), size);
  std::ignore = convert_table(input);
  if (const auto command = convert_command(input)) MUST(command->size() == size && !convert_command(*command));
  if (const auto snapshot = convert_catalog_snapshot(input)) MUST(decode_catalog_snapshot(*snapshot).has_value());
  as_sstable(input);
  as_tail(input);
  as_list(input);

  Bytes manifest(input);
  ByteWriter(manifest).little(hash64(input, load_little<uint64_t>("RINGSNAP")));
  as_list(manifest);
  for (const RecordLogFormat format : {RecordLogFormat{"RINGBACK", 1}, RecordLogFormat{"RINGSCHM", 2}}) {
    Bytes log = encode_record_log_header(format);
    encode_logged_record({2, 1, input}, log.size(), log);
    encode_logged_record({3, 1, input.substr(0, 29)}, log.size(), log);  // as long as the record of a small file
    as_list(log);
  }
  return 0;
}
