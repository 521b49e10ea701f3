// What every user of the TLS library needs: its start, its dice, and its errors as words. For .cc files that include the library.
#pragma once

#include <cstddef>
#include <string>

struct mbedtls_ssl_config;

namespace ringlet {

void start_tls_library();  // before anything else of the library; any thread, any number of times
// The library's generator, seeded by the kernel, as the library's functions want to be given one.
int tls_random(void* unused, unsigned char* out, size_t bytes);
std::string tls_words(int error);  // for people; what has no words is the library's number

std::string skipped_authorities_words(const mbedtls_ssl_config& config);  // empty if every CA of its file was read

// One of the library's structures, ready from its beginning and freed at its end.
template <class T, void (*begin)(T*), void (*end)(T*)>
struct TlsObject : T {
  TlsObject() { begin(this); }
  ~TlsObject() { end(this); }
  TlsObject(const TlsObject&) = delete;
};

}  // namespace ringlet
