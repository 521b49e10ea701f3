// Any bytes as the stored retention record, as the envelope of a peer's message, and as the values of the table option.
#include <cstdint>

#include "core/base/must.h"
#include "core/data/horizon_reset.h"
#include "core/data/retention_limits.h"
#include "core/features/retention/retention_record.h"
#include "core/peer/peer_envelope.h"
#include "core/replication/rpc/messages.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Bytes bytes(reinterpret_cast<const char*>(data), size);
  if (const auto record = decode_retention_record(bytes)) {
    const auto again = decode_retention_record(encode_retention_record(*record));
    MUST(again && *again == *record);
    const auto message = decode_message(with_horizons(encode_done({}), Horizons(record->horizons), true));
    MUST(message && message->retention.horizons == record->horizons);
  }
  std::ignore = decode_message(begin_envelope(PeerTag::horizons) + bytes);
  for (const char* key : {"max_bytes", "max_age"}) {
    const auto limits = parse_retention({{key, bytes}});
    if (!limits) continue;
    const auto again = parse_retention(retention_option(*limits));
    MUST(again && *again == *limits);
  }
  Table table;
  table.options.extensions["ringlet.horizon"] = bytes;
  add_horizon_reset(table, Timestamp{0});
  MUST(horizon_reset_of(table).floor.raw <= 0);
  return 0;
}
