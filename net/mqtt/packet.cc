// Wills and most properties mean nothing to a database. They are checked for form and then ignored.
#include "net/mqtt/packet.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/utf8.h"
#include "core/features/ingest/limits.h"
#include "net/mqtt/limits.h"

namespace ringlet::mqtt {
namespace {

constexpr size_t kLengthBytesMax = 4;
constexpr size_t kPublishHeadBytesMax = 2 + 65535 + 2;  // topic and ID
constexpr uint8_t kBridgeBit = 0x80;                    // Mosquitto's `try_private`, in the version
constexpr uint8_t kSessionExpiry = 0x11, kAssignedId = 0x12, kAuthenticationMethod = 0x15, kReceiveMaximumId = 0x21,
                  kTopicAlias = 0x23, kMaximumPacketSize = 0x27, kServerKeepAlive = 0x13;
constexpr uint8_t kClean = 2, kPassword = 0x40, kUser = 0x80;  // flags of CONNECT

std::unexpected<Error> malformed(const char* what) { return fail(Errc::protocol, what); }

// nullopt if it is longer than four bytes. Check `in` for a length that is cut short.
std::optional<size_t> read_length(ByteReader& in) {
  size_t length = 0;
  for (size_t i = 0; i < kLengthBytesMax; ++i) {
    const uint8_t byte = in.u8();
    length |= size_t{byte & 0x7Fu} << (7 * i);
    if (byte < 0x80) return length;
  }
  return std::nullopt;
}

BytesView read_string(ByteReader& in) { return in.bytes(in.big<uint16_t>()); }
void write_string(ByteWriter& out, BytesView text) {
  MUST(text.size() <= UINT16_MAX);
  out.big(static_cast<uint16_t>(text.size()));
  out.bytes(text);
}
bool is_text(BytesView text) { return is_valid_utf8(text) && !text.contains('\0'); }

struct Properties {
  std::optional<uint32_t> session_expiry_s;
  uint16_t keep_alive_s = 0;
  bool has_authentication_method = false;
  BytesView reason;
};

Result<Properties> read_properties(ByteReader& packet, uint8_t version) {
  Properties properties;
  if (version < 5) return properties;
  const auto length = read_length(packet);
  ByteReader in(packet.bytes(length.value_or(SIZE_MAX)));
  while (!in.done()) {
    switch (const uint8_t id = in.u8()) {
      case 0x01:  // payload format
      case 0x17:  // request problem information
      case 0x19:  // request response information
      case 0x24:  // maximum QoS
      case 0x25:  // retain available
      case 0x28:  // wildcards available
      case 0x29:  // subscription identifiers available
      case 0x2A:  // shared subscriptions available
        in.u8();
        break;
      case kServerKeepAlive:
        properties.keep_alive_s = in.big<uint16_t>();
        break;
      case kReceiveMaximumId:
      case 0x22:  // topic alias maximum
        in.big<uint16_t>();
        break;
      case 0x02:  // message expiry
      case 0x18:  // will delay
      case kMaximumPacketSize:
        in.big<uint32_t>();
        break;
      case kSessionExpiry:
        properties.session_expiry_s = in.big<uint32_t>();
        break;
      case 0x0B:  // subscription identifier
        if (!read_length(in)) return malformed("a property is malformed");
        break;
      case 0x1F:
        properties.reason = read_string(in);
        break;
      case 0x26:  // user property
        read_string(in);
        [[fallthrough]];
      case 0x03:  // content type
      case 0x08:  // response topic
      case 0x09:  // correlation data
      case 0x16:  // authentication data
      case 0x1A:  // response information
      case 0x1C:  // server reference
      case kAssignedId:
      case kAuthenticationMethod:
        read_string(in);
        properties.has_authentication_method |= id == kAuthenticationMethod;
        break;
      default:
        return malformed(id == kTopicAlias ? "topic aliases are not supported" : "a property is unknown");
    }
  }
  if (in.bad() || packet.bad()) return malformed("the properties are cut short");
  return properties;
}

bool has_valid_flags(PacketType type, uint8_t flags, Peer sender) {
  switch (type) {
    case PacketType::publish:
      return (flags & 6) != 6;
    case PacketType::pubrel:
      return (flags & 7) == 2;  // version 3.1 may set DUP
    case PacketType::subscribe:
    case PacketType::unsubscribe:
      return (flags & 7) == 2 && sender == Peer::publisher;
    case PacketType::connect:
    case PacketType::pingreq:
      return flags == 0 && sender == Peer::publisher;
    case PacketType::connack:
    case PacketType::suback:
    case PacketType::unsuback:
    case PacketType::pingresp:
      return flags == 0 && sender == Peer::broker;
    case PacketType::disconnect:
      return flags == 0;
    default:
      return false;  // the others answer a PUBLISH, and Ringlet sends none
  }
}

void encode(PacketType type, BytesView body, Bytes& out) {
  ByteWriter writer(out);
  const unsigned flags = type == PacketType::subscribe || type == PacketType::unsubscribe ? 2 : 0;
  writer.u8(static_cast<uint8_t>(static_cast<unsigned>(type) << 4 | flags));
  size_t length = body.size();
  for (; length >= 0x80; length >>= 7) writer.u8(static_cast<uint8_t>(length | 0x80));
  writer.u8(static_cast<uint8_t>(length));
  writer.bytes(body);
}

uint8_t old_connack_code(Reason reason) {
  switch (reason) {
    case Reason::success:
      return 0;
    case Reason::unsupported_version:
      return 1;
    case Reason::bad_client_id:
      return 2;
    case Reason::bad_credentials:
      return 4;
    case Reason::not_authorized:
      return 5;
    default:
      return 3;  // server unavailable
  }
}

}  // namespace

void PacketReader::feed(BytesView bytes) {
  buffer_.erase(0, std::exchange(at_, 0));
  buffer_.reserve(needed_);
  buffer_.append(bytes);
}

Result<std::optional<Packet>> PacketReader::next() {
  const size_t skipped = std::min(to_skip_, buffer_.size() - at_);
  at_ += skipped;
  to_skip_ -= skipped;
  needed_ = 0;
  ByteReader in(BytesView(buffer_).substr(at_));
  if (!in.done()) {
    const uint8_t first = in.u8();
    Packet packet{static_cast<PacketType>(first >> 4), static_cast<uint8_t>(first & 15)};
    const bool is_broker = sender_ == Peer::broker;
    if (is_first_ != (packet.type == (is_broker ? PacketType::connack : PacketType::connect)))
      return malformed(is_broker ? "CONNACK must be the first packet, and only that"
                                 : "CONNECT must be the first packet, and only that");
    if (!has_valid_flags(packet.type, packet.flags, sender_))
      return malformed("a packet has an unexpected type or flags");
    const auto length = read_length(in);
    if (!length) return malformed("a packet's length is malformed");
    if (packet.type == PacketType::publish ? *length > kSkippedPacketBytesMax && !is_broker
                                           : *length > kControlPacketBytesMax)
      return fail(Errc::overloaded, "a packet is too large");
    const size_t kept = *length > ingest::kPacketBytesMax ? kPublishHeadBytesMax : *length;
    if (!in.bad() && in.left() >= kept) {
      packet.body = in.bytes(kept);
      to_skip_ = packet.skipped_bytes = *length - kept;
      at_ = buffer_.size() - in.left();
      is_first_ = false;
      return packet;
    }
    if (!in.bad()) needed_ = 1 + kLengthBytesMax + kept;
  }
  if (at_ > 0) Bytes(buffer_, std::exchange(at_, 0)).swap(buffer_);  // an idle connection holds no buffer
  return std::nullopt;
}

Result<Connect> decode_connect(const Packet& packet) {
  constexpr uint8_t kReserved = 1, kWill = 4, kWillOptions = 0x38;
  ByteReader in(packet.body);
  const BytesView protocol = read_string(in);
  const uint8_t level = in.u8();
  Connect connect{.version = static_cast<uint8_t>(level & ~kBridgeBit), .is_bridge = (level & kBridgeBit) != 0};
  if (in.bad() || (protocol != "MQTT" && protocol != "MQIsdp")) return malformed("the protocol is not MQTT");
  if (connect.version < 3 || connect.version > 5) return connect;
  const uint8_t flags = in.u8();
  if ((flags & kReserved) != 0 || ((flags & kWill) == 0 && (flags & kWillOptions) != 0))
    return malformed("CONNECT has invalid flags");
  connect.is_clean = (flags & kClean) != 0;
  connect.keep_alive_s = in.big<uint16_t>();
  TRY(const Properties properties, read_properties(in, connect.version));
  connect.keeps_session = connect.version == 5 ? properties.session_expiry_s.value_or(0) > 0 : !connect.is_clean;
  connect.has_authentication_method = properties.has_authentication_method;
  connect.client_id = read_string(in);
  if ((flags & kWill) != 0) {
    TRY_STATUS(read_properties(in, connect.version));
    const BytesView will_topic = read_string(in);
    connect.is_bridge |= will_topic.starts_with("$SYS/broker/connection/");  // version 5 has no bridge bit
    connect.marks_rounds = will_topic == "$SYS/ringlet/marked-rounds";
    read_string(in);
  }
  if ((flags & kUser) != 0) connect.user = read_string(in);
  if ((flags & kPassword) != 0) connect.password = read_string(in);
  if (in.bad() || !in.done() || !is_text(connect.client_id) || !is_text(connect.user))
    return malformed("CONNECT is malformed");
  return connect;
}

Result<Publish> decode_publish(const Packet& packet, uint8_t version) {
  TRY(const Publish publish, decode_forwarded_publish(packet, version));
  if (!publish.defect.empty()) return fail(Errc::protocol, std::string(publish.defect));
  return publish;
}

Result<Publish> decode_forwarded_publish(const Packet& packet, uint8_t version) {
  ByteReader in(packet.body);
  Publish publish{.qos = static_cast<uint8_t>(packet.flags >> 1 & 3),
                  .topic = read_string(in),
                  .is_retained = (packet.flags & 1) != 0,
                  .skipped_bytes = packet.skipped_bytes};
  if (publish.qos > 0) publish.id = in.big<uint16_t>();
  if (in.bad() || (publish.qos > 0 && publish.id == 0)) return malformed("PUBLISH is malformed");
  if (ByteReader after_properties = in; read_properties(after_properties, version))
    in = after_properties;
  else if (packet.skipped_bytes == 0)  // those of a large packet may be cut off
    publish.defect = "the message's properties are malformed or unknown, or have a topic alias";
  if (publish.topic.empty() || !is_text(publish.topic) || publish.topic.find_first_of("+#") != BytesView::npos)
    publish.defect = "a topic must be UTF-8, not empty, and without wildcards";
  publish.payload = in.rest();
  return publish;
}

Result<uint16_t> decode_release(const Packet& packet) {
  ByteReader in(packet.body);
  const auto id = in.big<uint16_t>();
  if (id == 0) return malformed("PUBREL is malformed");
  return id;
}

Result<Subscription> decode_subscription(const Packet& packet, uint8_t version) {
  ByteReader in(packet.body);
  Subscription subscription{in.big<uint16_t>()};
  TRY_STATUS(read_properties(in, version));
  for (; !in.done(); ++subscription.filters) {
    read_string(in);
    if (packet.type == PacketType::subscribe) in.u8();
  }
  if (in.bad() || subscription.id == 0 || subscription.filters == 0) return malformed("a list of filters is malformed");
  return subscription;
}

void encode_connack(uint8_t version, Reason reason, bool has_session, BytesView assigned_id, Bytes& out) {
  Bytes body, list;
  ByteWriter writer(body), properties(list);
  writer.u8(has_session && version > 3 ? 1 : 0);
  writer.u8(version == 5 ? static_cast<uint8_t>(reason) : old_connack_code(reason));
  if (reason == Reason::success) {
    properties.u8(kReceiveMaximumId);
    properties.big(kReceiveMaximum);
    properties.u8(kMaximumPacketSize);
    properties.big(static_cast<uint32_t>(ingest::kPacketBytesMax));
  }
  if (!assigned_id.empty()) {
    properties.u8(kAssignedId);
    write_string(properties, assigned_id);
  }
  MUST(list.size() < 0x80);
  if (version == 5) writer.sized_bytes(list);
  encode(PacketType::connack, body, out);
}

void encode_ack(PacketType type, uint8_t version, uint16_t id, Reason reason, Bytes& out) {
  char body[3];
  store_big(body, id);
  body[2] = static_cast<char>(reason);
  encode(type, {body, version == 5 && reason != Reason::success ? size_t{3} : size_t{2}}, out);
}

void encode_subscription_ack(PacketType request, uint8_t version, Subscription subscription, Bytes& out) {
  const bool subscribes = request == PacketType::subscribe;
  Bytes body;
  ByteWriter(body).big(subscription.id);
  if (version == 5) body.push_back('\0');
  if (subscribes || version == 5)
    body.append(subscription.filters, static_cast<char>(subscribes ? Reason::success : Reason::no_subscription));
  encode(subscribes ? PacketType::suback : PacketType::unsuback, body, out);
}

void encode_pingresp(Bytes& out) { encode(PacketType::pingresp, {}, out); }

void encode_disconnect(uint8_t version, Reason reason, Bytes& out) {
  const char code = static_cast<char>(reason);
  if (version == 5) encode(PacketType::disconnect, {&code, 1}, out);
}

// A broker that lacks version 5 refuses it with the code of an older version, and without properties.
Result<Connack> decode_connack(const Packet& packet, uint8_t version) {
  ByteReader in(packet.body);
  Connack connack{.has_session = (in.u8() & 1) != 0};
  const uint8_t code = in.u8();
  if (in.bad()) return malformed("CONNACK is malformed");
  connack.reason = static_cast<Reason>(code);
  for (const Reason reason : {Reason::unsupported_version, Reason::bad_client_id, Reason::server_busy,
                              Reason::bad_credentials, Reason::not_authorized})
    if (code == old_connack_code(reason)) connack.reason = reason;
  if (connack.reason != Reason::success) return connack;
  if (version == 5 && in.done()) return Connack{Reason::unsupported_version};
  TRY(const Properties properties, read_properties(in, version));
  connack.keep_alive_s = properties.keep_alive_s;
  connack.session_expiry_s = properties.session_expiry_s;
  return connack;
}

Result<SubscriptionAck> decode_subscription_ack(const Packet& packet, uint8_t version) {
  ByteReader in(packet.body);
  SubscriptionAck ack{in.big<uint16_t>()};
  TRY_STATUS(read_properties(in, version));
  if (packet.type == PacketType::suback) ack.code = in.u8();
  if (in.bad()) return malformed("the answer to a subscription is malformed");
  return ack;
}

Reason decode_disconnect(const Packet& packet) {
  return packet.body.empty() ? Reason::success : static_cast<Reason>(packet.body.front());
}

BytesView decode_reason_string(const Packet& packet, uint8_t version) {
  ByteReader in(packet.body);
  in.bytes(packet.type == PacketType::disconnect ? 1 : 2);
  return read_properties(in, version).value_or(Properties{}).reason;
}

void encode_connect(const Connect& connect, Bytes& out) {
  Bytes body, list;
  ByteWriter writer(body), properties(list);
  write_string(writer, "MQTT");
  writer.u8(connect.version);
  writer.u8(static_cast<uint8_t>((connect.is_clean ? kClean : 0) | (connect.user.empty() ? 0 : kUser) |
                                 (connect.password.empty() ? 0 : kPassword)));
  writer.big(connect.keep_alive_s);
  properties.u8(kSessionExpiry);
  properties.big(connect.keeps_session ? UINT32_MAX : uint32_t{0});  // the largest value means never
  properties.u8(kReceiveMaximumId);
  properties.big(kSourceReceiveMaximum);
  if (connect.version == 5) writer.sized_bytes(list);
  write_string(writer, connect.client_id);
  if (!connect.user.empty()) write_string(writer, connect.user);
  if (!connect.password.empty()) write_string(writer, connect.password);
  encode(PacketType::connect, body, out);
}

void encode_subscription(PacketType type, uint8_t version, uint16_t id, BytesView filter, Bytes& out) {
  Bytes body;
  ByteWriter writer(body);
  writer.big(id);
  if (version == 5) writer.u8(0);
  write_string(writer, filter);
  if (type == PacketType::subscribe) writer.u8(1);
  encode(type, body, out);
}

void encode_pingreq(Bytes& out) { encode(PacketType::pingreq, {}, out); }

void encode_client_disconnect(Bytes& out) { encode(PacketType::disconnect, {}, out); }

}  // namespace ringlet::mqtt
