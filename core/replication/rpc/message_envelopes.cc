// The envelopes that may precede a message (messages.h): retention horizons first, then a trace session. Each has its own checksum.
#include "core/base/checksum.h"
#include "core/peer/peer_envelope.h"
#include "core/replication/rpc/bare_message.h"

namespace ringlet {

constexpr auto kTraceEnvelopeTag = static_cast<uint8_t>(PeerTag::trace);  // its checksum leaves out the tag

Bytes with_horizons(BytesView message, const Horizons& horizons, bool lists_them) {
  Bytes bytes = begin_envelope(PeerTag::horizons);
  bytes.reserve(16 + (lists_them ? horizons.encoded().size() : 0) + message.size());
  ByteWriter out(bytes);
  out.little(horizons.digest());
  lists_them ? out.bytes(horizons.encoded()) : encode_horizons({}, out);
  seal_envelope(bytes);
  out.bytes(message);
  return bytes;
}

Bytes with_trace(Bytes message, const std::optional<Uuid>& session) {
  if (!session) return message;
  Bytes bytes;
  ByteWriter out(bytes);
  out.little(checksum32(session->bytes(), kTraceEnvelopeTag));
  out.u8(kTraceEnvelopeTag);
  out.bytes(session->bytes());
  out.bytes(message);
  return bytes;
}

static Result<PeerMessage> decode_traced_message(BytesView bytes) {
  ByteReader in(bytes);
  const auto checksum = in.little<uint32_t>();
  if (in.u8() != kTraceEnvelopeTag) return decode_bare_message(bytes);
  const BytesView session = in.bytes(16);
  if (in.bad() || checksum != checksum32(session, kTraceEnvelopeTag)) return bad_peer_message("checksum mismatch");
  Result<PeerMessage> message = decode_bare_message(in.rest());
  if (!message) return message;
  message->trace = uuid_from_bytes(session);
  if (auto* read = std::get_if<PageCommand>(&message->body)) read->trace = message->trace;
  return message;
}

Result<PeerMessage> decode_message(BytesView bytes) {
  if (tag_of(bytes) != PeerTag::horizons) return decode_traced_message(bytes);
  ByteReader in(bytes.substr(kPeerMessageTagOffset + 1));
  HorizonNote note{.digest = in.little<uint64_t>()};
  TRY(note.horizons, decode_horizons(in));
  if (!open_envelope(bytes.substr(0, bytes.size() - in.left()), PeerTag::horizons))
    return bad_peer_message("checksum mismatch");
  TRY(PeerMessage message, decode_traced_message(in.rest()));
  message.retention = std::move(note);
  return message;
}

}  // namespace ringlet
