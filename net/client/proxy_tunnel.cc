// Only the waiting differs between the two forms. The messages are those of proxy.h.
#include "net/client/proxy_tunnel.h"

#include <array>

#include "net/transport/peer_deadline.h"

namespace ringlet::client {

Task<Status> open_tunnel(Stream& to_proxy, const Proxy& proxy, const std::string& host, uint16_t port,
                         const Clock& clock, Instant until) {
  CO_TRY(const std::string request, connect_request(proxy, host, port));
  PeerDeadline deadline(clock, to_proxy, PeerDeadline::Ends::all);
  deadline.set(until);
  Result<bool> is_open = false;
  if (const Status sent = co_await to_proxy.write_all(request); !sent) is_open = fail(sent.error());
  HttpResponseParser parser;
  for (std::array<char, 512> piece{}; is_open && !*is_open;) {
    const Result<size_t> bytes = co_await to_proxy.read_some(piece);
    is_open = bytes ? read_connect_response(parser, {piece.data(), *bytes}) : fail(bytes.error());
  }
  co_await deadline.join();
  if (deadline.passed()) is_open = fail(Errc::timeout, "it does not respond");
  co_return is_open ? Status{} : proxy.failed(is_open.error());
}

Task<Status> open_tunnel(Connection& to_proxy, const Proxy& proxy, const std::string& host, uint16_t port,
                         const SocketWaits& waits) {
  CO_TRY(const std::string request, connect_request(proxy, host, port));
  Result<bool> is_open = false;
  if (const Status sent = co_await to_proxy.send_all(request, waits); !sent) is_open = fail(sent.error());
  HttpResponseParser parser;
  // Byte by byte, because the greeting of a mail server may follow at once.
  for (std::array<char, 1> piece{}; is_open && !*is_open;) {
    const Result<size_t> bytes = co_await to_proxy.receive(piece, waits);
    is_open = bytes ? read_connect_response(parser, {piece.data(), *bytes}) : fail(bytes.error());
  }
  co_return is_open ? Status{} : proxy.failed(is_open.error());
}

}  // namespace ringlet::client
