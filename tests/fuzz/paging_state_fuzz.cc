// Any bytes as a paging state: as they are, and behind a valid header, since a client can compute the checksum.
#include <cstdint>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/query/paging_state.h"

using namespace ringlet;

namespace {

Bytes with_valid_header(BytesView body, const TableId& table) {
  Bytes bytes = encode_paging_state({.table = table}).substr(0, 1 + table.bytes().size());
  ByteWriter out(bytes);
  out.big<uint32_t>(checksum32(body, load_little<uint64_t>(&bytes[1])));
  out.bytes(body);
  return bytes;
}

// An accepted state names a partition or a group, positions a read, and survives another round trip.
void check(BytesView bytes, const TableId& table) {
  const auto state = decode_paging_state(bytes, table);
  if (!state) {
    MUST(state.error().code == Errc::protocol);
    return;
  }
  MUST(table_of_paging_state(bytes) == table);
  MUST(partition_prefix_bytes(state->prefix) == state->prefix.size());
  ReadRange range;
  (void)resume_after(range, state->at());
  const Bytes encoded = encode_paging_state(*state);
  const auto again = decode_paging_state(encoded, table);
  MUST(again && encode_paging_state(*again) == encoded);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input(reinterpret_cast<const char*>(data), size);
  const TableId table = *parse_uuid("00112233-4455-6677-8899-aabbccddeeff");
  check(input, table_of_paging_state(input).value_or(table));
  check(with_valid_header(input, table), table);

  // If the header's layout changes, this fails rather than letting every input stop at the checksum.
  const Bytes sample = encode_paging_state({.table = table});
  MUST(with_valid_header(BytesView(sample).substr(with_valid_header({}, table).size()), table) == sample);
  return 0;
}
