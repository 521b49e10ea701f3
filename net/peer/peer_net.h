// PeerNet: core/env/net.h over TCP, each connection under mutual TLS.
//
// Always holds
//   - a request is sent to a node, or reaches the service, only while the list of keys makes that node a member (core/catalog/node_keys.h)
//   - a connection without a node's certificate is a guest, who may ask for admission (core/peer/admission.h) and nothing else: for some seconds, a few at a time
//   - each shard has connections of its own, one for each class of traffic: none waits for another's. They are made when first needed,
//     and made again after a failure, not more often than ten times a second. A member that connects ends that pause, so a call to a node
//     that has restarted does not fail with the error of an earlier attempt
//   - a dial to a peer's new address does not wait for one to its old address
//   - a probe uses the connection for data, or a second one while a large message occupies that
//   - a peer that is gone without a word is noticed within kPeerSilenceSeconds
// Until use() and listen() this node is alone: every call is Errc::unavailable.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "core/catalog/node_keys.h"
#include "core/env/log.h"
#include "core/peer/guest_net.h"
#include "net/peer/peer_connection.h"
#include "net/transport/certificate.h"
#include "net/transport/seldom.h"
#include "net/transport/tcp.h"
#include "net/transport/tls_client.h"

namespace ringlet {

// A node's certificate holds this identity, and kPeerName as a host: peers know each other by id, wherever they are.
std::string peer_identity(const NodeId& node);
inline constexpr const char* kPeerName = "node.ringlet";

class PeerNet final : public Net, public GuestNet {
 public:
  PeerNet(const Clock& clock, Log& log, Executor& handshakes, std::vector<LoopExecutor*> loops);
  ~PeerNet() override;

  // Host names are resolved by `resolve`, which may block, on `names`. Call it before the first request; without it they are errors.
  using Resolve = std::function<Result<std::vector<std::string>>(const std::string& host)>;
  void resolve_with(Executor& names, Resolve resolve);

  // Who this node is, and who signs its peers' certificates. Any thread, at any time: calls go over new connections from then on, and those
  // under way are brought to their end.
  Status use(const KeyAndCertificate& own, const std::string& authority);
  // From any thread. Applies to open connections too. Requests of PeerStanding::outsider go to `outsiders`, which outlives stop().
  void trust(const KeyList& keys, PeerService& outsiders);
  Status listen(const std::string& host, uint16_t port);  // on the first loop; port 0 takes any free one
  uint16_t port() const { return listener_->port(); }
  void welcome(PeerService& guests) { guests_ = &guests; }  // outlives stop()

  Task<Result<Bytes>> ask_as_guest(std::string address, std::string authority, Bytes question,
                                   Instant deadline) override;
  Task<Result<Bytes>> ask_key_holder(std::string address, std::string key, Bytes question, Instant deadline) override;
  Task<Result<std::vector<std::string>>> resolve(std::string host) override;
  Result<std::string> fingerprint_of(const std::string& certificate) const override;

  Task<Result<Bytes>> call(NodeId to, Traffic traffic, Bytes request, Instant deadline) override;
  Task<Result<Bytes>> call_with_body(NodeId to, Traffic traffic, Bytes head, SharedBytes body,
                                     Instant deadline) override;
  Task<Result<Bytes>> probe(NodeId to, Bytes request, Instant deadline) override;
  void serve(NodeId self, PeerService& service) override;
  Task<void> stop() override;
  void set_peers(std::vector<PeerAddress> peers) override;

 private:
  struct Link;   // to one peer, for one class of traffic
  struct Route;  // names a link
  struct Part;   // of one loop
  class ForPeers;
  struct Remote;
  PeerStanding standing_of(Remote& remote) const;
  Part& here();
  std::string address_of(const NodeId& peer) const;  // empty: it is none
  bool is_peer(const NodeId& node) const;
  Task<Result<Bytes>> call_by(Route route, Bytes head, SharedBytes body, Instant deadline);
  Task<void> retire(Part& part, std::shared_ptr<PeerConnection> connection);
  Task<void> connect(Part& part, Link& link, NodeId peer, std::string address);
  Task<Result<Bytes>> ask_once(std::string address, std::string authority, std::optional<std::string> key,
                               Bytes question, Instant deadline);
  Task<Result<std::unique_ptr<Stream>>> open_tcp(Part& part, std::string address);
  Task<Result<std::unique_ptr<Stream>>> dial(Part& part, NodeId peer, std::string address);
  Task<void> accept_loop();
  Task<void> hear(Part& part, Socket socket);
  Task<void> hear_briefly(Part& part, std::unique_ptr<Stream> stream, NodeId peer, PeerService& service,
                          size_t message_bytes_max, size_t& count);
  Task<void> end(Part& part);

  const Clock& clock_;
  Log& log_;
  Executor& handshakes_;
  Executor* names_ = nullptr;
  Resolve resolve_;
  std::vector<std::unique_ptr<Part>> parts_;
  std::unique_ptr<TcpListener> listener_;
  TaskGroup accepting_;
  size_t next_part_ = 0;
  std::atomic<PeerService*> service_{nullptr}, guests_{nullptr}, outsiders_{nullptr};
  std::atomic<uint64_t> certificate_{0};   // counts use()
  std::atomic<uint64_t> keys_version_{1};  // rises with each trust()
  std::atomic<uint64_t> arrivals_{0};      // counts the connections that members have opened to this node
  Seldom tells_of_refused_{seconds(60)};   // connections
  mutable std::mutex mutex_;               // guards the rest
  std::vector<PeerAddress> peers_;
  KeyList keys_;
  std::shared_ptr<const TlsContext> as_server_, as_client_;
};

}  // namespace ringlet
