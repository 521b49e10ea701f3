// Raft's messages as bytes.
#include "core/catalog/raft/raft_types.h"

#include <doctest/doctest.h>

#include "tests/unit/catalog/raft/raft_ring.h"

using namespace ringlet;
using namespace ringlet::raft;

namespace {

const std::string kNode1 = "00000000000000000000000000000001", kNode2 = "00000000000000000000000000000002";

Bytes encoded(const Message& message) {
  Bytes bytes;
  ByteWriter out(bytes);
  encode_message(message, out);
  return bytes;
}

Position at(uint64_t index, uint64_t term) { return {LogIndex{index}, Term{term}}; }

// One of each kind, and its frozen bytes.
std::vector<std::pair<Message, std::string>> messages() {
  const Members members{{node_of(1)}, {node_of(2)}};
  const std::string members_hex = "01" + kNode1 + "01" + kNode2;
  const Append append{
      at(5, 6),
      LogIndex{4},
      {{LogIndex{6}, Term{6}, Nothing{}}, {LogIndex{7}, Term{6}, Bytes("blue")}, {LogIndex{8}, Term{300}, members}}};
  return {
      {{Term{300}, AskVote{true, true, at(5, 6)}}, "0101812c030506"},
      {{Term{7}, Vote{false, true}}, "01020702"},
      {{Term{300}, append}, "0103812c050604030600060104626c7565812c02" + members_hex},
      {{Term{7}, Appended{true, LogIndex{9}, LogIndex{8}}}, "010407010908"},
      {{Term{7}, Snapshot{{at(5, 6), members}, "state"}}, "0105070506" + members_hex + "057374617465"},
      {{Term{7}, TakeOver{}}, "010607"},
      {{Term{7}, Forward{"blue"}}, "01070704626c7565"},
  };
}

}  // namespace

TEST_SUITE("raft_types") {
  TEST_CASE("the bytes of Raft's messages are frozen, and read as they were written") {
    for (const auto& [message, hex] : messages()) {
      CHECK_EQ(to_hex(encoded(message)), hex);
      const auto decoded = decode_message(encoded(message));
      REQUIRE(decoded);
      CHECK_EQ(to_hex(encoded(*decoded)), hex);
    }
  }

  TEST_CASE("a message of Raft's that is cut short or too long is refused") {
    for (const auto& [message, hex] : messages()) {
      const Bytes whole = encoded(message);
      for (size_t bytes = 0; bytes < whole.size(); ++bytes) {
        CAPTURE(bytes);
        CHECK_FALSE(decode_message(whole.substr(0, bytes)));
      }
      CHECK_FALSE(decode_message(whole + "x"));
    }
  }

  TEST_CASE("the bytes of what Raft stores are frozen, and read as they were written") {
    const auto state = [](const Ballot& ballot, const Checkpoint& applied) {
      Bytes bytes;
      ByteWriter out(bytes);
      encode_state(ballot, applied, out);
      const auto read = decode_state(bytes);
      REQUIRE(read);
      CHECK(read->ballot == ballot);
      CHECK(read->applied == applied);
      CHECK_FALSE(decode_state(bytes.substr(1)));
      return to_hex(bytes);
    };
    CHECK_EQ(state({Term{300}, node_of(2)}, {at(5, 6), {{node_of(1)}, {node_of(2)}}}),
             "0103812c" + kNode2 + "050601" + kNode1 + "01" + kNode2);
    CHECK_EQ(state({Term{7}, {}}, {}), "0100070000");
  }

  TEST_CASE("a message that no member of a ring sends is refused") {
    const auto refused = [](const Message& message) { return !decode_message(encoded(message)); };
    CHECK(refused({Term{6}, Append{at(5, 6), {}, {{LogIndex{6}, Term{5}, Nothing{}}}}}));  // terms fall
    CHECK(refused({Term{6}, Append{at(5, 6), {}, {{LogIndex{6}, Term{7}, Nothing{}}}}}));  // of a leader to come
    CHECK(refused({Term{6}, Append{at(5, 6), {}, {{LogIndex{6}, Term{6}, Members{}}}}}));  // nobody could lead
    CHECK(refused({Term{6}, Snapshot{{at(5, 7), {{node_of(1)}, {}}}, "state"}}));
  }
}
