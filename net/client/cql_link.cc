// OPTIONS, STARTUP, login, and rounds of requests. A deadline that passes ends the stream, and is Errc::timeout.
#include "net/client/cql_link.h"

#include <algorithm>

#include <array>
#include "net/transport/peer_deadline.h"

namespace ringlet::client {

static constexpr size_t kReadBytes = 16u << 10;
static constexpr Duration kHeldFor = seconds(int64_t{70} * 60);
// tinyproxy closes an idle tunnel after 10 minutes, and Squid after 15. One ping bridges the time between a site's reports.
static constexpr Duration kTunnelPingEvery = seconds(int64_t{9} * 60);
static constexpr int16_t kTunnelPingStream = INT16_MAX;

Task<Result<std::unique_ptr<CqlLink>>> CqlLink::open(const Clock& clock, std::unique_ptr<Stream> stream,
                                                     std::string user, std::string password, Instant deadline) {
  std::unique_ptr<CqlLink> link(new CqlLink(clock, std::move(stream)));
  CO_TRY_STATUS(co_await link->greet(user, password, deadline));
  co_return link;
}

Task<Status> CqlLink::greet(const std::string& user, const std::string& password, Instant deadline) {
  std::optional<CqlAnswer> answer;
  Bytes request;
  append_options(0, request);
  CO_TRY_STATUS(co_await ask(request, {&answer, 1}, deadline));
  compresses_ = std::ranges::count(answer->compressions, std::string("lz4")) > 0;
  offers_calls_ = answer->offers_calls;
  offers_progress_ = answer->offers_progress;
  answer.reset();
  request.clear();
  append_startup(0, request, compresses_ ? Packing::lz4 : Packing::none);
  CO_TRY_STATUS(co_await ask(request, {&answer, 1}, deadline));
  if (std::holds_alternative<CqlAuthenticate>(answer->body)) {
    answer.reset();
    request.clear();
    append_auth_response(0, user, password, request);
    CO_TRY_STATUS(co_await ask(request, {&answer, 1}, deadline));
  }
  if (std::holds_alternative<CqlReady>(answer->body)) co_return Status{};
  const auto* error = std::get_if<CqlError>(&answer->body);
  co_return fail(error != nullptr && error->code == kCqlOverloaded ? Errc::overloaded : Errc::bad_credentials,
                 stream_->peer() + (error ? " rejected the connection: " + error->message
                                          : " sent an unexpected response to the CQL handshake"));
}

Task<Status> CqlLink::ask(BytesView requests, std::span<std::optional<CqlAnswer>> answers, Instant deadline) {
  idle_.reset();
  stream_->keep_alive({});
  PeerDeadline patience(clock_, *stream_, PeerDeadline::Ends::all);
  patience.set(deadline);
  Status asked = co_await stream_->write_all(requests);
  if (asked) asked = co_await read_answers(answers);
  co_await patience.join();
  become_idle();
  if (!asked && patience.passed()) co_return fail(Errc::timeout, stream_->peer() + " did not respond in time");
  co_return asked;
}

// An idle link expects only the responses to its pings, so anything else to read is its end.
CqlLink::State CqlLink::state() {
  if (idle_ && idle_->has_closed()) return is_dropped_ ? State::dropped : State::closed;
  std::array<char, 512> piece{};
  while (received_.size() <= kReadBytes) {
    const auto got = stream_->try_read(piece);
    if (!got) return State::dropped;
    if (!*got) return State::open;
    if (**got == 0 || unread_pings_ == 0) break;
    received_.append(piece.data(), **got);
  }
  return State::closed;
}

void CqlLink::become_idle() {
  const Instant now = clock_.now();
  stream_->keep_alive(probe_after_);
  idle_.emplace(
      *stream_, now + kHeldFor,
      IdleClose::Pings{is_tunnel_ ? now + kTunnelPingEvery : kNever, kTunnelPingEvery, [this] { return ping(); }});
}

bool CqlLink::ping() {
  Bytes request;
  append_options(kTunnelPingStream, request);
  ++unread_pings_;
  const Result<size_t> sent = stream_->try_write(request);
  is_dropped_ = !sent;
  return sent && *sent == request.size();
}

Task<Status> CqlLink::read_answers(std::span<std::optional<CqlAnswer>> answers) {
  for (size_t left = answers.size(); left > 0;) {
    CO_TRY(const std::optional<size_t> whole, message_bytes(received_));
    if (!whole) {
      const size_t before = received_.size();
      resize_for_overwrite(received_, before + kReadBytes);
      const Result<size_t> got = co_await stream_->read_some({received_.data() + before, kReadBytes});
      received_.resize(before + got.value_or(0));
      if (!got) co_return fail(got.error());
      if (*got == 0) co_return fail(Errc::io, stream_->peer() + " closed the connection");
      continue;
    }
    CO_TRY(CqlAnswer answer, decode_answer(BytesView(received_).substr(0, *whole)));
    received_.erase(0, *whole);
    if (answer.stream == kTunnelPingStream && unread_pings_ > 0) {
      --unread_pings_;
      continue;
    }
    const auto stream = static_cast<size_t>(answer.stream);
    if (answer.stream < 0 || stream >= answers.size() || answers[stream])
      co_return fail(Errc::protocol, stream_->peer() + " sent a response to no pending request");
    answers[stream] = std::move(answer);
    --left;
  }
  co_return Status{};
}

}  // namespace ringlet::client
