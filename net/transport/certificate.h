// Certificates as text (PEM): making an authority, letting it sign a server's certificate, and telling what a certificate says.
//
// Always holds
//   - what is made here is valid from 1970 on: a client whose clock has not been set yet may connect
//   - keys are ECDSA P-256, drawn from the TLS library's generator
// Blocks its thread for some milliseconds: for a worker, not for a shard.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/types.h"

namespace ringlet {

struct KeyAndCertificate {
  std::string certificate;  // PEM; the certificates that lead to its authority may follow
  std::string key;          // PEM; never in a log, never in an error
  bool operator==(const KeyAndCertificate&) const = default;
};

struct CertificateFacts {
  std::string subject;                  // "CN=gateway-7, O=Ringlet"
  std::vector<std::string> hosts;       // names and addresses that a client may know the server by
  std::string identity;                 // the first spiffe:// URI; empty: none
  Seconds valid_from{}, valid_until{};  // since 1970
  std::string fingerprint;              // SHA-256 of the certificate, 64 hexadecimal digits
  bool is_authority = false;
  std::string key_fingerprint = {};  // SHA-256 of its public key, likewise
};

inline constexpr Seconds kNoEnd{253402300799};  // 9999-12-31 23:59:59: "has no end" for every reader of certificates

std::string day_text(Seconds at);  // "2028-12-31"

Result<KeyAndCertificate> make_authority(const std::string& name);
struct CertificateRequest {
  std::vector<std::string> hosts;  // names, IPv4 and IPv6 addresses: for a server
  std::string identity;            // "spiffe://...": for a client, or a server that is a client of others
  Seconds valid_until{};
  std::string key = {};  // PEM of the private key to certify; empty: a new one
};
// Without the key of a CA, the certificate is self-signed.
Result<KeyAndCertificate> make_certificate(const KeyAndCertificate& authority, const CertificateRequest& request);

Result<CertificateFacts> read_certificate(const std::string& text);  // the first one of a PEM text, or a bare (DER) one
bool signed_by(const std::string& certificate,
               const std::string& authority);     // the signature alone: no names, no times
Status check_key(const KeyAndCertificate& pair);  // both can be read, and belong together

}  // namespace ringlet
