// Connection: an outgoing TCP connection on an AsioLoop, plain or under TLS.
//
// Always holds
//   - no call blocks its thread: the tasks wait on the loop, each for no longer than its SocketWaits allow
//   - one task at a time uses a connection
//   - errors name the host and the port
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "core/base/bytes.h"
#include "net/client/io/asio_loop.h"

namespace ringlet {
class TlsContext;
}

namespace ringlet::client {

// What ends a wait.
struct SocketWaits {
  int silent_seconds_max = 0;                    // then Errc::timeout; 0: no limit
  const std::atomic<bool>* cancelled = nullptr;  // once set, Errc::cancelled
  SteadyTime deadline = SteadyTime::max();       // then Errc::timeout, even if the peer keeps sending
  size_t least_bytes = 0;  // of an HTTP response in every `silent_seconds_max` of waiting; then Errc::io
};

class Connection {
 public:
  // Connects to the first of the host's numeric `addresses` that accepts. Errc::io has only the system's reason.
  static Task<Result<Connection>> dial(std::shared_ptr<AsioLoop> loop, const std::string& host,
                                       std::span<const std::string> addresses, uint16_t port, SocketWaits waits);
  Connection();  // not open: only is_open(), has_ended() and wire_bytes() may be called
  Connection(Connection&& other) noexcept;
  Connection& operator=(Connection&& other) noexcept;
  ~Connection();

  // Starts TLS. `advice` ends the error if the certificate is not trusted.
  Task<Status> secure(const std::string& host, std::shared_ptr<const TlsContext> context, std::string advice,
                      SocketWaits waits);
  Task<Status> send_all(BytesView bytes, SocketWaits waits);
  Task<Result<size_t>> receive(std::span<char> out, SocketWaits waits);  // 0: the peer has ended

  // For a caller that serves several connections of one loop. The first two return 0 where they would have to wait.
  Result<size_t> try_send(BytesView bytes);
  Result<size_t> try_receive(std::span<char> out, bool& ended);
  struct Interest {
    Connection* connection = nullptr;
    bool wants_to_send = false;
  };
  static Task<void> wait_for_any(std::span<const Interest> interests, SteadyTime deadline);

  bool is_open() const { return state_ != nullptr; }
  bool has_ended() const;  // the peer has closed it, or has sent what nobody asked for
  const std::shared_ptr<AsioLoop>& loop() const;
  const std::string& peer() const;
  void set_peer(std::string peer);  // for errors, once a tunnel leads there
  std::string own_address() const;
  bool leads_to_loopback() const;

  void limit_unacknowledged(int seconds_max);  // the connection breaks if TCP gets no acknowledgement for that long
  void reset_at_close();                       // discards what is unsent then
  uint64_t wire_bytes() const;                 // in both directions, with TCP/IP headers
  void count_at_close(std::shared_ptr<uint64_t> total);  // adds wire_bytes() to it

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace ringlet::client
