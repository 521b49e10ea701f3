// Everything that uses private fields of mbedTLS, mostly to save the memory of idle connections. With a version of the library that has not
// been verified, that code is left out: connections then work alike, and keep their memory.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <vector>

struct mbedtls_ssl_context;

namespace ringlet {

bool is_tls_library_verified();

// Record buffers that no connection uses at the moment.
class TlsBuffers {
 public:
  TlsBuffers() = default;
  ~TlsBuffers();
  TlsBuffers(const TlsBuffers&) = delete;
  unsigned char* take();
  void give(unsigned char* buffer);

 private:
  std::vector<unsigned char*> spare_;
};

// The library keeps two buffers of 17 KB for each connection. After begin(), a connection has them only while it uses them.
struct BufferLoan {
  void begin(mbedtls_ssl_context& ssl, TlsBuffers& from);  // once, after the handshake
  void borrow(mbedtls_ssl_context& ssl);                   // before each call of the library
  void return_if_idle(mbedtls_ssl_context& ssl);
  void end(mbedtls_ssl_context& ssl);  // before the context is freed

  TlsBuffers* pool = nullptr;
  std::array<unsigned char, 8> records_read{};  // while there is no buffer to count them in
  size_t output_message_at = 0;                 // of a record, in its buffer
};

// After TLS 1.3 the library would keep the state of a finished handshake as long as the connection.
void free_handshake(mbedtls_ssl_context& ssl);

// The peer's alert, after MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE.
std::optional<int> received_alert(const mbedtls_ssl_context& ssl);

}  // namespace ringlet
