// The decisions of acceptors and proposers, and the bytes of both.
#include "core/replication/paxos/paxos.h"

#include <algorithm>

#include "core/data/timestamps.h"

namespace ringlet::paxos {
namespace {

std::unexpected<Error> malformed(const char* what) { return fail(Errc::corrupt, std::string("Paxos: ") + what); }

void encode_ballot(const Ballot& ballot, ByteWriter& out) {
  out.signed_vint(ballot.at);
  out.little(ballot.by);
}

Ballot decode_ballot(ByteReader& in) {
  Ballot ballot;
  ballot.at = in.signed_vint();
  ballot.by = in.little<uint64_t>();
  return ballot;
}

void encode_id(const ProposalId& id, ByteWriter& out) {
  encode_ballot(id.ballot, out);
  encode_ballot(id.first, out);
}

ProposalId decode_id(ByteReader& in) {
  ProposalId id;
  id.ballot = decode_ballot(in);
  id.first = decode_ballot(in);
  return id;
}

void encode_proposal(const Proposal& proposal, ByteWriter& out) {
  encode_id(proposal.id, out);
  encode_mutation(proposal.update, out);
}

Result<Proposal> decode_proposal(ByteReader& in) {
  Proposal proposal{decode_id(in), {}};
  if (in.bad()) return malformed("a proposal is truncated");
  TRY(proposal.update, decode_mutation(in.rest()));
  return proposal;
}

void commit(Acceptor& acceptor, const Proposal& proposal) {
  const Ballot ballot = proposal.id.ballot;
  if (ballot > acceptor.decided.ballot) {
    acceptor.decided = proposal.id;
    acceptor.written = newest_timestamp(proposal.update);
  }
  if (!acceptor.accepted || acceptor.accepted->id.ballot < ballot) acceptor.accepted = proposal;
  acceptor.promised = std::max(acceptor.promised, ballot);
}

// No promise: those were given under an older ring, whose proposals nobody takes any more.
void learn(Acceptor& acceptor, const Request& request) {
  if (request.decided.ballot > acceptor.decided.ballot) {
    acceptor.decided = request.decided;
    acceptor.written = request.written;
  }
  if (acceptor.accepted && acceptor.accepted->id.ballot >= request.proposal.id.ballot) return;
  acceptor.accepted = request.proposal;
  acceptor.promised = std::max(acceptor.promised, request.proposal.id.ballot);
}

}  // namespace

bool take(Acceptor& acceptor, const Request& request) {
  if (request.kind == Request::Kind::commit) {
    commit(acceptor, request.proposal);
    return true;
  }
  if (request.kind == Request::Kind::learn) {
    learn(acceptor, request);
    return true;
  }
  const Ballot ballot = request.proposal.id.ballot;
  const bool proposes = request.kind == Request::Kind::propose;
  // A duplicate must not be rejected: its proposer would conclude that this acceptor does not have the proposal.
  if (ballot < acceptor.promised) return proposes && acceptor.accepted && acceptor.accepted->id.ballot == ballot;
  acceptor.promised = proposes && request.keeps_promise ? successor(ballot) : ballot;
  if (proposes) acceptor.accepted = request.proposal;
  return true;
}

bool is_in_flight(const Acceptor& acceptor) {
  return acceptor.accepted && acceptor.accepted->id.ballot > acceptor.decided.ballot;
}

// What is accepted last is all that counts: its proposer had brought to an end what was there before. One that changes nothing has done
// its work by being accepted.
Unfinished unfinished(std::span<const Acceptor> promised) {
  const Proposal* last = nullptr;
  Ballot decided;
  for (const Acceptor& acceptor : promised) {
    decided = std::max(decided, acceptor.decided.ballot);
    if (acceptor.accepted && (last == nullptr || acceptor.accepted->id.ballot > last->id.ballot))
      last = &*acceptor.accepted;
  }
  if (last == nullptr || last->update.empty() || last->id.ballot < decided) return {};
  const auto is_there = [&](const Acceptor& acceptor) { return acceptor.decided.ballot >= last->id.ballot; };
  if (std::ranges::all_of(promised, is_there)) return {};
  return {last, last->id.ballot == decided};
}

bool are_in_step(std::span<const Acceptor> promised) {
  const auto last = [](const Acceptor& acceptor) {
    return acceptor.accepted ? acceptor.accepted->id.ballot : Ballot{};
  };
  return std::ranges::all_of(promised, [&](const Acceptor& each) { return last(each) == last(promised.front()); });
}

// --- bytes -----------------------------------------------------------------------------------------------------------

void encode_acceptor(const Acceptor& acceptor, ByteWriter& out) {
  out.u8(kStateVersion);
  encode_ballot(acceptor.promised, out);
  encode_id(acceptor.decided, out);
  out.signed_vint(acceptor.written.raw);
  if (acceptor.accepted) encode_proposal(*acceptor.accepted, out);
}

Result<Acceptor> decode_acceptor(BytesView bytes) {
  ByteReader in(bytes);
  if (in.u8() != kStateVersion) return malformed("the acceptor state has an unsupported version");
  Acceptor acceptor;
  acceptor.promised = decode_ballot(in);
  acceptor.decided = decode_id(in);
  acceptor.written = Timestamp{in.signed_vint()};
  if (in.bad()) return malformed("the acceptor state is truncated");
  if (in.done()) return acceptor;
  TRY(acceptor.accepted, decode_proposal(in));
  return acceptor;
}

void encode_request(const Request& request, ByteWriter& out) {
  out.u8(static_cast<uint8_t>(request.kind));
  out.signed_vint(request.client_default.value_or(INT64_MAX));
  if (request.kind == Request::Kind::learn) {
    encode_id(request.decided, out);
    out.signed_vint(request.written.raw);
  }
  encode_proposal(request.proposal, out);
}

Result<Request> decode_request(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t kind = in.u8();
  const int64_t client_default = in.signed_vint();
  if (in.bad() || kind > static_cast<uint8_t>(Request::Kind::leave)) return malformed("a request is malformed");
  Request request{static_cast<Request::Kind>(kind), {}, {}};
  if (client_default != INT64_MAX) request.client_default = client_default;
  if (request.kind == Request::Kind::learn) {
    request.decided = decode_id(in);
    request.written = Timestamp{in.signed_vint()};
  }
  TRY(request.proposal, decode_proposal(in));
  return request;
}

void encode_answer(const Answer& answer, ByteWriter& out) {
  out.u8(answer.agrees ? 1 : 0);
  out.signed_vint(answer.stamp.raw);
  encode_acceptor(answer.acceptor, out);
}

Result<Answer> decode_answer(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t agrees = in.u8();
  const Timestamp stamp{in.signed_vint()};
  if (in.bad() || agrees > 1) return malformed("a response is malformed");
  TRY(Acceptor acceptor, decode_acceptor(in.rest()));
  return Answer{agrees == 1, stamp, std::move(acceptor)};
}

}  // namespace ringlet::paxos
