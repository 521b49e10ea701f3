// The advice with which some rejections end. It is their Advice payload too, by which recent_rejections.cc recognizes the cause.
#pragma once

namespace ringlet::ingest {

inline constexpr const char* kTypeAdvice = "; send such values under another name than ";  // the column follows
inline constexpr const char* kUnknownMemberAdvice =
    ": add it, or run `ringlet mqtt set` with --unknown-members ignore or add";
inline constexpr const char* kCreationLimitAdvice = ": drop some, or create further ones with CQL";
inline constexpr const char* kMajorityAdvice = ": start those that are down, or recover the ring";
inline constexpr const char* kCollisionAdvice = ": rename one on the device";
inline constexpr const char* kSparkplugAdvice =
    ": have the device or a gateway publish JSON, or store the bytes in a blob column";
inline constexpr const char* kBadPacketAdvice = ": correct the device that publishes it";
inline constexpr const char* kOtherSourcesAdvice = ": add `--source @listener` to them with `ringlet mqtt set`";
inline constexpr const char* kSameRowAdvice =
    ": use a table whose key ends with `nanos`, or has the member that tells them apart";

}  // namespace ringlet::ingest
