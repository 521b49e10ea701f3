// One task reads, one writes what has gathered meanwhile, and one answers each request.
#include "net/peer/peer_connection.h"

#include <algorithm>

#include "core/base/ring_limits.h"

namespace ringlet {
namespace {

constexpr size_t kReadBytes = 64u << 10;     // at once
constexpr size_t kKeptBytesMax = 16u << 10;  // of a buffer that was sent, for the next

uint32_t milliseconds_until(Instant deadline, Instant now) {
  return static_cast<uint32_t>(std::clamp<int64_t>((deadline - now).nanos / 1'000'000, 0, UINT32_MAX));
}

}  // namespace

Task<void> PeerConnection::run() {
  behind_.spawn(write());
  const Status read_all = co_await read();
  stop();
  for (const auto& [number, call] : std::exchange(calls_, {})) {
    call->answer = fail(Errc::timeout, "the connection was closed: " + read_all.error().detail);
    call->told.notify_all();
  }
  co_await behind_.join();
}

void PeerConnection::stop() {
  ended_ = true;
  stream_->stop();
  to_send_.notify_all();
  less_.notify_all();
}

Task<Result<Bytes>> PeerConnection::call(Traffic traffic, Bytes request, Instant deadline) {
  if (ended_) co_return fail(Errc::unavailable, "the connection was closed");
  const size_t bytes = request.size();
  if (std::max(asked_bytes_, unsent_bytes()) + bytes > kPeerBytesMax)
    co_return fail(Errc::overloaded, "too many requests in flight to this peer");
  asked_bytes_ += bytes;
  const auto call = std::make_shared<Call>();
  const uint32_t number = ++last_call_;
  calls_[number] = call;
  const uint32_t milliseconds = milliseconds_until(deadline, clock_.now());
  send({PeerFrame::Kind::request, number, traffic, milliseconds, {}}, std::move(request));
  while (!call->answer && co_await call->told.wait_until(deadline)) {
  }
  calls_.erase(number);
  asked_bytes_ -= bytes;
  if (call->answer) co_return std::move(*call->answer);
  co_return fail(Errc::timeout, "no response in time");
}

// --- reading ---------------------------------------------------------------------------------------------------------

Task<Status> PeerConnection::read() {
  Bytes received;
  while (true) {
    const size_t before = received.size();
    const size_t announced = frame_bytes(received);
    const bool is_large = announced > kReadBytes;  // then `received` gets this frame and nothing else
    resize_for_overwrite(received, is_large ? announced : before + kReadBytes);
    const auto got = co_await stream_->read_some(std::span(received).subspan(before));
    received.resize(before + got.value_or(0));
    if (!got) co_return fail(got.error());
    if (*got == 0) co_return fail(Errc::io, "the peer closed it");
    BytesView in = received;
    while (true) {
      CO_TRY(const auto frame, decode_frame(in, message_bytes_max_));
      if (!frame) break;
      if (is_large) {
        MUST(in.empty());
        received.erase(0, announced - frame->message.size());
      }
      CO_TRY_STATUS(take(*frame, is_large ? std::exchange(received, {}) : Bytes(frame->message)));
      while (answering_bytes_ + unsent_bytes() > kPeerBytesMax && !ended_) co_await less_.wait();
    }
    received.erase(0, received.size() - in.size());
  }
}

Status PeerConnection::take(const PeerFrame& frame, Bytes message) {
  if (frame.kind == PeerFrame::Kind::answer) {
    const auto found = calls_.find(frame.call);
    if (found == calls_.end()) return {};  // its caller has given up
    found->second->answer = std::move(message);
    found->second->told.notify_all();
    return {};
  }
  if (service_ == nullptr)
    return fail(Errc::protocol, "a peer sent a request on a connection that only carries responses");
  answering_bytes_ += message.size();
  const Instant deadline = clock_.now() + millis(frame.milliseconds);
  behind_.spawn(answer({peer_, frame.traffic, std::move(message), deadline}, frame.call));
  return {};
}

Task<void> PeerConnection::answer(PeerRequest request, uint32_t call) {
  const size_t bytes = request.bytes.size();
  Bytes message = co_await service_->answer(std::move(request));
  answering_bytes_ -= bytes;
  less_.notify_all();
  send({.kind = PeerFrame::Kind::answer, .call = call, .message = {}}, std::move(message));
}

// --- writing ---------------------------------------------------------------------------------------------------------

void PeerConnection::send(PeerFrame frame, Bytes message) {
  if (ended_) return;
  frame.message = message;
  if (message.size() <= kReadBytes) {
    encode_frame(frame, unsent_);
  } else {
    encode_frame_head(frame, unsent_);
    queued_bytes_ += unsent_.size() + message.size();
    queued_.push_back(std::exchange(unsent_, {}));
    queued_.push_back(std::move(message));
  }
  to_send_.notify_all();
}

Task<void> PeerConnection::write() {
  for (Bytes sending; !ended_;) {
    sending.clear();
    if (sending.capacity() > kKeptBytesMax) Bytes().swap(sending);
    if (queued_.empty()) {
      sending.swap(unsent_);
    } else {
      sending.swap(queued_.front());
      queued_.pop_front();
      queued_bytes_ -= sending.size();
    }
    if (sending.empty()) {
      co_await to_send_.wait();
    } else if (!co_await stream_->write_all(sending)) {
      stop();
    } else {
      less_.notify_all();
    }
  }
}

}  // namespace ringlet
