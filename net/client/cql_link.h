// CqlLink: one connection of this node to another Cassandra, ScyllaDB or Ringlet, as its client: many requests at once, then their answers.
// On its stream's loop. It closes itself after 70 minutes without a request: by then its probes have cost about half a new connection.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/env/clock.h"
#include "net/client/cql_codec.h"
#include "net/client/idle_close.h"
#include "net/transport/stream.h"

namespace ringlet::client {

class CqlLink {
 public:
  // Says hello, and who asks where the other side wants to know. Errc::bad_credentials: it does not let us in.
  static Task<Result<std::unique_ptr<CqlLink>>> open(const Clock& clock, std::unique_ptr<Stream> stream,
                                                     std::string user, std::string password, Instant deadline);

  // `requests`: frames, of the streams 0, 1, and so on, one for each of `answers`. An error: the link is of no use any more; what has
  // come before is there.
  Task<Status> ask(BytesView requests, std::span<std::optional<CqlAnswer>> answers, Instant deadline);
  // From the next request on, the idle link is probed. A proxy does not count TCP's probes as traffic, so a tunnel also gets pings.
  void keep_alive(Duration probe_after, bool is_tunnel) {
    probe_after_ = probe_after;
    is_tunnel_ = is_tunnel;
  }
  bool compresses() const { return compresses_; }  // the other side offers LZ4, so requests may use it
  bool offers_calls() const { return offers_calls_; }
  bool offers_progress() const { return offers_progress_; }
  uint64_t wire_bytes() const { return stream_->wire_bytes(); }
  // Between requests. `closed`: by either side, in order. `dropped`: by the network, as when a NAT forgets it.
  enum class State : uint8_t { open, closed, dropped };
  State state();
  void stop() { stream_->stop(); }

 private:
  CqlLink(const Clock& clock, std::unique_ptr<Stream> stream) : clock_(clock), stream_(std::move(stream)) {}
  Task<Status> greet(const std::string& user, const std::string& password, Instant deadline);
  void become_idle();
  bool ping();
  Task<Status> read_answers(std::span<std::optional<CqlAnswer>> answers);

  const Clock& clock_;
  const std::unique_ptr<Stream> stream_;
  std::optional<IdleClose> idle_;
  Bytes received_;
  Duration probe_after_{};
  size_t unread_pings_ = 0;  // their responses are skipped during the next request
  bool is_tunnel_ = false, is_dropped_ = false, compresses_ = false, offers_calls_ = false, offers_progress_ = false;
};

}  // namespace ringlet::client
