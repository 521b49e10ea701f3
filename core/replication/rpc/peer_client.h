// PeerClient: sends one shard's requests to its peers and checks their replies.
//
// Always holds
//   - at most kPeerRequestsMax requests are in flight to a peer, and none is sent to a peer that is down
//   - the failure detector learns the outcome of every request that was sent
//   - a refusal becomes the peer's error, and a reply of the wrong kind becomes Errc::corrupt
// Used only on the shard's executor.
#pragma once

#include <map>
#include <variant>

#include "core/replication/failure_detector.h"
#include "core/replication/rules/speculation.h"

namespace ringlet {

std::unexpected<Error> unexpected_reply();

// Narrows a reply to the kinds that the request allows. One kind gives Result<Kind>, Done gives Status, and several give a variant.
template <class... Kinds>
auto expect_reply(Result<PeerMessage>&& reply) {
  using First = std::variant_alternative_t<0, std::variant<Kinds...>>;
  using Single = std::conditional_t<std::is_same_v<First, Done>, void, First>;
  using Value = std::conditional_t<sizeof...(Kinds) == 1, Single, std::variant<Kinds...>>;
  if (!reply) return Result<Value>(fail(std::move(reply).error()));
  const auto take = []<class Kind>(Kind& body) -> Result<Value> {
    if constexpr (!(std::is_same_v<Kind, Kinds> || ...))
      return unexpected_reply();
    else if constexpr (std::is_void_v<Value>)
      return {};
    else
      return Value(std::move(body));
  };
  return std::visit(take, reply->body);
}

// The awaitable of PeerClient::call(). It is not a Task, so that checking the reply costs no coroutine frame.
template <class... Kinds>
class [[nodiscard]] PeerCall {
 public:
  explicit PeerCall(Task<Result<PeerMessage>> exchange) : exchange_(std::move(exchange)) {}
  bool await_ready() const noexcept { return false; }
  std::coroutine_handle<> await_suspend(std::coroutine_handle<> caller) noexcept {
    return exchange_.operator co_await().await_suspend(caller);
  }
  auto await_resume() { return expect_reply<Kinds...>(exchange_.operator co_await().await_resume()); }

 private:
  Task<Result<PeerMessage>> exchange_;
};

// The message of a request for several peers, for as long as a connection has yet to send it.
class SharedMessage {
 public:
  SharedBytes get(const auto& encode) {
    SharedBytes message = message_.lock();
    if (!message) message_ = message = std::make_shared<const Bytes>(encode());
    return message;
  }

 private:
  std::weak_ptr<const Bytes> message_;
};

class PeerClient {
 public:
  PeerClient(ShardContext& context, ShardView& view, FailureDetector& detector, HorizonExchange& horizons)
      : context_(context), view_(view), detector_(detector), horizons_(horizons) {}

  // Sends an encoded request (messages.h). Await the result at once: `co_await peers.call<Done>(node, encode_owing(known), deadline)`.
  // Errc::stale_ring means that the peer has a newer ring. A peer that is behind this node gives Errc::timeout.
  template <class... Replies>
  PeerCall<Replies...> call(const RingNode& node, Bytes request, Instant deadline, Traffic traffic = Traffic::data) {
    return PeerCall<Replies...>(exchange(node, std::move(request), nullptr, deadline, traffic));
  }
  template <class... Replies>
  PeerCall<Replies...> call(const RingNode& node, SharedBytes request, Instant deadline,
                            Traffic traffic = Traffic::data) {
    return PeerCall<Replies...>(exchange(node, {}, std::move(request), deadline, traffic));
  }

  void record_read_latency(Duration latency) { speculation_.answered_in(latency); }
  const Speculation& speculation() const { return speculation_; }

 private:
  Task<Result<PeerMessage>> exchange(const RingNode& node, Bytes request, SharedBytes shared, Instant deadline,
                                     Traffic traffic);

  ShardContext& context_;
  ShardView& view_;
  FailureDetector& detector_;
  HorizonExchange& horizons_;
  std::map<NodeId, size_t> in_flight_;  // entries are never erased: a request refers to its own while it waits
  Speculation speculation_;
};

}  // namespace ringlet
