// SHA-256 of bytes that come in pieces. A copy goes on from where the first one was.
#pragma once

#include <array>
#include <string>

#include "core/base/bytes.h"

namespace ringlet {

using Sha256Digest = std::array<unsigned char, 32>;

class Sha256 {
 public:
  Sha256();
  Sha256(const Sha256& other);
  Sha256& operator=(const Sha256&) = delete;
  ~Sha256();
  void add(const unsigned char* bytes, size_t size);
  void add(BytesView bytes) { add(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size()); }
  void finish(Sha256Digest& digest);  // nothing is added after this
  std::string finish_as_hex();

 private:
  alignas(8) std::array<unsigned char, 128> state_;  // mbedTLS' own
};

}  // namespace ringlet
