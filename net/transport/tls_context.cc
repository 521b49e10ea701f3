// What is agreed to in a handshake, and the certificates behind it.
#include "net/transport/tls_context.h"

#include <mbedtls/ssl.h>
#include <mbedtls/ssl_ticket.h>

extern "C" {  // this header does not say so itself
#include <mbedtls/psa_util.h>
}

#include <algorithm>
#include <array>
#include <span>

#include "core/base/must.h"
#include "core/crypto/key.h"
#include "net/transport/aes_gcm.h"
#include "net/transport/tls_library.h"

namespace ringlet {
namespace {

constexpr uint32_t kTicketSeconds = 24 * 3600;  // for which a client may come back without a whole handshake

// Keys of 256 bits first: those are quicker here (aes_gcm.h).
constexpr int kAesFirst[] = {MBEDTLS_TLS1_3_AES_256_GCM_SHA384,
                             MBEDTLS_TLS1_3_AES_128_GCM_SHA256,
                             MBEDTLS_TLS1_3_CHACHA20_POLY1305_SHA256,
                             MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
                             MBEDTLS_TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
                             MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
                             MBEDTLS_TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
                             MBEDTLS_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
                             MBEDTLS_TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
                             0};
// AES in software is several times as slow as ChaCha20, and on many small boards it is all there is.
constexpr int kChaChaFirst[] = {MBEDTLS_TLS1_3_CHACHA20_POLY1305_SHA256,
                                MBEDTLS_TLS1_3_AES_128_GCM_SHA256,
                                MBEDTLS_TLS1_3_AES_256_GCM_SHA384,
                                MBEDTLS_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
                                MBEDTLS_TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
                                MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
                                MBEDTLS_TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
                                MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
                                MBEDTLS_TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
                                0};

Status library_says(int error, const char* what) {
  if (error == 0) return {};
  return fail(Errc::config, std::string(what) + ": " + tls_words(error));
}

int set_up_tickets(mbedtls_ssl_ticket_context& tickets) {
#if MBEDTLS_VERSION_MAJOR >= 4
  return mbedtls_ssl_ticket_setup(&tickets, PSA_ALG_GCM, PSA_KEY_TYPE_AES, 256, kTicketSeconds);
#else
  return mbedtls_ssl_ticket_setup(&tickets, mbedtls_psa_get_random, nullptr, MBEDTLS_CIPHER_AES_256_GCM,
                                  kTicketSeconds);
#endif
}

const unsigned char* text_of(const std::string& pem) { return reinterpret_cast<const unsigned char*>(pem.c_str()); }

}  // namespace

struct TlsContext::Parts {
  TlsObject<mbedtls_x509_crt, mbedtls_x509_crt_init, mbedtls_x509_crt_free> certificate, authority;
  CryptoKey key;  // starts the library
  TlsObject<mbedtls_ssl_ticket_context, mbedtls_ssl_ticket_init, mbedtls_ssl_ticket_free> tickets;
  TlsObject<mbedtls_ssl_config, mbedtls_ssl_config_init, mbedtls_ssl_config_free> config;  // points to the others
  std::shared_ptr<TlsSession> session;
  size_t authority_hash = 0;
  bool takes_pins = false;
  std::string alpn;
  std::array<const char*, 2> alpn_list{};

  Status begin(int side) {
    TRY_STATUS(library_says(
        mbedtls_ssl_config_defaults(&config, side, MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT),
        "cannot set up TLS"));
#if MBEDTLS_VERSION_MAJOR < 4
    mbedtls_ssl_conf_rng(&config, mbedtls_psa_get_random, nullptr);
#endif
    mbedtls_ssl_conf_min_tls_version(&config, MBEDTLS_SSL_VERSION_TLS1_2);
    mbedtls_ssl_conf_max_tls_version(&config, MBEDTLS_SSL_VERSION_TLS1_3);
    mbedtls_ssl_conf_ciphersuites(&config, has_aes_instructions() ? kAesFirst : kChaChaFirst);
    return {};
  }
  Status take_own(const KeyAndCertificate& own) {
    TRY_STATUS(check_key(own));
    TRY_STATUS(library_says(mbedtls_x509_crt_parse(&certificate, text_of(own.certificate), own.certificate.size() + 1),
                            "cannot read the certificate"));
    TRY_STATUS(library_says(key.read_private(own.key), "cannot read the private key"));
    return library_says(mbedtls_ssl_conf_own_cert(&config, &certificate, &key.context()), "cannot use the certificate");
  }
  Status take_authority(const std::string& pem) {
    const int error = mbedtls_x509_crt_parse(&authority, text_of(pem), pem.size() + 1);
    // A positive result counts the certificates that were skipped; the others of the bundle are loaded.
    TRY_STATUS(library_says(error > 0 ? 0 : error, "cannot read the CA certificate"));
    mbedtls_ssl_conf_set_user_data_n(&config, static_cast<uintptr_t>(error));
    mbedtls_ssl_conf_ca_chain(&config, &authority, nullptr);
    return {};
  }
};

TlsContext::TlsContext(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
TlsContext::~TlsContext() = default;
const mbedtls_ssl_config& TlsContext::config() const { return parts_->config; }
TlsSession* TlsContext::session() const { return parts_->session.get(); }
bool TlsContext::is_pinned(const mbedtls_x509_crt& certificate) const {
  const auto bytes_of = [](const mbedtls_x509_crt& one) { return std::span(one.raw.p, one.raw.len); };
  for (const mbedtls_x509_crt* one = &parts_->authority; parts_->takes_pins && one != nullptr; one = one->next)
    if (std::ranges::equal(bytes_of(*one), bytes_of(certificate))) return true;
  return false;
}
std::string TlsContext::session_key(const std::string& peer) const {
  return std::to_string(parts_->authority_hash) + " " + peer;
}

Result<std::shared_ptr<const TlsContext>> TlsContext::make(const Server& server) {
  auto parts = std::make_unique<Parts>();
  TRY_STATUS(parts->begin(MBEDTLS_SSL_IS_SERVER));
  TRY_STATUS(parts->take_own(server.own));
  const bool asks = server.peers != PeerCertificate::ignored;
  if (asks) TRY_STATUS(parts->take_authority(server.peer_authority));
  mbedtls_ssl_conf_authmode(&parts->config, !asks                                      ? MBEDTLS_SSL_VERIFY_NONE
                                            : server.peers == PeerCertificate::welcome ? MBEDTLS_SSL_VERIFY_OPTIONAL
                                                                                       : MBEDTLS_SSL_VERIFY_REQUIRED);
  // A session that is taken up again in TLS 1.3 shows no certificate, and its ticket holds none: whose peers are known by theirs
  // gives out no tickets.
  if (!asks) {
    TRY_STATUS(library_says(set_up_tickets(parts->tickets), "cannot set up session tickets"));
    mbedtls_ssl_conf_session_tickets_cb(&parts->config, mbedtls_ssl_ticket_write, mbedtls_ssl_ticket_parse,
                                        &parts->tickets);
  }
  return std::shared_ptr<const TlsContext>(new TlsContext(std::move(parts)));
}

Result<std::shared_ptr<const TlsContext>> TlsContext::make(const Client& client) {
  auto parts = std::make_unique<Parts>();
  TRY_STATUS(parts->begin(MBEDTLS_SSL_IS_CLIENT));
  const bool verifies = !client.authority.empty();
  if (verifies) TRY_STATUS(parts->take_authority(client.authority));
  if (!client.own.certificate.empty()) TRY_STATUS(parts->take_own(client.own));
  parts->takes_pins = verifies && !client.is_checked_by_caller;
  if (!client.alpn.empty()) {
    parts->alpn = client.alpn;
    parts->alpn_list[0] = parts->alpn.c_str();
    TRY_STATUS(
        library_says(mbedtls_ssl_conf_alpn_protocols(&parts->config, parts->alpn_list.data()), "cannot use ALPN"));
  }
  if (client.session && client.own.certificate.empty()) {
    MUST(!client.is_checked_by_caller);
    parts->session = client.session;
    parts->authority_hash = std::hash<std::string>{}(client.authority);
    mbedtls_ssl_conf_tls13_key_exchange_modes(&parts->config, MBEDTLS_SSL_TLS1_3_KEY_EXCHANGE_MODE_EPHEMERAL_ALL);
#if MBEDTLS_VERSION_MAJOR < 4
    mbedtls_ssl_conf_tls13_enable_signal_new_session_tickets(&parts->config,
                                                             MBEDTLS_SSL_TLS1_3_SIGNAL_NEW_SESSION_TICKETS_ENABLED);
#endif
  }
  mbedtls_ssl_conf_authmode(&parts->config, verifies && !client.is_checked_by_caller ? MBEDTLS_SSL_VERIFY_REQUIRED
                                                                                     : MBEDTLS_SSL_VERIFY_OPTIONAL);
  return std::shared_ptr<const TlsContext>(new TlsContext(std::move(parts)));
}

}  // namespace ringlet
