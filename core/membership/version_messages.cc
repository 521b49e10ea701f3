// The bytes of version messages. The checksum is filled in last.
#include "core/membership/version_messages.h"

#include "core/peer/peer_envelope.h"
#include "core/replication/rpc/earlier_releases.h"

namespace ringlet {
namespace {

enum class Kind : uint8_t { describe = 1, prepare = 2, description = 3, rejection = 4 };
constexpr size_t kReleaseBytesMax = 64;
constexpr uint8_t kOnTrial = 1;

std::unexpected<Error> malformed() { return fail(Errc::corrupt, "a peer's version message is malformed"); }

Result<FormatVersion> read_format(ByteReader& in) {
  const uint64_t number = in.unsigned_vint();
  if (in.bad() || number < kFirstFormat.raw || number > kFormatVersionMax) return malformed();
  return FormatVersion{static_cast<uint32_t>(number)};
}

Result<VersionMessage> read_body(Kind kind, ByteReader& in) {
  switch (kind) {
    case Kind::describe:
      return DescribeVersion{};
    case Kind::prepare: {
      TRY(const FormatVersion version, read_format(in));
      return PrepareFormat{version};
    }
    case Kind::description: {
      NodeVersion version;
      version.release = in.sized_bytes();
      TRY(version.supported, read_format(in));
      TRY(version.stored, read_format(in));
      version.is_on_trial = (in.u8() & kOnTrial) != 0;
      if (version.release.size() > kReleaseBytesMax || version.stored > version.supported) return malformed();
      return version;
    }
    case Kind::rejection:
      return VersionRejection{std::string(in.sized_bytes())};
  }
  return malformed();
}

}  // namespace

Bytes encode_version_message(const VersionMessage& message) {
  Bytes bytes = begin_envelope(PeerTag::versions);
  ByteWriter out(bytes);
  out.u8(static_cast<uint8_t>(message.index() + 1));  // the variant lists its types in the order of Kind
  if (const auto* prepare = std::get_if<PrepareFormat>(&message)) out.unsigned_vint(prepare->version.raw);
  if (const auto* version = std::get_if<NodeVersion>(&message)) {
    out.sized_bytes(std::string_view(version->release).substr(0, kReleaseBytesMax));
    out.unsigned_vint(version->supported.raw);
    out.unsigned_vint(version->stored.raw);
    out.u8(version->is_on_trial ? kOnTrial : 0);
  }
  if (const auto* rejection = std::get_if<VersionRejection>(&message)) out.sized_bytes(rejection->reason);
  seal_envelope(bytes);
  return bytes;
}

Result<VersionMessage> decode_version_message(BytesView bytes) {
  const auto body = open_envelope(bytes, PeerTag::versions);
  if (!body) return malformed();
  ByteReader in = *body;
  const auto kind = static_cast<Kind>(in.u8());
  TRY(VersionMessage message, read_body(kind, in));
  if (in.bad()) return malformed();
  return message;
}

Result<VersionMessage> decode_version_response(BytesView bytes) {
  if (is_version_message(bytes)) return decode_version_message(bytes);
  if (is_first_release_rejection(bytes)) return NodeVersion{};
  TRY(const PeerMessage message, decode_message(bytes));
  const auto* error = std::get_if<Error>(&message.body);
  if (error == nullptr) return malformed();
  return VersionRejection{error->detail};
}

bool is_version_message(BytesView bytes) { return tag_of(bytes) == PeerTag::versions; }

}  // namespace ringlet
