// The client of a source: it connects, chooses the protocol's version, and connects again after each failure.
//
// Always holds: it reaches the network only through `Dial`, so the simulator runs all of it.
#pragma once

#include <functional>
#include <memory>

#include "core/features/ingest/service/held_source.h"
#include "net/transport/stream.h"

namespace ringlet::mqtt {

// Returns within seconds once the source is ending. The stream belongs to shard 0's executor.
using Dial = std::function<Task<Result<std::unique_ptr<Stream>>>()>;

Task<void> keep_connected(Node& node, ingest::HeldSource& held, Dial dial);  // until the source is ending

}  // namespace ringlet::mqtt
