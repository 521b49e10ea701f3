// A secret is "rl_" and its random bytes in hexadecimal.
#include "core/catalog/logins/api_tokens.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "core/catalog/logins/sha256.h"

namespace ringlet {
namespace {

constexpr uint8_t kFullTokenVersion = 1, kDeviceTokenVersion = 2;
constexpr FormatVersion kDeviceTokenFormat{3};
constexpr std::string_view kSecretPrefix = "rl_";

Bytes hash_of_secret(std::string_view secret) {
  Sha256 hash;
  hash.add(secret);
  Sha256Digest digest;
  hash.finish(digest);
  return {digest.begin(), digest.end()};
}

bool is_token_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
           c == '.';
  };
  return !name.empty() && name.size() <= kTokenNameBytesMax && std::ranges::all_of(name, is_allowed);
}

void token_fields(Fields& f, ApiToken& token) {
  const uint8_t version =
      f.version(token.is_device ? kDeviceTokenVersion : kFullTokenVersion, kFullTokenVersion, kDeviceTokenVersion);
  if (f.is_reading()) token.is_device = version != kFullTokenVersion;
  f(token.role, token.created);
  f.exactly(token.hash, sizeof(Sha256Digest));
}

Status check_token_kind(const ApiToken& token, AcceptedTokens accepted) {
  if (token.is_device && accepted == AcceptedTokens::full)
    return fail(Errc::unauthorized,
                "a device token can only add points: use a password or a full token for this request");
  if (!token.is_device && accepted == AcceptedTokens::device)
    return fail(Errc::unauthorized,
                "only device tokens work without TLS: revoke this token, which was sent unencrypted, and run `ringlet "
                "token create --device`");
  return {};
}

// Only those of new roles: an existing role's missing tokens may have been revoked since the backup.
void restore_tokens(const EntryRestore& restore) {
  size_t restored = 0;
  for (ApiToken& token : tokens_in(restore.backup)) {
    const std::string entry = std::string(kTokenEntryPrefix) + token.name;
    if (!restore.new_roles.contains(token.role) || restore.existing.contains(entry)) continue;
    if (token.is_device && restore.active < kDeviceTokenFormat) {
      restore.notes.push_back(
          "the device token " + token.name +
          " was not restored, because the upgrade is not finalized: run `ringlet ring finalize`, and create it again");
      continue;
    }
    token.role = restore.new_roles.at(token.role);
    restore.changes.emplace_back(SetEntry{entry, encode_token(token)});
    ++restored;
  }
  if (restored > 0)
    restore.notes.push_back("restored " + counted(restored, "API token") +
                            "; revoke again those that you revoked after the backup");
}

}  // namespace

EntryKind token_entries() { return {.prefix = kTokenEntryPrefix, .restore = restore_tokens}; }

Bytes encode_token(const ApiToken& token) { return encode_record(token, token_fields); }

Result<ApiToken> decode_token(std::string_view name, BytesView bytes) {
  TRY(ApiToken token, decode_record<ApiToken>(bytes, token_fields, "an API token"));
  token.name = name;
  return token;
}

std::vector<ApiToken> tokens_in(const CatalogEntries& entries) {
  std::vector<ApiToken> tokens;
  for (const auto& [name, bytes] : entries_under(entries, kTokenEntryPrefix))
    if (auto token = decode_token(name, bytes)) tokens.push_back(*std::move(token));
  return tokens;
}

std::string token_secret(BytesView random) {
  MUST(random.size() == kTokenRandomBytes);
  return std::string(kSecretPrefix) + to_hex(random);
}

Bytes token_hash(std::string_view secret) { return hash_of_secret(secret); }

bool looks_like_token(std::string_view text) {
  return text.starts_with(kSecretPrefix) && text.size() == kSecretPrefix.size() + 2 * kTokenRandomBytes;
}

Result<SetEntry> plan_new_token(const Schema& schema, const CatalogEntries& entries, const NewToken& wanted) {
  if (wanted.is_device) TRY_STATUS(require_format(wanted.active, kDeviceTokenFormat, "a device token"));
  if (!is_token_name(wanted.name))
    return fail(Errc::invalid, "a token's name must be 1 to 64 letters, digits, underscores, hyphens or dots");
  if (!schema.access)
    return fail(Errc::invalid,
                "passwords are off, so there are no roles and writes need no token: turn them on with `ringlet role "
                "claim` first");
  if (wanted.role.empty()) return fail(Errc::invalid, "a token belongs to a role: specify one");
  const Role* role = schema.access->find(wanted.role);
  if (role == nullptr) return fail(Errc::not_found, "there is no role " + printable(wanted.role) + ": create it first");
  if (!role->login)
    return fail(Errc::invalid, "the role " + printable(role->name) + " cannot log in: alter it WITH LOGIN = true");
  const std::string entry = std::string(kTokenEntryPrefix) + wanted.name;
  if (entries.contains(entry))
    return fail(Errc::exists, "a token named " + wanted.name + " exists: revoke it, or choose another name");
  if (entries_under(entries, kTokenEntryPrefix).size() >= kApiTokensMax)
    return fail(Errc::invalid,
                "the ring has " + std::to_string(kApiTokensMax) + " tokens, which is the limit: revoke one");
  return SetEntry{entry,
                  encode_token({wanted.name, role->id, wanted.now, hash_of_secret(wanted.secret), wanted.is_device})};
}

Result<SetEntry> plan_revocation(const CatalogEntries& entries, const std::string& name) {
  const std::string entry = std::string(kTokenEntryPrefix) + name;
  if (!entries.contains(entry)) return fail(Errc::not_found, "there is no token named " + printable(name));
  return SetEntry{entry, std::nullopt};
}

// Comparing hashes may take a varying time: that reveals nothing about a secret.
Result<Identity> log_in_by_token(const Schema& schema, const CatalogEntries& entries, std::string_view secret,
                                 AcceptedTokens accepted) {
  const Bytes hash = hash_of_secret(secret);
  for (auto it = entries.lower_bound(kTokenEntryPrefix);
       it != entries.end() && it->first.starts_with(kTokenEntryPrefix); ++it) {
    if (!it->second.ends_with(hash)) continue;
    const auto token = decode_token({}, it->second);
    const Role* role = token && schema.access ? schema.access->find(token->role) : nullptr;
    if (role == nullptr || !role->login) continue;
    TRY_STATUS(check_token_kind(*token, accepted));
    return Identity{role->id, role->name, schema.version, {}, true};
  }
  return fail(Errc::bad_credentials, "the token is unknown or revoked, or its role cannot log in");
}

}  // namespace ringlet
