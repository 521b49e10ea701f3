// Any bytes as a roll-up's tally, cursors, record, left windows and definition, and as a change log's expiry spans:
// what is accepted survives another round trip.
#include <cstdint>

#include "core/base/must.h"
#include "core/features/rollup/rollup_end.h"
#include "core/features/rollup/rollup_left.h"
#include "core/features/rollup/rollup_plan.h"
#include "core/features/rollup/rollup_record.h"
#include "core/features/rollup/rollup_tally.h"
#include "core/storage/change_expiry.h"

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
  if (const auto records = decode_rollup_records(input))
    MUST(decode_rollup_records(encode_rollup_records(*records)).value() == *records);
  if (const auto left = decode_left_windows(input))
    MUST(decode_left_windows(encode_left_windows(*left)).value() == *left);
  if (const auto spans = decode_expiry_spans(input))
    MUST(decode_expiry_spans(encode_expiry_spans(*spans)).value() == *spans);
  if (const auto end = decode_rollup_end(input))
    MUST(decode_rollup_end(encode_rollup_end(*end)).value().through_ms == end->through_ms);
  const RollupDefinition definition = decode_rollup_definition(input);
  MUST(decode_rollup_definition(encode_rollup_definition(definition)) == definition);
  return 0;
}
