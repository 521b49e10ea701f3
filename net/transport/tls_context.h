// TlsContext: who one side of TLS connections is, and whom it trusts. Made once, then shared by connections on any thread; another
// certificate is another context, and running connections keep theirs.
//
// Always holds: TLS 1.3, or 1.2 with ECDHE and an authenticated cipher (AES-GCM, ChaCha20-Poly1305); nothing older, no renegotiation,
// no early data.
#pragma once

#include <memory>
#include <string>

#include "net/transport/certificate.h"

struct mbedtls_x509_crt;
struct mbedtls_ssl_config;  // the TLS library's

namespace ringlet {

class TlsSession;

class TlsContext {
 public:
  enum class PeerCertificate : uint8_t {
    ignored,
    welcome,  // one that does not verify is as good as none: the connection goes on without an identity
    needed,   // the handshake fails without a good one
  };
  struct Server {
    KeyAndCertificate own;
    std::string peer_authority;  // PEM of the authorities that sign clients' certificates
    PeerCertificate peers = PeerCertificate::ignored;
  };
  struct Client {
    std::string
        authority;  // PEM of the authorities that may have signed the server's certificate; empty: whoever it is
    KeyAndCertificate own;              // empty: none is shown
    bool is_checked_by_caller = false;  // a certificate that does not verify is only reported in TlsFacts
    // Lets connections resume, also those of a later context. It is ignored if this side shows a certificate, because some servers
    // forget that certificate. A resumed connection may have no certificate in its TlsFacts.
    std::shared_ptr<TlsSession> session = nullptr;
    std::string alpn = {};  // the application protocol to announce; empty: none
  };
  static Result<std::shared_ptr<const TlsContext>> make(const Server& server);
  static Result<std::shared_ptr<const TlsContext>> make(const Client& client);
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;

  const mbedtls_ssl_config& config() const;
  // Whether a server's own certificate is among this client's authorities. Its signer and its names then do not matter.
  bool is_pinned(const mbedtls_x509_crt& certificate) const;
  TlsSession* session() const;  // null: connections do not resume
  std::string session_key(const std::string& peer) const;

 private:
  struct Parts;  // the library's
  explicit TlsContext(std::unique_ptr<Parts> parts);
  std::unique_ptr<Parts> parts_;
};

}  // namespace ringlet
