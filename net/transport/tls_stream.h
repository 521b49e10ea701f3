// TlsStream: an accepted connection that may turn out to be under TLS. Its first byte tells: 0x16 begins a handshake, all else is
// passed on as it is. The handshake is part of the first wait for something to read, so a session knows nothing of it.
#pragma once

#include "net/transport/tls_server.h"
#include "net/transport/tls_transfer.h"

namespace ringlet {

class TlsStream final : public Stream {
 public:
  TlsStream(TlsServer& server, TlsServer::Part& part, std::unique_ptr<Stream> inner)
      : server_(server), part_(part), inner_(std::move(inner)) {}

  Result<std::optional<size_t>> try_read(std::span<char> out) override;
  Result<size_t> try_write(BytesView bytes) override;
  Task<Status> wait_readable() override;
  Task<Status> wait_writable() override { return inner_->wait_writable(); }
  void acknowledge_now() override { inner_->acknowledge_now(); }
  void end_write() override;
  void end_read() override;
  void stop() override;
  const std::string& peer() const override { return inner_->peer(); }
  uint64_t wire_bytes() const override { return inner_->wire_bytes(); }
  const TlsFacts* tls() const override { return secure_ ? &secure_->facts() : nullptr; }

 private:
  enum class Stage : uint8_t { undecided, plain, shaking_hands, secure, failed };
  Result<std::optional<size_t>> read_first(std::span<char> out);
  Result<std::optional<size_t>> read_secure(std::span<char> out);
  Task<Status> begin();
  Task<Status> wait_for_place(Instant deadline);
  Task<Status> shake_hands();

  TlsServer& server_;
  TlsServer::Part& part_;
  const std::unique_ptr<Stream> inner_;
  Stage stage_ = Stage::undecided;
  bool has_ended_ = false;
  Event turn_;      // to look for a place among the handshakes
  Bytes received_;  // while hands are shaken
  std::optional<TlsTransfer> secure_;
};

}  // namespace ringlet
