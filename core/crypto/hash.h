// Hash: a cryptographic hash of bytes that come in pieces. A copy continues from where the original was.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "core/base/bytes.h"

namespace ringlet {

void start_crypto_library();             // before any other use of mbedTLS; any thread, any number of times
std::string_view crypto_library_name();  // "mbedTLS 3.6.7"

enum class HashKind : uint8_t { md5, sha1, sha224, sha256, sha384, sha512, ripemd160 };
std::optional<HashKind> hash_kind_named(std::string_view name);  // in upper case and without a hyphen: SHA256

class Hash {
 public:
  explicit Hash(HashKind kind);
  Hash(const Hash& other);
  Hash& operator=(const Hash&) = delete;
  ~Hash();

  void add(BytesView bytes);
  // Nothing is added after either. The first returns the size of the digest, for which there must be room.
  size_t finish(std::span<unsigned char> digest);
  Bytes finish();

 private:
  alignas(8) std::array<unsigned char, 256> state_;  // the library's
};

Bytes hash_of(HashKind kind, BytesView bytes);

}  // namespace ringlet
