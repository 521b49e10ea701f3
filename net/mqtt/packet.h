// The packets of MQTT 3.1, 3.1.1 and 5 that the listener and a subscriber receive and send. Pure.
//
// A packet is a byte of type and flags, the length of its body in 1 to 4 bytes of 7 bits (lowest first), and the body. A string has a
// big-endian 16-bit length. [P] is version 5's list of properties, which starts with a length of the first kind.
//
//   CONNECT                       "MQTT", version, flags, keep-alive u16, [P], client ID, will ([P], topic, payload), user, password
//   CONNACK                       session present u8, reason u8, [P]
//   PUBLISH                       topic, ID u16 if QoS > 0, [P], payload
//   PUBACK, PUBREC, PUBREL, PUBCOMP   ID u16; in version 5 optionally reason u8, [P]
//   SUBSCRIBE, UNSUBSCRIBE        ID u16, [P], filters; those of SUBSCRIBE each with a byte of options
//   SUBACK, UNSUBACK              ID u16, [P], a reason for each filter; none in UNSUBACK before version 5
//
// Always holds
//   - bytes may arrive cut anywhere, and a packet's size is checked before its body is buffered
//   - decoders return Errc::protocol for a malformed packet, and views into its body otherwise
#pragma once

#include <optional>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet::mqtt {

enum class PacketType : uint8_t {
  connect = 1,
  connack = 2,
  publish = 3,
  puback = 4,
  pubrec = 5,
  pubrel = 6,
  pubcomp = 7,
  subscribe = 8,
  suback = 9,
  unsubscribe = 10,
  unsuback = 11,
  pingreq = 12,
  pingresp = 13,
  disconnect = 14,
};

// Version 5's codes. Earlier versions get their nearest one in CONNACK, and none elsewhere.
enum class Reason : uint8_t {
  success = 0,
  no_subscription = 0x11,
  unspecified = 0x80,
  malformed = 0x81,
  unsupported_version = 0x84,
  bad_client_id = 0x85,
  bad_credentials = 0x86,
  not_authorized = 0x87,
  server_busy = 0x89,
  shutting_down = 0x8B,
  bad_authentication_method = 0x8C,
  taken_over = 0x8E,
  bad_topic = 0x90,
  too_large = 0x95,
  bad_payload = 0x99,
};

struct Packet {
  PacketType type = PacketType::connect;
  uint8_t flags = 0;
  BytesView body;
  size_t skipped_bytes = 0;  // the end of a PUBLISH that is too large
};

enum class Peer : uint8_t { publisher, broker };

class PacketReader {
 public:
  explicit PacketReader(Peer sender = Peer::publisher) : sender_(sender) {}
  void feed(BytesView bytes);
  // nullopt: more bytes are needed. The packet is valid until the next call of either function. The first packet must be CONNECT,
  // or CONNACK from a broker. Errc::protocol, or Errc::overloaded for a packet that is too large.
  Result<std::optional<Packet>> next();
  size_t bytes_needed() const { return needed_; }  // for the whole of the incomplete packet, once its length is known

 private:
  Peer sender_;
  Bytes buffer_;
  size_t at_ = 0, needed_ = 0, to_skip_ = 0;
  bool is_first_ = true;
};

struct Connect {
  uint8_t version = 4;  // 3 is 3.1, 4 is 3.1.1. With any other than 3 to 5, the rest is not decoded
  bool is_clean = true, keeps_session = false, has_authentication_method = false;
  uint16_t keep_alive_s = 0;
  BytesView client_id, user, password;
  bool is_bridge = false;
  bool marks_rounds = false;  // of retained messages (bridge_repeats.h)
};

struct Publish {
  uint8_t qos = 0;
  uint16_t id = 0;
  BytesView topic, payload;
  bool is_retained = false;
  size_t skipped_bytes = 0;      // after `payload`
  std::string_view defect = {};  // a constant text; only from decode_forwarded_publish()
};

struct Subscription {
  uint16_t id = 0;
  size_t filters = 0;
};

struct Connack {
  Reason reason = Reason::success;
  bool has_session = false;
  // What the broker uses instead of the client's values.
  uint16_t keep_alive_s = 0;
  std::optional<uint32_t> session_expiry_s;
};

struct SubscriptionAck {
  uint16_t id = 0;
  uint8_t code = 0;  // of the first filter: the granted QoS, or a Reason
};

Result<Connect> decode_connect(const Packet& packet);
Result<Publish> decode_publish(const Packet& packet, uint8_t version);
// Brokers pass on topics and properties that MQTT forbids, and send the message again until it is acknowledged. So here they are
// only the message's `defect`.
Result<Publish> decode_forwarded_publish(const Packet& packet, uint8_t version);
Result<uint16_t> decode_release(const Packet& packet);
Result<Subscription> decode_subscription(const Packet& packet, uint8_t version);  // SUBSCRIBE or UNSUBSCRIBE

// These append to `out`.
void encode_connack(uint8_t version, Reason reason, bool has_session, BytesView assigned_id, Bytes& out);
void encode_ack(PacketType type, uint8_t version, uint16_t id, Reason reason, Bytes& out);  // PUBACK, PUBREC or PUBCOMP
// Grants each filter of a SUBSCRIBE at QoS 0, because some clients exit if one is refused.
void encode_subscription_ack(PacketType request, uint8_t version, Subscription subscription, Bytes& out);
void encode_pingresp(Bytes& out);
void encode_disconnect(uint8_t version, Reason reason, Bytes& out);  // nothing before version 5

// A subscriber's half.
Result<Connack> decode_connack(const Packet& packet, uint8_t version);
Result<SubscriptionAck> decode_subscription_ack(const Packet& packet, uint8_t version);  // SUBACK or UNSUBACK
Reason decode_disconnect(const Packet& packet);
BytesView decode_reason_string(const Packet& packet,
                               uint8_t version);          // of CONNACK, DISCONNECT or an ack; may be empty
void encode_connect(const Connect& connect, Bytes& out);  // version 4 or 5, without a will
// SUBSCRIBE, at QoS 1 and with the retained messages, or UNSUBSCRIBE.
void encode_subscription(PacketType type, uint8_t version, uint16_t id, BytesView filter, Bytes& out);
void encode_pingreq(Bytes& out);
void encode_client_disconnect(Bytes& out);

}  // namespace ringlet::mqtt
