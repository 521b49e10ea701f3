// Paxos: how the replicas of a partition agree on conditional writes, one after the other. Pure; paxos_acceptor.h makes it durable, and
// paxos_turns.h asks.
//
//   prepare   somebody asks with a ballot of their own. Whoever has heard of no higher one promises to take no lower one any more, and
//             tells what it has accepted and what was decided last
//   propose   the partition is to change so; or not at all, where a condition does not hold or somebody only reads
//   commit    more than half have accepted it: it is decided, and is written
//   learn     what one replica knows is told to another, which takes over from it
//   wait      before all of that, at one replica: until nobody else is at it (turn_lines.h); `leave` ends it
//
// Always holds
//   - whoever only reads, or whose condition does not hold, proposes that nothing changes
//   - a new proposal is made only when what was decided before it is written on more than half of the replicas: unfinished()
//   - one ballot has one proposal. Whoever finishes another's gives it a ballot of their own; `first` stays
//
// Ballot: signed vint at, 8 bytes by (little-endian). Proposal: ballot, first ballot, a mutation (core/data/mutation.h).
// State of an acceptor, version 1: u8 version, ballot promised, ballot and first ballot decided, signed vint newest timestamp of
// that, [proposal].
// Request: u8 kind, signed vint client's default timestamp (INT64_MAX: none), [where it is to learn: ballot and first ballot decided, signed vint
// newest timestamp of that], proposal. Answer: u8 whether it agrees, signed vint stamp, state.
#pragma once

#include <algorithm>
#include <compare>
#include <optional>
#include <span>

#include "core/data/mutation.h"
#include "core/replication/fragment_page.h"

namespace ringlet::paxos {

inline constexpr uint8_t kStateVersion = 1;
inline constexpr int64_t kInFlightSecondsMax =
    3 * 3600;                                    // what was proposed and not decided; the rest is known as long again
inline constexpr int64_t kPauseMillisMax = 100;  // before somebody whom others have overtaken tries again
inline constexpr size_t kSmallBytes = 4u << 10;  // limit of the rows in a promise, and of a proposal in a batch

// No two are the same; whose is higher has nothing to do with when anything was written.
struct Ballot {
  int64_t at = 0;   // about the time when it was made, and above all that its maker had heard of
  uint64_t by = 0;  // dice
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
};

// The ballot of the same proposer's next round.
inline Ballot successor(const Ballot& ballot) { return {std::min(ballot.at, INT64_MAX - 1) + 1, ballot.by}; }

struct ProposalId {
  Ballot ballot;
  Ballot first;  // under which it was proposed at first
};
struct Proposal {
  ProposalId id;
  Mutation update;  // names the partition; empty: nothing is to change
};

// What a replica knows of one partition.
struct Acceptor {
  Ballot promised;
  ProposalId decided;                // the newest that it has written
  Timestamp written{0};              // the newest timestamp in that
  std::optional<Proposal> accepted;  // last; in flight unless it is decided
};

struct RowSelection {
  std::vector<Slice> slices;
  bool static_row = true;
};

struct Request {
  enum class Kind : uint8_t { prepare, propose, commit, learn, wait, leave };  // frozen values
  Kind kind = Kind::prepare;
  Proposal proposal;                      // `prepare`: its ballot, and an empty mutation that names the partition
  std::optional<int64_t> client_default;  // timestamp, of who prepares a write
  // `learn`: `proposal` is what the other replica has accepted last, and this what it has written.
  ProposalId decided{};
  Timestamp written{0};
  // An acceptor may ignore these two. Only batches carry them (rpc/messages.h).
  std::optional<RowSelection> read{};  // `prepare`: return these rows with the promise
  bool keeps_promise = false;          // `propose`: also promise the ballot's successor()
  static bool is_of_acceptors(Kind kind) { return kind <= Kind::learn; }
  bool is_decided() const {
    return kind == Kind::commit || (kind == Kind::learn && decided.ballot == proposal.id.ballot);
  }
};
struct Answer {
  bool agrees = false;
  Timestamp stamp{0};                  // of a promise: what is written now has to have this one at least
  Acceptor acceptor;                   // as it is then; without what it has accepted, unless it was asked to prepare
  std::optional<FragmentPage> rows{};  // all of Request::read, as of the promise; none if they are large
};

// Carries the request out on what the replica knows. False: it has promised not to.
bool take(Acceptor& acceptor, const Request& request);

bool is_in_flight(const Acceptor& acceptor);

// What has to be brought to an end before anything new is proposed to those who have promised.
struct Unfinished {
  const Proposal* proposal = nullptr;  // null: nothing
  bool is_decided = false;             // only written on too few
};
Unfinished unfinished(std::span<const Acceptor> promised);

// Whether all have accepted the same proposal last. Each then answered after that proposal was made, when every earlier decision was
// already written on a majority. Otherwise one may have answered just before a commit that the others never received.
bool are_in_step(std::span<const Acceptor> promised);

void encode_acceptor(const Acceptor& acceptor, ByteWriter& out);
Result<Acceptor> decode_acceptor(BytesView bytes);  // Errc::corrupt, as the others
void encode_request(const Request& request, ByteWriter& out);
Result<Request> decode_request(BytesView bytes);
void encode_answer(const Answer& answer, ByteWriter& out);
Result<Answer> decode_answer(BytesView bytes);

}  // namespace ringlet::paxos
