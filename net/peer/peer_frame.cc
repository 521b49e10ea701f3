// One encode, one decode. A length is checked before anything is kept for it.
#include "net/peer/peer_frame.h"

namespace ringlet {
namespace {

constexpr size_t kLengthBytes = 4, kAnswerHeadBytes = 5, kRequestHeadBytes = 10;

}  // namespace

void encode_frame(const PeerFrame& frame, Bytes& out, size_t more_bytes) {
  const bool asks = frame.kind == PeerFrame::Kind::request;
  ByteWriter writer(out);
  writer.little(
      static_cast<uint32_t>((asks ? kRequestHeadBytes : kAnswerHeadBytes) + frame.message.size() + more_bytes));
  writer.u8(static_cast<uint8_t>(frame.kind));
  writer.little(frame.call);
  if (asks) {
    writer.u8(static_cast<uint8_t>(frame.traffic));
    writer.little(frame.milliseconds);
  }
  out += frame.message;
}

size_t frame_bytes(BytesView in) {
  return in.size() < kLengthBytes ? 0 : kLengthBytes + load_little<uint32_t>(in.data());
}

Result<std::optional<PeerFrame>> decode_frame(BytesView& in, size_t message_bytes_max) {
  if (in.size() < kLengthBytes) return std::nullopt;
  const size_t length = load_little<uint32_t>(in.data());
  if (length < kAnswerHeadBytes || length > kRequestHeadBytes + message_bytes_max)
    return fail(Errc::corrupt, "invalid frame length of " + std::to_string(length) + " bytes");
  if (in.size() - kLengthBytes < length) return std::nullopt;
  ByteReader reader(in.substr(kLengthBytes, length));
  PeerFrame frame;
  frame.kind = static_cast<PeerFrame::Kind>(reader.u8());
  frame.call = reader.little<uint32_t>();
  if (frame.kind == PeerFrame::Kind::request) {
    frame.traffic = static_cast<Traffic>(reader.u8());
    frame.milliseconds = reader.little<uint32_t>();
  }
  const bool known = frame.kind == PeerFrame::Kind::request || frame.kind == PeerFrame::Kind::answer;
  if (reader.bad() || !known || frame.traffic > Traffic::bulk) return fail(Errc::corrupt, "malformed frame");
  frame.message = reader.rest();
  in.remove_prefix(kLengthBytes + length);
  return frame;
}

}  // namespace ringlet
