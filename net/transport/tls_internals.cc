// To verify another version of mbedTLS, compare library/ssl_msg.c and library/ssl_tls.c with those of a verified one, and check that
//   1. place_input() and place_output() set every pointer into a buffer, as mbedtls_ssl_reset_in_out_pointers() does;
//   2. has_nothing_half_read() covers all state that refers to the input buffer;
//   3. between records, only the input's record counter lives in a buffer;
//   4. kBufferBytes is at least MBEDTLS_SSL_IN_BUFFER_LEN and MBEDTLS_SSL_OUT_BUFFER_LEN;
//   5. mbedtls_ssl_free() accepts null buffers, and the two functions declared below keep their signatures.
// Then extend the range below, and run the group `asan` and the suite tests/compat/tls.
#include "net/transport/tls_internals.h"

#include <mbedtls/build_info.h>

// Lending also needs buffers of one size that come from malloc().
#if MBEDTLS_VERSION_NUMBER >= 0x03060600 && MBEDTLS_VERSION_NUMBER <= 0x03060700 && \
    !defined(MBEDTLS_SSL_VARIABLE_BUFFER_LENGTH) && !defined(MBEDTLS_PLATFORM_MEMORY)
#define MBEDTLS_ALLOW_PRIVATE_ACCESS
#elif MBEDTLS_VERSION_MAJOR < 4
#pragma message("mbedTLS " MBEDTLS_VERSION_STRING " is not verified, so idle TLS connections will keep their buffers")
#endif

#include <malloc.h>
#include <mbedtls/ssl.h>

#include <cstdlib>
#include <cstring>
#include <utility>

#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr size_t kBufferBytes = MBEDTLS_SSL_IN_CONTENT_LEN + 1024;  // a record, its head and its tail
constexpr size_t kSparesMax = 8;

}  // namespace

TlsBuffers::~TlsBuffers() {
  for (unsigned char* buffer : spare_) std::free(buffer);
}

unsigned char* TlsBuffers::take() {
  if (spare_.empty()) {
    auto* buffer = static_cast<unsigned char*>(std::malloc(kBufferBytes));
    MUST(buffer != nullptr);
    return buffer;
  }
  unsigned char* buffer = spare_.back();
  spare_.pop_back();
  return buffer;
}

void TlsBuffers::give(unsigned char* buffer) {
  if (spare_.size() < kSparesMax)
    spare_.push_back(buffer);
  else
    std::free(buffer);
}

#ifdef MBEDTLS_ALLOW_PRIVATE_ACCESS

extern "C" void mbedtls_ssl_handshake_free(mbedtls_ssl_context* ssl);
extern "C" void mbedtls_ssl_transform_free(mbedtls_ssl_transform* transform);

namespace {

// A buffer holds the number of records so far, a record's header, and its content.
constexpr size_t kCounterBytes = 8, kHeadBytes = 5;

void place_input(mbedtls_ssl_context& ssl, unsigned char* buffer) {
  ssl.in_buf = ssl.in_ctr = buffer;
  ssl.in_hdr = buffer + kCounterBytes;
  ssl.in_len = ssl.in_cid = ssl.in_hdr + 3;
  ssl.in_iv = ssl.in_msg = ssl.in_hdr + kHeadBytes;
}

void place_output(mbedtls_ssl_context& ssl, unsigned char* buffer, size_t message_at) {
  ssl.out_buf = ssl.out_ctr = buffer;
  ssl.out_hdr = buffer + kCounterBytes;
  ssl.out_len = ssl.out_cid = ssl.out_hdr + 3;
  ssl.out_iv = ssl.out_hdr + kHeadBytes;
  ssl.out_msg = buffer + message_at;
}

bool has_nothing_half_read(const mbedtls_ssl_context& ssl) {
  return ssl.in_offt == nullptr && ssl.in_left == 0 && ssl.keep_current_message == 0 &&
         ssl.badmac_seen_or_in_hsfraglen == 0 && (ssl.in_hslen == 0 || ssl.in_hslen >= ssl.in_msglen);
}

}  // namespace

bool is_tls_library_verified() { return true; }

void BufferLoan::begin(mbedtls_ssl_context& ssl, TlsBuffers& from) {
  MUST(pool == nullptr && malloc_usable_size(ssl.in_buf) <= kBufferBytes &&
       malloc_usable_size(ssl.out_buf) <= kBufferBytes);
  pool = &from;
  output_message_at = static_cast<size_t>(ssl.out_msg - ssl.out_buf);
  return_if_idle(ssl);
}

void BufferLoan::borrow(mbedtls_ssl_context& ssl) {
  if (ssl.in_buf != nullptr) return;
  unsigned char* input = pool->take();
  std::memcpy(input, records_read.data(), kCounterBytes);
  place_input(ssl, input);
  place_output(ssl, pool->take(), output_message_at);
}

void BufferLoan::return_if_idle(mbedtls_ssl_context& ssl) {
  if (has_nothing_half_read(ssl)) end(ssl);
}

void BufferLoan::end(mbedtls_ssl_context& ssl) {
  if (pool == nullptr || ssl.in_buf == nullptr) return;
  std::memcpy(records_read.data(), ssl.in_ctr, kCounterBytes);
  pool->give(std::exchange(ssl.in_buf, nullptr));
  pool->give(std::exchange(ssl.out_buf, nullptr));
  ssl.in_ctr = records_read.data();
}

void free_handshake(mbedtls_ssl_context& ssl) {
  if (ssl.handshake == nullptr) return;
  mbedtls_ssl_handshake_free(&ssl);
  std::free(std::exchange(ssl.handshake, nullptr));
  // The library made this for TLS 1.2 before it knew the version, and frees it only while there is a handshake.
  mbedtls_ssl_transform_free(ssl.transform_negotiate);
  std::free(std::exchange(ssl.transform_negotiate, nullptr));
}

std::optional<int> received_alert(const mbedtls_ssl_context& ssl) { return ssl.in_msg[1]; }

#else

bool is_tls_library_verified() { return false; }
void BufferLoan::begin(mbedtls_ssl_context&, TlsBuffers&) {}
void BufferLoan::borrow(mbedtls_ssl_context&) {}
void BufferLoan::return_if_idle(mbedtls_ssl_context&) {}
void BufferLoan::end(mbedtls_ssl_context&) {}
void free_handshake(mbedtls_ssl_context&) {}

std::optional<int> received_alert([[maybe_unused]] const mbedtls_ssl_context& ssl) {
#if MBEDTLS_VERSION_MAJOR >= 4
  if (const int alert = mbedtls_ssl_get_fatal_alert(&ssl); alert >= 0) return alert;
#endif
  return std::nullopt;
}

#endif

}  // namespace ringlet
