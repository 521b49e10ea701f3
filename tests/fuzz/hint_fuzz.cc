// Any bytes as a file of hints: as they are, and as the payload of a sound record, or no mutation would ever be reached.
#include <cstdint>

#include "core/replication/repair/hints.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input(reinterpret_cast<const char*>(data), size);
  (void)decode_hints(input);
  Bytes file = encode_record_log_header({"RINGHINT", 1});
  encode_logged_record({1, 7, input}, file.size(), file);
  const HintFile found = decode_hints(file);
  MUST(found.damaged == found.hints.empty());
  return 0;
}
