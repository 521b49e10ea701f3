// Opens a tunnel through an HTTP proxy, on a loop or on a thread that may block. The connection then leads to `host`.
#pragma once

#include "core/env/clock.h"
#include "net/client/proxy.h"
#include "net/client/socket.h"
#include "net/transport/stream.h"

namespace ringlet::client {

Task<Status> open_tunnel(Stream& to_proxy, const Proxy& proxy, const std::string& host, uint16_t port,
                         const Clock& clock, Instant until);
Status open_tunnel(cli::ClientSocket& to_proxy, const Proxy& proxy, const std::string& host, uint16_t port,
                   const cli::SocketWaits& waits);

}  // namespace ringlet::client
