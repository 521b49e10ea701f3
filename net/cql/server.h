// CqlServer: the CQL port. Accepts on shard 0's loop and hands each connection to the next shard; drivers that know nothing of
// shards then spread over all of them.
#pragma once

#include <list>
#include <memory>
#include <vector>

#include "core/catalog/logins/logins.h"
#include "core/env/byte_semaphore.h"
#include "core/env/event.h"
#include "core/env/task_group.h"
#include "core/node/node.h"
#include "net/transport/tcp.h"
#include "net/transport/tls_server.h"

namespace ringlet {

class CqlServer {
 public:
  // On shard 0's executor. Errc::locked when the port is taken: names address and port.
  static Result<std::unique_ptr<CqlServer>> open(Node& node, std::vector<LoopExecutor*> loops, const std::string& host,
                                                 uint16_t port, TlsServer* tls = nullptr);  // null: plain alone
  ~CqlServer();
  uint16_t port() const { return listener_->port(); }
  // Before run(). `holder` says whom a login of the node's own child stands for, and is called on every shard.
  void accept_ticket(const std::function<std::optional<Identity>(const LoginRequest&)>& holder);
  void reject_extensions();  // before run(): ClientState::is_strict, for every connection
  void run();                // begins to accept
  // Tells the drivers whose control connection is here that this node goes down; its peers tell the others.
  Task<void> announce_shutdown();
  // Answers what is in flight, closes every connection. At `patience` nobody waits for answers, or for clients to take them.
  Task<void> stop(Instant patience);
  Status reopen(const std::string& host);  // on the same port, after stop() has returned
  size_t connections() const { return connections_.load(std::memory_order_relaxed); }
  Task<uint64_t> requests();  // served so far, by all shards

 private:
  struct ShardPart;
  CqlServer(Node& node, std::vector<LoopExecutor*> loops);
  std::unique_ptr<Stream> make_stream(LoopExecutor& loop, Socket socket);
  Task<void> accept_loop();
  Task<void> serve(ShardPart& part, Socket socket);
  Task<void> refuse(Socket socket);
  Task<void> hand_over(ShardPart& part, Socket socket);
  Task<bool> make_room();

  Node& node_;
  TlsServer* tls_ = nullptr;
  std::vector<LoopExecutor*> loops_;
  std::unique_ptr<TcpListener> listener_;
  ByteSemaphore large_memory_;
  std::vector<std::unique_ptr<ShardPart>> parts_;
  std::atomic<size_t> connections_{0};
  size_t next_shard_ = 0, refusing_ = 0;
  bool stopping_ = false;
  Event stopped_;
  TaskGroup accepting_;
};

}  // namespace ringlet
