// A table under another replication has other owners, and so another mark.
#include "core/replication/repair/transfer_marks.h"

#include "core/base/checksum.h"
#include "core/base/fields.h"

namespace ringlet {

static constexpr uint8_t kVersion = 1;

uint64_t transfer_key(const std::map<std::string, std::string>& replication, const TableId& table) {
  uint64_t key = hash64(table.bytes());
  for (const auto& [name, value] : replication) key = hash64(value, hash64(name, key));
  return key;
}

static void transfer_mark_fields(Fields& f, TransferMarks& marks) {
  f.version(kVersion);
  f(marks.ring);
  f.until_end(marks.of_tables, [&f](auto& item) {
    auto& [key, mark] = item;
    f.big_endian(key);
    f.big_endian(mark.next.raw);
    f(mark.done);
  });
}

Bytes encode_transfer_marks(const TransferMarks& marks) { return encode_record(marks, transfer_mark_fields); }

TransferMarks decode_transfer_marks(BytesView bytes) {
  return decode_record<TransferMarks>(bytes, transfer_mark_fields, "the progress of a transfer")
      .value_or(TransferMarks{});
}

}  // namespace ringlet
