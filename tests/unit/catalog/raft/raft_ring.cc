// Carries outputs out as a node's driver does: store, send, apply.
#include "tests/unit/catalog/raft/raft_ring.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace ringlet::raft {
namespace {

Bytes encode_history(const std::vector<Bytes>& state) {
  Bytes bytes;
  ByteWriter out(bytes);
  for (const Bytes& command : state) out.sized_bytes(command);
  return bytes;
}

std::vector<Bytes> decode_history(BytesView bytes) {
  std::vector<Bytes> state;
  for (ByteReader in(bytes); !in.done();) state.emplace_back(in.sized_bytes());
  return state;
}

}  // namespace

NodeId node_of(int number) {
  NodeId id;
  id.raw[15] = static_cast<uint8_t>(number);
  return id;
}

void RaftRing::add(int number, std::set<NodeId> voters) {
  members_[node_of(number)].stored.applied.members.voters = std::move(voters);
  start(number);
}

void RaftRing::start(int number) {
  RaftMember& member = this->member(number);
  const uint64_t seed = seed_ * 1000003 + static_cast<uint64_t>(number) * 1009 + ++member.lives;
  member.raft = std::make_unique<Raft>(node_of(number), member.stored, seed);
}

void RaftRing::store(RaftMember& member, const Output& output) {
  Stored& stored = member.stored;
  if (output.ballot) stored.ballot = *output.ballot;
  if (output.install) {
    stored.entries.clear();
    member.state = decode_history(*output.install);
  }
  if (!output.append.empty()) {
    const LogIndex first = output.append.front().index;
    std::erase_if(stored.entries, [first](const Entry& entry) { return entry.index >= first; });
    stored.entries.insert(stored.entries.end(), output.append.begin(), output.append.end());
  }
  for (const Entry& entry : output.apply)
    if (const Bytes* command = std::get_if<Bytes>(&entry.content)) member.state.push_back(*command);
  if (output.applied) {
    stored.applied = *output.applied;
    const LogIndex through = stored.applied.at.index;
    std::erase_if(stored.entries, [through](const Entry& entry) { return entry.index <= through; });
  }
}

void RaftRing::check(const NodeId& node, const RaftMember& member, bool applied) {
  if (member.raft->leads()) {
    const auto [known, is_new] = leaders_.try_emplace(member.raft->term(), node);
    if (known->second != node) FAIL("two leaders in one term");
  }
  if (!applied) return;
  const size_t both = std::min(member.state.size(), history_.size());
  if (!std::equal(member.state.begin(), member.state.begin() + static_cast<ptrdiff_t>(both), history_.begin()))
    FAIL("a member applied something else than another one");
  if (member.state.size() > both) history_ = member.state;
}

Output RaftRing::step(const NodeId& node, const Input& input, Fate fate) {
  RaftMember& member = members_.at(node);
  if (!member.raft) return {};
  Output output = member.raft->step(input);
  if (fate == Fate::lost_before_storing) {
    member.raft.reset();
    return {};
  }
  store(member, output);
  check(node, member, output.applied.has_value());
  if (fate == Fate::lost_before_sending) {
    member.raft.reset();
    return {};
  }
  for (Outgoing& outgoing : output.send) {
    if (Snapshot* snapshot = std::get_if<Snapshot>(&outgoing.message.body))
      snapshot->state = encode_history(member.state);
    Flight flight{node, outgoing.to, {}};
    ByteWriter out(flight.bytes);
    encode_message(outgoing.message, out);
    flights_.push_back(std::move(flight));
  }
  return output;
}

void RaftRing::deliver(const Flight& flight, Fate fate) {
  if (!members_.contains(flight.to)) return;
  auto message = decode_message(flight.bytes);
  if (!message) FAIL(message.error().detail);
  step(flight.to, Received{flight.from, *std::move(message)}, fate);
}

void RaftRing::run(int ticks) {
  for (int i = 0; i < ticks; ++i) {
    for (auto& [id, member] : members_) step(id, Tick{});
    while (!flights_.empty()) {
      const std::vector<Flight> now = std::exchange(flights_, {});
      for (const Flight& flight : now) deliver(flight);
    }
  }
}

std::optional<NodeId> RaftRing::leader() const {
  std::optional<NodeId> found;
  Term newest;
  for (const auto& [id, member] : members_) {
    if (!member.raft || !member.raft->leads() || member.raft->term() < newest) continue;
    newest = member.raft->term();
    found = id;
  }
  return found;
}

}  // namespace ringlet::raft
