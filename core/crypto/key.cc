// The library's PK module only reads and writes a key's formats. For every other use the key is handed to PSA.
#include "core/crypto/key.h"

#include <mbedtls/build_info.h>
#include <mbedtls/pk.h>
#include <psa/crypto.h>

extern "C" {  // this header does not say so itself
#include <mbedtls/psa_util.h>
}

#include <array>
#include <cstring>

#include "core/crypto/hash.h"

namespace ringlet {
namespace {

constexpr psa_algorithm_t kSigningAlgorithm = PSA_ALG_DETERMINISTIC_ECDSA(PSA_ALG_SHA_256);
constexpr size_t kKeyTextBytesMax = 16U << 10;  // enough for RSA with 8,192 bits

const unsigned char* key_bytes(BytesView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

// A key in PSA's store, for as long as one operation needs it.
struct StoredKey {
  StoredKey() = default;
  ~StoredKey() { psa_destroy_key(id); }
  StoredKey(const StoredKey&) = delete;

  void describe_new_p256() {
    psa_set_key_type(&attributes, PSA_KEY_TYPE_ECC_KEY_PAIR(PSA_ECC_FAMILY_SECP_R1));
    psa_set_key_bits(&attributes, 256);
    psa_set_key_usage_flags(&attributes, PSA_KEY_USAGE_EXPORT | PSA_KEY_USAGE_SIGN_HASH | PSA_KEY_USAGE_VERIFY_HASH);
    psa_set_key_algorithm(&attributes, PSA_ALG_DETERMINISTIC_ECDSA(PSA_ALG_ANY_HASH));
  }

  // False unless it is a key for ECDSA that allows this use.
  bool take(const mbedtls_pk_context& key, psa_key_usage_t use) {
    if (mbedtls_pk_get_psa_attributes(&key, use, &attributes) != 0) return false;
    psa_set_key_algorithm(&attributes, kSigningAlgorithm);
    return PSA_KEY_TYPE_IS_ECC(psa_get_key_type(&attributes)) &&
           mbedtls_pk_import_into_psa(&key, &attributes, &id) == 0;
  }
  size_t bits() const { return psa_get_key_bits(&attributes); }

  psa_key_attributes_t attributes = psa_key_attributes_init();
  mbedtls_svc_key_id_t id = MBEDTLS_SVC_KEY_ID_INIT;
};

}  // namespace

CryptoKey::CryptoKey() : context_(std::make_unique<mbedtls_pk_context>()) {
  start_crypto_library();
  mbedtls_pk_init(context_.get());
}

CryptoKey::~CryptoKey() { mbedtls_pk_free(context_.get()); }

// The library counts the zero at the end of a PEM text.
int CryptoKey::read_private(const std::string& pem) {
#if MBEDTLS_VERSION_MAJOR >= 4
  return mbedtls_pk_parse_key(context_.get(), key_bytes(pem), pem.size() + 1, nullptr, 0);
#else
  return mbedtls_pk_parse_key(context_.get(), key_bytes(pem), pem.size() + 1, nullptr, 0, mbedtls_psa_get_random,
                              nullptr);
#endif
}

int CryptoKey::read_public(const std::string& pem) {
  return mbedtls_pk_parse_public_key(context_.get(), key_bytes(pem), pem.size() + 1);
}

int CryptoKey::generate() {
  StoredKey key;
  key.describe_new_p256();
  const psa_status_t status = psa_generate_key(&key.attributes, &key.id);
  return status != PSA_SUCCESS ? status : mbedtls_pk_copy_from_psa(key.id, context_.get());
}

int CryptoKey::derive(BytesView secret) {
  StoredKey key;
  key.describe_new_p256();
  const psa_status_t status = psa_import_key(&key.attributes, key_bytes(secret), secret.size(), &key.id);
  return status != PSA_SUCCESS ? status : mbedtls_pk_copy_from_psa(key.id, context_.get());
}

std::optional<std::string> CryptoKey::private_pem() const {
  std::string pem(kKeyTextBytesMax, '\0');
  if (mbedtls_pk_write_key_pem(context_.get(), reinterpret_cast<unsigned char*>(pem.data()), pem.size()) != 0)
    return std::nullopt;
  return pem.substr(0, std::strlen(pem.c_str()));
}

std::optional<Bytes> CryptoKey::public_der() const {
  Bytes der(kKeyTextBytesMax, '\0');  // it is filled from its end
  const int size =
      mbedtls_pk_write_pubkey_der(context_.get(), reinterpret_cast<unsigned char*>(der.data()), der.size());
  if (size <= 0) return std::nullopt;
  return der.substr(der.size() - static_cast<size_t>(size));
}

bool CryptoKey::is_ecdsa_256() const {
  StoredKey key;
  return key.take(*context_, PSA_KEY_USAGE_VERIFY_HASH) && key.bits() == 256;
}

bool CryptoKey::matches(const mbedtls_pk_context& public_key) const {
#if MBEDTLS_VERSION_MAJOR >= 4
  return mbedtls_pk_check_pair(&public_key, context_.get()) == 0;
#else
  return mbedtls_pk_check_pair(&public_key, context_.get(), mbedtls_psa_get_random, nullptr) == 0;
#endif
}

std::optional<Bytes> CryptoKey::sign(BytesView message) const {
  const Bytes digest = hash_of(HashKind::sha256, message);
  StoredKey key;
  std::array<unsigned char, PSA_VENDOR_ECDSA_SIGNATURE_MAX_SIZE> raw{};
  std::array<unsigned char, MBEDTLS_PK_SIGNATURE_MAX_SIZE> der{};
  size_t raw_size = 0, der_size = 0;
  if (!key.take(*context_, PSA_KEY_USAGE_SIGN_HASH) ||
      psa_sign_hash(key.id, kSigningAlgorithm, key_bytes(digest), digest.size(), raw.data(), raw.size(), &raw_size) !=
          PSA_SUCCESS ||
      mbedtls_ecdsa_raw_to_der(key.bits(), raw.data(), raw_size, der.data(), der.size(), &der_size) != 0)
    return std::nullopt;
  return Bytes(reinterpret_cast<const char*>(der.data()), der_size);
}

bool CryptoKey::has_signed(BytesView message, BytesView signature) const {
  const Bytes digest = hash_of(HashKind::sha256, message);
  StoredKey key;
  std::array<unsigned char, PSA_VENDOR_ECDSA_SIGNATURE_MAX_SIZE> raw{};
  size_t size = 0;
  return key.take(*context_, PSA_KEY_USAGE_VERIFY_HASH) &&
         mbedtls_ecdsa_der_to_raw(key.bits(), key_bytes(signature), signature.size(), raw.data(), raw.size(), &size) ==
             0 &&
         psa_verify_hash(key.id, kSigningAlgorithm, key_bytes(digest), digest.size(), raw.data(), size) == PSA_SUCCESS;
}

}  // namespace ringlet
