// What the tests of net/cql share: hex, the golden envelopes, and a client's side of the framing.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/env/event.h"
#include "net/cql/envelope.h"
#include "net/cql/frame_reader.h"
#include "net/cql/frame_writer.h"
#include "net/transport/stream.h"
#include "net/transport/tls_channel.h"

namespace ringlet::wire_test {

Bytes hex(std::string_view text);                        // blanks are ignored
const std::map<std::string, Bytes>& golden_envelopes();  // "v4 request query" -> its bytes
const Bytes& golden(wire::Version version, const std::string& name);
Bytes golden_body(wire::Version version, const std::string& name);

inline constexpr wire::Version kVersions[] = {wire::Version::v3, wire::Version::v4, wire::Version::v5};

Bytes request(wire::Version version, wire::Opcode opcode, BytesView body, int16_t stream = 1, uint8_t flags = 0);

// One envelope as FrameWriter makes it, in hex; and the check that it is the golden one.
using Write = std::function<void(ByteWriter&)>;
std::string written(wire::ResponseHead head, const Write& write);
void check_golden(wire::Version version, const std::string& name, wire::Opcode opcode, const Write& write,
                  int16_t stream = 1);
extern const Bytes kGoldenId;  // sixteen bytes, 0 to 15

// What a client would read from bytes that a server framed. Fails the test where they are not well formed.
struct Answer {
  wire::EnvelopeHeader header;
  Bytes body;
};
std::vector<Answer> read_answers(BytesView bytes, wire::Version version, wire::Compression compression, bool started);

// The frames and refusals a reader finds in `bytes` when they arrive in pieces of these sizes (the last one repeats).
struct Found {
  bool bad = false;
  int16_t stream = 0;
  uint8_t opcode = 0;
  Bytes body;  // or the refusal's detail
  bool close = false;
  bool operator==(const Found&) const = default;
};
std::vector<Found> feed(wire::FrameReader& reader, BytesView bytes, const std::vector<size_t>& pieces);

// What the peer has sent is read in pieces as large as the reader likes; then the reader waits.
class TestStream final : public Stream {
 public:
  Result<std::optional<size_t>> try_read(std::span<char> out) override {
    if (sent_.empty()) return ended_ ? std::optional<size_t>(0) : std::nullopt;
    const size_t n = std::min(out.size(), sent_.size());
    std::copy_n(sent_.begin(), n, out.begin());
    sent_.erase(0, n);
    return std::optional(n);
  }
  Result<size_t> try_write(BytesView bytes) override {
    if (!takes_answers) return 0;
    const size_t taken = std::min(room, bytes.size());
    if (room != SIZE_MAX) room -= taken;
    answers += bytes.substr(0, taken);
    return taken;
  }
  Task<Status> wait_readable() override {
    while (sent_.empty() && !ended_) co_await readable_.wait();
    co_return Status{};
  }
  Task<Status> wait_writable() override {
    while ((!takes_answers || room == 0) && !stopped_) co_await readable_.wait();
    co_return stopped_ ? Status(fail(Errc::cancelled, "stopped")) : Status{};
  }
  void acknowledge_now() override { ++acknowledgements; }
  void end_write() override { is_half_closed = true; }
  void end_read() override { end(); }
  void stop() override {
    stopped_ = true;
    end();
  }
  const std::string& peer() const override { return peer_; }
  const TlsFacts* tls() const override { return facts.identity.empty() ? nullptr : &facts; }

  void send(BytesView bytes) {
    sent_ += bytes;
    readable_.notify_all();
  }
  void end() {
    ended_ = true;
    readable_.notify_all();
  }
  void take(size_t bytes) {  // of the answers, where there was no room
    room += bytes;
    readable_.notify_all();
  }
  bool ended() const { return ended_; }
  bool stopped() const { return stopped_; }
  bool takes_answers = true, is_half_closed = false;
  int acknowledgements = 0;
  size_t room = SIZE_MAX;
  TlsFacts facts;
  Bytes answers;

 private:
  Bytes sent_;
  bool ended_ = false, stopped_ = false;
  Event readable_;
  const std::string peer_ = "10.0.0.7:1234";
};

}  // namespace ringlet::wire_test
