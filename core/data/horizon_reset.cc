// An extension that cannot be decoded orders nothing.
#include "core/data/horizon_reset.h"

#include <algorithm>

namespace ringlet {

static constexpr const char* kHorizonExtension = "ringlet.horizon";

HorizonReset horizon_reset_of(const Table& table) {
  const auto found = table.options.extensions.find(kHorizonExtension);
  if (found == table.options.extensions.end()) return {};
  ByteReader in(found->second);
  const HorizonReset reset{in.unsigned_vint(), Timestamp{in.signed_vint()}};
  return in.bad() ? HorizonReset{} : reset;
}

void add_horizon_reset(Table& table, Timestamp floor) {
  const HorizonReset last = horizon_reset_of(table);
  Bytes& stored = table.options.extensions[kHorizonExtension];
  stored.clear();
  ByteWriter out(stored);
  out.unsigned_vint(last.count + 1);
  out.signed_vint(std::min(floor, last.floor).raw);
}

Uuid horizon_key(const TableId& table, uint64_t resets) {
  constexpr uint64_t kSpread = 0x9E3779B97F4A7C15;  // so that a key is not the ID of a table with a neighbouring one
  Bytes key(table.bytes());
  store_big(key.data() + 8, load_big<uint64_t>(key.data() + 8) ^ (resets * kSpread));
  return uuid_from_bytes(key);
}

}  // namespace ringlet
