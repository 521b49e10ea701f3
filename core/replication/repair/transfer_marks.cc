// A table under another replication has other owners, and so another mark.
#include "core/replication/repair/transfer_marks.h"

#include "core/base/checksum.h"

namespace ringlet {

static constexpr uint8_t kVersion = 1;

uint64_t transfer_key(const std::map<std::string, std::string>& replication, const TableId& table) {
  uint64_t key = hash64(table.bytes());
  for (const auto& [name, value] : replication) key = hash64(value, hash64(name, key));
  return key;
}

Bytes encode_transfer_marks(const TransferMarks& marks) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  out.unsigned_vint(marks.ring.raw);
  for (const auto& [key, mark] : marks.of_tables) {
    out.big(key);
    out.big(mark.next.raw);
    out.u8(mark.done ? 1 : 0);
  }
  return bytes;
}

TransferMarks decode_transfer_marks(BytesView bytes) {
  ByteReader in(bytes);
  if (in.u8() != kVersion) return {};
  TransferMarks marks{RingVersion{in.unsigned_vint()}};
  while (!in.bad() && !in.done()) {
    TransferMark& mark = marks.of_tables[in.big<uint64_t>()];
    mark.next = Token{in.big<int64_t>()};
    mark.done = in.u8() == 1;
  }
  return in.bad() ? TransferMarks{} : marks;
}

}  // namespace ringlet
