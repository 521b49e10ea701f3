#include "net/peer/peer_frame.h"

#include <doctest/doctest.h>

#include "core/base/ring_limits.h"

namespace ringlet {

TEST_SUITE("peer_frame") {
  TEST_CASE("the bytes of version 1 are frozen") {
    Bytes bytes;
    encode_frame({PeerFrame::Kind::request, 7, Traffic::bulk, 2000, "hello"}, bytes);
    CHECK_EQ(to_hex(bytes),
             "0f0000000107000000"
             "02d007000068656c6c6f");
    bytes.clear();
    encode_frame({.kind = PeerFrame::Kind::answer, .call = 7, .message = "hi"}, bytes);
    CHECK_EQ(to_hex(bytes), "0700000002070000006869");
  }

  TEST_CASE("frames are taken one by one, once they are there whole") {
    Bytes bytes;
    for (const char* text : {"one", "two"})
      encode_frame({.kind = PeerFrame::Kind::answer, .call = 1, .message = text}, bytes);
    for (size_t there = 0; there < bytes.size() / 2; ++there) {
      BytesView in = BytesView(bytes).substr(0, there);
      const auto frame = decode_frame(in);
      REQUIRE(frame);
      CHECK_FALSE(frame->has_value());
      CHECK_EQ(in.size(), there);
    }
    BytesView in = bytes;
    for (const char* text : {"one", "two"}) CHECK_EQ((*decode_frame(in))->message, text);
    CHECK(in.empty());
  }

  TEST_CASE("a frame that is too long or makes no sense ends the connection") {
    const auto refused = [](uint32_t length, uint8_t kind) {
      Bytes bytes;
      ByteWriter out(bytes);
      out.little(length);
      out.u8(kind);
      out.bytes(Bytes(20, '\x7f'));
      BytesView in = bytes;
      return !decode_frame(in);
    };
    CHECK(refused(uint32_t{kPeerMessageBytesMax} + 100, 2));
    CHECK(refused(1, 2));
    CHECK(refused(15, 3));
    CHECK(refused(15, 1));  // of no class of traffic
    CHECK_FALSE(refused(15, 2));
  }
}

}  // namespace ringlet
