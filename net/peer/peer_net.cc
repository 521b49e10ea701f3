// Links are dialled by tasks of their loop; whoever calls meanwhile waits for the connection as long as for the answer.
#include "net/peer/peer_net.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "core/base/must.h"
#include "core/base/ring_limits.h"
#include "core/env/run_on.h"
#include "net/transport/peer_deadline.h"

namespace ringlet {
namespace {

constexpr Duration kBetweenDials = millis(100), kHandshake = seconds(5), kGuestStays = seconds(20);
constexpr size_t kGuestsMax = 8, kGuestMessageBytesMax = 4096;  // of a loop at a time
constexpr size_t kUnprovenMax = 16,
                 kUnprovenMessageBytesMax = 60u << 10;  // the same, for nodes that this one cannot verify
constexpr size_t kAddressesTriedMax = 4;                // of a name, and at a time for a link
constexpr size_t kShakingMax = 32;  // hands: the same; each takes some 40 KB, and who is let go tries again

struct HostAndPort {
  std::string host;
  uint16_t port = 0;
};

// "10.0.0.7:7000", "[fe80::1]:7000", "gateway-7:7000"
HostAndPort split(const std::string& address) {
  const size_t colon = address.rfind(':');
  HostAndPort found{address.substr(0, colon), 0};
  if (colon != std::string::npos)
    std::from_chars(address.data() + colon + 1, address.data() + address.size(), found.port);
  if (found.host.starts_with('[') && found.host.ends_with(']'))
    found.host = found.host.substr(1, found.host.size() - 2);
  return found;
}

constexpr std::string_view kNodeIdentity = "spiffe://ringlet/node/";

// nullopt unless the other side presented the certificate of a node.
std::optional<PeerCredentials> credentials_of(const Stream& stream) {
  const TlsFacts& tls = *stream.tls();
  if (!tls.claimed_identity.starts_with(kNodeIdentity)) return std::nullopt;
  const auto node = parse_uuid(tls.claimed_identity.substr(kNodeIdentity.size()));
  if (!node) return std::nullopt;
  return PeerCredentials{*node, tls.key_fingerprint, !tls.identity.empty()};
}

Task<Bytes> empty_response() { co_return Bytes(); }

}  // namespace

std::string peer_identity(const NodeId& node) { return std::string(kNodeIdentity) + to_string(node); }

// The other side of a connection. Its standing is cached, so that a request takes no lock.
struct PeerNet::Remote {
  PeerCredentials credentials;
  PeerStanding standing = PeerStanding::outsider;
  uint64_t keys_version = 0;
};

// Routes the requests of one connection. It decides for each, because the connection may be older than a call of trust().
class PeerNet::ForPeers final : public PeerService {
 public:
  ForPeers(const PeerNet& net, PeerService& service, Remote& remote) : net_(net), service_(service), remote_(remote) {}
  Task<Bytes> answer(PeerRequest request) override {
    if (const PeerStanding standing = net_.standing_of(remote_); standing != PeerStanding::member) {
      PeerService* const outsiders = standing == PeerStanding::outsider ? net_.outsiders_.load() : nullptr;
      return outsiders != nullptr ? outsiders->answer(std::move(request)) : empty_response();
    }
    return service_.answer(std::move(request));
  }
  ByteSemaphore* large_messages() override { return service_.large_messages(); }

 private:
  const PeerNet& net_;
  PeerService& service_;
  Remote& remote_;
};

struct PeerNet::Link {
  std::shared_ptr<PeerConnection> connection;  // null: there is none
  Remote remote;
  std::set<std::string> dialling;  // addresses
  Event changed;
  uint64_t certificate = 0;  // under which it was made
  Instant again{};           // no dialling before, unless a member has connected since the last dial began
  uint64_t arrivals = 0;     // PeerNet::arrivals_ when it began
  Error problem{Errc::unavailable, {}, {}};
};

struct PeerNet::Route {
  NodeId peer;
  Traffic traffic = Traffic::data;
  bool is_bypass = false;  // the second connection, for probes
  auto operator<=>(const Route&) const = default;
};

struct PeerNet::Part {
  LoopExecutor* loop;
  TlsScratch scratch;
  std::map<Route, Link> links;
  std::list<PeerConnection*> heard;
  size_t shaking = 0, guests = 0, unproven = 0;
  TaskGroup tasks;
  bool stopping = false;
  Event stopped;
};

PeerNet::PeerNet(const Clock& clock, Log& log, Executor& handshakes, std::vector<LoopExecutor*> loops)
    : clock_(clock), log_(log), handshakes_(handshakes) {
  for (LoopExecutor* loop : loops) {
    parts_.push_back(std::make_unique<Part>());
    parts_.back()->loop = loop;
  }
}

PeerNet::~PeerNet() = default;

Status PeerNet::use(const KeyAndCertificate& own, const std::string& authority) {
  TRY(auto server, TlsContext::make(TlsContext::Server{own, authority, TlsContext::PeerCertificate::welcome}));
  TRY(auto client,
      TlsContext::make(TlsContext::Client{.authority = authority, .own = own, .is_checked_by_caller = true}));
  const std::lock_guard lock(mutex_);
  as_server_ = std::move(server);
  as_client_ = std::move(client);
  ++certificate_;
  return {};
}

void PeerNet::trust(const KeyList& keys, PeerService& outsiders) {
  const std::lock_guard lock(mutex_);
  keys_ = keys;
  outsiders_ = &outsiders;
  ++keys_version_;
}

PeerStanding PeerNet::standing_of(Remote& remote) const {
  if (remote.keys_version != keys_version_.load()) {
    const std::lock_guard lock(mutex_);
    remote.keys_version = keys_version_.load();
    remote.standing = keys_.standing_of(remote.credentials);
  }
  return remote.standing;
}

void PeerNet::set_peers(std::vector<PeerAddress> peers) {
  const std::lock_guard lock(mutex_);
  peers_ = std::move(peers);
}

void PeerNet::serve(NodeId, PeerService& service) { service_ = &service; }

Result<std::string> PeerNet::fingerprint_of(const std::string& certificate) const {
  TRY(const CertificateFacts facts, read_certificate(certificate));
  return facts.fingerprint;
}

std::string PeerNet::address_of(const NodeId& peer) const {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(peers_, peer, &PeerAddress::id);
  return found == peers_.end() ? std::string() : found->address;
}

bool PeerNet::is_peer(const NodeId& node) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(peers_, [&](const PeerAddress& peer) { return peer.id == node; });
}

PeerNet::Part& PeerNet::here() {
  const auto part = std::ranges::find_if(parts_, [](const auto& p) { return p->loop->is_current(); });
  MUST(part != parts_.end());
  return **part;
}

// --- calling ---------------------------------------------------------------------------------------------------------

Task<Result<Bytes>> PeerNet::call(NodeId to, Traffic traffic, Bytes request, Instant deadline) {
  return call_by({to, traffic}, std::move(request), nullptr, deadline);
}

Task<Result<Bytes>> PeerNet::call_with_body(NodeId to, Traffic traffic, Bytes head, SharedBytes body,
                                            Instant deadline) {
  return call_by({to, traffic}, std::move(head), std::move(body), deadline);
}

Task<Result<Bytes>> PeerNet::probe(NodeId to, Bytes request, Instant deadline) {
  const auto& links = here().links;
  const auto data = links.find({to, Traffic::data});
  const bool is_occupied =
      data != links.end() && data->second.connection && data->second.connection->has_large_message();
  return call_by({to, Traffic::data, is_occupied}, std::move(request), nullptr, deadline);
}

Task<Result<Bytes>> PeerNet::call_by(Route route, Bytes head, SharedBytes body, Instant deadline) {
  MUST(deadline != kNever);
  if (head.size() + (body ? body->size() : 0) > kPeerMessageBytesMax)
    co_return fail(Errc::invalid, "the message is too large for a peer");
  if (!is_peer(route.peer)) co_return fail(Errc::unavailable, "this ring has no such node");
  Part& part = here();
  Link& link = part.links[route];
  if (link.connection && (link.certificate != certificate_.load() || standing_of(link.remote) != PeerStanding::member))
    part.tasks.spawn(retire(part, std::exchange(link.connection, nullptr)));
  bool has_dialled = false;
  while (!link.connection) {
    if (part.stopping) co_return fail(Errc::unavailable, "this node is shutting down");
    if (std::string address = address_of(route.peer);
        !link.dialling.contains(address) && link.dialling.size() < kAddressesTriedMax) {
      const uint64_t arrivals = arrivals_.load();
      if (clock_.now() < link.again && (link.arrivals == arrivals || has_dialled)) co_return fail(link.problem);
      link.arrivals = arrivals;
      has_dialled = true;
      link.dialling.insert(address);
      part.tasks.spawn(connect(part, link, route.peer, std::move(address)));
      continue;
    }
    if (!co_await link.changed.wait_until(deadline)) co_return fail(Errc::unavailable, "timed out while connecting");
  }
  const std::shared_ptr<PeerConnection> connection = link.connection;
  co_return co_await connection->call(route.traffic, std::move(head), deadline, std::move(body));
}

// New calls go over another connection, under the new certificate. Those that are under way have as long as any may have.
Task<void> PeerNet::retire(Part& part, std::shared_ptr<PeerConnection> connection) {
  const Instant end = clock_.now() + seconds(kPeerSecondsMax);
  while (!part.stopping && co_await part.stopped.wait_until(end)) {
  }
  connection->stop();
}

Task<void> PeerNet::connect(Part& part, Link& link, NodeId peer, std::string address) {
  const uint64_t certificate = certificate_.load();
  auto stream = co_await dial(part, peer, address);
  link.dialling.erase(address);
  if (link.connection) co_return;  // another address was faster
  if (stream && !part.stopping) {
    link.certificate = certificate;
    link.remote = {credentials_of(**stream).value_or(PeerCredentials{})};
    link.connection = std::make_shared<PeerConnection>(clock_, *std::move(stream), peer, nullptr);
    link.changed.notify_all();
    const std::shared_ptr<PeerConnection> connection = link.connection;
    co_await connection->run();
    if (link.connection != connection) co_return;  // another has taken its place
    link.connection.reset();
    link.problem.detail = "the connection was closed";
  } else {
    link.problem = stream ? Error{Errc::unavailable, "this node is shutting down", {}} : std::move(stream).error();
    if (link.problem.code != Errc::unauthorized) link.problem.code = Errc::unavailable;
  }
  link.again = clock_.now() + kBetweenDials;
  link.changed.notify_all();
}

void PeerNet::resolve_with(Executor& names, Resolve resolve) {
  names_ = &names;
  resolve_ = std::move(resolve);
}

// A numeric address never waits behind a slow name server.
Task<Result<std::vector<std::string>>> PeerNet::resolve(std::string host) {
  if (names_ == nullptr || is_numeric_address(host)) co_return std::vector{std::move(host)};
  const auto look_up = [&] { return resolve_(host); };
  CO_TRY(std::vector<std::string> hosts, co_await run_on(*names_, look_up));
  hosts.resize(std::min(hosts.size(), kAddressesTriedMax));
  co_return hosts;
}

// Of a name's addresses, the first that accepts is used.
Task<Result<std::unique_ptr<Stream>>> PeerNet::open_tcp(Part& part, std::string address) {
  const HostAndPort at = split(address);
  CO_TRY(const std::vector<std::string> hosts, co_await resolve(at.host));
  MUST(!hosts.empty());
  for (size_t tried = 1;; ++tried) {
    auto connected = co_await tcp_connect(*part.loop, hosts[tried - 1], at.port, seconds(kPeerSilenceSeconds));
    if (connected || tried == hosts.size()) co_return connected;
  }
}

Task<Result<std::unique_ptr<Stream>>> PeerNet::dial(Part& part, NodeId peer, std::string address) {
  std::shared_ptr<const TlsContext> context;
  {
    const std::lock_guard lock(mutex_);
    context = as_client_;
  }
  if (!context) co_return fail(Errc::unavailable, "this node has no certificate for its peers");
  CO_TRY(auto connected, co_await open_tcp(part, address));
  CO_TRY(auto stream, co_await begin_tls(std::move(connected), std::move(context), kPeerName, handshakes_, part.scratch,
                                         clock_, clock_.now() + kHandshake));
  Remote remote{credentials_of(*stream).value_or(PeerCredentials{})};
  const PeerStanding standing = standing_of(remote);
  const bool is_expected = remote.credentials.node == peer;
  if (standing == PeerStanding::impostor ||
      (standing == PeerStanding::outsider && !is_expected && !remote.credentials.is_signed))
    co_return fail(Errc::unauthorized, "the TLS key of the node at " + address + " does not belong to this ring");
  if (!is_expected)
    co_return fail(Errc::unavailable, address + " is a different node: " + peer_identity(remote.credentials.node));
  if (standing != PeerStanding::member)
    co_return fail(Errc::unavailable, "the ring does not list the key of the node at " + address);
  co_return stream;
}

// --- hearing ---------------------------------------------------------------------------------------------------------

Status PeerNet::listen(const std::string& host, uint16_t port) {
  TRY(listener_, TcpListener::open(*parts_.front()->loop, host, port));
  accepting_.spawn(accept_loop());
  return {};
}

Task<void> PeerNet::accept_loop() {
  while (true) {
    auto socket = co_await listener_->accept();
    if (!socket && socket.error().code != Errc::overloaded) co_return;
    if (!socket) {
      co_await parts_.front()->loop->sleep_until(clock_.now() + kBetweenDials);
      continue;
    }
    Part& part = *parts_[next_part_++ % parts_.size()];
    co_await part.loop->hop();
    if (!part.stopping && part.tasks.running() < kPeerConnectionsMax) part.tasks.spawn(hear(part, *std::move(socket)));
    co_await parts_.front()->loop->hop();
  }
}

Task<void> PeerNet::hear(Part& part, Socket socket) {
  std::shared_ptr<const TlsContext> context;
  {
    const std::lock_guard lock(mutex_);
    context = as_server_;
  }
  if (!context || part.shaking >= kShakingMax) co_return;
  ++part.shaking;
  auto accepted = make_tcp_stream(*part.loop, std::move(socket));
  auto stream = co_await begin_tls(std::move(accepted), std::move(context), "", handshakes_, part.scratch, clock_,
                                   clock_.now() + kHandshake);
  --part.shaking;
  if (!stream && stream.error().code == Errc::unauthorized) co_return;  // a node of another ring: it says so as a guest
  if (!stream) {
    if (tells_of_refused_.may(clock_.now()))
      log_.warning("node", "rejected a connection to the peer port: " + stream.error().detail);
    co_return;
  }
  if (part.stopping) co_return;
  const auto credentials = credentials_of(**stream);
  if (!credentials && guests_ != nullptr && part.guests < kGuestsMax)
    co_return co_await hear_briefly(part, *std::move(stream), {}, *guests_, kGuestMessageBytesMax, part.guests);
  if (!credentials || service_ == nullptr) co_return;
  Remote remote{*credentials};
  const PeerStanding standing = standing_of(remote);
  if (standing == PeerStanding::impostor) {
    if (tells_of_refused_.may(clock_.now()))
      log_.warning("node", "rejected a connection from " + (*stream)->peer() + ", which claims to be node " +
                               to_string(credentials->node) + " but does not have that node's key");
    co_return;
  }
  ForPeers service(*this, *service_, remote);
  if (standing != PeerStanding::member && !credentials->is_signed) {
    if (part.unproven < kUnprovenMax)
      co_await hear_briefly(part, *std::move(stream), credentials->node, service, kUnprovenMessageBytesMax,
                            part.unproven);
    co_return;
  }
  if (standing == PeerStanding::member) ++arrivals_;
  PeerConnection connection(clock_, *std::move(stream), credentials->node, &service);
  const auto at = part.heard.insert(part.heard.end(), &connection);
  co_await connection.run();
  part.heard.erase(at);
}

// --- guests ----------------------------------------------------------------------------------------------------------

Task<void> PeerNet::hear_briefly(Part& part, std::unique_ptr<Stream> stream, NodeId peer, PeerService& service,
                                 size_t message_bytes_max, size_t& count) {
  ++count;
  PeerDeadline leaves(clock_, *stream, PeerDeadline::Ends::all);
  leaves.set(clock_.now() + kGuestStays);
  PeerConnection connection(clock_, std::move(stream), peer, &service, message_bytes_max);
  const auto at = part.heard.insert(part.heard.end(), &connection);
  co_await connection.run();
  part.heard.erase(at);
  co_await leaves.join();
  --count;
}

Task<Result<Bytes>> PeerNet::ask_as_guest(std::string address, std::string authority, Bytes question,
                                          Instant deadline) {
  return ask_once(std::move(address), std::move(authority), std::nullopt, std::move(question), deadline);
}

Task<Result<Bytes>> PeerNet::ask_key_holder(std::string address, std::string key, Bytes question, Instant deadline) {
  return ask_once(std::move(address), {}, std::move(key), std::move(question), deadline);
}

Task<Result<Bytes>> PeerNet::ask_once(std::string address, std::string authority, std::optional<std::string> key,
                                      Bytes question, Instant deadline) {
  Part& part = here();
  CO_TRY(auto context, TlsContext::make(TlsContext::Client{std::move(authority), {}}));
  CO_TRY(auto connected, co_await open_tcp(part, address));
  CO_TRY(auto stream, co_await begin_tls(std::move(connected), std::move(context), kPeerName, handshakes_, part.scratch,
                                         clock_, std::min(deadline, clock_.now() + kHandshake)));
  if (key && (key->empty() || stream->tls()->key_fingerprint != *key))
    co_return fail(Errc::unauthorized, "the TLS key at " + address +
                                           " is not that member's: check that no proxy ends TLS on the peer port");
  PeerConnection connection(clock_, std::move(stream), {}, nullptr);
  TaskGroup running;
  running.spawn(connection.run());
  const auto at = part.heard.insert(part.heard.end(), &connection);  // so that stop() ends the call
  auto answer = co_await connection.call(Traffic::control, question, deadline);
  part.heard.erase(at);
  connection.stop();
  co_await running.join();
  co_return answer;
}

// --- the end ---------------------------------------------------------------------------------------------------------

Task<void> PeerNet::stop() {
  Executor& home = *Executor::current();
  if (listener_) {
    co_await parts_.front()->loop->hop();
    listener_->stop();
    co_await accepting_.join();
  }
  for (const auto& part : parts_) {
    co_await part->loop->hop();
    co_await end(*part);
  }
  co_await home.hop();
  service_ = guests_ = outsiders_ = nullptr;
}

Task<void> PeerNet::end(Part& part) {
  part.stopping = true;
  part.stopped.notify_all();
  for (PeerConnection* connection : part.heard) connection->stop();
  for (auto& [to, link] : part.links) {
    if (link.connection) link.connection->stop();
    link.changed.notify_all();
  }
  co_await part.tasks.join();
}

}  // namespace ringlet
