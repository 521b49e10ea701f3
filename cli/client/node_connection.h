// Connects a command to a node. The command's own thread runs the connection's loop, and Ctrl-C ends its waits (net/client/interrupt.h).
#pragma once

#include <memory>
#include <string>

#include "net/client/client_tls.h"
#include "net/client/connection.h"

namespace ringlet::cli {

inline constexpr int kGreetingSecondsMax = 60;  // for what a working node does at once

// `silent_seconds_max`: how long each step may wait for the node; 0: kGreetingSecondsMax. Without a `loop`, the connection gets its own.
Result<client::Connection> connect_to_node(const std::string& host, uint16_t port, const ClientTls& tls,
                                           int silent_seconds_max, std::shared_ptr<client::AsioLoop> loop = nullptr);

}  // namespace ringlet::cli
