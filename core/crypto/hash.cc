// A hash fails only if it is misused, or if the library was built without it.
#include "core/crypto/hash.h"

#include <mbedtls/build_info.h>
#include <psa/crypto.h>

#include <algorithm>
#include <new>

#include "core/base/must.h"

namespace ringlet {
namespace {

struct HashAlgorithm {
  std::string_view name;
  psa_algorithm_t algorithm;
};
constexpr std::array<HashAlgorithm, 7> kHashAlgorithms{{{"MD5", PSA_ALG_MD5},  // in the order of HashKind
                                                        {"SHA1", PSA_ALG_SHA_1},
                                                        {"SHA224", PSA_ALG_SHA_224},
                                                        {"SHA256", PSA_ALG_SHA_256},
                                                        {"SHA384", PSA_ALG_SHA_384},
                                                        {"SHA512", PSA_ALG_SHA_512},
                                                        {"RIPEMD160", PSA_ALG_RIPEMD160}}};

static_assert(sizeof(psa_hash_operation_t) <= sizeof(Hash) && alignof(psa_hash_operation_t) <= alignof(Hash));
psa_hash_operation_t* operation_in(unsigned char* state) { return reinterpret_cast<psa_hash_operation_t*>(state); }

}  // namespace

void start_crypto_library() {
  static const psa_status_t started = psa_crypto_init();
  MUST(started == PSA_SUCCESS);
}

std::string_view crypto_library_name() { return "mbedTLS " MBEDTLS_VERSION_STRING; }

std::optional<HashKind> hash_kind_named(std::string_view name) {
  const auto* const found = std::ranges::find(kHashAlgorithms, name == "SHA" ? "SHA1" : name, &HashAlgorithm::name);
  if (found == kHashAlgorithms.end()) return std::nullopt;
  return static_cast<HashKind>(found - kHashAlgorithms.begin());
}

Hash::Hash(HashKind kind) {
  start_crypto_library();
  auto* const operation = new (state_.data()) psa_hash_operation_t(psa_hash_operation_init());
  MUST(psa_hash_setup(operation, kHashAlgorithms[static_cast<size_t>(kind)].algorithm) == PSA_SUCCESS);
}

Hash::Hash(const Hash& other) {
  auto* const operation = new (state_.data()) psa_hash_operation_t(psa_hash_operation_init());
  MUST(psa_hash_clone(reinterpret_cast<const psa_hash_operation_t*>(other.state_.data()), operation) == PSA_SUCCESS);
}

Hash::~Hash() { psa_hash_abort(operation_in(state_.data())); }

void Hash::add(BytesView bytes) {
  MUST(psa_hash_update(operation_in(state_.data()), reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size()) ==
       PSA_SUCCESS);
}

size_t Hash::finish(std::span<unsigned char> digest) {
  size_t size = 0;
  MUST(psa_hash_finish(operation_in(state_.data()), digest.data(), digest.size(), &size) == PSA_SUCCESS);
  return size;
}

Bytes Hash::finish() {
  std::array<unsigned char, PSA_HASH_MAX_SIZE> digest{};
  const size_t size = finish(digest);
  return {reinterpret_cast<const char*>(digest.data()), size};
}

Bytes hash_of(HashKind kind, BytesView bytes) {
  Hash hash(kind);
  hash.add(bytes);
  return hash.finish();
}

}  // namespace ringlet
