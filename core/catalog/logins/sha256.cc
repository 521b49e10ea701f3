// mbedTLS's SHA-256 in storage of our own, so that the header needs none of mbedTLS's.
#include "core/catalog/logins/sha256.h"

extern "C" {
#include <mbedtls/sha256.h>
}

#include "core/base/must.h"

namespace ringlet {

static_assert(sizeof(mbedtls_sha256_context) <= sizeof(Sha256) && alignof(mbedtls_sha256_context) <= alignof(Sha256));
static mbedtls_sha256_context* of(std::array<unsigned char, 128>& state) {
  return reinterpret_cast<mbedtls_sha256_context*>(state.data());
}

Sha256::Sha256() {
  mbedtls_sha256_init(of(state_));
  MUST(mbedtls_sha256_starts(of(state_), 0) == 0);
}
Sha256::Sha256(const Sha256& other) {
  mbedtls_sha256_init(of(state_));
  mbedtls_sha256_clone(of(state_), reinterpret_cast<const mbedtls_sha256_context*>(other.state_.data()));
}
Sha256::~Sha256() { mbedtls_sha256_free(of(state_)); }

void Sha256::add(const unsigned char* bytes, size_t size) { MUST(mbedtls_sha256_update(of(state_), bytes, size) == 0); }
void Sha256::finish(Sha256Digest& digest) { MUST(mbedtls_sha256_finish(of(state_), digest.data()) == 0); }

std::string Sha256::finish_as_hex() {
  Sha256Digest digest;
  finish(digest);
  return to_hex({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

}  // namespace ringlet
