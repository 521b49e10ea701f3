// Raft's members in a test: each with what it has stored, and a network that a test rules over.
//
// A member that crashes loses all but what it had stored; what an output says is stored whole or not at all. Whatever a member
// does, a few promises are checked at once: a term has one leader, and nobody applies anything but the one history.
#pragma once

#include <map>
#include <memory>

#include "core/catalog/raft/raft.h"

namespace ringlet::raft {

NodeId node_of(int number);

struct RaftMember {
  Stored stored;
  std::vector<Bytes> state;    // the state machine: every command that was applied, in order
  std::unique_ptr<Raft> raft;  // null while it is down
  uint64_t lives = 0;
};

struct Flight {
  NodeId from, to;
  Bytes bytes;
};

class RaftRing {
 public:
  explicit RaftRing(uint64_t seed) : seed_(seed) {}

  void add(int number, std::set<NodeId> voters);  // started; without voters it waits to be told
  void start(int number);
  void crash(int number) { member(number).raft.reset(); }
  RaftMember& member(int number) { return members_.at(node_of(number)); }
  std::map<NodeId, RaftMember>& members() { return members_; }

  enum class Fate { done, lost_before_storing, lost_before_sending };
  // What came of a proposal, too.
  Output step(const NodeId& node, const Input& input, Fate fate = Fate::done);
  Output step(int number, const Input& input) { return step(node_of(number), input); }

  std::vector<Flight>& flights() { return flights_; }
  void deliver(const Flight& flight, Fate fate = Fate::done);
  void run(int ticks);                   // with a perfect network
  std::optional<NodeId> leader() const;  // of the newest term, if it is up
  const std::vector<Bytes>& history() const { return history_; }

 private:
  void store(RaftMember& member, const Output& output);
  void check(const NodeId& node, const RaftMember& member, bool applied);

  const uint64_t seed_;
  std::map<NodeId, RaftMember> members_;
  std::vector<Flight> flights_;
  std::vector<Bytes> history_;  // the longest state of any member
  std::map<Term, NodeId> leaders_;
};

}  // namespace ringlet::raft
