// Ring: the nodes of one version of the topology, with their tokens. Immutable: whoever holds a reference may read it on any
// thread, and a change of the topology is another Ring with a higher version. The catalog's commands make it, and
// nothing else; a node that is alone has none.
//
// Which of the nodes own a partition goes by its keyspace's replication: core/replication/rules/placement.h. Whether a node can be reached is no
// business of the ring's.
//
// Bytes, in catalog commands and snapshots. Ring: vint version, vint n, n nodes. Node: 16 bytes id, u8 state in the order below, address, vint peer port,
// vint CQL port, data centre, rack, vint n, n times 8 bytes token (big-endian). Texts are vint length and bytes.
// From format version 2 on, the state's two high bits are a TokenMove::Phase. Unless they are 0, a second list of tokens follows.
// The next two bits are a RingNode::Copy, and the state may be `witness`.
#pragma once

#include <bitset>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/ring_limits.h"
#include "core/base/types.h"
#include "core/env/net.h"

namespace ringlet {

using RingVersion = Strong<uint64_t, struct RingVersionTag>;  // the schema version of the command that made it
using NodeIndex = Strong<uint16_t, struct NodeIndexTag>;      // place in the list of one version of the ring only
using NodeSet = std::bitset<kRingNodesMax>;                   // by NodeIndex

// A normal node changes its tokens in the same steps as a join. Reads go by RingNode::tokens, and writes by both lists.
struct TokenMove {
  enum class Phase : uint8_t {
    none,
    streaming,  // `other` are the future tokens. The move can still be cancelled
    switched,   // `other` are the former tokens
  };
  Phase phase = Phase::none;
  std::vector<Token> other{};
};

struct RingNode {
  // A range moves in steps, and neighbours of these may be in force at a time: written to both and read where it was, written to both and
  // read where it will be, then only there.
  enum class State : uint8_t {
    joining,  // with tokens: receives its data and every write of it; nobody reads there yet. Without: waits for them
    normal,
    leaving,  // still answers, while those who take over receive its data and every write of it
    joined,   // answers; those who had its data before still receive every write
    left,     // nobody reads there any more; it still receives every write. Without tokens: it had none, and is told so
    dead,  // as `leaving`, but it does not come back: others bring what further copies there are to those who take over
    replacing,  // has the tokens of one whose data is lost: receives what that one had and every write; nobody reads there yet
    witness,  // votes in Raft and never has tokens
  };
  // Whether one of two data nodes has every write that was acknowledged at QUORUM (core/replication/rules/current_copies.h).
  enum class Copy : uint8_t {
    current,
    stale,        // quorums consist of the other node alone
    catching_up,  // quorums need both nodes again, and the other node is sending what this one missed
  };
  NodeId id;
  std::string address;  // where peers and clients reach it
  uint16_t peer_port = 7000, cql_port = 9042;
  std::string data_center, rack;
  std::vector<Token> tokens;
  State state = State::normal;
  TokenMove move{};
  Copy copy = Copy::current;
  bool is_witness() const { return state == State::witness; }
  bool moves_tokens() const { return move.phase != TokenMove::Phase::none; }
  bool is_moving() const { return (state != State::normal || moves_tokens()) && !tokens.empty(); }
  bool is_at(const std::string& host, uint16_t port) const { return address == host && peer_port == port; }
};
void encode_node(const RingNode& node, ByteWriter& out);
Result<RingNode> decode_node(ByteReader& in);  // Errc::corrupt

class Ring;
using RingRef = std::shared_ptr<const Ring>;

class Ring {
 public:
  struct Position {
    Token token;
    NodeIndex node;
  };

  // Errc::invalid where two nodes have the same id or token, or there are more than a ring takes.
  static Result<RingRef> make(RingVersion version, std::vector<RingNode> nodes);

  RingVersion version() const { return version_; }
  std::span<const RingNode> nodes() const { return nodes_; }
  // Is this its ring no more? Who leaves is told so before it goes from the ring: afterwards nobody speaks with it.
  bool has_left(const NodeId& id) const {
    const auto index = find(id);
    return !index || node(*index).state == RingNode::State::left;
  }
  const RingNode& node(NodeIndex index) const { return nodes_[index.raw]; }
  std::optional<NodeIndex> find(const NodeId& id) const;
  NodeSet in_data_center(std::string_view name) const;
  std::span<const Position> positions() const { return positions_; }  // of all nodes, by token
  std::optional<NodeIndex> witness() const { return witness_; }
  std::optional<NodeIndex> stale_node() const { return stale_; }
  const RingNode* token_mover() const;  // the node that has a TokenMove, or null

  void encode(ByteWriter& out) const;
  static Result<RingRef> decode(BytesView bytes);  // Errc::corrupt

 private:
  Ring(RingVersion version, std::vector<RingNode> nodes);
  const RingVersion version_;
  const std::vector<RingNode> nodes_;
  std::vector<Position> positions_;
  std::optional<NodeIndex> witness_, stale_;
};

}  // namespace ringlet
