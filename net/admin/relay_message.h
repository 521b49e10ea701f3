// RelayMessage: an admin request that one node relays to another over the peer connection, and its response. One encoder and one
// decoder; a peer's bad bytes are an error.
//
// Message, version 65: u32 checksum of what follows (little-endian, seeded with the version), u8 version, u8 kind, then by kind:
//   1 request   sized method, sized path, sized query, sized body
//   2 response  vint status, sized body
// The version is stored where other peer messages have theirs, and is far from the numbers that they use.
#pragma once

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "net/http/http.h"

namespace ringlet::http {

Bytes encode_relayed(const Request& request);  // headers are not relayed
Bytes encode_relayed(const Response& response);
Result<Request> decode_relayed_request(BytesView bytes);    // Errc::corrupt
Result<Response> decode_relayed_response(BytesView bytes);  // Errc::corrupt

}  // namespace ringlet::http
