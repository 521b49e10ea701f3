// Under TLS all goes through TlsTransfer, which Port gives the socket to; else the system's calls are used as they are. Ctrl-C ends a wait
// for the node (interrupt.h), other signals do not.
#include "net/client/socket.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <utility>

#include "core/base/error_payload.h"
#include "core/os/resolver.h"
#include "net/client/from_loopback.h"
#include "net/client/interrupt.h"
#include "net/client/node_address.h"
#include "net/transport/tcp.h"

namespace ringlet::cli {
namespace {

constexpr int kPollMillis = 100;  // short, so that a node can stop while a server is silent

// `address` is one, with a zone perhaps: fe80::1%eth0.
Result<std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>> parse(const std::string& address, uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found) != 0)
    return fail(Errc::invalid, "'" + address + "' is not a valid address");
  return std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>(found, &freeaddrinfo);
}

bool bind_source(int fd, int family) {
  if (std::getenv(kFromLoopbackVariable) == nullptr) return true;
  const auto source = parse(family == AF_INET6 ? "::1" : "127.0.0.1", 0);
  return source && ::bind(fd, (*source)->ai_addr, (*source)->ai_addrlen) == 0;
}

}  // namespace

struct ClientSocket::Port final : BytePort {
  explicit Port(ClientSocket& s) : socket(s) {}
  Result<std::optional<size_t>> try_read(std::span<char> out) override {
    while (true) {
      const ssize_t got = ::recv(socket.fd_, out.data(), out.size(), 0);
      if (got >= 0) return static_cast<size_t>(got);
      if (errno == EAGAIN || errno == EWOULDBLOCK) return std::nullopt;
      if (errno == EINTR && was_interrupted()) return fail(Errc::cancelled, "interrupted");
      if (errno != EINTR) return socket.lost(errno);
    }
  }
  Result<size_t> try_write(BytesView bytes) override {
    while (true) {
      const ssize_t sent = ::send(socket.fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent >= 0) return static_cast<size_t>(sent);
      is_full = errno == EAGAIN || errno == EWOULDBLOCK;
      if (is_full) return size_t{0};
      if (errno != EINTR) return socket.lost(errno);
    }
  }
  ClientSocket& socket;
  bool is_full = false;  // a write has taken nothing
};

Result<ClientSocket> ClientSocket::connect(const std::string& host, uint16_t port, const ClientTls& tls,
                                           int silent_seconds_max) {
  TRY(ClientSocket socket, dial(host, port, silent_seconds_max));
  if (!tls.on()) return socket;
  TRY(const auto context, client_context(tls));
  TRY_STATUS(
      socket.secure(host, context,
                    "--tls-ca specifies the CA to trust: the node's certs/ca.pem, or a copy of it, such as "
                    "ca.pem on a gateway's boot partition. For a witness, use the certificate in its certs/node.pem. A "
                    "node that waits for its --members has no valid certificate yet, and its log says why"));
  return socket;
}

Result<ClientSocket> ClientSocket::dial(const std::string& host, uint16_t port, int silent_seconds_max) {
  TRY(const auto addresses, resolve_host(host));
  auto socket = dial_any(host, addresses, port, {silent_seconds_max});
  if (!socket && socket.error().code != Errc::io) return socket;
  if (!socket)
    return fail(Errc::io, "cannot reach a node at " + join_host_port(host, port) + " (" + socket.error().detail +
                              "): start one with `ringlet serve`, or specify another host and port");
  ::fcntl(socket->fd_, F_SETFL, ::fcntl(socket->fd_, F_GETFL) & ~O_NONBLOCK);
  const timeval patience{silent_seconds_max, 0};
  for (const int of : {SO_RCVTIMEO, SO_SNDTIMEO}) setsockopt(socket->fd_, SOL_SOCKET, of, &patience, sizeof patience);
  return socket;
}

Result<ClientSocket> ClientSocket::dial_any(const std::string& host, std::span<const std::string> addresses,
                                            uint16_t port, const SocketWaits& waits) {
  Status connected = fail(Errc::io, "it has no address");
  for (const std::string& address : addresses) {
    ClientSocket socket;
    socket.peer_ = join_host_port(host, port);
    connected = socket.connect_to(address, port, waits);
    if (connected) return socket;
    if (connected.error().code != Errc::io) break;
  }
  return fail(connected.error());
}

Status ClientSocket::connect_to(const std::string& address, uint16_t port, const SocketWaits& waits) {
  TRY(const auto parsed, parse(address, port));
  fd_ = ::socket(parsed->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  int trouble =
      fd_ >= 0 && bind_source(fd_, parsed->ai_family) && ::connect(fd_, parsed->ai_addr, parsed->ai_addrlen) == 0
          ? 0
          : errno;
  if (trouble == EINPROGRESS) {
    Status ready = wait_for(POLLOUT, waits);
    if (!ready && ready.error().code == Errc::cancelled) return ready;
    trouble = ETIMEDOUT;
    if (socklen_t size = sizeof trouble; ready) getsockopt(fd_, SOL_SOCKET, SO_ERROR, &trouble, &size);
  }
  if (trouble != 0) return fail(Errc::io, std::strerror(trouble));
  const int one = 1;
  setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  return {};
}

Status ClientSocket::check(const SocketWaits& waits) const {
  if (waits.cancelled != nullptr && *waits.cancelled) return fail(Errc::cancelled, "the transfer was cancelled");
  if (std::chrono::steady_clock::now() >= waits.deadline)
    return fail(Errc::timeout, peer_ + " did not respond in time");
  return {};
}

Status ClientSocket::wait_for(short events, const SocketWaits& waits) const {
  for (int waited = 0; waits.silent_seconds_max == 0 || waited < waits.silent_seconds_max * 1000;) {
    TRY_STATUS(check(waits));
    pollfd watched{fd_, events, 0};
    const int ready = ::poll(&watched, 1, kPollMillis);
    if (ready > 0) return {};
    if (ready < 0 && was_interrupted()) return fail(Errc::cancelled, "interrupted");
    if (waits.silent_seconds_max != 0) waited += kPollMillis;
  }
  return silent();
}

Status ClientSocket::send_all(BytesView bytes, const SocketWaits& waits) {
  while (!bytes.empty()) {
    TRY(const size_t sent, try_send(bytes));
    if (sent == 0) TRY_STATUS(wait_for(POLLOUT, waits));
    bytes.remove_prefix(sent);
  }
  return {};
}

Result<size_t> ClientSocket::receive(std::span<char> out, const SocketWaits& waits) {
  TRY_STATUS(check(waits));
  for (bool ended = false;;) {
    TRY(const size_t got, try_receive(out, ended));
    if (got > 0 || ended) return got;
    TRY_STATUS(wait_for(POLLIN, waits));
  }
}

Status ClientSocket::secure(const std::string& host, const std::shared_ptr<const TlsContext>& context,
                            const char* advice, const SocketWaits* waits) {
  TRY(auto channel, TlsChannel::make(context, host));
  const auto no_tls = [&](const Error& why) {
    const std::string text = "TLS handshake failed with " + peer_ + ": " + why.detail;
    const bool lacks_trust = why.code == Errc::unauthorized && why.payload.get<Advice>() == nullptr;
    return fail(Errc::io, lacks_trust ? text + " (" + advice + ")" : text);
  };
  Bytes received;
  while (true) {
    Bytes reply;
    BytesView in = received;
    const Result<bool> over = channel->shake_hands(in, reply);
    received.erase(0, received.size() - in.size());
    TRY_STATUS(waits != nullptr ? send_all(reply, *waits) : send_all(reply));
    if (!over) return no_tls(over.error());
    if (*over) break;
    const size_t before = received.size();
    received.resize(before + 4096);
    const auto room = std::span(received).subspan(before);
    TRY(const size_t got, waits != nullptr ? receive(room, *waits) : receive(room));
    received.resize(before + got);
    if (got == 0) return no_tls({Errc::io, "the server closed the connection", {}});
  }
  tls_ = std::make_unique<TlsTransfer>(std::move(channel), std::move(received));
  return {};
}

ClientSocket::ClientSocket(ClientSocket&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)),
      tls_(std::move(other.tls_)),
      peer_(std::move(other.peer_)),
      total_(std::move(other.total_)) {}

ClientSocket& ClientSocket::operator=(ClientSocket&& other) noexcept {
  std::swap(fd_, other.fd_);
  std::swap(tls_, other.tls_);
  std::swap(peer_, other.peer_);
  std::swap(total_, other.total_);
  return *this;
}

ClientSocket::~ClientSocket() {
  if (total_) *total_ += wire_bytes();
  if (fd_ >= 0) ::close(fd_);
}

uint64_t ClientSocket::wire_bytes() const { return tcp_wire_bytes(fd_, peer_); }

void ClientSocket::limit_unacknowledged(int seconds_max) {
  const int millis_max = seconds_max * 1000;
  setsockopt(fd_, IPPROTO_TCP, TCP_USER_TIMEOUT, &millis_max, sizeof millis_max);
}

std::unexpected<Error> ClientSocket::silent() const { return fail(Errc::timeout, peer_ + " does not respond"); }

std::unexpected<Error> ClientSocket::lost(int error_number) const {
  if (error_number == EAGAIN) return silent();
  return fail(Errc::io, "lost the connection to " + peer_ + " (" + std::strerror(error_number) + ")");
}

Status ClientSocket::send_all(BytesView bytes) {
  for (Port port(*this); tls_ && !bytes.empty();) {
    TRY(const size_t sent, tls_->try_write(port, bytes, scratch_));
    if (port.is_full) return silent();
    bytes.remove_prefix(sent);
  }
  while (!bytes.empty()) {
    const ssize_t sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return lost(errno);
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return {};
}

Result<size_t> ClientSocket::receive(std::span<char> out) {
  if (tls_) {
    bool ended = false;
    TRY(const size_t got, try_receive(out, ended));
    if (got == 0 && !ended) return silent();
    return got;
  }
  while (true) {
    const ssize_t got = ::recv(fd_, out.data(), out.size(), 0);
    if (got < 0 && errno == EINTR && was_interrupted()) return fail(Errc::cancelled, "interrupted");
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return lost(errno);
    return static_cast<size_t>(got);
  }
}

bool ClientSocket::has_ended() const {
  pollfd in{fd_, POLLIN, 0};
  return fd_ < 0 || ::poll(&in, 1, 0) > 0;
}

void ClientSocket::set_nonblocking() { ::fcntl(fd_, F_SETFL, ::fcntl(fd_, F_GETFL) | O_NONBLOCK); }

Result<size_t> ClientSocket::try_send(BytesView bytes) {
  if (tls_) {
    Port port(*this);
    return tls_->try_write(port, bytes, scratch_);
  }
  const ssize_t sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (sent < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return size_t{0};
  if (sent < 0) return lost(errno);
  return static_cast<size_t>(sent);
}

Result<size_t> ClientSocket::try_receive(std::span<char> out, bool& ended) {
  if (tls_) {
    Port port(*this);
    TRY(const std::optional<size_t> got, tls_->try_read(port, out, scratch_));
    ended = got && *got == 0;
    if (ended && !tls_->ended_in_order()) return lost(ECONNRESET);
    return got.value_or(0);
  }
  const ssize_t got = ::recv(fd_, out.data(), out.size(), 0);
  ended = got == 0;
  if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return size_t{0};
  if (got < 0) return lost(errno);
  return static_cast<size_t>(got);
}

void ClientSocket::reset_at_close() {
  const linger none{.l_onoff = 1, .l_linger = 0};
  setsockopt(fd_, SOL_SOCKET, SO_LINGER, &none, sizeof none);
}

}  // namespace ringlet::cli
