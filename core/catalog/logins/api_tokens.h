// API tokens: secrets that stand for a role until they are revoked. Pure.
//
// Always holds
//   - only a token's SHA-256 is stored. The secret has 192 random bits, so a slow hash would add nothing
//   - a token works only while its role exists and has LOGIN. A new role of the same name does not inherit it
//   - a device token logs in only where the caller asks for that kind
//
// The catalog entry "token/NAME", version 1: u8 version, vint role ID, signed vint creation time in microseconds, 32 bytes of hash.
// Version 2 has the same fields and is a device token. It needs format version 3, and earlier releases cannot decode it.
#pragma once

#include <vector>

#include "core/catalog/access.h"
#include "core/catalog/entry_kind.h"

namespace ringlet {

inline constexpr std::string_view kTokenEntryPrefix = "token/";
inline constexpr size_t kApiTokensMax = 1024, kTokenNameBytesMax = 64, kTokenRandomBytes = 24;

enum class AcceptedTokens : uint8_t {
  full,
  any,     // for points and start-up probes
  device,  // the same without TLS
};

struct ApiToken {
  std::string name;
  RoleId role;
  Timestamp created;
  Bytes hash;
  bool is_device = false;
};

EntryKind token_entries();
Bytes encode_token(const ApiToken& token);
Result<ApiToken> decode_token(std::string_view name, BytesView bytes);
std::vector<ApiToken> tokens_in(const CatalogEntries& entries);  // by name; without those that cannot be decoded

std::string token_secret(BytesView random);  // REQUIRES: kTokenRandomBytes
Bytes token_hash(std::string_view secret);
bool looks_like_token(std::string_view text);

struct NewToken {
  std::string name, role, secret;
  Timestamp now;
  bool is_device = false;
  FormatVersion active = kFirstFormat;
};
// Errc::invalid, Errc::exists if the name is taken, or Errc::not_found if the role is missing.
Result<SetEntry> plan_new_token(const Schema& schema, const CatalogEntries& entries, const NewToken& wanted);
Result<SetEntry> plan_revocation(const CatalogEntries& entries, const std::string& name);  // Errc::not_found

// Errc::bad_credentials, or Errc::unauthorized for the wrong kind. It is cheap enough to repeat for a connection that stays open.
Result<Identity> log_in_by_token(const Schema& schema, const CatalogEntries& entries, std::string_view secret,
                                 AcceptedTokens accepted = AcceptedTokens::full);

}  // namespace ringlet
