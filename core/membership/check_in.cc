// The checksum is filled in last.
#include "core/membership/check_in.h"

#include <algorithm>

#include "core/peer/peer_envelope.h"

namespace ringlet {

Bytes encode_check_in(const CheckIn& message) {
  Bytes bytes = begin_envelope(PeerTag::check_in);
  ByteWriter out(bytes);
  out.u8(static_cast<uint8_t>(message.kind));
  out.u8(static_cast<uint8_t>(message.standing));
  out.big(message.run);
  out.sized_bytes(message.address);
  out.sized_bytes(message.twin);
  out.unsigned_vint(message.ring.raw);
  out.unsigned_vint(message.catalog.raw);
  out.signed_vint(message.wall.raw);
  out.u8((message.is_clock_trusted ? 1 : 0) | (message.is_clock_confirmed ? 2 : 0) | (message.has_future_data ? 4 : 0));
  encode_epoch(message.epoch, out);
  if (message.status) encode_member_status(*message.status, out);
  if (message.status && !(message.heartbeat.empty() && message.version.empty())) {
    out.sized_bytes(message.heartbeat);
    out.sized_bytes(message.version);
  }
  seal_envelope(bytes);
  return bytes;
}

Result<CheckIn> decode_check_in(BytesView bytes) {
  constexpr size_t kAddressBytesMax = 300;
  constexpr int64_t kWallMax = INT64_MAX / 4;  // so that differences cannot overflow
  const auto malformed = [] { return fail(Errc::corrupt, "a peer's check-in is malformed"); };
  const auto body = open_envelope(bytes, PeerTag::check_in);
  if (!body) return malformed();
  ByteReader in = *body;
  CheckIn message;
  message.kind = CheckIn::Kind{in.u8()};
  message.standing = Standing{in.u8()};
  message.run = in.big<uint64_t>();
  message.address = in.sized_bytes();
  message.twin = in.sized_bytes();
  message.ring = RingVersion{in.unsigned_vint()};
  message.catalog = SchemaVersion{in.unsigned_vint()};
  message.wall = Timestamp{std::clamp(in.signed_vint(), -kWallMax, kWallMax)};
  const uint8_t flags = in.u8();
  message.is_clock_trusted = (flags & 1) != 0;
  message.is_clock_confirmed = (flags & 2) != 0;
  message.has_future_data = (flags & 4) != 0;
  TRY(message.epoch, decode_epoch(in));
  if (!in.done()) message.status = decode_member_status(in);
  if (!in.done()) {
    message.heartbeat = in.sized_bytes();
    message.version = in.sized_bytes();
  }
  if (in.bad() || message.kind > CheckIn::Kind::reply || message.standing > Standing::clone ||
      std::max(message.address.size(), message.twin.size()) > kAddressBytesMax)
    return malformed();
  return message;
}

bool is_check_in(BytesView bytes) { return tag_of(bytes) == PeerTag::check_in; }

Standing judge_standing(const Ring& ring, const Epoch& epoch, const NodeId& node, const CheckIn& request) {
  const EpochOrder order = compare_epochs(epoch, request.epoch);
  if (order == EpochOrder::behind || order == EpochOrder::rival) return Standing::other_epoch;
  if (epoch.lost.contains(node)) return Standing::lost;
  const auto index = ring.find(node);
  if (!index) return ring.version() > request.ring ? Standing::removed : Standing::unknown;
  return ring.node(*index).state == RingNode::State::dead ? Standing::removed : Standing::member;
}

}  // namespace ringlet
