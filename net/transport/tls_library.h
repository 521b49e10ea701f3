// What every user of the TLS library needs: its errors as words, and its structures as objects. For .cc files that include the library.
#pragma once

#include <string>

struct mbedtls_ssl_config;

namespace ringlet {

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
