// TlsServer: what the connections share that this node accepts, so that each of them may be under TLS or plain: its first byte tells.
//
// Always holds
//   - a connection uses no memory for TLS until it begins a handshake. At most kTlsHandshakesMax handshakes run at once, each for at most
//     kTlsHandshakeSecondsMax, and further ones wait. To make room, the oldest handshake of the busiest host is closed if it has stalled
//     or that host exceeds its share. Stalled clients therefore cannot block the others
//   - a handshake is computed on the worker, one after the other: the other clients of its shard do not wait for it
//   - use() changes what new connections get; running ones go on as they are
// Outlives every stream that it made.
#pragma once

#include <atomic>
#include <list>
#include <memory>
#include <mutex>
#include <span>
#include <string_view>
#include <vector>

#include "core/env/event.h"
#include "core/env/executor.h"
#include "core/env/log.h"
#include "net/transport/seldom.h"
#include "net/transport/stream.h"
#include "net/transport/subnet.h"
#include "net/transport/tls_channel.h"

namespace ringlet {

// Each running handshake uses about 40 KB.
inline constexpr size_t kTlsHandshakesMax = 128;
inline constexpr int64_t kTlsHandshakeSecondsMax = 10;  // from its first byte on: closed

// Of connections from these hosts, the oldest first: the oldest one of the hosts that have the most. REQUIRES: there is one.
size_t whom_to_let_go(std::span<const std::string_view> hosts);

struct TlsCounts {  // since the start
  std::atomic<uint64_t> accepted{0}, refused{0};
};

class TlsServer {
 public:
  // `loops`: those that connections live on.
  TlsServer(const Clock& clock, Log& log, Executor& worker, const std::vector<Executor*>& loops);

  void use(std::shared_ptr<const TlsContext> context);  // any thread
  std::unique_ptr<Stream> guard(
      std::unique_ptr<Stream> accepted);  // on one of the loops; until use() every connection is plain
  const TlsCounts& counts() const { return counts_; }
  // From now on clients of other machines have to come over TLS. Before the first connection.
  void need() { needed_ = true; }
  bool refuses(const Stream& stream) const;  // a plain connection from another machine, once TLS is needed
  // The exception that the MQTT and HTTP ports make for a refused connection. Set it before the first one.
  void set_device_subnet(Subnet subnet) { devices_ = std::move(subnet); }
  bool is_plain_device(const Stream& stream) const;

  // --- its streams' ---
  struct Handshake {
    Stream* stream;
    Instant begun;
  };
  struct Part {  // of one loop, on its thread
    Executor* loop;
    Bytes input, output;  // scratch for the stream that reads or writes at the moment
    TlsBuffers buffers;
    std::vector<Handshake> shaking;  // oldest first
    std::list<Event*> waiting;       // to begin a handshake; oldest first
  };
  bool begin_handshake(Part& part, Stream& stream);  // false: too many are running
  void end_handshake(Part& part, const Stream& stream, const Status& status);
  std::shared_ptr<const TlsContext> context() const;
  Executor& worker() { return worker_; }
  const Clock& clock() const { return clock_; }

 private:
  void tell(const Error& error);

  const Clock& clock_;
  Log& log_;
  Executor& worker_;
  std::vector<std::unique_ptr<Part>> parts_;
  mutable std::mutex mutex_;  // guards the next; taken once for a connection
  std::shared_ptr<const TlsContext> context_;
  Seldom tells_{seconds(60)};  // no line for each client that fails
  TlsCounts counts_;
  bool needed_ = false;
  std::optional<Subnet> devices_;
};

}  // namespace ringlet
