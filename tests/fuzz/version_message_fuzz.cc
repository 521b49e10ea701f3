// Any bytes as a peer's version message or check-in, or as a small record of metadata.db. The checksum is made to hold, or nothing behind it would be reached.
#include <cstdint>

#include "core/base/must.h"
#include "core/catalog/logins/waiting_password.h"
#include "core/membership/check_in.h"
#include "core/membership/ring_split.h"
#include "core/membership/version_messages.h"
#include "core/node/startup/known_gaps.h"
#include "core/peer/peer_envelope.h"
#include "core/storage/metadata/arrivals.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  Bytes bytes(4, '\0');
  bytes.append(reinterpret_cast<const char*>(data), size);
  if (size > 0) seal_envelope(bytes);
  if (const auto message = decode_version_response(bytes))
    MUST(decode_version_message(encode_version_message(*message)).value() == *message);
  if (const auto message = decode_check_in(bytes)) MUST(decode_check_in(encode_check_in(*message)).value() == *message);
  if (const auto waiting = decode_waiting_password(BytesView(bytes).substr(4)))
    MUST(decode_waiting_password(encode_waiting_password(*waiting)).value() == *waiting);
  const BytesView input = BytesView(bytes).substr(4);
  if (const auto split = decode_ring_split(input)) MUST(decode_ring_split(encode_ring_split(*split)).value() == *split);
  if (const auto progress = decode_stored_progress(input))
    MUST(decode_stored_progress(encode_stored_progress(*progress)).value() == *progress);
  if (const auto history = CatalogHistory::decode(input))
    MUST(CatalogHistory::decode(history->encode()).value().encode() == history->encode());
  if (const auto gaps = decode_gaps(input))
    MUST(encode_gaps(decode_gaps(encode_gaps(*gaps)).value()) == encode_gaps(*gaps));
  const Arrivals arrivals = decode_arrivals(input);
  MUST(decode_arrivals(encode_arrivals(arrivals)) == arrivals);
  return 0;
}
