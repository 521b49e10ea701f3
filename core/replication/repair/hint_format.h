// The version of hint files (hints.h has their layout).
#pragma once

#include "core/storage/metadata/record_log.h"

namespace ringlet {

inline constexpr RecordLogFormat kHintFormat{"RINGHINT", 1};

// Errc::invalid: the file is intact and of another version. Damage is no error here; decode_hints() reports it.
inline Status check_hint_version(BytesView bytes, const std::string& path) {
  const auto reader = RecordLogReader::open(kHintFormat, bytes, path);
  return reader || reader.error().code != Errc::invalid ? Status{} : fail(reader.error());
}

}  // namespace ringlet
