// Connection: one publisher at the listener, with its login and its session. receiver.h stores and acknowledges its messages.
#pragma once

#include <atomic>

#include "net/mqtt/bridge_repeats.h"
#include "net/mqtt/receiver.h"
#include "net/transport/seldom.h"
#include "net/transport/tls_server.h"

namespace ringlet::mqtt {

// What the connections of one listener share.
struct ConnectionHost {
  Node& node;
  ingest::MqttIngest& messages;
  TlsServer& tls;
  Sessions sessions = {};
  Event connection_ended = {};
  Bytes read_buffer = {};
  Seldom warnings{seconds(60)};
};

class Connection final : public Receiver {
 public:
  Connection(ConnectionHost& host, std::unique_ptr<Stream> stream);

  Task<void> run();
  void abandon();          // closes the connection, and ends its wait for a login
  void check_deadlines();  // call it about once a second

 private:
  bool has_current_login() override;
  bool has_limited_login() const;
  Reason on_settled(const ingest::Message& message) override;

  Task<Status> read_packets();
  Task<Result<Reason>> connect(const Packet& packet);
  Task<Reason> log_in(const Connect& connect);
  Task<bool> open_session(const Connect& connect, bool& is_resumed);
  Status handle(const Packet& packet);
  Status receive(const Packet& packet);
  void warn(const std::string& text);

  ConnectionHost& host_;
  std::string token_;  // empty unless it logged in with one
  std::string session_key_;
  bool keeps_session_ = false;
  std::atomic<bool> is_abandoned_{false};
  BridgeRepeats repeats_;
};

}  // namespace ringlet::mqtt
