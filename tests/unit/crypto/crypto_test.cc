// Hashes and signatures agree with other programs, whichever version of the library computes them.
#include <doctest/doctest.h>

#include "core/crypto/hash.h"
#include "core/crypto/key.h"

namespace ringlet {

TEST_SUITE("crypto") {
  TEST_CASE("each named hash has its standard value, and a copy continues from the original") {
    for (const auto& [name, start] : {std::pair{"MD5", "90015098"},
                                      {"SHA", "a9993e36"},
                                      {"SHA1", "a9993e36"},
                                      {"SHA224", "23097d22"},
                                      {"SHA256", "ba7816bf"},
                                      {"SHA384", "cb00753f"},
                                      {"SHA512", "ddaf35a1"},
                                      {"RIPEMD160", "8eb208f7"}}) {
      Hash first(hash_kind_named(name).value());
      first.add("ab");
      Hash copy(first);
      first.add("x");
      copy.add("c");
      CHECK_EQ(to_hex(copy.finish()).substr(0, 8), start);
    }
    CHECK_FALSE(hash_kind_named("CRC32"));
  }

  TEST_CASE("a signature that OpenSSL made is verified, but not for another message") {
    CryptoKey key;
    REQUIRE_EQ(key.read_public(
                   "-----BEGIN PUBLIC "
                   "KEY-----\nMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE1kwX9ajazgZytnAmOa8+"
                   "OXvagsJK9ZltJ0oOmmfX3nBkikeybjlVaNhlmp+wRNjPR8aYYe+GuQKdAxGQ/fI9eQ==\n-----END PUBLIC KEY-----\n"),
               0);
    Bytes signature;
    REQUIRE(
        from_hex("30440220566c65406a6fe673ca20673c66de0dbbac65af7719e11f7b79041e86f20ceb4b02205a70f0cd21e4a7e5664e9dbfa"
                 "8b20209986cec6343bab137f9d1c0cb967f570e",
                 signature));
    CHECK(key.has_signed("ringlet", signature));
    CHECK_FALSE(key.has_signed("ringlex", signature));
    CHECK_FALSE(key.has_signed("ringlet", BytesView(signature).substr(0, 20)));
    CHECK_FALSE(key.sign("ringlet"));
  }

  TEST_CASE("a key signs as in RFC 6979, also after it was written and read") {
    Bytes secret;
    REQUIRE(from_hex("c9afa9d845ba75166b5c215767b1d6934e50c3db36e89b127b8a622b120f6721", secret));
    CryptoKey key, copy, out_of_range;
    REQUIRE_EQ(key.derive(secret), 0);
    REQUIRE_EQ(copy.read_private(key.private_pem().value()), 0);
    CHECK(copy.is_ecdsa_256());
    CHECK_EQ(to_hex(copy.sign("sample").value()),
             "3046022100efd48b2aacb6a8fd1140dd9cd45e81d69d2c877b56aaf991c34d0ea84eaf3716"
             "022100f7cb1c942d657c41d436c7a1b6e29f65f3e900dbb9aff4064dc4ab2f843acda8");
    CHECK_NE(out_of_range.derive(Bytes(CryptoKey::kSecretBytes, '\xFF')), 0);
  }
}

}  // namespace ringlet
