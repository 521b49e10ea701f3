// The form in which a witness holds the catalog's secrets, from format version 3 on. Pure.
//
// The secrets are the roles' password hashes and the values of all entries but those that a witness needs: keys/, ring/ and token/, whose
// hashes reveal nothing. Everything else stays readable, so a witness applies the same commands as the data nodes.
//
// Sealed value: u8 0xFF, 24 bytes nonce, then the value under XChaCha20-Poly1305, with the role's or entry's name as additional data. The
// nonce is a keyed hash of both, so the same secret always has the same sealed form.
#pragma once

#include "core/catalog/catalog_command.h"
#include "core/catalog/raft/raft_types.h"

namespace ringlet {

inline constexpr FormatVersion kSealedSecretsFormat{3};
inline constexpr size_t kSecretsKeyBytes = 32;

Bytes seal_secret(BytesView key, std::string_view name, BytesView plain);
std::optional<Bytes> open_secret(BytesView key, std::string_view name,
                                 BytesView sealed);  // none: another key or name, or corrupt

// Both change the commands and the snapshot in a message. If they return false, the message must be dropped: it has a secret to seal or to
// open, and `key` is empty or another one.
bool seal_secrets(BytesView key, raft::Message& message);
bool open_secrets(BytesView key, raft::Message& message);

// Changes that store each secret again as it is. With `only_plain`, those that are not sealed.
std::vector<CatalogChange> secrets_in(const Schema& schema, const CatalogEntries& entries, bool only_plain);

}  // namespace ringlet
