// Bytes of marks, and the arithmetic of tokens.
#include "core/replication/repair/repair_marks.h"

#include "core/base/fields.h"

namespace ringlet {

static constexpr uint8_t kVersion = 2, kReplicationsVersion = 1;

static void repair_mark_fields(Fields& f, RepairMarks& marks) {
  f.version(kVersion);
  f.until_end(marks, [&f](auto& item) {
    auto& [table, mark] = item;
    f(table, mark.through, mark.began);
    f.big_endian(mark.next.raw);
    f(mark.ring, mark.again);
  });
}

Bytes encode_repair_marks(const RepairMarks& marks) { return encode_record(marks, repair_mark_fields); }

RepairMarks decode_repair_marks(BytesView bytes) {
  return decode_record<RepairMarks>(bytes, repair_mark_fields, "the progress of repairs").value_or(RepairMarks{});
}

static void replication_fields(Fields& f, Replications& replications) {
  f.version(kReplicationsVersion);
  f.until_end(replications);
  for (const auto& [keyspace, all] : replications) f.require(!all.empty());
}

Bytes encode_replications(const Replications& replications) { return encode_record(replications, replication_fields); }

Replications decode_replications(BytesView bytes) {
  return decode_record<Replications>(bytes, replication_fields, "the replication of repairs").value_or(Replications{});
}

Token end_of_part(Token next, Token last, uint64_t width) {
  const uint64_t left = static_cast<uint64_t>(last.raw) - static_cast<uint64_t>(next.raw);
  return left <= width ? last : Token{static_cast<int64_t>(static_cast<uint64_t>(next.raw) + width)};
}

}  // namespace ringlet
