// TlsTransfer reads and writes without waiting, so Asio is asked only when the socket is ready, and plain connections do the same.
#include "net/client/connection.h"

#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <asio/ip/tcp.hpp>
#include <cstdlib>
#include <utility>

#include "core/base/error_payload.h"
#include "net/client/from_loopback.h"
#include "net/client/io/asio.h"
#include "net/client/node_address.h"
#include "net/transport/tcp.h"
#include "net/transport/tls_transfer.h"

namespace ringlet::client {
namespace {

using asio::ip::tcp;

SteadyTime end_of_wait(const SocketWaits& waits) {
  if (waits.silent_seconds_max == 0) return waits.deadline;
  return std::min(waits.deadline, std::chrono::steady_clock::now() + std::chrono::seconds(waits.silent_seconds_max));
}

// Asio's own open() would let child processes inherit the socket.
std::error_code open_socket(tcp::socket& socket, const tcp& protocol) {
  const int descriptor = ::socket(protocol.family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return {errno, asio::error::get_system_category()};
  std::error_code error;
  if (socket.assign(protocol, descriptor, error)) ::close(descriptor);
  if (error || socket.non_blocking(true, error) || socket.set_option(tcp::no_delay(true), error)) return error;
  if (std::getenv(cli::kFromLoopbackVariable) == nullptr) return {};
  return socket.bind(protocol == tcp::v6() ? tcp::endpoint(asio::ip::address_v6::loopback(), 0)
                                           : tcp::endpoint(asio::ip::address_v4::loopback(), 0),
                     error);
}

}  // namespace

struct Connection::State final : BytePort {
  State(std::shared_ptr<AsioLoop> on, std::string to)
      : loop(std::move(on)), socket(loop->context()), peer(std::move(to)) {}
  ~State() override {
    if (total) *total += tcp_wire_bytes(socket.native_handle(), peer);
    std::error_code ignored;
    std::ignore = socket.close(ignored);  // the socket's destructor would undo reset_at_close()
  }
  State(const State&) = delete;

  Result<std::optional<size_t>> try_read(std::span<char> out) override {
    std::error_code error;
    const size_t size = socket.read_some(asio::buffer(out.data(), out.size()), error);
    if (error == asio::error::would_block) return std::nullopt;
    if (error && error != asio::error::eof) return lost(error);
    return size;
  }

  Result<size_t> try_write(BytesView bytes) override {
    std::error_code error;
    const size_t size = socket.write_some(asio::buffer(bytes), error);
    if (error && error != asio::error::would_block) return lost(error);
    return size;
  }

  std::unexpected<Error> lost(std::error_code error) const {
    return fail(Errc::io, "lost the connection to " + peer + " (" + error.message() + ")");
  }

  static std::unexpected<Error> cancellation(const SocketWaits& waits) {
    const bool is_flagged = waits.cancelled != nullptr && *waits.cancelled;
    return fail(Errc::cancelled, is_flagged ? "the transfer was cancelled" : "interrupted");
  }

  Status check(const SocketWaits& waits) const {
    if (waits.cancelled != nullptr && *waits.cancelled) return cancellation(waits);
    if (std::chrono::steady_clock::now() >= waits.deadline)
      return fail(Errc::timeout, peer + " did not respond in time");
    return {};
  }

  Task<Status> wait(tcp::socket::wait_type readiness, const SocketWaits& waits) {
    CO_TRY_STATUS(check(waits));
    Race race(*loop, end_of_wait(waits), waits.cancelled, [this] { cancel_waits(socket); });
    socket.async_wait(readiness, race.handler());
    const std::error_code error = co_await race;
    if (!error) co_return Status{};
    if (error == asio::error::operation_aborted) co_return cancellation(waits);
    CO_TRY_STATUS(check(waits));
    co_return error == asio::error::timed_out ? fail(Errc::timeout, peer + " does not respond") : lost(error);
  }

  Task<Status> connect(const std::string& address, uint16_t port, const SocketWaits& waits) {
    std::error_code error;
    const tcp::endpoint target(asio::ip::make_address(address, error), port);
    if (error) co_return fail(Errc::invalid, "'" + address + "' is not a valid address");
    error = open_socket(socket, target.protocol());
    if (!error) {
      Race race(*loop, end_of_wait(waits), waits.cancelled, [this] { cancel_waits(socket); });
      socket.async_connect(target, race.handler());
      error = co_await race;
    }
    if (error == asio::error::operation_aborted) co_return cancellation(waits);
    co_return error ? fail(Errc::io, error.message()) : Status{};
  }

  const std::shared_ptr<AsioLoop> loop;
  tcp::socket socket;
  std::string peer;
  std::optional<TlsTransfer> tls;
  Bytes scratch;
  std::shared_ptr<uint64_t> total;
};

Connection::Connection() = default;
Connection::Connection(Connection&& other) noexcept = default;
Connection& Connection::operator=(Connection&& other) noexcept = default;
Connection::~Connection() = default;

Task<Result<Connection>> Connection::dial(std::shared_ptr<AsioLoop> loop, const std::string& host,
                                          std::span<const std::string> addresses, uint16_t port, SocketWaits waits) {
  Status connected = fail(Errc::io, "it has no address");
  for (const std::string& address : addresses) {
    Connection connection;
    connection.state_ = std::make_unique<State>(loop, cli::join_host_port(host, port));
    connected = co_await connection.state_->connect(address, port, waits);
    if (connected) co_return connection;
    if (connected.error().code != Errc::io) break;
  }
  co_return fail(connected.error());
}

Task<Status> Connection::secure(const std::string& host, std::shared_ptr<const TlsContext> context, std::string advice,
                                SocketWaits waits) {
  CO_TRY(auto channel, TlsChannel::make(std::move(context), host));
  const auto no_tls = [&](const Error& why) {
    const std::string text = "TLS handshake failed with " + peer() + ": " + why.detail;
    const bool lacks_trust = why.code == Errc::unauthorized && why.payload.get<Advice>() == nullptr;
    return fail(Errc::io, lacks_trust ? text + " (" + advice + ")" : text);
  };
  Bytes received;
  while (true) {
    Bytes reply;
    BytesView in = received;
    const Result<bool> is_over = channel->shake_hands(in, reply);
    received.erase(0, received.size() - in.size());
    CO_TRY_STATUS(co_await send_all(reply, waits));
    if (!is_over) co_return no_tls(is_over.error());
    if (*is_over) break;
    const size_t before = received.size();
    received.resize(before + 4096);
    CO_TRY(const size_t size, co_await receive(std::span(received).subspan(before), waits));
    received.resize(before + size);
    if (size == 0) co_return no_tls({Errc::io, "the server closed the connection"});
  }
  state_->tls.emplace(std::move(channel), std::move(received));
  co_return Status{};
}

Task<Status> Connection::send_all(BytesView bytes, SocketWaits waits) {
  while (!bytes.empty()) {
    CO_TRY(const size_t sent, try_send(bytes));
    if (sent == 0) CO_TRY_STATUS(co_await state_->wait(tcp::socket::wait_write, waits));
    bytes.remove_prefix(sent);
  }
  co_return Status{};
}

Task<Result<size_t>> Connection::receive(std::span<char> out, SocketWaits waits) {
  CO_TRY_STATUS(state_->check(waits));
  for (bool ended = false;;) {
    CO_TRY(const size_t size, try_receive(out, ended));
    if (size > 0 || ended) co_return size;
    CO_TRY_STATUS(co_await state_->wait(tcp::socket::wait_read, waits));
  }
}

Result<size_t> Connection::try_send(BytesView bytes) {
  return state_->tls ? state_->tls->try_write(*state_, bytes, state_->scratch) : state_->try_write(bytes);
}

Result<size_t> Connection::try_receive(std::span<char> out, bool& ended) {
  std::optional<TlsTransfer>& tls = state_->tls;
  TRY(const std::optional<size_t> size, tls ? tls->try_read(*state_, out, state_->scratch) : state_->try_read(out));
  ended = size && *size == 0;
  if (ended && tls && !tls->ended_in_order()) return state_->lost(asio::error::connection_reset);
  return size.value_or(0);
}

Task<void> Connection::wait_for_any(std::span<const Interest> interests, SteadyTime deadline) {
  MUST(!interests.empty());
  AsioLoop& loop = *interests.front().connection->loop();
  Race race(loop, deadline, nullptr, [interests] {
    for (const Interest& interest : interests) cancel_waits(interest.connection->state_->socket);
  });
  for (const Interest& interest : interests) {
    State& state = *interest.connection->state_;
    MUST(state.loop.get() == &loop);
    state.socket.async_wait(tcp::socket::wait_read, race.handler());
    if (interest.wants_to_send) state.socket.async_wait(tcp::socket::wait_write, race.handler());
  }
  std::ignore = co_await race;
}

bool Connection::has_ended() const {
  if (!is_open()) return true;
  std::array<char, 1> next{};
  std::error_code error;
  state_->socket.receive(asio::buffer(next), tcp::socket::message_peek, error);
  return error != asio::error::would_block;
}

const std::shared_ptr<AsioLoop>& Connection::loop() const { return state_->loop; }
const std::string& Connection::peer() const { return state_->peer; }
void Connection::set_peer(std::string peer) { state_->peer = std::move(peer); }

std::string Connection::own_address() const {
  std::error_code ignored;  // the connection is then lost, which its next use reports
  const std::string text = state_->socket.local_endpoint(ignored).address().to_string();
  return text.substr(0, text.find('%'));
}

bool Connection::leads_to_loopback() const {
  std::error_code error;
  const tcp::endpoint remote = state_->socket.remote_endpoint(error);
  return !error && remote.address().is_loopback();
}

void Connection::limit_unacknowledged(int seconds_max) {
  const int millis_max = seconds_max * 1000;
  setsockopt(state_->socket.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &millis_max, sizeof millis_max);
}

void Connection::reset_at_close() {
  std::error_code ignored;
  std::ignore = state_->socket.set_option(tcp::socket::linger(true, 0), ignored);
}

uint64_t Connection::wire_bytes() const {
  return is_open() ? tcp_wire_bytes(state_->socket.native_handle(), state_->peer) : 0;
}

void Connection::count_at_close(std::shared_ptr<uint64_t> total) { state_->total = std::move(total); }

}  // namespace ringlet::client
