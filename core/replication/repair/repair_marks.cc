// Bytes of marks, and the arithmetic of tokens.
#include "core/replication/repair/repair_marks.h"

namespace ringlet {

static constexpr uint8_t kVersion = 2, kReplicationsVersion = 1;

Bytes encode_repair_marks(const RepairMarks& marks) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  for (const auto& [table, mark] : marks) {
    out.bytes(table.bytes());
    out.signed_vint(mark.through.raw);
    out.signed_vint(mark.began.raw);
    out.big(mark.next.raw);
    out.unsigned_vint(mark.ring.raw);
    out.u8(mark.again ? 1 : 0);
  }
  return bytes;
}

RepairMarks decode_repair_marks(BytesView bytes) {
  RepairMarks marks;
  ByteReader in(bytes);
  if (in.u8() != kVersion) return marks;
  while (!in.done()) {
    const BytesView table = in.bytes(16);
    RepairMark mark;
    mark.through = Seconds{in.signed_vint()};
    mark.began = Seconds{in.signed_vint()};
    mark.next = Token{in.big<int64_t>()};
    mark.ring = RingVersion{in.unsigned_vint()};
    mark.again = in.u8() != 0;
    if (in.bad()) return {};
    marks[uuid_from_bytes(table)] = mark;
  }
  return marks;
}

Bytes encode_replications(const Replications& replications) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kReplicationsVersion);
  for (const auto& [keyspace, all] : replications) {
    out.sized_bytes(keyspace);
    out.unsigned_vint(all.size());
    for (const auto& replication : all) {
      out.unsigned_vint(replication.size());
      for (const auto& [key, value] : replication) {
        out.sized_bytes(key);
        out.sized_bytes(value);
      }
    }
  }
  return bytes;
}

Replications decode_replications(BytesView bytes) {
  Replications replications;
  ByteReader in(bytes);
  if (in.u8() != kReplicationsVersion) return replications;
  while (!in.done()) {
    auto& all = replications[std::string(in.sized_bytes())];
    for (uint64_t m = in.unsigned_vint(); m > 0 && !in.bad(); --m) {
      auto& replication = all.emplace_back();
      for (uint64_t k = in.unsigned_vint(); k > 0 && !in.bad(); --k) {
        std::string key(in.sized_bytes());
        replication[std::move(key)] = in.sized_bytes();
      }
    }
    if (in.bad() || all.empty()) return {};
  }
  return replications;
}

Token end_of_part(Token next, Token last, uint64_t width) {
  const uint64_t left = static_cast<uint64_t>(last.raw) - static_cast<uint64_t>(next.raw);
  return left <= width ? last : Token{static_cast<int64_t>(static_cast<uint64_t>(next.raw) + width)};
}

}  // namespace ringlet
