// Hands are shaken before anybody gets the stream: it is secure from its first byte.
#include "net/transport/tls_client.h"

#include "net/transport/peer_deadline.h"
#include "net/transport/tls_handshake.h"
#include "net/transport/tls_transfer.h"

namespace ringlet {
namespace {

class SecureStream final : public Stream {
 public:
  SecureStream(std::unique_ptr<Stream> inner, TlsTransfer transfer, TlsScratch& scratch)
      : inner_(std::move(inner)), transfer_(std::move(transfer)), scratch_(scratch) {}

  Result<std::optional<size_t>> try_read(std::span<char> out) override {
    return transfer_.try_read(*inner_, out, scratch_.input);
  }
  Result<size_t> try_write(BytesView bytes) override { return transfer_.try_write(*inner_, bytes, scratch_.output); }
  Task<Status> wait_readable() override { return inner_->wait_readable(); }
  Task<Status> wait_writable() override { return inner_->wait_writable(); }
  void end_write() override {
    transfer_.say_goodbye(*inner_);
    inner_->end_write();
  }
  void keep_alive(Duration silence) override { inner_->keep_alive(silence); }
  uint64_t wire_bytes() const override { return inner_->wire_bytes(); }
  void end_read() override { inner_->end_read(); }
  void stop() override {
    transfer_.say_goodbye(*inner_);
    inner_->stop();
  }
  const std::string& peer() const override { return inner_->peer(); }
  const TlsFacts* tls() const override { return &transfer_.facts(); }

 private:
  const std::unique_ptr<Stream> inner_;
  TlsTransfer transfer_;
  TlsScratch& scratch_;
};

}  // namespace

Task<Result<std::unique_ptr<Stream>>> begin_tls(std::unique_ptr<Stream> connected,
                                                std::shared_ptr<const TlsContext> context, std::string name,
                                                Executor& worker, TlsScratch& scratch, const Clock& clock,
                                                Instant until) {
  CO_TRY(std::unique_ptr<TlsChannel> channel, TlsChannel::make(std::move(context), name));
  Bytes received;
  PeerDeadline deadline(clock, *connected, PeerDeadline::Ends::all);
  deadline.set(until);
  const Status shaken = co_await shake_hands_over(*connected, *channel, received, worker);
  co_await deadline.join();
  if (!shaken)
    co_return fail(shaken.error().code == Errc::unauthorized ? Errc::unauthorized : Errc::io,
                   "TLS handshake failed with " + connected->peer() + ": " +
                       (deadline.passed() ? "timed out" : shaken.error().detail));
  co_return std::make_unique<SecureStream>(std::move(connected), TlsTransfer(std::move(channel), std::move(received)),
                                           scratch);
}

}  // namespace ringlet
