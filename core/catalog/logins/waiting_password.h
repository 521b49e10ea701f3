// WaitingPassword: a recovered password that waits in metadata.db until the ring has a majority (core/node/offline/recover_role.h).
//
// Bytes: sized name, sized hash. No bytes mean that no password waits.
#pragma once

#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet {

struct WaitingPassword {
  std::string name, hash;  // empty: none waits
  bool operator==(const WaitingPassword&) const = default;
};

Bytes encode_waiting_password(const WaitingPassword& waiting);
Result<WaitingPassword> decode_waiting_password(BytesView bytes);  // Errc::corrupt

}  // namespace ringlet
