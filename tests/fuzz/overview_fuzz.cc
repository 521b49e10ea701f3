// Any bytes as a tile and as a display link.
#include "core/features/overview/display_links.h"
#include "core/features/overview/tile_plan.h"

using namespace ringlet;
using namespace ringlet::overview;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Bytes bytes(reinterpret_cast<const char*>(data), size);
  if (const auto tile = decode_tile(bytes))
    MUST(decode_tile(encode_tile(*tile)).value() == *tile && window_ms(*tile) > 0);
  if (const auto link = decode_link(bytes)) MUST(decode_link(encode_link(*link)));
  return 0;
}
