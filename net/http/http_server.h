// HttpServer: the admin port. One coroutine per connection, all on shard 0's loop: this port serves people and scrapers.
//
// Always holds
//   - at most kHttpConnectionsMax connections; a request, a pause and an answer each have their time. Further ones wait in a
//     line. Only if that queue stalls do they take the places of the slowest clients. So a burst of writers is served in
//     turn, and clients that say nothing, or little by little, lock nobody out
//   - a probe (/livez, /healthz, /readyz) does not wait in that line, so it is answered while all places wait for the disk
//   - a connection whose handler watches its client (responder.h) does not count against that limit
//   - a handler's answer is sent whole or the connection ends; a handler is never cut off in its work
// stop() accepts nothing more and lets idle connections go; join() waits for the handlers that still work. Between the two the
// node may be stopped, which ends long work.
#pragma once

#include <list>
#include <memory>

#include "core/env/task_group.h"
#include "net/http/request_parser.h"
#include "net/transport/tcp.h"
#include "net/transport/tls_server.h"

namespace ringlet::http {

class HttpServer {
 public:
  // On the loop's thread. Errc::locked when the port is taken: names address and port.
  static Result<std::unique_ptr<HttpServer>> open(LoopExecutor& loop, const std::string& host, uint16_t port,
                                                  Handler handler, TlsServer* tls = nullptr);  // null: plain alone
  uint16_t port() const { return listener_->port(); }
  void stream_bodies(IsStreamed of) { is_streamed_ = std::move(of); }  // before run()
  // Before run(). Selects the requests that the device subnet may send without TLS; by default there are none.
  void admit_devices(std::function<bool(const Request&)> to) { is_for_devices_ = std::move(to); }
  void run();
  void stop();
  Task<void> join() { return tasks_.join(); }
  uint64_t requests() const { return requests_; }

 private:
  class Reply;
  struct Connection {
    std::unique_ptr<Stream> stream;
    Instant deadline = kNever;              // for what the peer has to do next; kNever while we work
    Instant waiting_since{};                // when that wait began
    bool idle = true;                       // no request has begun to arrive
    bool large = false;                     // one of kLargeBodiesMax
    bool awaits_body = false;               // a client that stalls now gets a response
    Reply* watched = nullptr;               // its handler wants to know when the client leaves
    std::list<Connection>* list = nullptr;  // of the server, that it is in
    bool is_unread = true;                  // nothing has been read from it
    Event left_line{};

    void wait_for_peer(Instant since, int64_t seconds_max) {
      waiting_since = since;
      deadline = since + seconds(seconds_max);
    }
  };
  class StreamedBody;
  HttpServer(LoopExecutor& loop, std::unique_ptr<TcpListener> listener, Handler handler)
      : loop_(loop), listener_(std::move(listener)), handler_(std::move(handler)) {}
  Task<void> accept_loop();
  using ConnectionAt = std::list<Connection>::iterator;
  Task<void> wait_to_join_line();
  Task<void> move_line();
  Task<bool> wait_for_place();
  Task<bool> wait_in_line(ConnectionAt at, RequestParser& parser);  // false: the connection ends
  void leave_line(ConnectionAt at, std::list<Connection>& to);
  size_t places_taken() const { return connections_.size() - watched_; }
  bool keeps_alive(RequestParser& parser) const;
  bool let_the_slowest_go();
  Task<void> close_late();
  Task<void> serve(Socket socket);
  Task<void> converse(Connection& connection, RequestParser& parser);
  Task<bool> handle(Connection& connection, RequestParser& parser, bool is_streamed);  // false: the connection ends
  Task<void> discard_input(Connection& connection);
  bool make_room(Connection& connection, size_t body_bytes);  // false: there is none for so large a body
  void give_room_back(Connection& connection);
  Task<bool> read_more(Connection& connection, RequestParser& parser);
  Task<Status> answer(Connection& connection, const Response& response, bool keep_alive, bool head_only);

  LoopExecutor& loop_;
  TlsServer* tls_ = nullptr;
  std::unique_ptr<TcpListener> listener_;
  Handler handler_;
  IsStreamed is_streamed_;
  std::function<bool(const Request&)> is_for_devices_;
  std::list<Connection> connections_, line_, turned_away_;  // the first have places
  uint64_t requests_ = 0;
  size_t large_bodies_ = 0, watched_ = 0;
  bool stopping_ = false;
  Instant evict_from_ = kNever;  // kNever if the last connection got a free place
  Instant line_moved_at_{};
  Event stopped_, place_freed_, line_changed_;
  TaskGroup tasks_;
};

}  // namespace ringlet::http
