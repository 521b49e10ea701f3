// What nodes ask each other about their versions. One encoder and one decoder; a peer's bad bytes are an error.
//
// Release 0.1.0 rejects these bytes as a peer message of an unknown version, which is how its peers recognise it. The layout is frozen,
// because it is how any two releases find a common version. A later release may append fields, which the decoder skips.
//
// Message: u32 checksum of what follows (little-endian, seeded with the tag), u8 tag 0x80, u8 kind, then by kind
//   1 describe     nothing
//   2 prepare      vint format version: the receiver gives up the way back to releases that do not support it
//   3 description  sized release, vint newest supported format, vint format of the data directory, u8 flags (bit 0 firmware on trial)
//   4 rejection    sized reason
#pragma once

#include <string>
#include <variant>

#include "core/base/bytes.h"
#include "core/catalog/format_version.h"

namespace ringlet {

// The defaults describe a node of release 0.1.0.
struct NodeVersion {
  std::string release = "0.1.0";
  FormatVersion supported = kFirstFormat;  // the newest
  FormatVersion stored = kFirstFormat;     // releases that support less do not start on its data directory
  bool is_on_trial = false;                // a gateway that may still switch to its other firmware slot by itself
  bool operator==(const NodeVersion&) const = default;
};

struct DescribeVersion {
  bool operator==(const DescribeVersion&) const = default;
};
struct PrepareFormat {
  FormatVersion version;
  bool operator==(const PrepareFormat&) const = default;
};
struct VersionRejection {
  std::string reason;
  bool operator==(const VersionRejection&) const = default;
};
using VersionMessage = std::variant<DescribeVersion, PrepareFormat, NodeVersion, VersionRejection>;

Bytes encode_version_message(const VersionMessage& message);
Result<VersionMessage> decode_version_message(BytesView bytes);  // Errc::corrupt
Result<VersionMessage> decode_version_response(
    BytesView bytes);                      // also reads the rejection by 0.1.0, as its description
bool is_version_message(BytesView bytes);  // by its tag, which no other peer message has

}  // namespace ringlet
