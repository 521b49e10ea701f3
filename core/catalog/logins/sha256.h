// SHA-256 of bytes that come in pieces. A copy goes on from where the first one was.
#pragma once

#include <array>
#include <string>

#include "core/base/bytes.h"
#include "core/crypto/hash.h"

namespace ringlet {

using Sha256Digest = std::array<unsigned char, 32>;

class Sha256 {
 public:
  void add(const unsigned char* bytes, size_t size) { add({reinterpret_cast<const char*>(bytes), size}); }
  void add(BytesView bytes) { hash_.add(bytes); }
  void finish(Sha256Digest& digest) { hash_.finish(digest); }  // nothing is added after this
  std::string finish_as_hex() { return to_hex(hash_.finish()); }

 private:
  Hash hash_{HashKind::sha256};
};

}  // namespace ringlet
