// TlsChannel: one TLS connection as a machine of bytes: what came from the peer goes in, what is to be sent to it comes out. No
// socket, no thread, no waiting; the same for server, client and peer.
//
// Always holds
//   - shake_hands() until it is true; only then read(), write() and close()
//   - every call may leave bytes in `reply` that have to be sent, also one that fails: the peer learns why from them
//   - after an error only its end is left
//   - between calls a connection that has nothing half read holds no buffers: they go back to the TlsBuffers that it was given,
//     unless the library is of an unverified version (tls_internals.h)
// May move between threads from call to call; its TlsBuffers belong to the thread that reads and writes.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "net/transport/tls_context.h"
#include "net/transport/tls_internals.h"

namespace ringlet {

// What a session, a log and system_views want to know of a connection.
struct TlsFacts {
  std::string version, cipher;  // "TLSv1.3", "TLS1-3-AES-128-GCM-SHA256"
  std::string identity;         // the spiffe:// URI of the peer's certificate, where it showed a good one
  std::string distrust;         // why the certificate that it showed is not good; empty: it is, or there was none
  // Of any certificate that it showed, good or not. The handshake proves only that the peer has this key.
  std::string claimed_identity = {}, key_fingerprint = {};
};

class TlsChannel {
 public:
  // `peer`: the name or address that the peer's certificate has to hold; empty for a server, which asks for none.
  static Result<std::unique_ptr<TlsChannel>> make(std::shared_ptr<const TlsContext> context, const std::string& peer);
  ~TlsChannel();
  TlsChannel(const TlsChannel&) = delete;

  // Goes on with the handshake; `in` loses what was used. false: the peer has to say more.
  Result<bool> shake_hands(BytesView& in, Bytes& reply);
  // What the peer said: nullopt when all of `in` is used up, 0 when it has ended in order.
  Result<std::optional<size_t>> read(BytesView& in, std::span<char> out, Bytes& reply);
  Status write(BytesView bytes, Bytes& reply);
  void close(Bytes& reply);                         // tells the peer that nothing more follows
  bool holds_bytes() const;                         // read() would give some without new ones from the peer
  void lend(TlsBuffers* buffers);                   // once, after the handshake; before that it keeps its own
  const TlsFacts& facts() const { return facts_; }  // once hands are shaken

 private:
  explicit TlsChannel(std::shared_ptr<const TlsContext> context);
  static int receive(void* self, unsigned char* out, size_t bytes);
  static int send(void* self, const unsigned char* in, size_t bytes);
  static int verify(void* self, mbedtls_x509_crt* certificate, int depth, uint32_t* flags);
  std::unexpected<Error> broken(int error);
  void learn_facts();

  std::shared_ptr<const TlsContext> context_;
  std::unique_ptr<mbedtls_ssl_context> ssl_;
  TlsFacts facts_;
  std::string session_key_;
  std::string address_;        // that the peer's certificate must hold, if it is not known by a name
  uint32_t signer_flags_ = 0;  // what is wrong with the certificates above the peer's own
  BufferLoan loan_;
  BytesView* in_ = nullptr;  // of the call under way
  Bytes* reply_ = nullptr;
};

}  // namespace ringlet
