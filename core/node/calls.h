// Calls: requests that another Ringlet sends to the CQL port, and that are not CQL. A service registers a handler for each kind it serves.
//
// Always holds
//   - no call is served before format version 3 is active, or for a login that is no longer current
//   - a handler authorizes its caller and validates the payload itself
//   - handlers are registered before the node accepts clients, and may still be called after their service's stop()
#pragma once

#include <array>
#include <functional>

#include "core/node/call_kind.h"
#include "core/query/processor.h"

namespace ringlet {

class Node;

// What it refers to outlives the handler's task.
struct Call {
  BytesView payload;
  ClientState& client;            // its identity is the caller's role
  ShardId shard;                  // of the connection
  const RequestContext& context;  // its memory may only be used on `shard`
};

class Calls {
 public:
  // The caller receives an error's text. It also receives the code if that is invalid, unauthorized, bad_credentials, config, overloaded
  // or timeout. Errc::unavailable arrives as overloaded, and the others as io.
  using Handler = std::function<Task<Result<Bytes>>(const Call& call)>;
  enum class RunsOn : uint8_t { shard_0, callers_shard };

  explicit Calls(Node& node) : node_(node) {}
  void handle(CallKind kind, Handler handler, RunsOn where = RunsOn::shard_0);
  bool are_offered() const;      // from any thread
  bool offers_progress() const;  // likewise: the kinds `marked_blocks` and `progress`, from format version 4 on
  // On the executor of `call.shard`. `kind` may be any byte.
  Task<Result<Bytes>> answer(CallKind kind, Call call);

 private:
  Status check(CallKind kind, const Call& call) const;

  Node& node_;
  std::array<std::pair<Handler, RunsOn>, kCallKinds> handlers_{};
};

}  // namespace ringlet
