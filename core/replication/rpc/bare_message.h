// What message_envelopes.cc needs of messages.cc. Other code calls decode_message().
#pragma once

#include "core/replication/rpc/messages.h"

namespace ringlet {

Result<PeerMessage> decode_bare_message(BytesView bytes);  // without horizons or a trace session
std::unexpected<Error> bad_peer_message(const std::string& what);

}  // namespace ringlet
