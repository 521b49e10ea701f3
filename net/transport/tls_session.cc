// The session is kept in the library's serialized form, and only in memory.
#include "net/transport/tls_session.h"

#include <mbedtls/ssl.h>

#include <tuple>
#include <utility>

#include "net/transport/tls_library.h"

namespace ringlet {
namespace {

using LibrarySession = TlsObject<mbedtls_ssl_session, mbedtls_ssl_session_init, mbedtls_ssl_session_free>;

}  // namespace

void TlsSession::offer(const std::string& server, mbedtls_ssl_context& ssl) {
  const std::scoped_lock lock(mutex_);
  const Bytes saved = std::exchange(saved_, {});
  const auto now = std::chrono::steady_clock::now();
  if (saved.empty() || server != server_ || now >= expires_) {
    server_ = server;
    expires_ = now + std::chrono::hours(24);
    return;
  }
  LibrarySession session;
  if (mbedtls_ssl_session_load(&session, reinterpret_cast<const unsigned char*>(saved.data()), saved.size()) == 0)
    std::ignore = mbedtls_ssl_set_session(&ssl, &session);
}

void TlsSession::save(const std::string& server, const mbedtls_ssl_context& ssl) {
  LibrarySession session;
  if (mbedtls_ssl_get_session(&ssl, &session) != 0) return;
  size_t size = 0;
  std::ignore = mbedtls_ssl_session_save(&session, nullptr, 0, &size);
  Bytes saved(size, '\0');
  if (mbedtls_ssl_session_save(&session, reinterpret_cast<unsigned char*>(saved.data()), saved.size(), &size) != 0)
    return;
  const std::scoped_lock lock(mutex_);
  if (server == server_) saved_ = std::move(saved);
}

}  // namespace ringlet
