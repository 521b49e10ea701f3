// Socket of a client: connect, send, receive, plain or under TLS; blocking unless said otherwise. Errors name host and port.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <span>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "net/client/client_tls.h"
#include "net/transport/tls_transfer.h"

namespace ringlet::cli {

// What ends a wait on a non-blocking socket.
struct SocketWaits {
  using Time = std::chrono::steady_clock::time_point;
  int silent_seconds_max = 0;                    // then Errc::timeout; 0: no limit
  const std::atomic<bool>* cancelled = nullptr;  // once set, Errc::cancelled
  Time deadline = Time::max();                   // then Errc::timeout, even if the peer keeps sending
};

class ClientSocket {
 public:
  // `silent_seconds_max`: how long each blocking step may wait for the peer, from the first on; then Errc::timeout. 0: for ever.
  static Result<ClientSocket> connect(const std::string& host, uint16_t port, const ClientTls& tls = {},
                                      int silent_seconds_max = 0);
  // The two halves of connect(). `advice` ends the error of a failed handshake. A non-blocking socket needs `waits`.
  static Result<ClientSocket> dial(const std::string& host, uint16_t port, int silent_seconds_max);
  Status secure(const std::string& host, const std::shared_ptr<const TlsContext>& context, const char* advice,
                const SocketWaits* waits = nullptr);
  // A non-blocking socket to the first of the host's numeric `addresses` that accepts. Errc::io has only the system's reason.
  static Result<ClientSocket> dial_any(const std::string& host, std::span<const std::string> addresses, uint16_t port,
                                       const SocketWaits& waits);
  ClientSocket() = default;
  ClientSocket(ClientSocket&& other) noexcept;
  ClientSocket& operator=(ClientSocket&& other) noexcept;
  ~ClientSocket();

  Status send_all(BytesView bytes);
  Result<size_t> receive(std::span<char> out);  // 0: the peer has ended. Errc::cancelled: interrupt.h
  bool has_ended() const;                       // the peer closed, or sent what nobody asked for
  void set_nonblocking();
  Result<size_t> try_send(BytesView bytes);  // after set_nonblocking(): 0 when it would wait
  Result<size_t> try_receive(std::span<char> out, bool& ended);
  Status send_all(BytesView bytes, const SocketWaits& waits);  // these two wait on a non-blocking socket
  Result<size_t> receive(std::span<char> out, const SocketWaits& waits);
  void limit_unacknowledged(int seconds_max);  // the connection breaks if TCP gets no acknowledgement for that long
  uint64_t wire_bytes() const;                 // in both directions, with TCP/IP headers
  void count_at_close(std::shared_ptr<uint64_t> total) { total_ = std::move(total); }  // adds wire_bytes() to it
  void reset_at_close();                                                               // discards what is unsent then
  void set_peer(std::string peer) { peer_ = std::move(peer); }  // for errors, once a tunnel leads there
  int fd() const { return fd_; }
  const std::string& peer() const { return peer_; }
  std::unexpected<Error> silent() const;  // the error for a peer that does not respond in time

 private:
  struct Port;  // the socket alone, as TLS sees it
  std::unexpected<Error> lost(int error_number) const;
  Status check(const SocketWaits& waits) const;
  Status wait_for(short events, const SocketWaits& waits) const;
  Status connect_to(const std::string& address, uint16_t port, const SocketWaits& waits);
  int fd_ = -1;
  std::unique_ptr<TlsTransfer> tls_;
  Bytes scratch_;
  std::string peer_;
  std::shared_ptr<uint64_t> total_;
};

}  // namespace ringlet::cli
