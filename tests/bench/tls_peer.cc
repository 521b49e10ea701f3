// One side of a TLS connection on one thread, so that it also runs with a build of mbedTLS that has no locks.
//
//   tls_peer cost                      the CPU time of a handshake and of a record, for both sides together
//   tls_peer issue FOLDER              writes ca.pem, and server.pem with a certificate for 127.0.0.1 and its key
//   tls_peer server FILE | client CA   shakes hands over standard input and output, and passes one record
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <iterator>
#include <string>

#include "core/base/must.h"
#include "core/crypto/hash.h"
#include "tests/unit/transport/tls_pair.h"

namespace ringlet {
namespace {

// Of the fastest of five rounds.
template <class Work>
double cpu_micros_each(int count, const Work& work) {
  double best = 1e18;
  for (int round = 0; round < 5; ++round) {
    const std::clock_t began = std::clock();
    for (int i = 0; i < count; ++i) work();
    best = std::min(best, static_cast<double>(std::clock() - began) * 1e6 / CLOCKS_PER_SEC / count);
  }
  return best;
}

void print_tls_costs() {
  const TlsAuthority authority;
  TlsPair pair(authority.for_server(), authority.for_client(), "127.0.0.1");
  const auto server = TlsContext::make(authority.for_server()).value(),
             client = TlsContext::make(authority.for_client()).value();
  const double handshake = cpu_micros_each(10, [&] {
    pair.server = TlsChannel::make(server, "").value();
    pair.client = TlsChannel::make(client, "127.0.0.1").value();
    pair.to_client.clear();
    MUST(pair.shake_hands());
  });
  std::printf("%s, %s: handshake %.1f ms", std::string(crypto_library_name()).c_str(),
              pair.client->facts().cipher.c_str(), handshake / 1000);
  for (const size_t size : {size_t{200}, size_t{16000}}) {
    Bytes text(size, 'x'), record, reply;
    const double micros = cpu_micros_each(2000, [&] {
      record.clear();
      MUST(pair.client->write(text, record));
      BytesView in = record;
      MUST(pair.server->read(in, text, reply).value() == size);
    });
    std::printf(", record of %zu bytes %.1f us", size, micros);
  }
  std::puts("");
}

Status talk_over_standard_streams(bool is_client, const std::string& pem) {
  TRY(const auto context,
      is_client ? TlsContext::make(TlsContext::Client{pem}) : TlsContext::make(TlsContext::Server{{pem, pem}}));
  TRY(const auto channel, TlsChannel::make(context, is_client ? "127.0.0.1" : ""));
  std::array<char, 16384> piece{};
  Bytes received, reply;
  for (bool is_open = false;;) {
    BytesView in = received;
    if (!is_open) {
      TRY(is_open, channel->shake_hands(in, reply));
      if (is_open) TRY_STATUS(channel->write("hello", reply));
    }
    std::optional<size_t> size;
    if (is_open) {
      TRY(size, channel->read(in, piece, reply));
    }
    // The peer may have ended by now, and even an empty write would then raise SIGPIPE.
    if (!reply.empty()) MUST(::write(STDOUT_FILENO, reply.data(), reply.size()) == std::ssize(reply));
    if (size) return BytesView(piece.data(), *size) == "hello" ? Status{} : fail(Errc::io, "another record arrived");
    reply.clear();
    received.erase(0, received.size() - in.size());
    const ssize_t more = ::read(STDIN_FILENO, piece.data(), piece.size());
    if (more <= 0) return fail(Errc::io, "the peer closed the connection");
    received.append(piece.data(), static_cast<size_t>(more));
  }
}

int run_tls_peer(std::string_view mode, const std::string& path) {
  if (mode == "cost") {
    print_tls_costs();
    return 0;
  }
  if (mode == "issue") {
    const TlsAuthority authority;
    std::ofstream(path + "/ca.pem") << authority.own.certificate;
    std::ofstream(path + "/server.pem") << authority.server.certificate << authority.server.key;
    return 0;
  }
  std::ifstream file(path);
  const Status talked = talk_over_standard_streams(mode == "client", {std::istreambuf_iterator<char>(file), {}});
  if (!talked) std::fprintf(stderr, "%s\n", talked.error().detail.c_str());
  return talked ? 0 : 1;
}

}  // namespace
}  // namespace ringlet

// NOLINTNEXTLINE(bugprone-exception-escape): an exception ends the benchmark, as a failed MUST does
int main(int count, char** words) {
  return ringlet::run_tls_peer(count > 1 ? words[1] : "cost", count > 2 ? words[2] : "");
}
