// One encode and one decode for each part. A decoder takes any bytes: what it lets through has indexes without a gap and terms
// that never fall, so that Raft itself need not doubt them.
#include "core/catalog/raft/raft_types.h"

#include "core/base/planted.h"
#include "core/base/ring_limits.h"

namespace ringlet::raft {
namespace {

constexpr uint8_t kMessageVersion = 1, kStateVersion = 1;
constexpr uint64_t kNumberMax = uint64_t{1} << 62;  // no index or term gets there, and sums of two do not wrap around
enum Kind : uint8_t { kAskVote = 1, kVote = 2, kAppend = 3, kAppended = 4, kSnapshot = 5, kTakeOver = 6, kForward = 7 };
enum Content : uint8_t { kNothing = 0, kCommand = 1, kMembers = 2 };

void put(LogIndex index, ByteWriter& out) { out.unsigned_vint(index.raw); }
void put(const Position& position, ByteWriter& out) {
  out.unsigned_vint(position.index.raw);
  out.unsigned_vint(position.term.raw);
}
void put(const std::set<NodeId>& nodes, ByteWriter& out) {
  out.unsigned_vint(nodes.size());
  for (const NodeId& node : nodes) out.bytes(node.bytes());
}

void put(const Members& members, ByteWriter& out) {
  put(members.voters, out);
  put(members.learners, out);
}

uint8_t flags(bool first, bool second) { return static_cast<uint8_t>((first ? 1 : 0) | (second ? 2 : 0)); }

struct Encoder {
  ByteWriter& out;
  void operator()(const AskVote& ask) const {
    out.u8(flags(ask.trial, ask.handed_over));
    put(ask.last, out);
  }
  void operator()(const Vote& vote) const { out.u8(flags(vote.trial, vote.granted)); }
  void operator()(const Append& append) const {
    put(append.before, out);
    put(append.committed, out);
    out.unsigned_vint(append.entries.size());
    for (const Entry& entry : append.entries) encode_entry(entry, out);
  }
  void operator()(const Appended& appended) const {
    out.u8(flags(appended.accepted, false));
    put(appended.index, out);
    put(appended.last, out);
  }
  void operator()(const Snapshot& snapshot) const {
    put(snapshot.through.at, out);
    put(snapshot.through.members, out);
    out.sized_bytes(snapshot.state);
  }
  void operator()(const TakeOver&) const {}
  void operator()(const Forward& forward) const { out.sized_bytes(forward.command); }
};

// Reads on after a fault; whoever asks `ok` at the end is told.
class Decoder {
 public:
  explicit Decoder(BytesView bytes) : in_(bytes) {}
  bool ok() const { return !wrong_ && !in_.bad() && in_.done(); }
  uint8_t u8() { return in_.u8(); }
  Term term() { return Term{number()}; }
  LogIndex index() { return LogIndex{number()}; }
  Position position() {
    const LogIndex at = index();
    return {at, term()};
  }
  Bytes text() { return Bytes(in_.sized_bytes()); }

  NodeId node() {
    const BytesView raw = in_.bytes(16);
    return in_.bad() ? NodeId{} : uuid_from_bytes(raw);
  }
  std::set<NodeId> nodes() {
    std::set<NodeId> found;
    for (uint64_t n = count(kRingNodesMax); n > 0 && !in_.bad(); --n) {
      const NodeId node = this->node();
      wrong_ |= !found.empty() && node <= *found.rbegin();  // one way to write one set
      found.insert(node);
    }
    return found;
  }
  Members members() {
    Members members;
    members.voters = nodes();
    members.learners = nodes();
    wrong_ |= members.voters.empty();
    for (const NodeId& node : members.learners) wrong_ |= members.voters.contains(node);
    return members;
  }
  Snapshot snapshot(Term of_leader) {
    Snapshot snapshot;
    snapshot.through.at = position();
    wrong_ |= snapshot.through.at.term > of_leader;
    snapshot.through.members = members();
    snapshot.state = text();
    return snapshot;
  }
  Entry entry(LogIndex index) {
    Entry entry{index, term(), Nothing{}};
    const uint8_t kind = u8();
    wrong_ |= kind > kMembers;
    if (kind == kCommand) entry.content = text();
    if (kind == kMembers) entry.content = members();
    return entry;
  }
  Append append(Term of_leader) {
    Append append;
    append.before = position();
    append.committed = index();
    Position last = append.before;
    for (uint64_t n = count(kRaftEntriesAtOnceMax); n > 0 && !in_.bad(); --n) {
      append.entries.push_back(entry(next(last.index)));
      const Entry& read = append.entries.back();
      wrong_ |= read.term < last.term || read.term > of_leader;
      last = {read.index, read.term};
    }
    return append;
  }

 private:
  uint64_t number() {
    const uint64_t number = in_.unsigned_vint();
    wrong_ |= number >= kNumberMax;
    return number;
  }
  uint64_t count(uint64_t most) {
    const uint64_t number = in_.unsigned_vint();
    wrong_ |= number > most;
    return wrong_ ? 0 : number;
  }
  ByteReader in_;
  bool wrong_ = false;
};

std::unexpected<Error> senseless(const char* what) {
  return fail(Errc::corrupt, std::string("cannot decode ") + what + ": it is malformed");
}

}  // namespace

void encode_entry(const Entry& entry, ByteWriter& out) {
  out.unsigned_vint(entry.term.raw);
  out.u8(static_cast<uint8_t>(entry.content.index()));
  if (const Bytes* command = std::get_if<Bytes>(&entry.content)) out.sized_bytes(*command);
  if (const Members* members = std::get_if<Members>(&entry.content)) put(*members, out);
}

void encode_message(const Message& message, ByteWriter& out) {
  out.u8(kMessageVersion);
  out.u8(static_cast<uint8_t>(message.body.index() + 1));
  out.unsigned_vint(message.term.raw);
  std::visit(Encoder{out}, message.body);
}

void encode_state(const Ballot& ballot, const Checkpoint& applied, ByteWriter& out) {
  const bool is_member = applied.members != Members{};
  out.u8(kStateVersion);
  out.u8(flags(ballot.vote.has_value(), is_member));
  out.unsigned_vint(ballot.term.raw);
  if (ballot.vote) out.bytes(ballot.vote->bytes());
  put(applied.at, out);
  if (is_member) put(applied.members, out);
}

Result<Stored> decode_state(BytesView bytes) {
  Decoder in(bytes);
  const uint8_t version = in.u8(), flags = in.u8();
  Stored stored;
  stored.ballot.term = in.term();
  if ((flags & 1) != 0) stored.ballot.vote = in.node();
  if (PLANTED(raft_vote_forgotten)) stored.ballot.vote.reset();
  stored.applied.at = in.position();
  if ((flags & 2) != 0) stored.applied.members = in.members();
  if (version != kStateVersion || !in.ok()) return senseless("the stored Raft state");
  return stored;
}

Result<Entry> decode_entry(LogIndex index, BytesView bytes) {
  Decoder in(bytes);
  Entry entry = in.entry(index);
  if (!in.ok()) return senseless("a Raft log entry");
  return entry;
}

Result<Message> decode_message(BytesView bytes) {
  Decoder in(bytes);
  const uint8_t version = in.u8();
  if (version != kMessageVersion)
    return fail(Errc::corrupt, "a peer speaks version " + std::to_string(version) + " of the ring's log, this node " +
                                   std::to_string(kMessageVersion));
  const uint8_t kind = in.u8();
  Message message{in.term(), TakeOver{}};
  if (kind == kAskVote) {
    const uint8_t flags = in.u8();
    message.body = AskVote{(flags & 1) != 0, (flags & 2) != 0, in.position()};
  } else if (kind == kVote) {
    const uint8_t flags = in.u8();
    message.body = Vote{(flags & 1) != 0, (flags & 2) != 0};
  } else if (kind == kAppend) {
    message.body = in.append(message.term);
  } else if (kind == kAppended) {
    const bool accepted = (in.u8() & 1) != 0;
    const LogIndex index = in.index();
    message.body = Appended{accepted, index, in.index()};
  } else if (kind == kSnapshot) {
    message.body = in.snapshot(message.term);
  } else if (kind == kForward) {
    message.body = Forward{in.text()};
  } else if (kind != kTakeOver) {
    return senseless("a Raft message");
  }
  if (!in.ok()) return senseless("a Raft message");
  return message;
}

}  // namespace ringlet::raft
