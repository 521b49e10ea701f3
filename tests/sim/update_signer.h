// Signer: makes signed firmware updates from a seed.
#pragma once

#include <mbedtls/pk.h>

#include "core/catalog/logins/sha256.h"
#include "core/features/fleet/updates/update_file.h"

namespace ringlet::sim::hub_updates {

class Signer {
 public:
  explicit Signer(uint64_t seed) : state_(seed) {
    mbedtls_pk_init(&key_);
    MUST(mbedtls_pk_setup(&key_, mbedtls_pk_info_from_type(MBEDTLS_PK_ECKEY)) == 0);
    MUST(mbedtls_ecp_gen_key(MBEDTLS_ECP_DP_SECP256R1, mbedtls_pk_ec(key_), draw, &state_) == 0);
  }
  Signer(const Signer&) = delete;
  Signer& operator=(const Signer&) = delete;
  ~Signer() { mbedtls_pk_free(&key_); }

  std::string public_key() {
    std::array<unsigned char, 512> pem{};
    MUST(mbedtls_pk_write_pubkey_pem(&key_, pem.data(), pem.size()) == 0);
    return reinterpret_cast<const char*>(pem.data());
  }

  Bytes update(uint64_t built_s, const std::string& version = "good", const std::string& board = "box",
               size_t bytes = 100'000) {
    Bytes part(bytes, '\0');
    draw(&state_, reinterpret_cast<unsigned char*>(part.data()), bytes);
    Sha256 of_part, of_text;
    of_part.add(part);
    Bytes file = "ringlet-firmware 1\nboard " + board + "\nversion " + version + "\nbuilt " + std::to_string(built_s) +
                 "\nnewest-format 99\npart 0 " + std::to_string(bytes) + " " + of_part.finish_as_hex() + "\n";
    file.resize(kUpdateTextBytes);
    Sha256Digest digest;
    of_text.add(file);
    of_text.finish(digest);
    std::array<unsigned char, MBEDTLS_PK_SIGNATURE_MAX_SIZE> signature{};
    size_t size = 0;
    MUST(mbedtls_pk_sign(&key_, MBEDTLS_MD_SHA256, digest.data(), digest.size(), signature.data(), signature.size(),
                         &size, draw, &state_) == 0);
    file.append(reinterpret_cast<const char*>(signature.data()), size).resize(kUpdateHeadBytes);
    return file + part;
  }

 private:
  static int draw(void* state, unsigned char* out, size_t size) {
    uint64_t& x = *static_cast<uint64_t*>(state);
    for (size_t i = 0; i < size; ++i) out[i] = static_cast<unsigned char>((x = x * 6364136223846793005 + 1) >> 56);
    return 0;
  }
  uint64_t state_;
  mbedtls_pk_context key_{};
};

}  // namespace ringlet::sim::hub_updates
