// The message with which a member fetches a CA's private key from another, from format version 2 on. The request's text is the CA's
// certificate. The response's text is its key, or empty if the peer does not have it or the sender may not.
//
// Encoding, version 1: u32 checksum of the rest (little-endian), u8 tag, u8 version, sized text.
#pragma once

#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/peer/node_service.h"

namespace ringlet {

Bytes encode_key_message(std::string_view text);
Result<std::string> decode_key_message(BytesView bytes);  // Errc::corrupt

}  // namespace ringlet
