// Receiver: what a publisher's connection and a subscription have in common. One task reads packets and another stores the messages, so
// pings pass while the disk stalls.
//
// Always holds
//   - PUBACK and PUBREC are sent in the order of arrival, and only once the message is durable or rejected for good
//   - after a temporary failure nothing is acknowledged: the messages are tried again, and in the end the connection is closed
//   - messages that were queued are stored even if the peer has gone
//   - what is buffered is charged to Ingest::buffers(). When that is used up, the socket is not read
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/features/ingest/service/mqtt_ingest.h"
#include "net/mqtt/broker_window.h"
#include "net/mqtt/packet.h"
#include "net/mqtt/sessions.h"
#include "net/transport/stream.h"

namespace ringlet::mqtt {

class Receiver {
 public:
  virtual ~Receiver() = default;

  // Stores and acknowledges what has arrived, for a moment, and then closes.
  void end(Reason reason);
  void close() { stream_->stop(); }
  bool is_logged_in() const { return session_ != nullptr; }

 protected:
  // Receivers on one executor may share `read_buffer`.
  Receiver(Node& node, std::unique_ptr<Stream> stream, Peer peer, Bytes& read_buffer);

  virtual bool has_current_login() = 0;
  virtual void before_storing() {}
  // The message is durable or rejected. Returns the code for its acknowledgement.
  virtual Reason on_settled(const ingest::Message& message) = 0;

  // Starts to store what was read, sends what is due, waits for memory, and reads. False: the connection has ended.
  Task<bool> read_more();
  ingest::Message& enqueue(const Publish& publish);  // the result is valid until the caller suspends
  Status release(const Packet& pubrel);
  void hurry();                      // what is queued must not wait for a shared sync
  void begin_ending(Reason reason);  // like end(), but the peer is still read
  Task<void> finish_storing();
  Task<void> send();

  bool is_idle() const { return !is_storing_ && queued_.messages.empty(); }
  bool is_overdue() const;  // the peer has missed a deadline
  bool has_given_up() const { return has_given_up_; }
  const Status& last_store() const { return last_store_; }
  Unacknowledged acks_queued() const { return queued_.acks; }
  Unacknowledged acks_owed() const {
    return {queued_.acks.messages + taken_.acks.messages, queued_.acks.payload_bytes + taken_.acks.payload_bytes};
  }
  Instant now() const;

  ingest::Ingest& ingest_;
  ingest::MqttIngest& messages_;
  ingest::TopicMemory topic_memory_;  // close it after finish_storing()
  const std::unique_ptr<Stream> stream_;
  PacketReader reader_;
  Bytes output_;
  ingest::Publisher publisher_;
  Session* session_ = nullptr;
  uint8_t version_ = 4;
  std::optional<Reason> ending_;
  Duration silence_max_{};  // 0: no limit
  Instant packet_deadline_ = kNever, end_deadline_ = kNever;
  Instant idle_since_ = {};   // when it last ran out of messages to store
  Instant answered_at_ = {};  // of the last CONNACK or acknowledgement

 private:
  struct Receipt {
    uint8_t qos;
    uint16_t id;
  };
  struct Queue {
    std::vector<ingest::Message> messages;
    std::vector<Receipt> receipts;  // one for each message
    size_t bytes = 0;
    Unacknowledged acks;     // that its messages still wait for
    bool is_urgent = false;  // it must not wait for a shared sync
  };

  Task<void> store_queued();
  Task<void> store_taken(size_t& acknowledged);
  void give_up(size_t acknowledged, const Error& error);

  const Clock& clock_;
  Bytes& read_buffer_;
  Queue queued_, taken_;
  MemoryShare queues_memory_, packet_memory_;
  Status last_store_;
  bool is_storing_ = false, is_sending_ = false, has_given_up_ = false, awaits_turn_ = false;
  Instant read_deadline_ = kNever, send_deadline_ = kNever;
  Event progress_;
  TaskGroup storing_;
};

}  // namespace ringlet::mqtt
