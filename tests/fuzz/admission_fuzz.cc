// Any bytes as what a stranger asks, and as what a stranger answers: what decodes is written and read again.
#include <cstdint>

#include "core/base/must.h"
#include "core/catalog/node_keys.h"
#include "core/membership/key_message.h"
#include "core/peer/admission.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView bytes(reinterpret_cast<const char*>(data), size);
  if (const auto question = decode_question(bytes)) MUST(decode_question(encode_question(*question)).has_value());
  if (const auto answer = decode_answer(bytes)) MUST(encode_answer(*answer).size() <= size);
  if (const auto key = decode_node_key(bytes)) MUST(decode_node_key(*key_entry({}, *key).value) == *key);
  if (const auto ca = decode_listed_authority(bytes)) MUST(decode_listed_authority(*authority_entry(*ca).value) == *ca);
  if (const auto text = decode_key_message(bytes)) MUST(encode_key_message(*text).size() <= size);
  return 0;
}
