// Any bytes as what peers say to a member of the ring: no message that decodes ends the process, whatever came before it.
//
// Input: u8 (who speaks, and how many ticks pass before), then a message and its length; and so on.
#include <cstdint>

#include "core/base/must.h"
#include "core/catalog/raft/raft.h"

using namespace ringlet;
using namespace ringlet::raft;

namespace {

NodeId node_of(uint8_t number) {
  NodeId id;
  id.raw[15] = number;
  return id;
}

Bytes encoded(const Message& message) {
  Bytes bytes;
  ByteWriter out(bytes);
  encode_message(message, out);
  return bytes;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Members members{{node_of(0), node_of(1), node_of(2)}, {node_of(3)}};
  const Stored stored{{Term{1}, {}}, {{LogIndex{1}, Term{1}}, members}, {{LogIndex{2}, Term{1}, Bytes("blue")}}};
  Raft raft(node_of(0), stored, 1);
  ByteReader in({reinterpret_cast<const char*>(data), size});
  while (!in.done()) {
    const uint8_t first = in.u8();
    for (int ticks = first / 4; ticks > 0; --ticks) (void)raft.step(Tick{});
    auto message = decode_message(in.sized_bytes());
    if (!message) continue;
    const Bytes again = encoded(*message);
    const auto second = decode_message(again);
    MUST(second.has_value());
    MUST(encoded(*second) == again);
    (void)raft.step(Received{node_of(first % 4), *std::move(message)});
    (void)raft.step(Propose{"green"});
  }
  return 0;
}
