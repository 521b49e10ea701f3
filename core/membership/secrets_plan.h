// How the data nodes of a ring with a witness come to share the key of sealed_secrets.h, and what they and the witness tell each other. Pure.
//
//   create     a data node stores a random key, and lists its fingerprint in the catalog
//   fetch      each other data node asks a holder for the key, stores it, and lists itself as a holder
//   activate   once all hold it, every secret that goes to the witness is sealed
//   rewrite    a witness that finds a plain secret asks for this: a data node proposes each secret again
//   erase      the witness then removes the earlier states from its files, and its copy from before the upgrade
//
// The catalog entry "keys/secrets", version 1: u8 version, sized fingerprint, vint holders x ID, u8 flags (bit 0 active, 1 rewrite wanted).
// Message, version 1, in the envelope with the tag `secrets`: u8 version, u8 kind, sized name, sized secret.
#pragma once

#include "core/catalog/catalog_entries.h"
#include "core/catalog/ring.h"

namespace ringlet {

inline constexpr std::string_view kSecretsKeyEntry = "keys/secrets";

struct ListedSecretsKey {
  Bytes fingerprint;
  std::set<NodeId> holders;
  bool is_active = false, wants_rewrite = false;
  bool operator==(const ListedSecretsKey&) const = default;
};
Bytes encode_listed_secrets_key(const ListedSecretsKey& listed);
Result<ListedSecretsKey> decode_listed_secrets_key(BytesView bytes);
std::optional<ListedSecretsKey> secrets_key_in(const CatalogEntries& entries);
Bytes secrets_key_fingerprint(BytesView key);  // empty for an empty key

struct SecretsMessage {
  // A request is for the key with the fingerprint `name`, or asks whether `secret` is the password of the role `name`.
  enum class Kind : uint8_t { ask_key, ask_password, yes, no, cannot_tell };  // frozen values
  Kind kind = Kind::cannot_tell;
  std::string name{};
  Bytes secret{};  // in a `yes` to ask_key: the key
  bool operator==(const SecretsMessage&) const = default;
};
Bytes encode_secrets_message(const SecretsMessage& message);
Result<SecretsMessage> decode_secrets_message(BytesView bytes);

struct SecretsFacts {
  const Ring& ring;  // it has a witness, and this node
  NodeId self;
  const std::optional<ListedSecretsKey>& listed;
  Bytes fingerprint{};             // of the key that this data node has stored
  bool has_plain_secrets = false;  // this witness's catalog
  bool has_erased = false;         // and its files hold none either
};
enum class SecretsStep : uint8_t { none, create, fetch, enlist, activate, rewrite, ask_for_rewrite, erase };
SecretsStep next_secrets_step(const SecretsFacts& facts);

bool is_data_member(const Ring& ring, const NodeId& node);  // and is not being removed

}  // namespace ringlet
