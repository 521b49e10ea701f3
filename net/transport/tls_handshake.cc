// Flights go back and forth until the library is satisfied. What it has to say goes out also where it fails: the peer learns why.
#include "net/transport/tls_handshake.h"

#include "core/env/run_on.h"

namespace ringlet {
namespace {

constexpr size_t kFlightBytes = 4096;  // read at once

Task<Status> read_more(Stream& stream, Bytes& received) {
  const size_t before = received.size();
  received.resize(before + kFlightBytes);
  const auto got = co_await stream.read_some(std::span(received).subspan(before));
  received.resize(before + got.value_or(0));
  if (!got) co_return fail(got.error());
  if (*got == 0) co_return fail(Errc::io, "the peer closed the connection");
  co_return Status{};
}

}  // namespace

Task<Status> shake_hands_over(Stream& stream, TlsChannel& channel, Bytes& received, Executor& worker,
                              std::function<void(bool)> on_worker) {
  while (true) {
    Bytes reply;
    BytesView in = received;
    const auto shake = [&] { return channel.shake_hands(in, reply); };
    if (on_worker) on_worker(true);
    const Result<bool> over = co_await run_on(worker, shake);
    if (on_worker) on_worker(false);
    received.erase(0, received.size() - in.size());
    const Status sent = co_await stream.write_all(reply);
    if (!over) co_return fail(over.error());
    if (!sent || *over) co_return sent;
    CO_TRY_STATUS(co_await read_more(stream, received));
  }
}

}  // namespace ringlet
