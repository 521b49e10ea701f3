// What a client of ours is told about TLS: whether to speak it, whom to trust, and who it is itself.
#pragma once

#include <array>
#include <memory>
#include <span>
#include <string>

#include "net/transport/tls_context.h"

namespace ringlet::cli {

struct ClientTls {
  bool wanted = false;
  std::string ca_file;              // PEM; empty: the authorities that this system trusts
  std::string cert_file, key_file;  // PEM; empty: no certificate is shown. The key may be in the certificate's file

  bool on() const { return wanted || !ca_file.empty() || !cert_file.empty(); }
};

// The PEM bundle of the CAs that this system trusts: the file in SSL_CERT_FILE, else the first of `paths` that exists.
// Errc::config says where it was expected.
inline constexpr std::array kSystemRootPaths = {"/etc/ssl/certs/ca-certificates.crt",  // Debian, Alpine, our images
                                                "/etc/pki/tls/certs/ca-bundle.crt",    // RHEL
                                                "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                                                "/etc/ssl/ca-bundle.pem",  // SUSE
                                                "/etc/ssl/cert.pem",       // Alpine without ca-certificates
                                                "/usr/share/ringlet/ca-certificates.crt"};  // of our Debian package
Result<std::string> system_roots(std::span<const char* const> paths = kSystemRootPaths);

// Errors name the file and the flag.
Result<std::shared_ptr<const TlsContext>> client_context(const ClientTls& tls);

}  // namespace ringlet::cli
