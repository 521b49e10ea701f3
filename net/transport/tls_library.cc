// Words for those errors of the TLS library that people meet.
#include "net/transport/tls_library.h"

#include <mbedtls/asn1.h>
#include <mbedtls/error.h>
#include <mbedtls/oid.h>
#include <mbedtls/pem.h>
#include <mbedtls/pk.h>
#include <mbedtls/ssl.h>
#include <mbedtls/x509.h>

#include <cstdio>

namespace ringlet {

// The library reports these as an error of X.509 that has another as its cause. Version 3.6 adds the two, and 4.1 returns the cause.
#if MBEDTLS_VERSION_MAJOR >= 4
constexpr int kCriticalExtensionError = MBEDTLS_ERR_ASN1_UNEXPECTED_TAG,
              kUnknownSignatureError = MBEDTLS_ERR_X509_UNKNOWN_OID;
#else
constexpr int kCriticalExtensionError = MBEDTLS_ERR_X509_INVALID_EXTENSIONS + MBEDTLS_ERR_ASN1_UNEXPECTED_TAG,
              kUnknownSignatureError = MBEDTLS_ERR_X509_UNKNOWN_SIG_ALG + MBEDTLS_ERR_OID_NOT_FOUND;
#endif

// TlsContext stores the number as the configuration's user data, whose getter only reads.
std::string skipped_authorities_words(const mbedtls_ssl_config& config) {
  const uintptr_t skipped = mbedtls_ssl_conf_get_user_data_n(const_cast<mbedtls_ssl_config*>(&config));
  if (skipped == 0) return {};
  return "Ringlet skipped " + std::to_string(skipped) +
         " of the CA certificates, because it cannot read Ed25519 keys, critical name constraints or corrupt data";
}

std::string tls_words(int error) {
  switch (error) {
    case MBEDTLS_ERR_SSL_BAD_PROTOCOL_VERSION:
      return "the peer supports neither TLS 1.2 nor 1.3";
    case MBEDTLS_ERR_SSL_HANDSHAKE_FAILURE:
      return "the two sides have no cipher, curve or signature algorithm in common";
    case MBEDTLS_ERR_SSL_INVALID_RECORD:
    case MBEDTLS_ERR_SSL_DECODE_ERROR:
    case MBEDTLS_ERR_SSL_UNEXPECTED_MESSAGE:
    case MBEDTLS_ERR_SSL_ILLEGAL_PARAMETER:
      return "the peer sent data that is not TLS";
    case MBEDTLS_ERR_SSL_INVALID_MAC:
      return "a TLS record failed its integrity check";
    case MBEDTLS_ERR_SSL_NO_CLIENT_CERTIFICATE:
      return "the peer sent no client certificate, but one is required";
    case MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE:
      return "the peer closed the connection with a TLS alert; its log has the reason";
    case kCriticalExtensionError:
    case MBEDTLS_ERR_X509_FEATURE_UNAVAILABLE:
      return "a certificate has a critical extension that Ringlet does not support, such as name constraints or "
             "policies: use certificates without it";
    case kUnknownSignatureError:
    case MBEDTLS_ERR_PK_UNKNOWN_PK_ALG:
      return "a certificate or its CA has a key that Ringlet does not support, such as Ed25519 or RSA-PSS: use plain "
             "RSA or ECDSA";
    case MBEDTLS_ERR_SSL_BAD_CERTIFICATE:
      return "the peer's certificate is not valid for this purpose: check its key usage, extended key usage and curve";
    case MBEDTLS_ERR_SSL_CONN_EOF:
      return "the peer closed the connection";
    case MBEDTLS_ERR_SSL_ALLOC_FAILED:
#if MBEDTLS_VERSION_MAJOR < 4
    case MBEDTLS_ERR_X509_ALLOC_FAILED:
    case MBEDTLS_ERR_PK_ALLOC_FAILED:
#endif
      return "out of memory";
    case MBEDTLS_ERR_PEM_NO_HEADER_FOOTER_PRESENT:
    case MBEDTLS_ERR_X509_INVALID_FORMAT:
    case MBEDTLS_ERR_PK_KEY_INVALID_FORMAT:
      return "it is not in PEM format";
    case MBEDTLS_ERR_PK_PASSWORD_REQUIRED:
    case MBEDTLS_ERR_PK_PASSWORD_MISMATCH:
      return "the key is encrypted with a passphrase: store it without one, readable only by its owner";
    default:
      break;
  }
  char text[32];
  std::snprintf(text, sizeof text, "TLS error -0x%04X", static_cast<unsigned>(-error));
  return text;
}

}  // namespace ringlet
