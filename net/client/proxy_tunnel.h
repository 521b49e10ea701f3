// Opens a tunnel through an HTTP proxy, on a shard's loop or on Asio's. The connection then leads to `host`.
#pragma once

#include "core/env/clock.h"
#include "net/client/connection.h"
#include "net/client/proxy.h"
#include "net/transport/stream.h"

namespace ringlet::client {

Task<Status> open_tunnel(Stream& to_proxy, const Proxy& proxy, const std::string& host, uint16_t port,
                         const Clock& clock, Instant until);
Task<Status> open_tunnel(Connection& to_proxy, const Proxy& proxy, const std::string& host, uint16_t port,
                         const SocketWaits& waits);

}  // namespace ringlet::client
