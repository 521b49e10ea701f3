// Reaches a simulated node's call handlers as a role, as the CQL port would. Both functions return on the caller's executor.
// REQUIRES: the node is not stopped meanwhile.
#pragma once

#include "core/node/calls.h"
#include "core/node/node.h"

namespace ringlet::sim {

// Without a user, or on a node that asks for no login, the client is anonymous.
inline Task<Result<ClientState>> log_in_to(Node& node, std::string user, std::string password) {
  Executor& home = *Executor::current();
  co_await node.env().shards.front()->hop();
  QueryProcessor& processor = node.processor(ShardId{0});
  const std::string address = "192.0.2.1";
  Result<Identity> identity;
  if (!user.empty() && processor.wants_login()) identity = co_await processor.log_in({user, password, address, true});
  co_await home.hop();
  if (!identity) co_return fail(identity.error());
  co_return ClientState{.keyspace = {}, .identity = *identity, .address = address};
}

inline Task<Result<Bytes>> call_node(Node& node, ClientState client, CallKind kind, Bytes payload) {
  Executor& home = *Executor::current();
  co_await node.env().shards.front()->hop();
  RequestContext context{node.env().clock};
  context.deadline = node.env().clock.now() + seconds(10);
  Result<Bytes> answer = co_await node.calls().answer(kind, {payload, client, ShardId{0}, context});
  co_await home.hop();
  co_return answer;
}

}  // namespace ringlet::sim
