// Accepts connections and deals them out to the shards. At the bound on connections a site's spare one is closed, or else the oldest
// one that has not logged in; if there is neither, the new one is refused with an answer.
#include "net/cql/server.h"

#include <algorithm>

#include "core/membership/membership.h"
#include "core/membership/ring_keeper.h"
#include "core/node/client_events.h"
#include "core/node/memory_plan.h"
#include "net/cql/inet.h"
#include "net/cql/refused_connection.h"
#include "net/cql/session.h"

namespace ringlet {

// One shard's sessions. Its members belong to that shard's thread.
struct CqlServer::ShardPart {
  ShardPart(Node& node, LoopExecutor& on, ShardId shard)
      : id(shard),
        loop(on),
        host{node.env(),
             node.processor(shard),
             node.info(),
             MemoryBudget(node.memory_plan().request_bytes),
             {},
             0,
             {},
             0,
             address_bytes(node.info().address)} {}
  const ShardId id;
  LoopExecutor& loop;
  wire::SessionHost host;
  std::list<wire::Session*> sessions;
  bool stopping = false;
  Event left;  // a session ended
  TaskGroup serving;

  // False: there is no such connection.
  bool close_oldest(bool (wire::Session::*is_wanted)() const) const {
    const auto oldest = std::ranges::find_if(sessions, is_wanted);
    if (oldest == sessions.end()) return false;
    (*oldest)->abandon();
    return true;
  }

  // Most drivers use a connection until it closes, and all that they send after the node's last read fails. So each session serves until
  // it has nothing in flight, when it can close at once. Starts and ends on the caller's executor.
  Task<void> wind_down(Instant patience) {
    constexpr Duration kCheckEvery = micros(200);
    const Clock& clock = host.env.clock;
    const Instant urgent_at = clock.now() + Duration{(patience - clock.now()).nanos / 2};
    Executor& home = *Executor::current();
    co_await loop.hop();
    while (!sessions.empty() && clock.now() < patience) {
      co_await loop.sleep_until(clock.now() + kCheckEvery);
      co_await loop.yield();  // the sessions first read what has arrived
      const bool is_urgent = clock.now() >= urgent_at;
      for (wire::Session* session : sessions) session->wind_down(is_urgent);
    }
    co_await home.hop();
  }
};

CqlServer::CqlServer(Node& node, std::vector<LoopExecutor*> loops)
    : node_(node), loops_(std::move(loops)), large_memory_(*loops_.front(), node.memory_plan().large_request_bytes) {
  for (uint16_t s = 0; s < loops_.size(); ++s) {
    parts_.push_back(std::make_unique<ShardPart>(node_, *loops_[s], ShardId{s}));
    ShardPart* part = parts_.back().get();
    part->host.shard = part->id;
    part->host.calls = &node.calls();
    part->host.is_cut_off = [&node, s] { return node.membership().is_cut_off(ShardId{s}); };
    part->host.has_stepped_aside = &node.ring_keeper().has_stepped_aside();
    if (large_memory_.capacity() != 0) part->host.large_memory = &large_memory_;
    node_.client_events().on_schema_change(ShardId{s}, [part](const SchemaChange& change) {
      for (wire::Session* session : part->sessions) session->announce(change);
    });
    node_.client_events().on_ring_change(ShardId{s}, [part](const RingEvent& event) {
      for (wire::Session* session : part->sessions) session->announce(event);
    });
    node_.client_events().on_access_change(ShardId{s}, [part] {
      for (wire::Session* session : part->sessions) session->check_login();
    });
  }
  node_.client_events().on_list_clients([this](ShardId shard) {
    std::vector<ConnectedClient> clients;
    for (const wire::Session* session : parts_[shard.raw]->sessions) clients.push_back(session->describe());
    return clients;
  });
}

CqlServer::~CqlServer() = default;

Result<std::unique_ptr<CqlServer>> CqlServer::open(Node& node, std::vector<LoopExecutor*> loops,
                                                   const std::string& host, uint16_t port, TlsServer* tls) {
  std::unique_ptr<CqlServer> server(new CqlServer(node, std::move(loops)));
  server->tls_ = tls;
  for (const auto& part : server->parts_) part->host.tls = tls;
  TRY(server->listener_, TcpListener::open(*server->loops_.front(), host, port));
  return server;
}

std::unique_ptr<Stream> CqlServer::make_stream(LoopExecutor& loop, Socket socket) {
  auto stream = make_tcp_stream(loop, std::move(socket));
  return tls_ == nullptr ? std::move(stream) : tls_->guard(std::move(stream));
}

void CqlServer::accept_ticket(const std::function<std::optional<Identity>(const LoginRequest&)>& holder) {
  for (const auto& part : parts_) part->host.ticket_holder = holder;
}

void CqlServer::reject_extensions() {
  for (const auto& part : parts_) part->host.is_strict = true;
}

void CqlServer::run() { accepting_.spawn(accept_loop()); }

Task<void> CqlServer::accept_loop() {
  constexpr Duration kPauseWhenFull = millis(100);
  while (!stopping_) {
    auto socket = co_await listener_->accept();
    if (!socket) {
      if (socket.error().code == Errc::cancelled) break;
      (void)co_await make_room();  // out of file descriptors: frees one
      co_await stopped_.wait_until(node_.env().clock.now() + kPauseWhenFull);
      continue;
    }
    if (connections_.load() >= kConnectionsMax && !co_await make_room()) {
      if (refusing_ < kConnectionsRefusedAtOnceMax) accepting_.spawn(refuse(*std::move(socket)));
      continue;  // closes it
    }
    ShardPart& part = *parts_[next_shard_++ % parts_.size()];
    ++connections_;
    accepting_.spawn(hand_over(part, *std::move(socket)));
  }
}

// Asks one shard after the other, for a spare connection and then for a stranger's. False: none has any.
Task<bool> CqlServer::make_room() {
  Executor& home = *Executor::current();
  bool gone = false;
  for (size_t i = 0; i < 2 * parts_.size() && !gone; ++i) {
    const ShardPart& part = *parts_[(next_shard_ + i) % parts_.size()];
    co_await part.loop.hop();
    gone = part.close_oldest(i < parts_.size() ? &wire::Session::is_spare : &wire::Session::is_stranger);
    co_await home.hop();
  }
  co_return gone;
}

Task<void> CqlServer::refuse(Socket socket) {
  ++refusing_;
  const auto stream = make_stream(*loops_.front(), std::move(socket));
  Error why{Errc::overloaded,
            "This node has " + std::to_string(kConnectionsMax) +
                " client connections, which is its limit: close some, or use fewer per client",
            {}};
  co_await wire::refuse_connection(*stream, node_.env().clock, std::move(why));
  --refusing_;
}

Task<void> CqlServer::hand_over(ShardPart& part, Socket socket) {
  Executor& home = *Executor::current();
  co_await part.loop.hop();
  if (part.stopping) {
    --connections_;
  } else {
    if (part.host.strangers >= kStrangersMax / parts_.size()) part.close_oldest(&wire::Session::is_stranger);
    part.serving.spawn(serve(part, std::move(socket)));
  }
  co_await home.hop();
}

Task<void> CqlServer::serve(ShardPart& part, Socket socket) {
  wire::Session session(part.host, make_stream(part.loop, std::move(socket)));
  const auto at = part.sessions.insert(part.sessions.end(), &session);
  co_await session.run();
  part.sessions.erase(at);
  --connections_;
  part.left.notify_all();
}

Task<void> CqlServer::announce_shutdown() {
  const RingEvent down{RingEvent::What::down, node_.info().address, node_.info().cql_port};
  Executor& home = *Executor::current();
  for (const auto& part : parts_) {
    co_await part->loop.hop();
    for (wire::Session* session : part->sessions) session->announce(down);
    co_await home.hop();
  }
}

Task<void> CqlServer::stop(Instant patience) {
  stopping_ = true;
  stopped_.notify_all();
  listener_->stop();
  co_await accepting_.join();
  if (!node_.is_alone()) {  // a lone node's clients have no other node to move to
    TaskGroup winding_down;
    for (const auto& part : parts_) winding_down.spawn(part->wind_down(patience));
    co_await winding_down.join();
  }
  Executor& home = *Executor::current();
  for (const auto& part : parts_) {
    co_await part->loop.hop();
    part->stopping = true;
    for (wire::Session* session : part->sessions) session->stop();
    co_await home.hop();
  }
  for (const auto& part : parts_) {
    co_await part->loop.hop();
    while (!part->sessions.empty() && co_await part->left.wait_until(patience)) continue;
    for (wire::Session* session : part->sessions) session->abandon();
    co_await home.hop();
  }
  // Only now: a session may wait for the memory for large requests that one of another shard holds.
  for (const auto& part : parts_) {
    co_await part->loop.hop();
    co_await part->serving.join();
    co_await home.hop();
  }
  co_await loops_.front()->hop();
  co_await large_memory_.join();
  co_await home.hop();
}

Status CqlServer::reopen(const std::string& host) {
  MUST(stopping_ && accepting_.running() == 0);
  TRY(listener_, TcpListener::open(*loops_.front(), host, port()));
  stopping_ = false;
  for (const auto& part : parts_) part->stopping = false;  // no shard has a connection that could read it
  run();
  return {};
}

Task<uint64_t> CqlServer::requests() {
  uint64_t sum = 0;
  Executor& home = *Executor::current();
  for (const auto& part : parts_) {
    co_await part->loop.hop();
    sum += part->host.requests;
    co_await home.hop();
  }
  co_return sum;
}

}  // namespace ringlet
