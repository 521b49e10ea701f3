// Uses only the public functions of both libraries. A key is noted when mbedtls_gcm_setkey() receives it, and wiped by mbedtls_gcm_free().
// A context without a noted key is left to mbedTLS.
#include "net/transport/aes_gcm.h"

#include <mbedtls/build_info.h>
#include <mbedtls/platform_util.h>
#include <sodium/crypto_aead_aes256gcm.h>

#include <array>
#include <cstdint>
#include <cstring>
#include <map>
#include <mutex>

#if defined(__aarch64__)
#include <sys/auxv.h>
#endif

namespace ringlet {

bool has_aes_instructions() {
#if defined(__x86_64__)
  return __builtin_cpu_supports("aes") != 0;
#elif defined(__aarch64__)
  return (getauxval(AT_HWCAP) & HWCAP_AES) != 0;
#else
  return false;
#endif
}

}  // namespace ringlet

// In version 4 these functions are private, and get the key again for each record.
#if MBEDTLS_VERSION_MAJOR < 4

#include <mbedtls/gcm.h>

namespace ringlet {
namespace {

bool sodium_has_aes_gcm() {
#if defined(__x86_64__)
  static const bool kHas = has_aes_instructions() && __builtin_cpu_supports("pclmul") != 0;
  return kHas;
#else
  return false;
#endif
}

// A handshake and its records may run on different threads. With many stripes, shards rarely meet at one lock.
struct alignas(64) KeyStripe {
  std::mutex mutex;
  std::map<const mbedtls_gcm_context*, std::array<unsigned char, crypto_aead_aes256gcm_KEYBYTES>> keys;
};

KeyStripe& stripe_of(const mbedtls_gcm_context* context) {
  [[clang::no_destroy]] static std::array<KeyStripe, 61> stripes;  // contexts may be freed during exit
  return stripes[reinterpret_cast<uintptr_t>(context) % stripes.size()];
}

void note_key(const mbedtls_gcm_context* context, const unsigned char* key) {
  if (!sodium_has_aes_gcm()) return;
  KeyStripe& stripe = stripe_of(context);
  const std::lock_guard lock(stripe.mutex);
  std::memcpy(stripe.keys[context].data(), key, crypto_aead_aes256gcm_KEYBYTES);
}

void wipe_key(const mbedtls_gcm_context* context) {
  if (!sodium_has_aes_gcm()) return;
  KeyStripe& stripe = stripe_of(context);
  const std::lock_guard lock(stripe.mutex);
  if (const auto noted = stripe.keys.extract(context))
    mbedtls_platform_zeroize(noted.mapped().data(), noted.mapped().size());
}

// The key made ready for libsodium, and wiped after use.
class SodiumKey {
 public:
  SodiumKey(const mbedtls_gcm_context* context, size_t nonce_bytes, size_t tag_bytes) {
    if (!sodium_has_aes_gcm() || nonce_bytes != crypto_aead_aes256gcm_NPUBBYTES ||
        tag_bytes != crypto_aead_aes256gcm_ABYTES)
      return;
    KeyStripe& stripe = stripe_of(context);
    const std::lock_guard lock(stripe.mutex);
    const auto noted = stripe.keys.find(context);
    is_ready_ = noted != stripe.keys.end() && crypto_aead_aes256gcm_beforenm(&state_, noted->second.data()) == 0;
  }
  ~SodiumKey() {
    if (is_ready_) mbedtls_platform_zeroize(&state_, sizeof(state_));
  }
  SodiumKey(const SodiumKey&) = delete;
  const crypto_aead_aes256gcm_state* get() const { return is_ready_ ? &state_ : nullptr; }  // null: use mbedTLS

 private:
  crypto_aead_aes256gcm_state state_;
  bool is_ready_ = false;
};

}  // namespace

}  // namespace ringlet

extern "C" {

// With these types, a changed signature fails to compile.
decltype(mbedtls_gcm_setkey) __real_mbedtls_gcm_setkey, __wrap_mbedtls_gcm_setkey;
decltype(mbedtls_gcm_free) __real_mbedtls_gcm_free, __wrap_mbedtls_gcm_free;
decltype(mbedtls_gcm_crypt_and_tag) __real_mbedtls_gcm_crypt_and_tag, __wrap_mbedtls_gcm_crypt_and_tag;
decltype(mbedtls_gcm_auth_decrypt) __real_mbedtls_gcm_auth_decrypt, __wrap_mbedtls_gcm_auth_decrypt;

int __wrap_mbedtls_gcm_setkey(mbedtls_gcm_context* context, mbedtls_cipher_id_t cipher, const unsigned char* key,
                              unsigned key_bits) {
  ringlet::wipe_key(context);
  const int error = __real_mbedtls_gcm_setkey(context, cipher, key, key_bits);
  if (error == 0 && cipher == MBEDTLS_CIPHER_ID_AES && key_bits == 256) ringlet::note_key(context, key);
  return error;
}

void __wrap_mbedtls_gcm_free(mbedtls_gcm_context* context) {
  ringlet::wipe_key(context);
  __real_mbedtls_gcm_free(context);
}

int __wrap_mbedtls_gcm_crypt_and_tag(mbedtls_gcm_context* context, int mode, size_t length, const unsigned char* nonce,
                                     size_t nonce_bytes, const unsigned char* header, size_t header_bytes,
                                     const unsigned char* in, unsigned char* out, size_t tag_bytes,
                                     unsigned char* tag) {
  const ringlet::SodiumKey key(context, nonce_bytes, tag_bytes);
  if (mode != MBEDTLS_GCM_ENCRYPT || key.get() == nullptr)
    return __real_mbedtls_gcm_crypt_and_tag(context, mode, length, nonce, nonce_bytes, header, header_bytes, in, out,
                                            tag_bytes, tag);
  unsigned long long written = 0;
  return crypto_aead_aes256gcm_encrypt_detached_afternm(out, tag, &written, in, length, header, header_bytes, nullptr,
                                                        nonce, key.get());
}

int __wrap_mbedtls_gcm_auth_decrypt(mbedtls_gcm_context* context, size_t length, const unsigned char* nonce,
                                    size_t nonce_bytes, const unsigned char* header, size_t header_bytes,
                                    const unsigned char* tag, size_t tag_bytes, const unsigned char* in,
                                    unsigned char* out) {
  const ringlet::SodiumKey key(context, nonce_bytes, tag_bytes);
  if (key.get() == nullptr)
    return __real_mbedtls_gcm_auth_decrypt(context, length, nonce, nonce_bytes, header, header_bytes, tag, tag_bytes,
                                           in, out);
  const int opened = crypto_aead_aes256gcm_decrypt_detached_afternm(out, nullptr, in, length, tag, header, header_bytes,
                                                                    nonce, key.get());
  return opened == 0 ? 0 : MBEDTLS_ERR_GCM_AUTH_FAILED;
}

}  // extern "C"

#endif
