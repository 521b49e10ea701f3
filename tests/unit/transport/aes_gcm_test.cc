// Records encrypted by either library are the same bytes, and each opens the other's.
#include <doctest/doctest.h>
#include <mbedtls/build_info.h>

#if MBEDTLS_VERSION_MAJOR < 4  // as in net/transport/aes_gcm.cc
#include <mbedtls/gcm.h>

#include <string>

// mbedTLS's own functions, behind ours (net/transport/aes_gcm.h).
extern "C" int __real_mbedtls_gcm_crypt_and_tag(mbedtls_gcm_context*, int, size_t, const unsigned char*, size_t,
                                                const unsigned char*, size_t, const unsigned char*, unsigned char*,
                                                size_t, unsigned char*);

namespace ringlet {
namespace {

struct Sealed {
  std::string text, tag = std::string(16, '\0');
  bool operator==(const Sealed&) const = default;
};
unsigned char* bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

TEST_CASE("a record has the same bytes whichever library encrypts it, and one that was changed is not opened") {
  std::string nonce = "twelve bytes", header = "\x17\x03\x03\x01\x02";
  mbedtls_gcm_context context;  // each key replaces the one before
  mbedtls_gcm_init(&context);
  for (const unsigned bits : {256u, 128u, 256u}) {
    std::string key;
    for (unsigned i = 0; i < bits / 8; ++i) key += static_cast<char>(i * 37 + 5);
    REQUIRE_EQ(mbedtls_gcm_setkey(&context, MBEDTLS_CIPHER_ID_AES, bytes(key), bits), 0);
    for (const size_t length : {0u, 1u, 15u, 16u, 17u, 127u, 128u, 129u, 300u, 16384u}) {
      CAPTURE(length);
      std::string plain;
      for (size_t i = 0; i < length; ++i) plain += static_cast<char>(i * i);
      Sealed ours{plain}, theirs{plain};
      const auto seal = [&](auto function, Sealed& into) {
        return function(&context, MBEDTLS_GCM_ENCRYPT, length, bytes(nonce), nonce.size(), bytes(header), header.size(),
                        bytes(into.text), bytes(into.text), into.tag.size(), bytes(into.tag));
      };
      CHECK_EQ(seal(mbedtls_gcm_crypt_and_tag, ours), 0);
      CHECK_EQ(seal(__real_mbedtls_gcm_crypt_and_tag, theirs), 0);
      CHECK(ours == theirs);
      const auto open = [&](Sealed& from) {
        return mbedtls_gcm_auth_decrypt(&context, length, bytes(nonce), nonce.size(), bytes(header), header.size(),
                                        bytes(from.tag), from.tag.size(), bytes(from.text), bytes(from.text));
      };
      theirs.tag[3] ^= 1;
      CHECK_EQ(open(theirs), MBEDTLS_ERR_GCM_AUTH_FAILED);
      CHECK_EQ(open(ours), 0);
      CHECK(ours.text == plain);
    }
  }
  mbedtls_gcm_free(&context);
}

}  // namespace
}  // namespace ringlet
#endif
