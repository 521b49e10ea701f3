// Asks the local networks for NAME.local, as a plain resolver does in mDNS (RFC 6762, section 6.7).
#pragma once

#include <string>
#include <vector>

#include "net/client/io/asio_loop.h"

namespace ringlet::client {

// The addresses as text, IPv4 first. Empty if nobody has answered within two seconds, or by the deadline.
Task<std::vector<std::string>> look_up_multicast(AsioLoop& loop, std::string name, SteadyTime deadline,
                                                 const std::atomic<bool>* cancelled);

}  // namespace ringlet::client
