// Any bytes as a roll-up's tally and as its cursors: what is accepted survives another round trip.
#include <cstdint>

#include "core/base/must.h"
#include "core/rollup/rollup_plan.h"
#include "core/rollup/rollup_tally.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input(reinterpret_cast<const char*>(data), size);
  if (const auto tally = decode_tally(input)) {
    const Bytes encoded = encode_tally(*tally);
    const auto again = decode_tally(encoded);
    MUST(again && encode_tally(*again) == encoded);
  }
  if (const auto cursors = decode_rollup_cursors(input))
    MUST(decode_rollup_cursors(encode_rollup_cursors(*cursors)).value() == *cursors);
  return 0;
}
