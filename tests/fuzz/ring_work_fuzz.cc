// Any bytes as what another node asks about snapshots, and as what it answers. The checksum is made to hold, or nothing behind it would be
// reached. What decodes is written and read again.
#include <cstdint>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/snapshot/ring_work.h"
#include "core/snapshot/snapshot_gaps.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  Bytes bytes(4, '\0');
  bytes.append(reinterpret_cast<const char*>(data), size);
  store_little(bytes.data(), checksum32(BytesView(bytes).substr(4), 1));
  if (const auto question = decode_ring_question(bytes))
    MUST(decode_ring_question(encode_ring_question(*question)).has_value());
  if (const auto answer = decode_ring_answer(bytes)) MUST(decode_ring_answer(encode_ring_answer(*answer)).has_value());
  const SnapshotSummary part{.tables = {{"k", "t"}}, .origin = bytes.substr(4)};
  std::ignore = gaps_of({&part, 1}, {});
  return 0;
}
