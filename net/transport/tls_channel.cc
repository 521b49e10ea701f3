// The TLS library, fed from memory.
#include "net/transport/tls_channel.h"

#include <arpa/inet.h>
#include <mbedtls/ssl.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include <cstdio>
#include <ctime>
#include "core/base/error_payload.h"
#include "core/base/must.h"
#include "net/transport/tls_library.h"
#include "net/transport/tls_session.h"

namespace ringlet {
namespace {

constexpr size_t kHeadBytes = 5;  // of a record

std::string distrust_words(uint32_t flags) {
  if (flags == 0) return {};
  if ((flags & MBEDTLS_X509_BADCERT_EXPIRED) != 0) return "it has expired, or this machine's clock is ahead";
  if ((flags & MBEDTLS_X509_BADCERT_FUTURE) != 0) return "it is not valid yet, or this machine's clock is behind";
  if ((flags & MBEDTLS_X509_BADCERT_CN_MISMATCH) != 0)
    return std::string("it is not valid for this host name or address") +
           ((flags & MBEDTLS_X509_BADCERT_NOT_TRUSTED) != 0 ? ", and it was signed by an untrusted CA" : "");
  if ((flags & MBEDTLS_X509_BADCERT_NOT_TRUSTED) != 0) return "it was signed by an untrusted CA";
  return "it is too weak, or not valid for this purpose";
}

// The alerts that a peer sends when it does not like our certificate, as words.
std::string alert_words(int alert) {
  switch (alert) {
    case MBEDTLS_SSL_ALERT_MSG_UNKNOWN_CA:
      return "the peer does not trust the CA that signed this side's certificate";
    case MBEDTLS_SSL_ALERT_MSG_BAD_CERT:
    case MBEDTLS_SSL_ALERT_MSG_CERT_UNKNOWN:
    case MBEDTLS_SSL_ALERT_MSG_UNSUPPORTED_CERT:
      return "the peer rejected this side's certificate: check its CA, names and validity period";
    case MBEDTLS_SSL_ALERT_MSG_CERT_EXPIRED:
      return "the peer considers this side's certificate expired";
    case MBEDTLS_SSL_ALERT_MSG_PROTOCOL_VERSION:
      return "the peer supports neither TLS 1.2 nor 1.3";
    case MBEDTLS_SSL_ALERT_MSG_CERT_REQUIRED:
      return "the peer requires a client certificate";
    case MBEDTLS_SSL_ALERT_MSG_HANDSHAKE_FAILURE:
      return "the peer found no cipher, curve or key type in common, or requires a client certificate (TLS alert 40). "
             "Ringlet supports RSA and ECDSA keys, but not Ed25519, Ed448 or RSA-PSS keys";
    default:
      return "the peer closed the connection with TLS alert " + std::to_string(alert);
  }
}

Error alert_error(int alert) {
  return {alert == MBEDTLS_SSL_ALERT_MSG_UNKNOWN_CA ? Errc::unauthorized : Errc::io, alert_words(alert), {}};
}

// A client of TLS 1.3 that refuses our certificate may say so in the open, where the library expects an encrypted record. 0: no alert.
int open_alert(BytesView records) {
  constexpr char kAlert = 0x15;
  while (records.size() >= kHeadBytes + 2) {
    const size_t size = size_t{static_cast<uint8_t>(records[3])} << 8 | static_cast<uint8_t>(records[4]);
    if (records[0] == kAlert && size == 2) return static_cast<uint8_t>(records[kHeadBytes + 1]);
    if (records.size() < kHeadBytes + size) return 0;
    records.remove_prefix(kHeadBytes + size);
  }
  return 0;
}

}  // namespace

TlsChannel::TlsChannel(std::shared_ptr<const TlsContext> context)
    : context_(std::move(context)), ssl_(std::make_unique<mbedtls_ssl_context>()) {
  mbedtls_ssl_init(ssl_.get());
}

TlsChannel::~TlsChannel() {
  loan_.end(*ssl_);
  mbedtls_ssl_free(ssl_.get());
}

Result<std::unique_ptr<TlsChannel>> TlsChannel::make(std::shared_ptr<const TlsContext> context,
                                                     const std::string& peer) {
  std::unique_ptr<TlsChannel> channel(new TlsChannel(std::move(context)));
  mbedtls_ssl_context& ssl = *channel->ssl_;
  int error = mbedtls_ssl_setup(&ssl, &channel->context_->config());
  if (error == 0 && !peer.empty()) {
    // The library sends the name that it verifies, and RFC 6066 allows neither an address nor a final dot there.
    const std::string name = peer.substr(0, peer.ends_with('.') ? peer.size() - 1 : peer.find('%'));
    if (in_addr v4{}; name.contains(':') || inet_pton(AF_INET, name.c_str(), &v4) == 1) channel->address_ = name;
    error = mbedtls_ssl_set_hostname(&ssl, channel->address_.empty() ? name.c_str() : nullptr);
    mbedtls_ssl_set_verify(&ssl, verify, channel.get());
  }
  if (error != 0) return fail(Errc::overloaded, "cannot start TLS: " + tls_words(error));
  mbedtls_ssl_set_bio(&ssl, channel.get(), send, receive, nullptr);
  if (TlsSession* session = channel->context_->session()) {
    channel->session_key_ = channel->context_->session_key(peer);
    session->offer(channel->session_key_, ssl);
  }
  return channel;
}

// The library calls it for each certificate from the top down, and then joins their flags.
int TlsChannel::verify(void* self, mbedtls_x509_crt* certificate, int depth, uint32_t* flags) {
  TlsChannel& channel = *static_cast<TlsChannel*>(self);
  if (depth > 0) {
    channel.signer_flags_ |= std::exchange(*flags, 0);
    return 0;
  }
  const uint32_t signer_flags = std::exchange(channel.signer_flags_, 0);
  if (channel.context_->is_pinned(*certificate)) {
    *flags &= ~uint32_t{MBEDTLS_X509_BADCERT_NOT_TRUSTED | MBEDTLS_X509_BADCERT_CN_MISMATCH};
    return 0;
  }
  *flags |= signer_flags;
  if (channel.address_.empty()) return 0;
  uint32_t by_address = 0;  // without a CA, only its verdict on the address means anything
  mbedtls_x509_crt_verify(certificate, nullptr, nullptr, channel.address_.c_str(), &by_address, nullptr, nullptr);
  *flags |= by_address & MBEDTLS_X509_BADCERT_CN_MISMATCH;
  return 0;
}

int TlsChannel::receive(void* self, unsigned char* out, size_t bytes) {
  BytesView& in = *static_cast<TlsChannel*>(self)->in_;
  if (in.empty()) return MBEDTLS_ERR_SSL_WANT_READ;
  const size_t taken = std::min(bytes, in.size());
  std::memcpy(out, in.data(), taken);
  in.remove_prefix(taken);
  return static_cast<int>(taken);
}

int TlsChannel::send(void* self, const unsigned char* in, size_t bytes) {
  static_cast<TlsChannel*>(self)->reply_->append(reinterpret_cast<const char*>(in), bytes);
  return static_cast<int>(bytes);
}

std::unexpected<Error> TlsChannel::broken(int error) {
  if (error == MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE) {
    if (const std::optional<int> alert = received_alert(*ssl_)) return fail(alert_error(*alert));
  }
  if (error != MBEDTLS_ERR_X509_CERT_VERIFY_FAILED) return fail(Errc::io, tls_words(error));
  const uint32_t flags = mbedtls_ssl_get_verify_result(ssl_.get());
  // In TLS 1.2 the library drops a certificate with an unknown signature, and then has nothing to verify.
  if (flags == UINT32_MAX) return fail(Errc::unauthorized, tls_words(MBEDTLS_ERR_PK_UNKNOWN_PK_ALG));
  std::string problem = "the peer's certificate was rejected: " + distrust_words(flags);
  const std::string skipped = skipped_authorities_words(context_->config());
  if ((flags & MBEDTLS_X509_BADCERT_NOT_TRUSTED) != 0 && !skipped.empty()) problem += "; " + skipped;
  if ((flags & (MBEDTLS_X509_BADCERT_FUTURE | MBEDTLS_X509_BADCERT_EXPIRED)) != MBEDTLS_X509_BADCERT_FUTURE)
    return fail(Errc::unauthorized, problem);
  const std::time_t now = std::time(nullptr);  // the clock that the library reads
  std::tm date{};
  gmtime_r(&now, &date);
  char advice[100];
  std::snprintf(advice, sizeof advice, ": it says %d-%02d-%02d; set it, or use a time server", date.tm_year + 1900,
                date.tm_mon + 1, date.tm_mday);
  return fail(with_advice(Errc::unauthorized, problem, advice));
}

Result<bool> TlsChannel::shake_hands(BytesView& in, Bytes& reply) {
  const BytesView all = in;
  in_ = &in;
  reply_ = &reply;
  const int error = mbedtls_ssl_handshake(ssl_.get());
  if (error == MBEDTLS_ERR_SSL_WANT_READ) return false;
  if (error == MBEDTLS_ERR_SSL_INVALID_MAC || error == MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE) {
    if (const int alert = open_alert(all); alert != 0) return fail(alert_error(alert));
  }
  if (error != 0) return broken(error);
  learn_facts();
  // In TLS 1.3 the ticket follows later, and the library needs the handshake's state to read it.
  if (context_->session() == nullptr)
    free_handshake(*ssl_);
  else if (mbedtls_ssl_get_version_number(ssl_.get()) == MBEDTLS_SSL_VERSION_TLS1_2)
    context_->session()->save(session_key_, *ssl_);
  return true;
}

Result<std::optional<size_t>> TlsChannel::read(BytesView& in, std::span<char> out, Bytes& reply) {
  in_ = &in;
  reply_ = &reply;
  loan_.borrow(*ssl_);
  int got = 0;
  do {
    got = mbedtls_ssl_read(ssl_.get(), reinterpret_cast<unsigned char*>(out.data()), out.size());
    if (got == MBEDTLS_ERR_SSL_RECEIVED_NEW_SESSION_TICKET) {
      // Version 4 reports a ticket even if nobody has asked for it.
      if (TlsSession* session = context_->session()) session->save(session_key_, *ssl_);
      got = MBEDTLS_ERR_SSL_WANT_READ;
    }
  } while (got == MBEDTLS_ERR_SSL_WANT_READ && !in.empty());  // a record that said nothing to us
  if (got == MBEDTLS_ERR_SSL_PEER_CLOSE_NOTIFY) return size_t{0};
  if (got < 0 && got != MBEDTLS_ERR_SSL_WANT_READ) return broken(got);
  loan_.return_if_idle(*ssl_);
  if (got <= 0) return std::nullopt;
  return static_cast<size_t>(got);
}

Status TlsChannel::write(BytesView bytes, Bytes& reply) {
  reply_ = &reply;
  loan_.borrow(*ssl_);
  while (!bytes.empty()) {
    const int taken = mbedtls_ssl_write(ssl_.get(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
    if (taken < 0) return broken(taken);
    bytes.remove_prefix(static_cast<size_t>(taken));
  }
  loan_.return_if_idle(*ssl_);
  return {};
}

void TlsChannel::close(Bytes& reply) {
  reply_ = &reply;
  loan_.borrow(*ssl_);
  (void)mbedtls_ssl_close_notify(ssl_.get());
}

bool TlsChannel::holds_bytes() const { return mbedtls_ssl_check_pending(ssl_.get()) != 0; }

void TlsChannel::learn_facts() {
  facts_.version = mbedtls_ssl_get_version(ssl_.get());
  facts_.cipher = mbedtls_ssl_get_ciphersuite(ssl_.get());
  const mbedtls_x509_crt* peer = mbedtls_ssl_get_peer_cert(ssl_.get());
  if (peer == nullptr) return;
  facts_.distrust = distrust_words(mbedtls_ssl_get_verify_result(ssl_.get()));
  const auto known = read_certificate(std::string(reinterpret_cast<const char*>(peer->raw.p), peer->raw.len));
  if (!known) return;
  facts_.claimed_identity = known->identity;
  facts_.key_fingerprint = known->key_fingerprint;
  if (facts_.distrust.empty()) facts_.identity = known->identity;
}

void TlsChannel::lend(TlsBuffers* buffers) { loan_.begin(*ssl_, *buffers); }

}  // namespace ringlet
