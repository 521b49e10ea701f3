#include "net/mqtt/packet.h"

#include <doctest/doctest.h>

#include "core/features/ingest/limits.h"

namespace ringlet::mqtt {
namespace {

Bytes packet_bytes(std::string_view hex) {
  Bytes bytes;
  REQUIRE(from_hex(hex, bytes));
  return bytes;
}

// Version 5 with the bridge bit, a session expiry, the client "c", a will, the user "u" and the password "p".
constexpr std::string_view kConnectHex = "102000044d51545485c4003c05110000000a00016300000177000178000175000170";

TEST_SUITE("mqtt packets") {
  TEST_CASE("packets are decoded however their bytes are cut") {
    PacketReader reader;
    size_t packets = 0;
    for (const char c : packet_bytes(kConnectHex) + packet_bytes("340e0001740009072600016100016231")) {
      reader.feed({&c, 1});
      const auto packet = reader.next().value();
      if (!packet) continue;
      if (packets++ == 0) {
        const Connect connect = decode_connect(*packet).value();
        CHECK((connect.version == 5 && !connect.is_clean && connect.keeps_session && connect.keep_alive_s == 60));
        CHECK((connect.client_id == "c" && connect.user == "u" && connect.password == "p"));
      } else {
        const Publish publish = decode_publish(*packet, 5).value();
        CHECK((publish.qos == 2 && publish.id == 9 && publish.topic == "t" && publish.payload == "1"));
      }
    }
    CHECK_EQ(packets, 2);
  }
  TEST_CASE("the end of a PUBLISH that is too large is skipped, and the next packet is read") {
    constexpr size_t kBodyBytes = 1u << 19;
    static_assert(kBodyBytes > ingest::kPacketBytesMax);
    PacketReader reader;
    reader.feed(packet_bytes(kConnectHex) + packet_bytes("328080200001740007") + Bytes(kBodyBytes / 2 - 5, 'x'));
    REQUIRE(reader.next().value());
    const Packet large = reader.next().value().value();
    CHECK_EQ(large.body.size() + large.skipped_bytes, kBodyBytes);
    CHECK_EQ(decode_publish(large, 4).value().id, 7);
    CHECK_FALSE(reader.next().value());
    reader.feed(Bytes(kBodyBytes / 2, 'x') + packet_bytes("c000"));
    CHECK(reader.next().value().value().type == PacketType::pingreq);
  }
  TEST_CASE("a subscriber's packets have the bytes of the specifications") {
    Bytes out;
    encode_connect({.version = 5,
                    .is_clean = false,
                    .keeps_session = true,
                    .keep_alive_s = 60,
                    .client_id = "c",
                    .user = "u",
                    .password = "p"},
                   out);
    CHECK_EQ(to_hex(out), "101c00044d51545405c0003c0811ffffffff210400000163000175000170");
    out.clear();
    encode_subscription(PacketType::subscribe, 5, 1, "#", out);
    encode_subscription(PacketType::unsubscribe, 4, 2, "#", out);
    CHECK_EQ(to_hex(out), "820700010000012301a2050002000123");
    const Connack answer = decode_connack({.body = packet_bytes("01000a13001e11000000092401")}, 5).value();
    CHECK((answer.has_session && answer.keep_alive_s == 30 && answer.session_expiry_s == 9U));
    CHECK(decode_connack({.body = packet_bytes("0001")}, 5).value().reason == Reason::unsupported_version);
  }
  TEST_CASE("responses have the bytes of the specifications") {
    Bytes out;
    encode_connack(4, Reason::bad_credentials, false, {}, out);
    encode_ack(PacketType::puback, 4, 258, Reason::bad_payload, out);
    encode_disconnect(4, Reason::taken_over, out);
    CHECK_EQ(to_hex(out), "2002000440020102");
    out.clear();
    encode_connack(5, Reason::success, true, "i", out);
    encode_ack(PacketType::pubrec, 5, 258, Reason::bad_payload, out);
    encode_subscription_ack(PacketType::unsubscribe, 5, {1, 2}, out);
    encode_disconnect(5, Reason::taken_over, out);
    CHECK_EQ(to_hex(out), "200f01000c2101002700040000120001695003010299b0050001001111e0018e");
  }
}

}  // namespace
}  // namespace ringlet::mqtt
