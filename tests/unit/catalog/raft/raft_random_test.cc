// Thousands of short lives of a ring: messages are lost, doubled, late and out of order, members crash and come back with what they
// had stored, some are cut off for a while, and members are changed all along. What a majority took is never lost, and when the
// trouble ends the ring goes on by itself.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>

#include "tests/unit/catalog/raft/raft_ring.h"

using namespace ringlet;
using namespace ringlet::raft;

namespace {

constexpr int kNodes = 5;

// Everything that one seed decides.
class Trouble {
 public:
  explicit Trouble(uint64_t seed) : dice_(seed), ring_(seed) {
    std::set<NodeId> voters;
    const int first = 1 + static_cast<int>(dice_.below(4));
    for (int i = 0; i < first; ++i) voters.insert(node_of(i));
    for (int i = 0; i < kNodes; ++i) ring_.add(i, i < first ? voters : std::set<NodeId>{});
    loss_ = dice_.below(30);
    copies_ = dice_.below(20);
    crashes_ = dice_.below(4) == 0 ? 0 : 1 + dice_.below(30);
    ticks_ = 10 + dice_.below(60);  // the more of them, the slower the network
  }

  void live(int rounds) {
    for (int i = 0; i < rounds; ++i) {
      if (chance(ticks_)) tick(any());
      if (chance(70) && !ring_.flights().empty()) deliver_one();
      if (chance(10)) propose(any());
      if (chance(1)) change_members();
      if (dice_.below(1000) < crashes_) ring_.crash(any());
      if (dice_.below(1000) < 30) wake(any());
      if (dice_.below(1000) < 5) cut_off_ = static_cast<int>(dice_.below(kNodes + 2));  // or nobody
    }
  }

  // No more trouble: the ring has a leader soon, and takes what is proposed.
  void heal() {
    cut_off_ = kNodes;
    for (int i = 0; i < kNodes; ++i) wake(i);
    ring_.run(10 * kElectionTicks);
    int leader = 0;  // or the only member, which leads once it has something to say
    while (leader < kNodes && !ring_.step(leader, Propose{"the last one"}).proposed) ++leader;
    REQUIRE_LT(leader, kNodes);
    ring_.run(2 * kElectionTicks);
    REQUIRE_EQ(ring_.history().back(), "the last one");
    const Members& members = ring_.member(leader).raft->members();
    for (auto& [id, member] : ring_.members())
      if (members.contains(id)) REQUIRE(member.state == ring_.history());
    for (const Bytes& command : acknowledged_) {
      CAPTURE(command);
      REQUIRE_EQ(std::ranges::count(ring_.history(), command), 1);
    }
  }

  size_t acknowledged() const { return acknowledged_.size(); }
  size_t changed() const { return changed_; }

 private:
  bool chance(uint64_t percent) { return dice_.below(100) < percent; }
  int any() { return static_cast<int>(dice_.below(kNodes)); }
  void wake(int node) {
    if (!ring_.member(node).raft) ring_.start(node);
  }
  // A member may rest at any time, rightly or not.
  void tick(int node) {
    note(node_of(node), ring_.step(node, ++ticks_taken_ % 7 == 0 ? Input(Rest{}) : Input(Tick{})));
  }

  RaftRing::Fate fate() {
    if (dice_.below(2000) >= crashes_) return RaftRing::Fate::done;
    return chance(50) ? RaftRing::Fate::lost_before_storing : RaftRing::Fate::lost_before_sending;
  }

  void deliver_one() {
    auto& flights = ring_.flights();
    const size_t at = chance(70) ? 0 : dice_.below(flights.size());
    const Flight flight = flights[at];
    if (!chance(copies_)) flights.erase(flights.begin() + static_cast<ptrdiff_t>(at));
    const bool cut = cut_off_ < kNodes && (flight.from == node_of(cut_off_) || flight.to == node_of(cut_off_));
    if (cut || chance(loss_)) return;
    ring_.deliver(flight, fate());
    note(flight.to, {});
  }

  void propose(int node) {
    const Bytes command = std::to_string(++proposals_);
    const Output output = ring_.step(node, Propose{command});
    if (output.proposed) waiting_[node_of(node)].push_back({*output.proposed, command});
    note(node_of(node), output);
  }

  // A proposal is acknowledged once its proposer has applied an entry of that term there.
  void note(const NodeId& node, const Output&) {
    const RaftMember& member = ring_.members().at(node);
    std::erase_if(waiting_[node], [&](const auto& proposal) {
      if (!member.raft) return true;  // nobody will ever know
      if (proposal.first.index > member.stored.applied.at.index) return false;
      if (std::ranges::count(member.state, proposal.second) > 0) acknowledged_.push_back(proposal.second);
      return true;
    });
  }

  void change_members() {
    const auto leader = ring_.leader();
    if (!leader) return;
    Members members = ring_.members().at(*leader).raft->members();
    const NodeId node = node_of(any());
    if (members.learners.contains(node)) {
      members.learners.erase(node);
      if (chance(80)) members.voters.insert(node);
    } else if (members.voters.contains(node)) {
      members.voters.erase(node);
    } else {
      members.learners.insert(node);
    }
    changed_ += ring_.step(*leader, ChangeMembers{members}).proposed.has_value();
  }

  SeededRng dice_;
  uint64_t ticks_taken_ = 0;
  RaftRing ring_;
  uint64_t loss_ = 0, copies_ = 0, crashes_ = 0, ticks_ = 0;
  int cut_off_ = kNodes;
  int proposals_ = 0;
  size_t changed_ = 0;
  std::map<NodeId, std::vector<std::pair<Position, Bytes>>> waiting_;
  std::vector<Bytes> acknowledged_;
};

}  // namespace

TEST_SUITE("raft_random") {
  TEST_CASE("nothing that was acknowledged is lost, whatever happens to messages and members") {
    const uint64_t seeds = std::getenv("RINGLET_LONG") != nullptr ? 20000 : 200;
    size_t acknowledged = 0, changed = 0;
    for (uint64_t seed = 1; seed <= seeds; ++seed) {
      CAPTURE(seed);
      Trouble trouble(seed);
      trouble.live(2000);
      trouble.heal();
      acknowledged += trouble.acknowledged();
      changed += trouble.changed();
    }
    CHECK_GT(acknowledged, seeds * 5);  // trouble that lets nothing through would test nothing
    CHECK_GT(changed, seeds);
  }
}
