// Any bytes as what a stranger asks, and as what a stranger answers: what decodes is written and read again.
#include <cstdint>

#include "core/base/must.h"
#include "core/catalog/member_names.h"
#include "core/catalog/node_keys.h"
#include "core/membership/copy_report.h"
#include "core/membership/key_message.h"
#include "core/membership/ring_secret.h"
#include "core/membership/sealed_secrets.h"
#include "core/membership/secrets_plan.h"
#include "core/peer/admission.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView bytes(reinterpret_cast<const char*>(data), size);
  if (const auto question = decode_question(bytes)) MUST(decode_question(encode_question(*question)).has_value());
  if (const auto answer = decode_answer(bytes)) MUST(encode_answer(*answer).size() <= size);
  if (const auto own = decode_node_key(bytes)) MUST(decode_node_key(*key_entry({}, *own).value) == *own);
  if (const auto ca = decode_listed_authority(bytes)) MUST(decode_listed_authority(*authority_entry(*ca).value) == *ca);
  if (const auto member = decode_listed_member(bytes))
    MUST(decode_listed_member(*member_entry({}, *member).value) == *member);
  if (const auto retired = decode_retired_secrets(bytes)) MUST(retired->size() <= size);
  if (const auto nonce = decode_report_request(bytes)) MUST(encode_report_request(*nonce) == bytes);
  MUST(!decode_member_report(bytes, "a secret that no input knows", "nonce"));  // it decodes the fields first
  MUST(!decode_summary_request(bytes, "a secret that no input knows"));
  MUST(!decode_ring_summary(bytes, "a secret that no input knows", "nonce"));
  if (const auto entry = decode_readmission_request(bytes))
    MUST(decode_readmission_request(encode_readmission_request(*entry)).has_value());
  if (const auto text = decode_key_message(bytes)) MUST(encode_key_message(*text).size() <= size);
  if (const auto listed = decode_listed_secrets_key(bytes))
    MUST(decode_listed_secrets_key(encode_listed_secrets_key(*listed)) == *listed);
  Bytes enveloped = begin_envelope(PeerTag::secrets) + Bytes(bytes);
  seal_envelope(enveloped);
  if (const auto message = decode_secrets_message(enveloped))
    MUST(decode_secrets_message(encode_secrets_message(*message)) == *message);
  enveloped = begin_envelope(PeerTag::copies) + Bytes(bytes);
  seal_envelope(enveloped);
  if (const auto report = decode_copy_report(enveloped))
    MUST(decode_copy_report(encode_copy_report(*report)).has_value());
  const Bytes key(kSecretsKeyBytes, 'k');
  MUST(!open_secret(key, "name", bytes) && open_secret(key, "name", seal_secret(key, "name", bytes)) == bytes);
  return 0;
}
