// Connection: one publisher. One task reads packets and another stores them, so pings are answered while the disk stalls.
//
// Always holds
//   - PUBACK and PUBREC are sent in the order of arrival, and only once the message is durable or rejected for good
//   - after a temporary failure nothing is acknowledged: the messages are tried again, and in the end the connection is closed
//   - messages that were read are stored even if the client has gone
//   - what is buffered is charged to Ingest::buffers(). When that is used up, the socket is not read
#pragma once

#include "core/features/ingest/service/mqtt_ingest.h"
#include "net/mqtt/bridge_repeats.h"
#include "net/mqtt/packet.h"
#include "net/mqtt/sessions.h"
#include "net/transport/seldom.h"
#include "net/transport/tls_server.h"

namespace ringlet::mqtt {

// What the connections of one listener share.
struct ConnectionHost {
  Node& node;
  ingest::Ingest& ingest;
  ingest::MqttIngest& messages;
  TlsServer& tls;
  Sessions sessions = {};
  Event connection_ended = {};
  Bytes read_buffer = {};
  Seldom warnings{seconds(60)};
};

class Connection {
 public:
  Connection(ConnectionHost& host, std::unique_ptr<Stream> stream);

  Task<void> run();
  // Stores and acknowledges what has arrived, for a moment, and then closes.
  void end(Reason reason);
  void close() { stream_->stop(); }
  void check_deadlines();  // call it about once a second
  bool is_logged_in() const { return session_ != nullptr; }

 private:
  struct Receipt {
    uint8_t qos;
    uint16_t id;
  };
  struct Queue {
    std::vector<ingest::Message> messages;
    std::vector<Receipt> receipts;  // one for each message
    size_t bytes = 0;
    bool is_urgent = false;  // it must not wait for a shared sync
  };

  Task<Status> read_packets();
  Task<bool> read_more();
  Task<Result<Reason>> connect(const Packet& packet);
  Task<Reason> log_in(const Connect& connect);
  Task<bool> open_session(const Connect& connect, bool& is_resumed);
  Status handle(const Packet& packet);
  Status enqueue(const Packet& packet);
  void hurry();
  Task<void> store_queued();
  Task<Status> store_taken(size_t& acknowledged);
  void give_up(size_t acknowledged, const Error& error);
  bool has_current_login();
  Task<void> send();
  void warn(const std::string& text);
  Instant now() const;

  ConnectionHost& host_;
  const std::unique_ptr<Stream> stream_;
  PacketReader reader_;
  Bytes output_;
  Queue queued_, taken_;
  MemoryShare queues_memory_, packet_memory_;
  ingest::Publisher publisher_;
  std::string token_;  // empty unless it logged in with one
  std::string session_key_;
  Session* session_ = nullptr;
  uint8_t version_ = 4;
  bool keeps_session_ = false, is_storing_ = false, is_sending_ = false, has_given_up_ = false;
  std::optional<Reason> ending_;
  Duration silence_max_{};  // 0: no limit
  Instant read_deadline_ = kNever, packet_deadline_ = kNever, send_deadline_ = kNever, end_deadline_ = kNever;
  BridgeRepeats repeats_;
  Instant idle_since_ = {};   // when it last ran out of messages to store
  Instant answered_at_ = {};  // of the last CONNACK or acknowledgement
  bool awaits_turn_ = false;
  Event progress_;
  TaskGroup storing_;
};

}  // namespace ringlet::mqtt
