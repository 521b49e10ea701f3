// The key is never replaced while another data node is listed as its holder, so what the witness holds stays readable.
#include "core/membership/secrets_plan.h"

#include <algorithm>

#include "core/base/fields.h"
#include "core/catalog/logins/password_hash.h"
#include "core/peer/peer_envelope.h"

namespace ringlet {
namespace {

constexpr uint8_t kSecretsVersion = 1;

void listed_key_fields(Fields& f, ListedSecretsKey& listed) {
  f.version(kSecretsVersion);
  f(listed.fingerprint, listed.holders);
  f.flags({&listed.is_active, &listed.wants_rewrite});
}

void secrets_message_fields(Fields& f, SecretsMessage& message) {
  f.version(kSecretsVersion);
  f.choice(message.kind, SecretsMessage::Kind::cannot_tell);
  f(message.name, message.secret);
}

SecretsStep next_step_of_witness(const SecretsFacts& facts) {
  if (!facts.listed || !facts.listed->is_active || facts.listed->wants_rewrite) return SecretsStep::none;
  if (facts.has_plain_secrets) return SecretsStep::ask_for_rewrite;
  return facts.has_erased ? SecretsStep::none : SecretsStep::erase;
}

}  // namespace

Bytes encode_listed_secrets_key(const ListedSecretsKey& listed) { return encode_record(listed, listed_key_fields); }

Result<ListedSecretsKey> decode_listed_secrets_key(BytesView bytes) {
  return decode_record<ListedSecretsKey>(bytes, listed_key_fields, "the catalog's record of the key for secrets");
}

std::optional<ListedSecretsKey> secrets_key_in(const CatalogEntries& entries) {
  const auto found = entries.find(kSecretsKeyEntry);
  if (found == entries.end()) return std::nullopt;
  auto listed = decode_listed_secrets_key(found->second);
  return listed ? std::optional(*std::move(listed)) : std::nullopt;
}

Bytes secrets_key_fingerprint(BytesView key) { return key.empty() ? Bytes() : hmac_sha256(key, "fingerprint"); }

Bytes encode_secrets_message(const SecretsMessage& message) {
  Bytes bytes = begin_envelope(PeerTag::secrets) + encode_record(message, secrets_message_fields);
  seal_envelope(bytes);
  return bytes;
}

Result<SecretsMessage> decode_secrets_message(BytesView bytes) {
  const std::optional<ByteReader> body = open_envelope(bytes, PeerTag::secrets);
  return decode_record<SecretsMessage>(body ? body->rest() : BytesView(), secrets_message_fields,
                                       "a peer's message about secrets");
}

bool is_data_member(const Ring& ring, const NodeId& node) {
  const auto index = ring.find(node);
  return index && !ring.node(*index).is_witness() && !ring.has_left(node);
}

SecretsStep next_secrets_step(const SecretsFacts& facts) {
  const Ring& ring = facts.ring;
  const auto own = ring.find(facts.self);
  MUST(own && ring.witness());
  if (ring.node(*own).is_witness()) return next_step_of_witness(facts);
  if (!is_data_member(ring, facts.self)) return SecretsStep::none;
  const auto is_member = [&ring](const NodeId& node) { return is_data_member(ring, node); };
  if (!facts.listed) return SecretsStep::create;
  const ListedSecretsKey& listed = *facts.listed;
  if (facts.fingerprint != listed.fingerprint) {
    const auto is_other_member = [&](const NodeId& node) { return node != facts.self && is_member(node); };
    return std::ranges::any_of(listed.holders, is_other_member) ? SecretsStep::fetch : SecretsStep::create;
  }
  if (!listed.holders.contains(facts.self)) return SecretsStep::enlist;
  if (listed.is_active) return listed.wants_rewrite ? SecretsStep::rewrite : SecretsStep::none;
  const auto lacks_key = [&](const RingNode& node) { return is_member(node.id) && !listed.holders.contains(node.id); };
  return std::ranges::any_of(ring.nodes(), lacks_key) ? SecretsStep::none : SecretsStep::activate;
}

}  // namespace ringlet
