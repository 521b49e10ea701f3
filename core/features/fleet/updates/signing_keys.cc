// Keys are compared in the form that the library writes, so another spelling of a retired key is still that key.
#include "core/features/fleet/updates/signing_keys.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/fields.h"
#include "core/catalog/logins/base64.h"
#include "core/catalog/logins/sha256.h"
#include "core/crypto/key.h"

namespace ringlet {
namespace {

constexpr size_t kFingerprintDigits = 16;

void endorsement_fields(Fields& f, Endorsement& endorsement) {
  f.version(1);
  f(endorsement.revision, endorsement.sites, endorsement.key, endorsement.signature);
}

Bytes signed_part_of(Endorsement endorsement) {
  endorsement.signature.clear();
  return "ringlet-key 1\n" + encode_record(endorsement, endorsement_fields);
}

}  // namespace

Result<Endorsement> endorse_key(const std::string& key, uint64_t revision, const std::vector<std::string>& sites,
                                const std::string& offline_key) {
  Endorsement endorsement{revision, sites, line_of_public_key(public_key_pem(key).value_or("")), {}};
  if (endorsement.key.empty())
    return invalid("the file holds no public key: give it the line that `ringlet rollout key` prints");
  if (revision == 0 || revision > kSetupRevisionMax)
    return invalid("an endorsement needs a --revision from 1 to " + std::to_string(kSetupRevisionMax) +
                   ", above that of the offline key's last one");
  TRY_STATUS(check_site_patterns(sites));
  TRY(const std::string own, public_key_line(offline_key));
  if (own == endorsement.key)
    return invalid("a key cannot endorse itself: give the offline key as --signing-key, and a new key as the file");
  CryptoKey signer;
  std::optional<Bytes> signature;
  if (signer.read_private(offline_key) == 0) signature = signer.sign(signed_part_of(endorsement));
  if (!signature) return invalid("cannot sign with this key; give a private key from `ringlet rollout key`");
  endorsement.signature = *std::move(signature);
  return endorsement;
}

bool is_endorsed_by(const Endorsement& endorsement, const std::string& offline_key) {
  CryptoKey key;
  return key.read_public(offline_key) == 0 && key.has_signed(signed_part_of(endorsement), endorsement.signature);
}

std::string endorsement_text(const Endorsement& endorsement) {
  return to_base64(encode_record(endorsement, endorsement_fields));
}

Result<Endorsement> parse_endorsement(std::string_view text) {
  auto endorsement = decode_record<Endorsement>(from_base64(text).value_or(""), endorsement_fields, "");
  if (endorsement && !endorsement->signature.empty() && check_site_patterns(endorsement->sites)) return endorsement;
  return invalid("the endorsement is incomplete or is another kind of file; `ringlet rollout endorse` writes one");
}

std::string line_of_public_key(const std::string& pem) {
  CryptoKey key;
  return key.read_public(pem) == 0 ? to_base64(key.public_der().value_or("")) : "";
}

std::string key_fingerprint(std::string_view line) {
  Sha256 hash;
  hash.add(line);
  return hash.finish_as_hex().substr(0, kFingerprintDigits);
}

}  // namespace ringlet
