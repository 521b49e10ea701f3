// PeerConnection: one stream to another node, with calls and answers on it. Either side may call.
//
// Always holds
//   - answers come in any order, each to its call; a call whose caller has given up is forgotten
//   - what is under way is bounded: own calls are refused past kPeerBytesMax, and from a peer that asks for more, or does not take its
//     answers, nothing is read
//   - a large message keeps its buffer in both directions, and is not copied
//   - a large request is not read until the service has memory for it (core/env/large_message.h). A peer that stalls while that memory is
//     held for it is disconnected after kPeerSilenceSeconds
//   - when run() returns every call has failed and no request is being answered
// On its stream's loop.
#pragma once

#include <list>
#include <map>
#include <memory>

#include "core/env/event.h"
#include "core/env/large_message.h"
#include "core/env/net.h"
#include "core/env/task_group.h"
#include "net/peer/peer_frame.h"
#include "net/transport/peer_deadline.h"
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
        message_bytes_max_(message_bytes_max),
        receiving_(clock, *stream_, PeerDeadline::Ends::all),
        sending_(clock, *stream_, PeerDeadline::Ends::all) {}

  Task<void> run();  // until the stream ends
  void stop();
  Task<Result<Bytes>> call(Traffic traffic, Bytes request, Instant deadline, SharedBytes body = nullptr);  // see Net
  // Whether a call would now wait behind a large request that the peer may not have read, or behind a large response.
  bool has_large_message() const { return large_call_.has_value() || receives_large_; }

 private:
  struct Call {
    Event told;
    std::optional<Result<Bytes>> answer;
  };
  struct Queued {
    SharedBytes bytes;
    ByteSemaphore::Permit permit;
  };
  Task<Status> read();
  Status take(const PeerFrame& frame, Bytes message, ByteSemaphore::Permit permit);
  Task<void> answer(PeerRequest request, uint32_t call, ByteSemaphore::Permit permit);
  Task<void> write();
  Task<Status> write_in_time(BytesView bytes);
  void send(PeerFrame frame, Bytes message, SharedBytes body, ByteSemaphore::Permit permit = {});
  ByteSemaphore* large_messages() const { return service_ != nullptr ? service_->large_messages() : nullptr; }
  size_t unsent_bytes() const { return queued_bytes_ + unsent_.size(); }

  const Clock& clock_;
  const std::unique_ptr<Stream> stream_;
  const NodeId peer_;
  PeerService* const service_;
  const size_t message_bytes_max_;
  PeerDeadline receiving_, sending_;  // set while a permit waits for the peer
  std::map<uint32_t, std::shared_ptr<Call>> calls_;
  uint32_t last_call_ = 0;
  std::optional<uint32_t> large_call_;  // the last large request, until the peer responds to it
  bool receives_large_ = false;
  size_t asked_bytes_ = 0, answering_bytes_ = 0;
  std::list<Queued> queued_;  // large messages and what preceded them; sent before unsent_
  size_t queued_bytes_ = 0;
  Bytes unsent_;
  Event to_send_, less_;  // is under way
  bool ended_ = false;
  TaskGroup behind_;
};

}  // namespace ringlet
