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
  queued_.clear();
  co_await receiving_.join();
  co_await sending_.join();
}

void PeerConnection::stop() {
  ended_ = true;
  stream_->stop();
  to_send_.notify_all();
  less_.notify_all();
}

Task<Result<Bytes>> PeerConnection::call(Traffic traffic, Bytes request, Instant deadline, SharedBytes body) {
  if (ended_) co_return fail(Errc::unavailable, "the connection was closed");
  const size_t bytes = request.size() + (body ? body->size() : 0);
  if (std::max(asked_bytes_, unsent_bytes()) + bytes > kPeerBytesMax)
    co_return fail(Errc::overloaded, "too many requests in flight to this peer");
  asked_bytes_ += bytes;
  const auto call = std::make_shared<Call>();
  const uint32_t number = ++last_call_;
  calls_[number] = call;
  if (bytes > kReadBytes) large_call_ = number;
  const uint32_t milliseconds = milliseconds_until(deadline, clock_.now());
  send({PeerFrame::Kind::request, number, traffic, milliseconds, {}}, std::move(request), std::move(body));
  while (!call->answer && co_await call->told.wait_until(deadline)) {
  }
  calls_.erase(number);
  asked_bytes_ -= bytes;
  if (call->answer) co_return std::move(*call->answer);
  co_return fail(Errc::timeout, "no response in time");
}

// --- reading ---------------------------------------------------------------------------------------------------------

Task<Status> PeerConnection::read() {
  ByteSemaphore::Permit permit;
  Bytes received;
  while (true) {
    const size_t before = received.size();
    const size_t announced = frame_bytes(received);
    const bool is_large = announced > kReadBytes;  // then `received` gets this frame and nothing else
    receives_large_ = is_large;
    if (is_large && !permit && large_messages() != nullptr)
      permit = co_await large_messages()->acquire({announced}, kNever);  // each holder has a deadline
    if (permit) receiving_.set(clock_.now() + seconds(kPeerSilenceSeconds));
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
        receiving_.clear();
        received.erase(0, announced - frame->message.size());
      }
      CO_TRY_STATUS(take(*frame, is_large ? std::exchange(received, {}) : Bytes(frame->message), std::move(permit)));
      while (answering_bytes_ + unsent_bytes() > kPeerBytesMax && !ended_) co_await less_.wait();
    }
    received.erase(0, received.size() - in.size());
  }
}

Status PeerConnection::take(const PeerFrame& frame, Bytes message, ByteSemaphore::Permit permit) {
  if (frame.kind == PeerFrame::Kind::answer) {
    if (large_call_ == frame.call) large_call_.reset();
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
  behind_.spawn(answer({peer_, frame.traffic, std::move(message), deadline}, frame.call, std::move(permit)));
  return {};
}

Task<void> PeerConnection::answer(PeerRequest request, uint32_t call, ByteSemaphore::Permit permit) {
  const size_t bytes = request.bytes.size();
  LargeMessage memory(large_messages(), std::move(permit));
  request.reply_memory = &memory;
  Bytes message = co_await service_->answer(std::move(request));
  answering_bytes_ -= bytes;
  less_.notify_all();
  send({.kind = PeerFrame::Kind::answer, .call = call, .message = {}}, std::move(message), nullptr,
       memory.take_permit());
}

// --- writing ---------------------------------------------------------------------------------------------------------

void PeerConnection::send(PeerFrame frame, Bytes message, SharedBytes body, ByteSemaphore::Permit permit) {
  if (ended_) return;
  if (!body && message.size() > kReadBytes) body = std::make_shared<const Bytes>(std::exchange(message, {}));
  frame.message = message;
  encode_frame(frame, unsent_, body ? body->size() : 0);
  if (body && body->size() <= kReadBytes) {
    unsent_ += *body;
  } else if (body) {
    queued_bytes_ += unsent_.size() + body->size();
    queued_.push_back({std::make_shared<const Bytes>(std::exchange(unsent_, {})), {}});
    if (permit)
      sending_.set(clock_.now() + seconds(kPeerSilenceSeconds));  // an earlier write may be the one that stalls
    queued_.push_back({std::move(body), std::move(permit)});
  }
  to_send_.notify_all();
}

// The deadline restarts with each piece, so a slow link is not taken for a stalled peer.
Task<Status> PeerConnection::write_in_time(BytesView bytes) {
  Status written;
  for (size_t at = 0; written && at < bytes.size(); at += kReadBytes) {
    sending_.set(clock_.now() + seconds(kPeerSilenceSeconds));
    written = co_await stream_->write_all(bytes.substr(at, kReadBytes));
  }
  sending_.clear();
  co_return written;
}

Task<void> PeerConnection::write() {
  for (Bytes sending; !ended_;) {
    Status written;
    if (!queued_.empty()) {
      const Queued next = std::move(queued_.front());
      queued_.pop_front();
      queued_bytes_ -= next.bytes->size();
      written = co_await (service_ != nullptr ? write_in_time(*next.bytes) : stream_->write_all(*next.bytes));
    } else if (!unsent_.empty()) {
      sending.swap(unsent_);
      written = co_await stream_->write_all(sending);
      sending.clear();
      if (sending.capacity() > kKeptBytesMax) Bytes().swap(sending);
    } else {
      co_await to_send_.wait();
      continue;
    }
    written ? less_.notify_all() : stop();
  }
}

}  // namespace ringlet
