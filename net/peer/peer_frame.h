// How messages stand in a connection between two nodes. What they say is their users' (core/replication/rpc/messages.h).
//
// Frame, version 1 (little-endian): u32 length of what follows it; u8 kind: 1 request, 2 answer; u32 call; a request: u8 traffic,
// u32 milliseconds that its caller will wait; then the message.
#pragma once

#include <optional>

#include "core/base/ring_limits.h"
#include "core/env/net.h"

namespace ringlet {

struct PeerFrame {
  enum class Kind : uint8_t { request = 1, answer = 2 };
  Kind kind = Kind::request;
  uint32_t call = 0;  // an answer has its request's
  Traffic traffic = Traffic::data;
  uint32_t milliseconds = 0;
  BytesView message;
};

void encode_frame(const PeerFrame& frame, Bytes& out,
                  size_t more_bytes = 0);  // of the message, which the caller sends next
// The size of the frame that `in` begins with, or 0 if that is not known yet. REQUIRES: decode_frame() found no error.
size_t frame_bytes(BytesView in);
// Takes one off the front of `in`. nullopt: not all of it is there yet. Errc::corrupt: these bytes are no frame, or its message is larger.
Result<std::optional<PeerFrame>> decode_frame(BytesView& in, size_t message_bytes_max = kPeerMessageBytesMax);

}  // namespace ringlet
