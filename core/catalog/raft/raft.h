// Raft: how the nodes of a ring agree on one log of commands. A pure state machine: inputs go in, and out comes what to store,
// to send and to apply. It never waits and reads no clock; the same inputs give the same outputs, byte for byte.
//
// Always holds
//   - a term has one leader at most; a leader's log has every committed entry
//   - what an output says is stored before anything of it is sent: a vote that could be forgotten was never cast
//   - a committed entry is applied in the transaction that says so; the log needs to keep none that was applied
//   - one member comes, goes or is promoted at a time, so that any two majorities meet
//   - a node that was cut off raises no term and unseats no leader when it is back (trial votes)
//   - a leader that does not hear from a majority steps down
// A node alone is a voter like any other: what it proposes is committed at once, in one transaction.
//
// Where storing fails, this object knows more than the medium does: make another one from what is stored, as after a crash.
//
// The parts: raft_election.cc (who leads), raft_replication.cc (the log on every member), raft_members.cc (who is one).
#pragma once

#include <map>

#include "core/catalog/raft/raft_log.h"
#include "core/env/seeded_rng.h"

namespace ringlet::raft {

inline constexpr int kHeartbeatTicks = 2;
inline constexpr int kElectionTicks = 10;  // without a leader, and up to twice as many by chance: an election

// For Raft::set_vote_floor().
inline constexpr Position kVoteForAny{}, kVoteForNone{LogIndex{UINT64_MAX}, Term{UINT64_MAX}};
// Whether a log that ends at `one` is at least as up to date as one that ends at `other`.
constexpr bool reaches(const Position& one, const Position& other) {
  return one.term != other.term ? one.term > other.term : one.index >= other.index;
}

struct Tick {};  // some time has passed, always the same
// Instead of a Tick, while the caller knows by other means that the leader and its followers agree and are alive. A leader with nothing to
// send then sends no heartbeats, and a follower starts no election. It takes no part in safety, which does not depend on time.
struct Rest {};
struct Received {
  NodeId from;
  Message message;  // the state of a Snapshot is one that the state machine can read
};
struct
    Propose {  // to the leader, whoever that is: it may get lost on the way there, and proposed again it may be applied twice
  Bytes command;
};
struct ChangeMembers {  // by one node: a learner more, a learner that becomes a voter, or a member less
  Members members;
};
struct HandOver {  // leadership, to another voter
  NodeId to;
};
using Input = std::variant<Tick, Rest, Received, Propose, ChangeMembers, HandOver>;

struct Outgoing {
  NodeId to;
  Message message;
};

// To be carried out in this order.
struct Output {
  // 1. Stored, in one transaction.
  std::optional<Ballot> ballot;
  std::optional<Bytes> install;       // the state machine becomes this, and no stored entry counts any more
  std::vector<Entry> append;          // from the first one's index on they replace what is stored
  std::vector<Entry> apply;           // by the state machine
  std::optional<Checkpoint> applied;  // after that; stored entries up to here are not needed any more
  // 2. Sent. Loss, copies and disorder do no harm. A Snapshot's state is put in here: the state machine as it is now.
  std::vector<Outgoing> send;
  // 3. Told to who asked.
  std::optional<Position>
      proposed;  // by this leader: committed once the entry there is applied, if it still has that term
  std::optional<Error>
      refused;  // Errc::unavailable: nobody leads, or another node does; busy, overloaded: later; invalid
};

class Raft {
 public:
  Raft(NodeId self, Stored stored, uint64_t seed);
  Output step(const Input& input);

  // A member that may have forgotten entries which it acknowledged cannot judge candidates by its own log. It votes only for one whose log
  // reaches `floor`, and that includes itself.
  void set_vote_floor(Position floor) { vote_floor_ = floor; }
  // Lets a learner be elected by the voters, for when it alone has entries that they have forgotten. It counts toward no majority, and it
  // steps down as soon as its log is committed.
  void set_stands_in(bool stands_in) { stands_in_ = stands_in; }
  bool is_current() const;  // it has all that its present leader has committed in its term

  Term term() const { return ballot_.term; }
  std::optional<NodeId> leader() const;
  bool leads() const { return std::holds_alternative<Leading>(role_); }
  const Members& members() const { return log_.members(); }
  bool is_alone() const;  // nobody needs to be told anything, and no time has to pass
  LogIndex committed() const { return committed_; }
  Position last() const { return log_.last(); }

 private:
  struct Following {
    std::optional<NodeId> leader;
  };
  struct Canvassing {
    bool trial;
    std::set<NodeId> granted, refused;
  };
  struct Peer {               // as its leader sees it
    LogIndex match;           // the logs agree up to here
    LogIndex next;            // the first entry to send
    bool waiting = false;     // for an answer to entries or a snapshot
    int heartbeats_left = 0;  // before it is sent again
    bool heard = false;       // since the leader last counted who is there
  };
  struct Leading {
    std::map<NodeId, Peer> peers;
    std::optional<NodeId> heir;  // takes over as soon as it has the whole log
  };

  void take(const Tick&);
  void take(const Rest& /*rest*/);
  void take(const Received& received);
  void take(const Propose& propose);
  void take(const ChangeMembers& change);
  void take(const HandOver& hand_over);
  void finish();
  Checkpoint checkpoint() const;
  void refuse(Errc code, std::string why) { output_.refused = Error{code, std::move(why), {}}; }
  void send(const NodeId& to, Message message) { output_.send.push_back({to, std::move(message)}); }

  // raft_election.cc
  void follow(Term term, std::optional<NodeId> leader);
  void campaign(bool trial, bool handed_over = false);
  void count_votes();
  void judge(const NodeId& from, Term term, const AskVote& ask);
  void take_vote(const NodeId& from, Term term, const Vote& vote);
  void answer_late(const NodeId& from, const Message& message);
  bool hears_leader() const;
  bool is_majority(const std::set<NodeId>& nodes) const;

  // raft_replication.cc
  void lead();
  void lead_on();
  void append(std::variant<Nothing, Bytes, Members> content);
  void send_entries(const NodeId& to, Peer& peer);
  void send_heartbeat(const NodeId& to, const Peer& peer);
  void commit_what_a_majority_has();
  void take(const NodeId& from, const Append& append);
  void take(const NodeId& from, const Appended& appended);
  void take(const NodeId& from, const Snapshot& snapshot);
  void take(const NodeId& from, const TakeOver&);
  void take(const NodeId& from, const Forward& forward);
  void take(const NodeId&, const AskVote&) {}  // judged before
  void take(const NodeId&, const Vote&) {}

  // raft_members.cc
  bool may_lead() const;
  void meet_members();
  std::optional<Error> objection_to(const Members& next) const;

  const NodeId self_;
  SeededRng dice_;
  Ballot ballot_, stored_ballot_;
  Log log_;
  LogIndex committed_, applied_;
  LogIndex leader_committed_;  // the highest that any leader has reported
  Position vote_floor_ = kVoteForAny;
  bool stands_in_ = false;
  std::variant<Following, Canvassing, Leading> role_;
  int ticks_ = 0;     // since the leader was heard of; of a leader, since it counted who is there
  int patience_ = 0;  // so many ticks without a leader: an election
  Output output_;
};

}  // namespace ringlet::raft
