// CryptoKey: a private or public key. It is filled once, by one of the functions that return 0 or an error code of mbedTLS.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/base/bytes.h"

struct mbedtls_pk_context;

namespace ringlet {

class CryptoKey {
 public:
  static constexpr size_t kSecretBytes = 32;

  CryptoKey();
  ~CryptoKey();
  CryptoKey(const CryptoKey&) = delete;

  [[nodiscard]] int read_private(const std::string& pem);
  [[nodiscard]] int read_public(const std::string& pem);
  [[nodiscard]] int generate();                // a P-256 key, from the library's generator
  [[nodiscard]] int derive(BytesView secret);  // a P-256 key; one in 2^32 secrets is out of range

  std::optional<std::string> private_pem() const;
  std::optional<Bytes> public_der() const;
  bool is_ecdsa_256() const;
  bool matches(const mbedtls_pk_context& public_key) const;

  // ECDSA with SHA-256. A signature is in DER.
  std::optional<Bytes> sign(BytesView message) const;
  bool has_signed(BytesView message, BytesView signature) const;

  mbedtls_pk_context& context() { return *context_; }  // for certificates and TLS

 private:
  const std::unique_ptr<mbedtls_pk_context> context_;
};

}  // namespace ringlet
