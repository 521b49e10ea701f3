// SimBroker: an MQTT broker for the simulator. Nodes reach it with the production client, through streams that cut bytes anywhere.
//
// Always holds
//   - a session has one connection, and a newer one closes the older
//   - a session gets a copy of a message for each matching subscription, and keeps it until it is acknowledged
//   - nothing arrives from a machine that has lost its power
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "net/mqtt/packet.h"
#include "net/transport/stream.h"
#include "tests/sim/sim_cluster.h"

namespace ringlet::sim {

class SimBroker {
 public:
  explicit SimBroker(uint64_t seed) : rng_(seed) {}

  void serve(SimCluster& cluster);  // before its nodes start. The broker outlives them
  void serve(NodeDriver& driver, SimWorld& world, size_t machine);
  void publish(const std::string& topic, const std::string& payload, bool retains = false);  // at QoS 1
  // Retained, and not queued for a session without a connection. It is replayed at QoS 0.
  void retain_at_qos_0(const std::string& topic, const std::string& payload);
  void publish_at_qos_0(const std::string& topic, const std::string& payload);  // not retained
  void cut_connections();
  void hang_connections();  // they stay open, but nothing passes any more
  void forget_sessions();

  size_t unacknowledged() const;
  std::set<std::string> filters() const;
  std::optional<size_t> connected_machine() const;

  uint8_t newest_version = 5;
  size_t window = 20;
  size_t window_bytes = SIZE_MAX;     // of payloads; the last message may exceed it
  std::set<size_t> unreachable_from;  // machines
  std::set<std::string> refused_filters;
  enum class Refusal : uint8_t { answers, answers_and_closes, closes } refusal = Refusal::answers;
  size_t connections = 0;  // that were accepted

 private:
  class Link;
  struct Queued {
    std::string topic, payload;
    bool is_retained = false;
    uint16_t id = 0;  // 0: it was never sent
  };
  struct Session {
    std::set<std::string> filters;
    std::deque<Queued> queue;
    size_t in_flight = 0;  // so many at the queue's front
    uint16_t last_id = 0;
    Link* link = nullptr;
  };

  Task<Result<std::unique_ptr<Stream>>> dial(SimWorld& world, size_t machine);
  void handle(Link& link, const mqtt::Packet& packet);
  void connect(Link& link, const mqtt::Connect& request);
  void change_subscription(Link& link, const mqtt::Packet& packet);
  static void send_at_qos_0(Link& link, const Queued& message);
  void deliver(Session& session) const;

  SeededRng rng_;
  std::map<std::string, Session> sessions_;
  std::map<std::string, std::string> retained_;
  std::set<std::string> retained_at_qos_0_;  // topics
};

}  // namespace ringlet::sim
