// The envelope of every peer message of Traffic::data and Traffic::bulk, and the list of their tags. Pure.
//
// Envelope: u32 checksum of what follows (little-endian, seeded with the tag), u8 tag, the body.
// A tag never changes its meaning, because rings mix releases.
#pragma once

#include <optional>

#include "core/base/bytes.h"
#include "core/base/checksum.h"
#include "core/base/must.h"

namespace ringlet {

enum class PeerTag : uint8_t {
  snapshots = 1,
  replicas = 4,
  horizons = 0x30,  // these two stand before a message of `replicas`
  trace = 0x31,
  relay = 65,
  check_in = 0x7e,
  versions = 0x80,
  retention = 0x81,
  uplinks = 0x82,
  backups = 0x83,
  data_sets = 0x84,
  rollups = 0x85,
  secrets = 0x86,
  copies = 0x90,
  alerts = 0x8C,
  late_rows = 0x8E,
  updates = 0x8D,
  mqtt_sources = 0x93,
  keys = 0x8A
};

inline constexpr size_t kPeerMessageTagOffset = 4;

// Append the body to the result, and then seal it.
inline Bytes begin_envelope(PeerTag tag) {
  Bytes bytes(kPeerMessageTagOffset, '\0');
  bytes += static_cast<char>(tag);
  return bytes;
}

// The tag as it stands, which may be unknown or corrupt.
inline std::optional<PeerTag> tag_of(BytesView bytes) {
  if (bytes.size() <= kPeerMessageTagOffset) return std::nullopt;
  return PeerTag{static_cast<uint8_t>(bytes[kPeerMessageTagOffset])};
}

inline uint32_t envelope_checksum(BytesView bytes) {
  MUST(bytes.size() > kPeerMessageTagOffset);
  return checksum32(bytes.substr(kPeerMessageTagOffset), static_cast<uint8_t>(bytes[kPeerMessageTagOffset]));
}

inline void seal_envelope(Bytes& bytes) { store_little(bytes.data(), envelope_checksum(bytes)); }

// The body. None if the bytes are corrupt or have another tag. tag_of() checks that they hold a checksum.
inline std::optional<ByteReader> open_envelope(BytesView bytes, PeerTag tag) {  // NOLINTNEXTLINE(*-data-usage)
  if (tag_of(bytes) != tag || load_little<uint32_t>(bytes.data()) != envelope_checksum(bytes)) return std::nullopt;
  return ByteReader(bytes.substr(kPeerMessageTagOffset + 1));
}

}  // namespace ringlet
