// PeerConnection: one stream to another node, with calls and answers on it. Either side may call.
//
// Always holds
//   - answers come in any order, each to its call; a call whose caller has given up is forgotten
//   - what is under way is bounded: own calls are refused past kPeerBytesMax, and from a peer that asks for more, or does not take its
//     answers, nothing is read
//   - a large message keeps its buffer in both directions, and is not copied
//   - when run() returns every call has failed and no request is being answered
// On its stream's loop.
#pragma once

#include <list>
#include <map>
#include <memory>

#include "core/env/event.h"
#include "core/env/net.h"
#include "core/env/task_group.h"
#include "net/peer/peer_frame.h"
#include "net/transport/stream.h"

namespace ringlet {

class PeerConnection {
 public:
  // `service`: null refuses requests.
  PeerConnection(const Clock& clock, std::unique_ptr<Stream> stream, NodeId peer, PeerService* service,
                 size_t message_bytes_max = kPeerMessageBytesMax)
      : clock_(clock),
        stream_(std::move(stream)),
        peer_(peer),
        service_(service),
        message_bytes_max_(message_bytes_max) {}

  Task<void> run();  // until the stream ends
  void stop();
  Task<Result<Bytes>> call(Traffic traffic, Bytes request, Instant deadline);

 private:
  struct Call {
    Event told;
    std::optional<Result<Bytes>> answer;
  };
  Task<Status> read();
  Status take(const PeerFrame& frame, Bytes message);
  Task<void> answer(PeerRequest request, uint32_t call);
  Task<void> write();
  void send(PeerFrame frame, Bytes message);
  size_t unsent_bytes() const { return queued_bytes_ + unsent_.size(); }

  const Clock& clock_;
  const std::unique_ptr<Stream> stream_;
  const NodeId peer_;
  PeerService* const service_;
  const size_t message_bytes_max_;
  std::map<uint32_t, std::shared_ptr<Call>> calls_;
  uint32_t last_call_ = 0;
  size_t asked_bytes_ = 0, answering_bytes_ = 0;
  std::list<Bytes> queued_;  // large messages and what preceded them; sent before unsent_
  size_t queued_bytes_ = 0;
  Bytes unsent_;
  Event to_send_, less_;  // is under way
  bool ended_ = false;
  TaskGroup behind_;
};

}  // namespace ringlet
