// The stages of a connection: nothing known, plain or shaking hands, secure.
#include "net/transport/tls_stream.h"

#include <algorithm>

#include "core/base/limits.h"
#include "net/transport/peer_deadline.h"
#include "net/transport/tls_handshake.h"

namespace ringlet {

constexpr char kHandshakeRecord = 0x16;

Result<std::optional<size_t>> TlsStream::try_read(std::span<char> out) {
  switch (stage_) {
    case Stage::undecided:
      return read_first(out);
    case Stage::plain:
      return inner_->try_read(out);
    case Stage::shaking_hands:
      return std::nullopt;
    case Stage::secure:
      return read_secure(out);
    case Stage::failed:
      break;
  }
  return fail(Errc::io, "the TLS connection with " + peer() + " has failed");
}

Result<std::optional<size_t>> TlsStream::read_first(std::span<char> out) {
  TRY(const std::optional<size_t> got, inner_->try_read(out));
  if (!got || *got == 0) return got;
  if (out.front() != kHandshakeRecord || server_.context() == nullptr) {
    stage_ = Stage::plain;
    return got;
  }
  received_.assign(out.data(), *got);
  stage_ = Stage::shaking_hands;
  return std::nullopt;
}

Result<std::optional<size_t>> TlsStream::read_secure(std::span<char> out) {
  auto got = secure_->try_read(*inner_, out, part_.input);
  if (got || got.error().code == Errc::cancelled) return got;
  stage_ = Stage::failed;
  return fail(Errc::io, "the TLS connection with " + peer() + " has failed: " + got.error().detail);
}

Result<size_t> TlsStream::try_write(BytesView bytes) {
  if (stage_ == Stage::plain || stage_ == Stage::undecided) return inner_->try_write(bytes);
  if (stage_ == Stage::secure) return secure_->try_write(*inner_, bytes, part_.output);
  return fail(Errc::io, "cannot send to " + peer() + " before the TLS handshake");
}

Task<Status> TlsStream::wait_readable() {
  if (stage_ == Stage::shaking_hands) return begin();
  return inner_->wait_readable();
}

// The newest connection is first in line, and only it polls. It has the most time left, and a heap of stalled ones cannot delay it.
Task<Status> TlsStream::wait_for_place(Instant deadline) {
  const Clock& clock = server_.clock();
  const auto own = part_.waiting.insert(part_.waiting.end(), &turn_);
  bool has_place = false;
  while (!has_ended_ && clock.now() < deadline) {
    const bool is_next = part_.waiting.back() == &turn_;
    has_place = is_next && server_.begin_handshake(part_, *this);
    if (has_place) break;
    co_await turn_.wait_until(is_next ? clock.now() + millis(100) : deadline);
  }
  part_.waiting.erase(own);
  if (!part_.waiting.empty()) part_.waiting.back()->notify_all();
  if (has_place) co_return Status{};
  co_return fail(has_ended_ ? Errc::cancelled : Errc::io, "too many concurrent handshakes");
}

Task<Status> TlsStream::begin() {
  const Instant end = server_.clock().now() + seconds(kTlsHandshakeSecondsMax);
  Status shaken = co_await wait_for_place(end);
  PeerDeadline deadline(server_.clock(), *inner_, PeerDeadline::Ends::all);
  deadline.set(end);
  if (shaken) shaken = co_await shake_hands();
  co_await deadline.join();
  if (!shaken) {
    Error& error = shaken.error();
    if (deadline.passed()) error = {Errc::io, "timed out", {}};
    if (error.code != Errc::cancelled) error.detail = "TLS handshake failed with " + peer() + ": " + error.detail;
  }
  server_.end_handshake(part_, *this, shaken);
  stage_ = shaken ? Stage::secure : Stage::failed;
  co_return shaken;
}

Task<Status> TlsStream::shake_hands() {
  CO_TRY(std::unique_ptr<TlsChannel> channel, TlsChannel::make(server_.context(), ""));
  // The wait for the worker does not count as a stall. Meanwhile `begun` lies in the future.
  Duration peers_time{};
  const auto on_worker = [this, &peers_time](bool is_computing) {
    const auto own = std::ranges::find(part_.shaking, static_cast<Stream*>(this), &TlsServer::Handshake::stream);
    if (own == part_.shaking.end()) return;
    const Instant now = server_.clock().now();
    if (is_computing) peers_time = now - own->begun;
    own->begun = is_computing ? now + seconds(kTlsHandshakeSecondsMax) : now - peers_time;
    if (!is_computing && !part_.waiting.empty()) part_.waiting.back()->notify_all();
  };
  CO_TRY_STATUS(co_await shake_hands_over(*inner_, *channel, received_, server_.worker(), on_worker));
  channel->lend(&part_.buffers);
  secure_.emplace(std::move(channel), std::exchange(received_, {}));
  co_return Status{};
}

void TlsStream::end_write() {
  if (secure_) secure_->say_goodbye(*inner_);
  inner_->end_write();
}

void TlsStream::end_read() {
  has_ended_ = true;
  turn_.notify_all();
  inner_->end_read();
}

void TlsStream::stop() {
  has_ended_ = true;
  turn_.notify_all();
  if (stage_ == Stage::secure) secure_->say_goodbye(*inner_);
  inner_->stop();
}

}  // namespace ringlet
