// Decrypts as much as there is room for, and encrypts as much as the socket takes.
#include "net/transport/tls_transfer.h"

#include "core/base/must.h"

namespace ringlet {

constexpr size_t kReadBytes = 32u << 10;     // at once
constexpr size_t kEncryptBytes = 64u << 10;  // at once: what a slow socket does not take has to be kept
constexpr size_t kHeldBytesMax = 2 * kEncryptBytes;

Result<std::optional<size_t>> TlsTransfer::try_read(BytePort& port, std::span<char> out, Bytes& scratch) {
  if (ended_) return size_t{0};
  if (scratch.size() < kReadBytes) resize_for_overwrite(scratch, kReadBytes);
  const Bytes earlier = std::exchange(received_, {});
  BytesView in = earlier;
  size_t done = 0;
  while (done < out.size()) {
    if (in.empty() && !channel_->holds_bytes()) {
      if (done > 0) break;
      TRY(const std::optional<size_t> more, port.try_read(scratch));
      if (!more || *more == 0) return more;
      in = BytesView(scratch).substr(0, *more);
    }
    Bytes reply;
    const auto got = channel_->read(in, out.subspan(done), reply);
    if (!reply.empty()) {
      const Status sent = send_reply(port, reply);
      if (got && !sent) return fail(sent.error());
    }
    if (!got) return fail(got.error());
    if (!*got) continue;  // the part of a record
    ended_ = **got == 0;
    if (ended_) return done;
    done += **got;
  }
  received_ = in;
  return done;
}

// What TLS itself has to say, as to a wish for another handshake. Every record counts: where one is lost, the next cannot be read.
Status TlsTransfer::send_reply(BytePort& port, BytesView reply) {
  if (held_.empty()) {
    TRY(const size_t taken, port.try_write(reply));
    reply.remove_prefix(taken);
  }
  held_.append(reply);
  if (held_.size() > kHeldBytesMax) return fail(Errc::io, "the peer sends requests but does not read the responses");
  return {};
}

// true: nothing is held any more.
Result<bool> TlsTransfer::send_held(BytePort& port) {
  if (held_.empty()) return true;
  TRY(const size_t taken, port.try_write(held_));
  held_.erase(0, taken);
  if (!held_.empty()) return false;
  Bytes().swap(held_);
  return true;
}

Result<size_t> TlsTransfer::try_write(BytePort& port, BytesView bytes, Bytes& scratch) {
  MUST(bytes.size() >= held_for_);
  TRY(const bool all_sent, send_held(port));
  if (!all_sent) return size_t{0};
  size_t done = std::exchange(held_for_, 0);
  while (done < bytes.size()) {
    const BytesView piece = bytes.substr(done, kEncryptBytes);
    scratch.clear();
    TRY_STATUS(channel_->write(piece, scratch));
    TRY(const size_t taken, port.try_write(scratch));
    if (taken < scratch.size()) {
      held_.assign(scratch, taken);
      held_for_ = piece.size();
      break;
    }
    done += piece.size();
  }
  return done;
}

void TlsTransfer::say_goodbye(BytePort& port) {
  if (said_goodbye_ || !held_.empty()) return;
  said_goodbye_ = true;
  Bytes reply;
  channel_->close(reply);
  (void)port.try_write(reply);
}

}  // namespace ringlet
