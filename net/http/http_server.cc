// Accepts, reads, hands requests to the handler and answers. One task closes connections whose time is over.
#include "net/http/http_server.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "core/base/limits.h"
#include "net/http/limits.h"
#include "net/http/responder.h"

namespace ringlet::http {
namespace {

Response refusal_response(const Refusal& refusal) {
  return {.status = refusal.status, .content_type = "text/plain; charset=utf-8", .body = refusal.reason + "\n"};
}

// A person who typed the address gets to the page; a program that may have sent a secret is told.
Response ask_for_tls(const Request& request) {
  const auto host = request.header("host");
  if (request.method != "GET" || !host)
    return refusal_response({403, "this node requires https:// for connections from other machines"});
  Response response = refusal_response({308, "this page requires https://"});
  response.headers.emplace_back("Location", "https://" + std::string(*host) + request.path);
  return response;
}

constexpr size_t kFirstBytesMax = 16;  // what is read of a connection that has no place

bool begins_probe(std::string_view first_bytes) {
  const auto is_of = [first_bytes](std::string_view method) {
    return first_bytes.starts_with(method) &&
           std::ranges::any_of(std::array{"/livez ", "/healthz ", "/readyz "},
                               [&](const char* path) { return first_bytes.substr(method.size()).starts_with(path); });
  };
  return is_of("GET ") || is_of("HEAD ");
}

}  // namespace

// Only the time spent waiting for the client counts against it, not the time in which the handler works.
class HttpServer::StreamedBody final : public BodyReader {
 public:
  StreamedBody(const Clock& clock, Connection& connection, RequestParser& parser)
      : clock_(clock), connection_(connection), parser_(parser) {}

  Task<std::expected<bool, Refusal>> read(Bytes& out) override {
    for (const size_t before = out.size();;) {
      const RequestParser::Next next = parser_.take_body(out);
      if (next == RequestParser::Next::refused) co_return std::unexpected(parser_.refusal());
      if (next == RequestParser::Next::request || out.size() > before) co_return next == RequestParser::Next::request;
      connection_.wait_for_peer(clock_.now() - waited_, kHttpRequestSecondsMax);
      connection_.awaits_body = true;
      const bool has_more = co_await receive(out);
      connection_.awaits_body = false;
      connection_.deadline = kNever;
      if (!has_more) co_return std::unexpected(Refusal{503, "the request body ended early; send the request again"});
      waited_ = clock_.now() - connection_.waiting_since;
      if (received_ < kStreamedPieceBytes) continue;
      received_ = 0;
      waited_ = {};
    }
  }

 private:
  // A long run of data goes straight into the room that `out` already has.
  Task<bool> receive(Bytes& out) {
    if (parser_.take_expectation() && !co_await connection_.stream->write_all(kContinue)) co_return false;
    const size_t room = std::min(parser_.data_expected(), out.capacity() - out.size());
    const bool is_direct = room >= kStreamedPieceBytes;
    Bytes& target = is_direct ? out : piece_;
    const size_t begin = is_direct ? out.size() : 0;
    resize_for_overwrite(target, begin + (is_direct ? room : kStreamedPieceBytes));
    const Result<size_t> got = co_await connection_.stream->read_some(std::span(target).subspan(begin));
    target.resize(begin + got.value_or(0));
    if (!got || *got == 0) co_return false;
    is_direct ? parser_.pass_data(BytesView(out).substr(begin)) : parser_.feed(piece_);
    received_ += *got;
    co_return true;
  }

  const Clock& clock_;
  Connection& connection_;
  RequestParser& parser_;
  Bytes piece_;
  size_t received_ = 0;
  Duration waited_{};  // for the current piece
};

class HttpServer::Reply final : public Responder {
 public:
  Reply(HttpServer& server, Connection& connection, RequestParser& parser)
      : server_(server), connection_(connection), parser_(parser) {}

  Task<Status> send(const Response& piece) override { return write(piece, false); }
  Task<Status> finish(const Response& last) { return write(last, last.status == 200); }
  bool has_begun() const { return has_begun_; }
  bool keeps_alive() const { return keeps_alive_; }

  const std::atomic<bool>& watch_client() override {
    MUST(connection_.watched == nullptr && !parser_.in_body());
    connection_.watched = this;
    ++server_.watched_;
    server_.place_freed_.notify_all();
    if (server_.stopping_) cancel();
    return is_cancelled_;
  }

  void check_client() override {
    if (!parser_.between_requests()) return;  // it has sent its next request
    char next = 0;
    const auto got = connection_.stream->try_read({&next, 1});
    if (!got || *got == size_t{0}) return cancel();
    if (*got) parser_.feed({&next, 1});
  }

  void cancel() override {
    is_cancelled_ = true;
    if (has_begun_) connection_.stream->stop();
  }

 private:
  Task<Status> write(const Response& piece, bool is_complete) {
    const Request& request = parser_.request();
    bytes_.clear();
    if (!std::exchange(has_begun_, true)) {
      keeps_alive_ = request.accepts_chunks && server_.keeps_alive(parser_);
      bytes_ = encode_head(piece, keeps_alive_, request.accepts_chunks ? Framing::chunks : Framing::until_close);
    }
    if (request.method != "HEAD") append_body(piece.body, is_complete);
    if (bytes_.empty()) co_return Status{};
    connection_.wait_for_peer(server_.loop_.clock().now(), kHttpRequestSecondsMax);
    const Status sent = co_await connection_.stream->write_all(bytes_);
    connection_.deadline = kNever;
    if (sent && is_complete && !keeps_alive_) connection_.stream->end_write();
    if (sent) co_return sent;
    cancel();
    co_return fail(Errc::cancelled, "the client left, or stopped reading the response");
  }

  void append_body(BytesView body, bool is_complete) {
    if (!parser_.request().accepts_chunks) {
      bytes_ += body;
      return;
    }
    char size[16];
    char* const end = std::to_chars(size, std::end(size), body.size(), 16).ptr;
    bytes_.reserve(bytes_.size() + body.size() + 2 * sizeof size);
    if (!body.empty()) bytes_.append(size, end).append("\r\n").append(body).append("\r\n");
    if (is_complete) bytes_ += "0\r\n\r\n";
  }

  HttpServer& server_;
  Connection& connection_;
  RequestParser& parser_;
  Bytes bytes_;
  std::atomic<bool> is_cancelled_{false};
  bool has_begun_ = false, keeps_alive_ = false;
};

Result<std::unique_ptr<HttpServer>> HttpServer::open(LoopExecutor& loop, const std::string& host, uint16_t port,
                                                     Handler handler, TlsServer* tls) {
  TRY(auto listener, TcpListener::open(loop, host, port));
  std::unique_ptr<HttpServer> server(new HttpServer(loop, std::move(listener), std::move(handler)));
  server->tls_ = tls;
  return server;
}

void HttpServer::run() {
  tasks_.spawn(accept_loop());
  tasks_.spawn(move_line());
  tasks_.spawn(close_late());
}

void HttpServer::stop() {
  stopping_ = true;
  listener_->stop();
  stopped_.notify_all();
  line_changed_.notify_all();
  while (!line_.empty()) leave_line(line_.begin(), turned_away_);
  for (Connection& connection : connections_) {
    if (connection.idle) connection.stream->stop();
    if (connection.watched != nullptr) connection.watched->cancel();
  }
}

Task<void> HttpServer::accept_loop() {
  while (!stopping_) {
    Result<Socket> socket = co_await listener_->accept();
    if (!socket && socket.error().code == Errc::overloaded) {
      co_await stopped_.wait_until(loop_.clock().now() + millis(100));
      continue;
    }
    if (!socket) co_return;
    co_await wait_to_join_line();
    if (!stopping_) tasks_.spawn(serve(std::move(*socket)));
  }
}

// While the line moves, the listener's backlog holds the rest of it at no cost.
Task<void> HttpServer::wait_to_join_line() {
  const auto waits_for_client = [](const Connection& one) { return one.deadline != kNever; };
  while (!stopping_ && !line_.empty()) {
    const Duration stands = loop_.clock().now() - line_moved_at_;
    if (stands >= millis(kLineStandsMillis) && line_.size() < kLineConnectionsMax) co_return;
    if (stands >= millis(kLineFullMillis) && std::ranges::none_of(connections_, waits_for_client))
      co_return leave_line(line_.begin(), turned_away_);
    co_await line_changed_.wait_until(loop_.clock().now() + millis(kLineStandsMillis));
  }
}

Task<void> HttpServer::move_line() {
  while (!stopping_) {
    if (line_.empty()) {
      co_await line_changed_.wait();
      continue;
    }
    const bool has_place = co_await wait_for_place();
    if (!line_.empty()) leave_line(line_.begin(), has_place ? connections_ : turned_away_);
    if (has_place) line_moved_at_ = loop_.clock().now();
  }
}

void HttpServer::leave_line(ConnectionAt at, std::list<Connection>& to) {
  MUST(at->list == &line_);
  to.splice(to.end(), line_, at);
  at->list = &to;
  if (&to == &turned_away_)
    at->stream->stop();
  else if (at->is_unread)
    at->wait_for_peer(loop_.clock().now(), kHttpIdleSecondsMax);
  at->left_line.notify_all();
  line_changed_.notify_all();
}

Task<bool> HttpServer::wait_in_line(ConnectionAt at, RequestParser& parser) {
  if (line_.size() == 1 && places_taken() < kHttpConnectionsMax) {
    evict_from_ = kNever;
    line_moved_at_ = loop_.clock().now();
    leave_line(at, connections_);
    co_return true;
  }
  line_changed_.notify_all();
  std::string first(kFirstBytesMax, '\0');
  const Result<size_t> got = co_await at->stream->read_some(first);
  if (!got || *got == 0) co_return false;
  first.resize(*got);
  parser.feed(first);
  at->is_unread = false;
  if (at->list == &line_ && begins_probe(first) && places_taken() < kHttpConnectionsMax + kProbePlaces)
    leave_line(at, connections_);
  while (at->list == &line_) co_await at->left_line.wait();
  co_return at->list == &connections_;
}

Task<bool> HttpServer::wait_for_place() {
  const Instant last = loop_.clock().now() + seconds(kPlaceWaitSecondsMax);
  while (!stopping_ && !line_.empty() && loop_.clock().now() < last) {
    if (places_taken() < kHttpConnectionsMax) {
      evict_from_ = kNever;
      co_return true;
    }
    evict_from_ = std::min(evict_from_, loop_.clock().now() + seconds(kStalledSeconds));
    if (loop_.clock().now() >= evict_from_ && let_the_slowest_go()) co_return true;
    co_await place_freed_.wait_until(loop_.clock().now() + millis(100));
  }
  co_return false;
}

// False: no client has kept the node waiting for long.
bool HttpServer::let_the_slowest_go() {
  const auto since = [](const Connection& one) { return one.deadline == kNever ? kNever : one.waiting_since; };
  const auto slowest = std::ranges::min_element(connections_, {}, since);
  MUST(slowest != connections_.end());
  if (slowest->deadline == kNever || loop_.clock().now() < slowest->waiting_since + millis(kSlowClientMillis))
    return false;
  slowest->deadline = kNever;
  slowest->stream->stop();
  return true;
}

// One timer for all connections: a second more or less does not matter here.
Task<void> HttpServer::close_late() {
  while (!stopping_) {
    co_await stopped_.wait_until(loop_.clock().now() + seconds(1));
    const Instant now = loop_.clock().now();
    for (Connection& connection : connections_) {
      if (connection.watched != nullptr) connection.watched->check_client();
      if (now <= connection.deadline) continue;
      std::exchange(connection.awaits_body, false) ? connection.stream->end_read() : connection.stream->stop();
    }
  }
  // Whoever is in the middle of a request or an answer still has its time, but not more than a moment of it.
  const Instant last = loop_.clock().now() + seconds(1);
  while (!connections_.empty() && loop_.clock().now() < last)
    co_await loop_.sleep_until(loop_.clock().now() + millis(20));
  for (Connection& connection : connections_) connection.stream->stop();
}

Task<void> HttpServer::serve(Socket socket) {
  const auto at = line_.emplace(line_.end());
  at->list = &line_;
  at->stream = make_tcp_stream(loop_, std::move(socket));
  if (tls_ != nullptr) at->stream = tls_->guard(std::move(at->stream));
  RequestParser parser(is_streamed_);
  if (co_await wait_in_line(at, parser)) co_await converse(*at, parser);
  give_room_back(*at);
  at->list->erase(at);
  place_freed_.notify_all();
}

Task<void> HttpServer::converse(Connection& connection, RequestParser& parser) {
  while (true) {
    switch (const RequestParser::Next next = parser.next()) {
      case RequestParser::Next::more_bytes: {
        if (!make_room(connection, parser.body_bytes())) {
          const Response busy = refusal_response({503, "too many large requests in progress; retry later"});
          (void)co_await answer(connection, busy, false, false);
          co_return;
        }
        connection.awaits_body = parser.in_body();
        const bool more = co_await read_more(connection, parser);
        connection.awaits_body = false;
        if (!more && parser.in_body() && loop_.clock().now() > connection.deadline) {
          const Response late = refusal_response({408, "the request body did not arrive in time; send it again"});
          (void)co_await answer(connection, late, false, false);
        }
        if (!more) co_return;
        break;
      }
      case RequestParser::Next::refused: {
        const Response refused = refusal_response(parser.refusal());
        if (co_await answer(connection, refused, false, false) &&
            (parser.refusal().status == 413 || parser.refusal().status == 431))
          co_await discard_input(connection);
        co_return;
      }
      case RequestParser::Next::request:
      case RequestParser::Next::streamed:
        if (!co_await handle(connection, parser, next == RequestParser::Next::streamed)) co_return;
    }
  }
}

Task<bool> HttpServer::handle(Connection& connection, RequestParser& parser, bool is_streamed) {
  ++requests_;
  connection.idle = false;
  connection.deadline = kNever;
  StreamedBody body(loop_.clock(), connection, parser);
  Request& request = parser.request();
  Reply reply(*this, connection, parser);
  request.responder = &reply;
  request.peer = connection.stream->peer();
  request.secure = connection.stream->tls() != nullptr;
  request.streamed = is_streamed ? &body : nullptr;
  const bool refused = tls_ != nullptr && tls_->refuses(*connection.stream);
  request.is_plain_device =
      refused && tls_->is_plain_device(*connection.stream) && is_for_devices_ && is_for_devices_(request);
  const Response response = refused && !request.is_plain_device ? ask_for_tls(request) : co_await handler_(request);
  give_room_back(connection);
  if (std::exchange(connection.watched, nullptr) != nullptr) --watched_;
  if (reply.has_begun()) co_return co_await reply.finish(response) && response.status == 200 && reply.keeps_alive();
  const bool keep_alive = keeps_alive(parser);
  const Status sent = co_await answer(connection, response, keep_alive, request.method == "HEAD");
  if (sent && parser.in_body()) co_await discard_input(connection);
  co_return sent&& keep_alive;
}

bool HttpServer::keeps_alive(RequestParser& parser) const {
  return parser.request().keep_alive && !stopping_ && places_taken() <= kKeptAliveMax && !parser.in_body();
}

// Closing a socket with unread bytes resets it, and a client that is still sending would never see the response. The deadline of that
// response still applies.
Task<void> HttpServer::discard_input(Connection& connection) {
  std::string buffer(kStreamedPieceBytes, '\0');
  while (loop_.clock().now() < connection.deadline) {
    const Result<size_t> got = co_await connection.stream->read_some(buffer);
    if (!got || *got == 0) co_return;
    co_await loop_.yield_if_due();
  }
}

// A pasted statement may be large, but not 64 of them at once.
bool HttpServer::make_room(Connection& connection, size_t body_bytes) {
  if (connection.large || body_bytes <= kHttpBodyBytesMax) return true;
  if (large_bodies_ == kLargeBodiesMax) return false;
  ++large_bodies_;
  connection.large = true;
  return true;
}

void HttpServer::give_room_back(Connection& connection) {
  if (connection.large) --large_bodies_;
  connection.large = false;
}

Task<bool> HttpServer::read_more(Connection& connection, RequestParser& parser) {
  if (parser.between_requests()) {
    connection.idle = true;
    if (stopping_) co_return false;
    connection.wait_for_peer(loop_.clock().now(), kHttpIdleSecondsMax);
  } else if (connection.idle) {  // from its first byte on, a request has this long, however slowly it drips
    connection.idle = false;
    connection.wait_for_peer(loop_.clock().now(), kHttpRequestSecondsMax);
  }
  if (parser.take_expectation() && !co_await connection.stream->write_all(kContinue)) co_return false;
  std::string buffer(4096, '\0');
  const Result<size_t> got = co_await connection.stream->read_some(buffer);
  if (!got || *got == 0) co_return false;
  parser.feed(BytesView(buffer).substr(0, *got));
  co_return true;
}

Task<Status> HttpServer::answer(Connection& connection, const Response& response, bool keep_alive, bool head_only) {
  connection.wait_for_peer(loop_.clock().now(), kHttpRequestSecondsMax);
  const Bytes bytes = encode_response(response, keep_alive, head_only);
  Status sent = co_await connection.stream->write_all(bytes);
  if (sent && !keep_alive) connection.stream->end_write();
  co_return sent;
}

}  // namespace ringlet::http
