// TlsSession: what a client keeps of its last TLS connection, so that the next one needs no certificates. Any thread may use it.
//
// Always holds
//   - a session is offered once, so one that makes a handshake fail cannot do so again
//   - it is offered only to the same name, and under the same trusted CAs
//   - a connection that begins more than a day after the last full handshake verifies the certificate again
#pragma once

#include <chrono>
#include <mutex>
#include <string>

#include "core/base/bytes.h"

struct mbedtls_ssl_context;

namespace ringlet {

class TlsSession {
 public:
  // `server` identifies the name and the CAs. If either call fails, the next handshake is a full one.
  void offer(const std::string& server, mbedtls_ssl_context& ssl);  // before the handshake
  void save(const std::string& server, const mbedtls_ssl_context& ssl);

 private:
  std::mutex mutex_;
  std::string server_;
  Bytes saved_;
  std::chrono::steady_clock::time_point expires_;
};

}  // namespace ringlet
