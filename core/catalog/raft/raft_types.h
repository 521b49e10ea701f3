// What Raft's members store and say to each other: entries of the log, who is a member, messages; and their bytes.
//
// Message, version 1: u8 version, u8 kind, vint term, then by kind
//   1 ask for a vote    u8 flags (1 trial, 2 handed over), position of the last entry
//   2 vote              u8 flags (1 trial, 2 granted)
//   3 append            position before the first entry, vint committed, vint n, n entries
//   4 appended          u8 accepted, vint index, vint last
//   5 snapshot          position, members, vint length and state
//   6 take over         nothing
//   7 forward           vint length and command
// Position: vint index, vint term. Entry: vint term, u8 kind (0 nothing, 1 command, 2 members), then vint length and command, or
// members. Members: vint n, n voters, vint n, n learners, 16 bytes each, in order.
// Who sent a message is told by its connection.
//
// State, version 1: u8 version, u8 flags (1 a vote, 2 members), vint term, [vote, 16 bytes], position applied, [members]. It and the
// entries behind it, written as in messages, are kept in metadata.db.
// Checksums are the connection's, and metadata.db's.
#pragma once

#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/types.h"
#include "core/env/net.h"

namespace ringlet::raft {

using Term = Strong<uint64_t, struct TermTag>;       // of one leader at most
using LogIndex = Strong<uint64_t, struct IndexTag>;  // place in the log; the first entry has 1
constexpr LogIndex next(LogIndex index) { return LogIndex{index.raw + 1}; }

struct Position {
  LogIndex index;
  Term term;  // of the entry there
  friend constexpr auto operator<=>(const Position&, const Position&) = default;
};

struct Members {
  std::set<NodeId> voters;
  std::set<NodeId> learners;  // receive the log and have no vote
  bool contains(const NodeId& node) const { return voters.contains(node) || learners.contains(node); }
  friend bool operator==(const Members&, const Members&) = default;
};

struct Nothing {  // a leader's first entry: what stands before it can be committed with it
  friend bool operator==(const Nothing&, const Nothing&) = default;
};
struct Entry {
  LogIndex index;
  Term term;
  std::variant<Nothing, Bytes, Members> content;  // Bytes: a command for the state machine
  friend bool operator==(const Entry&, const Entry&) = default;
};

struct Checkpoint {  // how far the state machine is, and who was a member there
  Position at;
  Members members;
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};
struct Snapshot {  // the whole state machine, for a member that lacks entries which are not in the log any more
  Checkpoint through;
  Bytes state;
};

struct Ballot {
  Term term;
  std::optional<NodeId> vote;  // in that term
  friend bool operator==(const Ballot&, const Ballot&) = default;
};

// What a node knows when it starts. The first node of a ring begins with itself as the only voter; one that joins has no members,
// and waits to be told.
struct Stored {
  Ballot ballot;
  Checkpoint applied;          // with the state machine
  std::vector<Entry> entries;  // after that
};

struct AskVote {
  bool trial = false;        // would you vote for me? Binds nobody, and leaves all terms as they are
  bool handed_over = false;  // the leader itself asked for this election
  Position last;
};
struct Vote {
  bool trial = false;
  bool granted = false;
};
struct Append {  // without entries: a heartbeat
  Position before;
  LogIndex committed;
  std::vector<Entry> entries;
};
struct Appended {
  bool accepted = false;
  LogIndex index;  // accepted: the logs agree up to here; else what stood before the entries, and does not fit
  LogIndex last;   // not accepted: they may agree up to here
};
struct TakeOver {};  // begin an election now
struct Forward {     // a proposal, to the leader
  Bytes command;
};

struct Message {
  Term term;
  std::variant<AskVote, Vote, Append, Appended, Snapshot, TakeOver, Forward> body;
};

void encode_message(const Message& message, ByteWriter& out);
Result<Message> decode_message(BytesView bytes);  // Errc::corrupt
void encode_entry(const Entry& entry, ByteWriter& out);
Result<Entry> decode_entry(LogIndex index, BytesView bytes);
void encode_state(const Ballot& ballot, const Checkpoint& applied, ByteWriter& out);
Result<Stored> decode_state(BytesView bytes);  // without entries

}  // namespace ringlet::raft
