// Signer: makes signed firmware updates from a seed.
#pragma once

#include "core/catalog/logins/base64.h"
#include "core/catalog/logins/sha256.h"
#include "core/crypto/key.h"
#include "core/features/fleet/updates/update_file.h"

namespace ringlet::sim::hub_updates {

class Signer {
 public:
  explicit Signer(uint64_t seed) : state_(seed) { MUST(key_.derive(draw(CryptoKey::kSecretBytes)) == 0); }

  std::string public_key() { return public_key_pem(to_base64(key_.public_der().value())).value(); }

  Bytes update(uint64_t built_s, const std::string& version = "good", const std::string& board = "box",
               size_t bytes = 100'000) {
    const Bytes part = draw(bytes);
    Sha256 of_part;
    of_part.add(part);
    Bytes file = "ringlet-firmware 1\nboard " + board + "\nversion " + version + "\nbuilt " + std::to_string(built_s) +
                 "\nnewest-format 99\npart 0 " + std::to_string(bytes) + " " + of_part.finish_as_hex() + "\n";
    file.resize(kUpdateTextBytes);
    file.append(key_.sign(file).value()).resize(kUpdateHeadBytes);
    return file + part;
  }

 private:
  Bytes draw(size_t size) {
    Bytes bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>((state_ = state_ * 6364136223846793005 + 1) >> 56);
    return bytes;
  }
  uint64_t state_;
  CryptoKey key_;
};

}  // namespace ringlet::sim::hub_updates
