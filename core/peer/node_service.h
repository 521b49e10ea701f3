// NodeService: a service that follows the catalog, exchanges messages with the same service on other nodes, or both.
//
// Always holds
//   - both hooks are called on shard 0's executor, and only after start() has begun; start() reads the catalog's current state itself
//   - the service outlives every call of a hook, but a call may still come after its stop()
#pragma once

#include <optional>

#include "core/env/net.h"
#include "core/env/service.h"
#include "core/peer/peer_envelope.h"

namespace ringlet {

struct CatalogState;

class NodeService : public Service {
 public:
  // Called after a committed change is in force on every shard of this node, and before its proposal returns. One call may cover
  // several commands. The next change waits for this call, so never propose or wait for a peer here: wake a PeriodicTask instead.
  virtual Task<void> on_catalog_change(const CatalogState& /*before*/, const CatalogState& /*after*/) { co_return; }

  // Peer requests that carry this tag go to answer(). Send them with Env::net.call(), gated by Catalog::format(). A peer whose service
  // has not started responds with a rejection of core/replication, which does not carry the tag.
  virtual std::optional<PeerTag> message_tag() const { return std::nullopt; }
  // The sender is a member of the ring. Its bytes may still be malformed, and an error is part of the response.
  virtual Task<Bytes> answer(PeerRequest /*request*/) { co_return Bytes(); }
};

}  // namespace ringlet
