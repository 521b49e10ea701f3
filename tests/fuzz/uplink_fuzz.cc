// Any bytes as an uplink's stored records and peer messages. A message's checksum is made to hold, or nothing behind it would be reached.
#include <cstdint>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/features/uplink/messages.h"
#include "core/peer/node_service.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input(reinterpret_cast<const char*>(data), size);
  if (const auto all = decode_uplinks(input)) MUST(decode_uplinks(encode_uplinks(*all)) == all.value());
  if (const auto entry = decode_uplink_entry(input))
    MUST(decode_uplink_entry(encode_uplink_entry(*entry)) == entry.value());
  if (const auto marks = decode_marks(input)) MUST(decode_marks(encode_marks(*marks)) == marks.value());
  if (const auto progress = decode_progress(input))
    MUST(decode_progress(encode_progress(*progress, kNewestFormat)) == progress.value());

  Bytes message;
  ByteWriter(message).little(checksum32(input, static_cast<uint8_t>(PeerTag::uplinks)));
  message += input;
  if (const auto question = decode_uplink_question(message))
    MUST(decode_uplink_question(encode_uplink_question(*question)) == question.value());
  if (const auto answer = decode_uplink_answer(message))
    MUST(decode_uplink_answer(encode_uplink_answer(*answer)) == answer.value());
  return 0;
}
