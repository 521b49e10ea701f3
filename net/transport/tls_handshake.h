// The handshake of either side, over a stream. It is computed on a worker, so that others of the same loop do not wait for it.
#pragma once

#include <functional>

#include "core/env/executor.h"
#include "net/transport/stream.h"
#include "net/transport/tls_channel.h"

namespace ringlet {

// `received`: what has come already, and afterwards what came behind the handshake.
// `on_worker` is called with true before each step on the worker, and with false after it.
Task<Status> shake_hands_over(Stream& stream, TlsChannel& channel, Bytes& received, Executor& worker,
                              std::function<void(bool)> on_worker = {});

}  // namespace ringlet
