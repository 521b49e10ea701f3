// The list of nodes, checked once, and their tokens in order.
#include "core/catalog/ring.h"

#include <algorithm>
#include <set>

namespace ringlet {

Ring::Ring(RingVersion version, std::vector<RingNode> nodes) : version_(version), nodes_(std::move(nodes)) {
  for (NodeIndex i{0}; i.raw < nodes_.size(); ++i.raw) {
    for (const Token token : node(i).tokens) positions_.push_back({token, i});
    if (node(i).is_witness()) witness_ = i;
    if (node(i).copy == RingNode::Copy::stale) stale_ = i;
  }
  std::ranges::sort(positions_, {}, &Position::token);
}

static bool is_valid_move(const Ring& ring, const RingNode& node) {
  const std::set<Token> other(node.move.other.begin(), node.move.other.end());
  const auto collides = [&](const Ring::Position& position) {
    return ring.node(position.node).id != node.id && other.contains(position.token);
  };
  return node.state == RingNode::State::normal && !other.empty() && other.size() == node.move.other.size() &&
         other.size() == node.tokens.size() && std::ranges::none_of(ring.positions(), collides);
}

Result<RingRef> Ring::make(RingVersion version, std::vector<RingNode> nodes) {
  if (nodes.size() > kRingNodesMax)
    return fail(Errc::invalid, "a ring can have at most " + std::to_string(kRingNodesMax) + " nodes");
  std::set<NodeId> ids;
  for (const RingNode& node : nodes)
    if (!ids.insert(node.id).second) return fail(Errc::invalid, "the ring has node " + to_string(node.id) + " twice");
  if (std::ranges::count_if(nodes, [](const RingNode& node) { return node.copy != RingNode::Copy::current; }) > 1)
    return fail(Errc::invalid, "a ring must keep one current copy");
  const RingRef ring(new Ring(version, std::move(nodes)));
  const std::span<const Position> positions = ring->positions();
  if (positions.size() > kRingTokensMax)
    return fail(Errc::invalid, "a ring can have at most " + std::to_string(kRingTokensMax) + " tokens");
  const auto twice = std::ranges::adjacent_find(positions, {}, &Position::token);
  if (twice != positions.end())
    return fail(Errc::invalid, "the ring has a duplicate token: " + std::to_string(twice->token.raw));
  for (const RingNode& node : ring->nodes())
    if (node.moves_tokens() && !is_valid_move(*ring, node))
      return fail(Errc::invalid, "node " + node.address + " has an invalid token move");
  return ring;
}

const RingNode* Ring::token_mover() const {
  const auto found = std::ranges::find_if(nodes_, &RingNode::moves_tokens);
  return found == nodes_.end() ? nullptr : &*found;
}

std::optional<NodeIndex> Ring::find(const NodeId& id) const {
  const auto found = std::ranges::find(nodes_, id, &RingNode::id);
  if (found == nodes_.end()) return std::nullopt;
  return NodeIndex{static_cast<uint16_t>(found - nodes_.begin())};
}

NodeSet Ring::in_data_center(std::string_view name) const {
  NodeSet found;
  for (size_t i = 0; i < nodes_.size(); ++i) found[i] = nodes_[i].data_center == name;
  return found;
}

// --- bytes ---------------------------------------------------------------------------------------------------------------

static constexpr unsigned kCopyShift = 4, kPhaseShift = 6, kStateMask = (1u << kPhaseShift) - 1;

void encode_node(const RingNode& node, ByteWriter& out) {
  out.bytes(node.id.bytes());
  out.u8(static_cast<uint8_t>(static_cast<unsigned>(node.state) | static_cast<unsigned>(node.copy) << kCopyShift |
                              static_cast<unsigned>(node.move.phase) << kPhaseShift));
  out.sized_bytes(node.address);
  out.unsigned_vint(node.peer_port);
  out.unsigned_vint(node.cql_port);
  out.sized_bytes(node.data_center);
  out.sized_bytes(node.rack);
  out.unsigned_vint(node.tokens.size());
  for (const Token token : node.tokens) out.big(token.raw);
  if (!node.moves_tokens()) return;
  out.unsigned_vint(node.move.other.size());
  for (const Token token : node.move.other) out.big(token.raw);
}

Result<RingNode> decode_node(ByteReader& in) {
  RingNode node;
  if (const BytesView id = in.bytes(16); !in.bad()) node.id = uuid_from_bytes(id);
  const uint8_t state_and_phase = in.u8(), state = state_and_phase & kStateMask;
  node.move.phase = static_cast<TokenMove::Phase>(state_and_phase >> kPhaseShift);
  if (node.move.phase > TokenMove::Phase::switched) return fail(Errc::corrupt, "a ring node's token move is malformed");
  node.state = static_cast<RingNode::State>(state % (1 << kCopyShift));
  node.copy = static_cast<RingNode::Copy>(state >> kCopyShift);
  node.address = in.sized_bytes();
  node.peer_port = static_cast<uint16_t>(in.unsigned_vint());
  node.cql_port = static_cast<uint16_t>(in.unsigned_vint());
  node.data_center = in.sized_bytes();
  node.rack = in.sized_bytes();
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) node.tokens.push_back(Token{in.big<int64_t>()});
  for (uint64_t n = node.moves_tokens() ? in.unsigned_vint() : 0; n > 0 && !in.bad(); --n)
    node.move.other.push_back(Token{in.big<int64_t>()});
  if (in.bad() || node.state > RingNode::State::witness || node.copy > RingNode::Copy::catching_up ||
      (node.is_witness() && !node.tokens.empty()))
    return fail(Errc::corrupt, "a ring node's entry is malformed");
  return node;
}

void Ring::encode(ByteWriter& out) const {
  out.unsigned_vint(version_.raw);
  out.unsigned_vint(nodes_.size());
  for (const RingNode& node : nodes_) encode_node(node, out);
}

Result<RingRef> Ring::decode(BytesView bytes) {
  ByteReader in(bytes);
  const RingVersion version{in.unsigned_vint()};
  std::vector<RingNode> nodes;
  for (uint64_t n = in.unsigned_vint(); n > 0; --n) {
    TRY(RingNode node, decode_node(in));
    nodes.push_back(std::move(node));
  }
  auto ring = Ring::make(version, std::move(nodes));
  if (in.bad() || !in.done() || !ring) return fail(Errc::corrupt, "the list of the ring's nodes is malformed");
  return ring;
}

}  // namespace ringlet
