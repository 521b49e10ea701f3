// Any bytes as line protocol, in pieces (the first byte says how large) and at once. Both must give the same lines, every statement for
// the schema must parse as one CREATE or ALTER, and every mutation must be valid.
#include <cstdint>

#include "core/base/must.h"
#include "core/features/ingest/point_source.h"
#include "tests/fuzz/ingest_tables.h"

using namespace ringlet;
using namespace ringlet::ingest;

namespace {

std::string lines_of(BytesView bytes, size_t piece) {
  LineSplitter splitter;
  std::string seen, pending;
  while (!bytes.empty()) {
    pending += bytes.substr(0, piece);
    bytes.remove_prefix(std::min(piece, bytes.size()));
    std::string_view rest = pending, line;
    while (splitter.next(rest, bytes.empty(), line) == LineSplitter::Next::line)
      seen += std::to_string(splitter.line_number()) + ":" + std::string(line) + "\n";
    pending.erase(0, pending.size() - rest.size());
  }
  return seen;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 2 || size > 64u << 10) return 0;
  const BytesView bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  MUST(lines_of(bytes, bytes.size()) == lines_of(bytes, data[0] % 32 + size_t{1}));
  LineSource source("k", data[0] % 2, 1000);
  source.feed(bytes, true);
  fuzz::store_all(source, size_t{1} << (data[0] / 16 + 6));
  return 0;
}
