// A node's child connects from the loopback address, so it needs no TLS even if the node listens only on an outward address.
#pragma once

namespace ringlet::cli {

inline constexpr const char* kFromLoopbackVariable = "RINGLET_FROM_LOOPBACK";  // set in the child's environment

}  // namespace ringlet::cli
