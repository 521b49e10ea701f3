// The broker has no task. It acts inside the calls of its clients and of the test.
#include "tests/sim/sim_broker.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "net/mqtt/broker_client.h"

namespace ringlet::sim {
namespace {

bool is_subscribed_topic(const std::string& filter, const std::string& topic) {
  std::vector<ingest::Tag> tags;
  return ingest::match_topic(filter, topic, tags);
}

}  // namespace

class SimBroker::Link final : public Stream {
 public:
  Link(SimBroker& broker, SimWorld& world, size_t from) : machine(from), broker_(broker), world_(world) {}
  ~Link() override { stop(); }

  Result<std::optional<size_t>> try_read(std::span<char> out) override {
    if (closes_when_read && output.empty()) stop();
    if (is_closed_ || is_read_ended_) return size_t{0};
    if (output.empty()) return std::nullopt;
    const size_t most = broker_.rng_.below(4) == 0 ? 1 + static_cast<size_t>(broker_.rng_.below(40)) : out.size();
    const size_t bytes = output.copy(out.data(), std::min(most, out.size()));
    output.erase(0, bytes);
    return bytes;
  }

  // The client writes whole packets.
  Result<size_t> try_write(BytesView bytes) override {
    if (world_.disk.crashed()) stop();
    if (is_closed_) return fail(Errc::io, "the connection was reset");
    for (ByteReader in(bytes); !in.done() && !is_closed_ && !hangs && !closes_when_read;) {
      const uint8_t first = in.u8(), length = in.u8();
      MUST(length < 0x80 && length <= in.left());
      broker_.handle(*this,
                     {static_cast<mqtt::PacketType>(first >> 4), static_cast<uint8_t>(first & 15), in.bytes(length)});
    }
    readable_.notify_all();
    return bytes.size();
  }

  Task<Status> wait_readable() override {
    co_await readable_.wait();
    co_return Status{};
  }
  Task<Status> wait_writable() override { co_return Status{}; }
  void end_write() override { stop(); }
  void end_read() override {
    is_read_ended_ = true;
    readable_.notify_all();
  }
  void stop() override {
    is_closed_ = true;
    if (session != nullptr) std::exchange(session, nullptr)->link = nullptr;
    readable_.notify_all();
  }
  const std::string& peer() const override { return peer_; }

  void send(unsigned first, BytesView body) {
    output.push_back(static_cast<char>(first));
    size_t length = body.size();
    for (; length >= 0x80; length >>= 7) output.push_back(static_cast<char>(length | 0x80));
    output.append(1, static_cast<char>(length)).append(body);
    readable_.notify_all();
  }

  const size_t machine;
  Bytes output;
  Session* session = nullptr;
  uint8_t version = 4;
  bool hangs = false, closes_when_read = false;

 private:
  SimBroker& broker_;
  SimWorld& world_;
  const std::string peer_ = "broker:1883";
  bool is_closed_ = false, is_read_ended_ = false;
  Event readable_;
};

void SimBroker::serve(SimCluster& cluster) {
  for (size_t m = 0; m < cluster.size(); ++m) serve(cluster.node(m), cluster.world(m), m);
}

void SimBroker::serve(NodeDriver& driver, SimWorld& world, size_t machine) {
  const mqtt::Dial from_machine = [this, &world, machine] { return dial(world, machine); };
  driver.enable_services().broker_client = [from_machine](Node& node, ingest::HeldSource& held) {
    return mqtt::keep_connected(node, held, from_machine);
  };
}

Task<Result<std::unique_ptr<Stream>>> SimBroker::dial(SimWorld& world, size_t machine) {
  co_await Executor::current()->sleep_until(world.clock.now() + millis(5));
  if (unreachable_from.contains(machine)) co_return fail(Errc::io, "cannot connect to the broker");
  co_return std::make_unique<Link>(*this, world, machine);
}

void SimBroker::handle(Link& link, const mqtt::Packet& packet) {
  if (packet.type == mqtt::PacketType::connect) return connect(link, mqtt::decode_connect(packet).value());
  if (packet.type == mqtt::PacketType::disconnect) return link.stop();
  if (packet.type == mqtt::PacketType::pingreq) return mqtt::encode_pingresp(link.output);
  MUST(link.session != nullptr);
  Session& session = *link.session;
  if (packet.type == mqtt::PacketType::puback) {
    MUST(session.in_flight > 0 && packet.body.size() == 2 &&
         ByteReader(packet.body).big<uint16_t>() == session.queue.front().id);
    session.queue.pop_front();
    --session.in_flight;
  } else {
    change_subscription(link, packet);
  }
  deliver(session);
}

void SimBroker::connect(Link& link, const mqtt::Connect& request) {
  if (request.version > newest_version)
    return mqtt::encode_connack(4, mqtt::Reason::unsupported_version, false, {}, link.output);
  MUST(!request.is_clean && request.keeps_session && !request.client_id.empty());
  const auto [entry, is_new] = sessions_.try_emplace(std::string(request.client_id));
  Session& session = entry->second;
  if (session.link != nullptr) session.link->stop();
  session.link = &link;
  session.in_flight = 0;
  link.session = &session;
  link.version = request.version;
  ++connections;
  mqtt::encode_connack(link.version, mqtt::Reason::success, !is_new, {}, link.output);
  deliver(session);
}

void SimBroker::change_subscription(Link& link, const mqtt::Packet& packet) {
  MUST(packet.flags == 2 && mqtt::decode_subscription(packet, link.version).value().filters == 1);
  ByteReader in(packet.body);
  const Bytes head(in.bytes(link.version == 5 ? 3 : 2));  // the ID and no properties, as in the answer
  const std::string filter(in.bytes(in.big<uint16_t>()));
  Session& session = *link.session;
  if (packet.type == mqtt::PacketType::unsubscribe) {
    session.filters.erase(filter);
    return link.send(0xB0, link.version == 5 ? head + '\0' : head);
  }
  if (refused_filters.contains(filter)) {
    if (refusal != Refusal::closes) link.send(0x90, head + '\x80');
    link.closes_when_read = refusal != Refusal::answers;
    return;
  }
  session.filters.insert(filter);
  link.send(0x90, head + '\1');
  for (const auto& [topic, payload] : retained_) {
    if (!is_subscribed_topic(filter, topic)) continue;
    if (retained_at_qos_0_.contains(topic))
      send_at_qos_0(link, {topic, payload, true});
    else
      session.queue.push_back({topic, payload, true});
  }
}

void SimBroker::send_at_qos_0(Link& link, const Queued& message) {
  Bytes body;
  ByteWriter out(body);
  out.big(static_cast<uint16_t>(message.topic.size()));
  out.bytes(message.topic);
  if (link.version == 5) out.u8(0);
  link.send(message.is_retained ? 0x31 : 0x30, body + message.payload);
}

void SimBroker::deliver(Session& session) const {
  size_t bytes = 0;
  for (size_t i = 0; i < session.in_flight; ++i) bytes += session.queue[i].payload.size();
  while (session.link != nullptr && session.in_flight < std::min(window, session.queue.size()) &&
         bytes < window_bytes) {
    Queued& message = session.queue[session.in_flight++];
    bytes += message.payload.size();
    const unsigned first = 0x32U | (message.id != 0 ? 8U : 0U) | (message.is_retained ? 1U : 0U);
    if (message.id == 0) message.id = session.last_id = static_cast<uint16_t>(session.last_id % UINT16_MAX + 1);
    Bytes body;
    ByteWriter out(body);
    out.big(static_cast<uint16_t>(message.topic.size()));
    out.bytes(message.topic);
    out.big(message.id);
    if (session.link->version == 5) out.u8(0);
    session.link->send(first, body + message.payload);
  }
}

void SimBroker::publish(const std::string& topic, const std::string& payload, bool retains) {
  if (retains) retained_[topic] = payload;
  if (retains) retained_at_qos_0_.erase(topic);
  for (auto& [id, session] : sessions_) {
    for (const std::string& filter : session.filters)
      if (is_subscribed_topic(filter, topic)) session.queue.push_back({topic, payload});
    deliver(session);
  }
}

void SimBroker::retain_at_qos_0(const std::string& topic, const std::string& payload) {
  retained_[topic] = payload;
  retained_at_qos_0_.insert(topic);
  publish_at_qos_0(topic, payload);
}

void SimBroker::publish_at_qos_0(const std::string& topic, const std::string& payload) {
  for (auto& [id, session] : sessions_)
    for (const std::string& filter : session.filters)
      if (session.link != nullptr && is_subscribed_topic(filter, topic)) send_at_qos_0(*session.link, {topic, payload});
}

void SimBroker::cut_connections() {
  for (auto& [id, session] : sessions_)
    if (session.link != nullptr) session.link->stop();
}

void SimBroker::hang_connections() {
  for (auto& [id, session] : sessions_) {
    if (session.link == nullptr) continue;
    session.link->hangs = true;
    std::exchange(session.link, nullptr)->session = nullptr;
  }
}

void SimBroker::forget_sessions() {
  cut_connections();
  sessions_.clear();
}

size_t SimBroker::unacknowledged() const {
  size_t messages = 0;
  for (const auto& [id, session] : sessions_) messages += session.queue.size();
  return messages;
}

std::set<std::string> SimBroker::filters() const {
  std::set<std::string> all;
  for (const auto& [id, session] : sessions_) all.insert(session.filters.begin(), session.filters.end());
  return all;
}

std::optional<size_t> SimBroker::connected_machine() const {
  for (const auto& [id, session] : sessions_)
    if (session.link != nullptr) return session.link->machine;
  return std::nullopt;
}

}  // namespace ringlet::sim
