// Any bytes as a reading block. One that is accepted means valid mutations, and the same ones after it has been encoded again.
#include <cstdint>

#include "core/base/must.h"
#include "core/storage/log/reading_codec.h"
#include "tests/sim/block_generator.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto block = ReadingCodec().decode({}, {reinterpret_cast<const char*>(data), size});
  if (!block) return 0;
  Bytes bytes;
  ByteWriter out(bytes);
  for (size_t i = 0; i < block->series.size(); ++i, bytes.clear()) {
    encode_mutation(mutation_of(*block, i), out);
    MUST(decode_mutation(bytes).has_value());
  }
  ReadingCodec().encode(*block, bytes);
  const auto again = ReadingCodec().decode({}, bytes);
  MUST(again && sim::meaning_of(*again) == sim::meaning_of(*block));
  return 0;
}
