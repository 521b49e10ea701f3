// Bytes without a secret, and bytes that cannot be decoded, pass unchanged: the catalog reports the latter.
#include "core/membership/sealed_secrets.h"

#include <sodium/crypto_aead_xchacha20poly1305.h>

#include "core/catalog/applied_commands.h"
#include "core/catalog/logins/api_tokens.h"
#include "core/catalog/logins/password_hash.h"

namespace ringlet {
namespace {

constexpr size_t kNonceBytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
static_assert(kSealedExtraBytes == 1 + kNonceBytes + crypto_aead_xchacha20poly1305_ietf_ABYTES);

const unsigned char* as_chars(BytesView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

bool is_secret_entry(std::string_view name) {
  return !name.starts_with("keys/") && !name.starts_with("ring/") && !name.starts_with(kTokenEntryPrefix);
}

// Visits the secrets of one message.
class SecretChanger {
 public:
  enum class Direction : uint8_t { seal, open };
  SecretChanger(BytesView key, Direction direction) : key_(key), direction_(direction) {}

  bool change(raft::Message& message) {
    if (auto* append = std::get_if<raft::Append>(&message.body)) {
      for (raft::Entry& entry : append->entries)
        if (auto* proposal = std::get_if<Bytes>(&entry.content)) change_proposal(*proposal);
    } else if (auto* forward = std::get_if<raft::Forward>(&message.body)) {
      change_proposal(forward->command);
    } else if (auto* snapshot = std::get_if<raft::Snapshot>(&message.body)) {
      change_snapshot(snapshot->state);
    }
    return !has_failed_;
  }

 private:
  void change_value(std::string_view name, Bytes& value) {
    if (value.empty() || is_sealed(value) == (direction_ == Direction::seal)) return;
    ++changes_;
    std::optional<Bytes> changed;
    if (!key_.empty())
      changed = direction_ == Direction::seal ? seal_secret(key_, name, value) : open_secret(key_, name, value);
    if (changed)
      value = *std::move(changed);
    else
      has_failed_ = true;
  }

  void change_proposal(Bytes& proposal) {
    if (proposal.size() < sizeof(Uuid)) return;
    auto command = decode_command(BytesView(proposal).substr(sizeof(Uuid)));
    if (!command) return;
    const size_t before = changes_;
    for (CatalogChange& change : command->changes) {
      if (auto* put = std::get_if<PutRole>(&change)) change_value(put->role.name, put->role.password);
      if (auto* set = std::get_if<SetEntry>(&change); set != nullptr && set->value && is_secret_entry(set->name))
        change_value(set->name, *set->value);
    }
    if (changes_ != before)
      proposal = encode_proposal(uuid_from_bytes(BytesView(proposal).substr(0, sizeof(Uuid))), *command);
  }

  void change_snapshot(Bytes& bytes) {
    auto state = decode_catalog_snapshot(bytes);
    if (!state) return;
    const size_t before = changes_;
    auto entries = std::make_shared<CatalogEntries>(*state->entries);
    for (auto& [name, value] : *entries)
      if (is_secret_entry(name)) change_value(name, value);
    state->entries = std::move(entries);
    if (state->schema->access) {
      auto access = std::make_shared<Access>(*state->schema->access);
      for (auto& [name, role] : access->roles) change_value(name, role.password);
      auto schema = std::make_shared<Schema>(*state->schema);
      schema->access = std::move(access);
      state->schema = std::move(schema);
    }
    if (changes_ == before) return;
    bytes.clear();
    ByteWriter out(bytes);
    encode_catalog_snapshot(*state, out);
  }

  const BytesView key_;
  const Direction direction_;
  size_t changes_ = 0;
  bool has_failed_ = false;
};

}  // namespace

Bytes seal_secret(BytesView key, std::string_view name, BytesView plain) {
  MUST(key.size() == kSecretsKeyBytes);
  Bytes both;
  ByteWriter out(both);
  out.sized_bytes(name);
  out.bytes(plain);
  Bytes sealed = kSealedMark + hmac_sha256(hmac_sha256(key, "nonce"), both).substr(0, kNonceBytes);
  sealed.resize(plain.size() + kSealedExtraBytes);
  auto* const nonce = reinterpret_cast<unsigned char*>(sealed.data()) + 1;
  crypto_aead_xchacha20poly1305_ietf_encrypt(nonce + kNonceBytes, nullptr, as_chars(plain), plain.size(),
                                             as_chars(name), name.size(), nullptr, nonce,
                                             as_chars(hmac_sha256(key, "cipher")));
  return sealed;
}

std::optional<Bytes> open_secret(BytesView key, std::string_view name, BytesView sealed) {
  MUST(key.size() == kSecretsKeyBytes);
  if (!is_sealed(sealed)) return std::nullopt;
  const BytesView cipher = sealed.substr(1 + kNonceBytes);
  Bytes plain(sealed.size() - kSealedExtraBytes, '\0');
  const int failed = crypto_aead_xchacha20poly1305_ietf_decrypt(
      reinterpret_cast<unsigned char*>(plain.data()), nullptr, nullptr, as_chars(cipher), cipher.size(), as_chars(name),
      name.size(), as_chars(sealed.substr(1)), as_chars(hmac_sha256(key, "cipher")));
  return failed == 0 ? std::optional(std::move(plain)) : std::nullopt;
}

bool seal_secrets(BytesView key, raft::Message& message) {
  return SecretChanger(key, SecretChanger::Direction::seal).change(message);
}

bool open_secrets(BytesView key, raft::Message& message) {
  return SecretChanger(key, SecretChanger::Direction::open).change(message);
}

std::vector<CatalogChange> secrets_in(const Schema& schema, const CatalogEntries& entries, bool only_plain) {
  const auto is_wanted = [only_plain](BytesView value) { return !value.empty() && !(only_plain && is_sealed(value)); };
  std::vector<CatalogChange> changes;
  if (schema.access)
    for (const auto& [name, role] : schema.access->roles)
      if (is_wanted(role.password)) changes.emplace_back(PutRole{role});
  for (const auto& [name, value] : entries)
    if (is_secret_entry(name) && is_wanted(value)) changes.emplace_back(SetEntry{name, value});
  return changes;
}

}  // namespace ringlet
