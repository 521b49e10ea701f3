// Any bytes as a chunk of an index of series: the entries that it yields ascend, and survive being written again. The same bytes are also
// read as the bounds of a file's columns.
#include <cstdint>

#include "core/base/must.h"
#include "core/storage/series_index/chunk.h"
#include "core/storage/series_index/entries.h"
#include "core/storage/stream/column_bounds.h"

namespace {

using namespace ringlet;
using namespace ringlet::series_index;

void check_value(BytesView entry) {
  Bytes value;
  uint32_t token = 0;
  if (!read_value(entry, value, token) || value.size() > kEntryValueBytes) return;
  Bytes again;
  append_value(value, again);
  ByteWriter(again).big(token);
  MUST(again == entry);
}

void check_chunk(BytesView bytes) {
  ChunkReader reader;
  Chunk chunk;
  size_t count = 0;
  for (reader.open(bytes); reader.next(); ++count) {
    check_value(reader.entry());
    chunk.add(reader.entry());  // which asserts their order
  }
  for (reader.open(chunk.bytes); reader.next();) --count;
  MUST(count == 0 && reader.entry() == chunk.last);
}

void check_bounds(BytesView bytes) {
  ByteReader in(bytes);
  const std::optional<ColumnBounds> bounds = ColumnBounds::decode(in);
  if (!bounds) return;
  Bytes again;
  ByteWriter out(again);
  bounds->encode(out);
  ByteReader second(again);
  MUST(ColumnBounds::decode(second) == bounds && second.done());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView bytes(reinterpret_cast<const char*>(data), size);
  check_chunk(bytes);
  check_bounds(bytes);
  return 0;
}
