// Hashes of passwords: published vectors, what is refused, and that wrong ones are wrong.
#include "core/catalog/logins/password_hash.h"

#include <doctest/doctest.h>

#include "core/catalog/logins/bcrypt.h"

using namespace ringlet;

TEST_SUITE("password_hash") {
  TEST_CASE("HMAC-SHA-256 is that of RFC 4231") {
    CHECK_EQ(to_hex(hmac_sha256("Jefe", "what do ya want for nothing?")),
             "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
    CHECK_EQ(to_hex(hmac_sha256(Bytes(131, '\xaa'), "Test Using Larger Than Block-Size Key - Hash Key First")),
             "60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54");
  }

  TEST_CASE("a password is known by its hash, another one is not, and the hash is PBKDF2's") {
    const std::string stored = hash_password("password", "0123456789abcdef", kHashRoundsLeast);
    // hashlib.pbkdf2_hmac('sha256', b'password', b'0123456789abcdef', 100000)
    CHECK_EQ(stored,
             "$pbkdf2-sha256$i=100000$30313233343536373839616263646566$"
             "a75190a792cd59d6d9c8c3a63b11c276ad449972b7886e1c2d819c286053366f");
    CHECK(is_password_hash(stored));
    CHECK(is_password("password", stored, kHashRoundsLeast));
    CHECK_FALSE(is_password("Password", stored, kHashRoundsLeast));
    CHECK_FALSE(is_password("", "", kHashRoundsLeast));
  }

  TEST_CASE("a hash that Cassandra stored is known too, however it calls its bcrypt") {
    // Vectors of the algorithm's reference tests.
    const std::string stored = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";
    CHECK(is_password_hash(stored));
    CHECK(is_password("U*U", stored, kHashRoundsLeast));
    CHECK_FALSE(is_password("U*V", stored, kHashRoundsLeast));
    CHECK(is_bcrypt_password("U*U*", "$2b$05$CCCCCCCCCCCCCCCCCCCCC.VGOzA784oUp/Z0DY336zx7pLYAy0lwK"));
  }

  TEST_CASE("a hash that would hold a processor for hours, or is none, is refused") {
    const std::string tail = "$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";
    CHECK(is_password_hash("$2b$12" + tail));
    const std::string salt(32, 'a'), hash(64, 'b');
    CHECK(is_password_hash("$pbkdf2-sha256$i=100000$" + salt + "$" + hash));
    for (const std::string& bad :
         {"$2b$13" + tail, "$2x$10" + tail, "$2b$1" + tail, std::string("plain"), std::string(),
          "$pbkdf2-sha256$i=99999$" + salt + "$" + hash, "$pbkdf2-sha256$i=10000001$" + salt + "$" + hash,
          "$pbkdf2-sha256$i=100000$" + salt + "$" + hash + "b", "$pbkdf2-sha256$i=100000$" + salt + "$" + salt})
      CHECK_FALSE_MESSAGE(is_password_hash(bad), bad);
  }
}
