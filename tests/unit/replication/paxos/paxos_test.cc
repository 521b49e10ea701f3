#include "core/replication/paxos/paxos.h"

#include <doctest/doctest.h>

namespace ringlet::paxos::testing {
namespace {

Mutation change(const char* position) {
  Mutation mutation;
  mutation.table = uuid_from_bytes("0123456789abcdef");
  mutation.partition_key = "k";
  if (*position == '\0') return mutation;
  Bytes row;
  RowBuilder builder(row);
  builder.liveness({.at = Timestamp{7}});
  builder.finish();
  mutation.rows.push_back({position, row});
  return mutation;
}

Request request(Request::Kind kind, int64_t ballot, const char* position = "") {
  return {kind, {{{ballot, 0}, {ballot, 0}}, change(position)}, {}};
}

constexpr auto kPrepare = Request::Kind::prepare, kPropose = Request::Kind::propose, kCommit = Request::Kind::commit;

Acceptor acceptor(const std::vector<Request>& requests) {
  Acceptor made;
  for (const Request& each : requests) CHECK(take(made, each));
  return made;
}

}  // namespace

TEST_SUITE("paxos") {
  TEST_CASE("who has promised takes no lower ballot, and the same one as often as it comes") {
    Acceptor promised = acceptor({request(kPrepare, 5)});
    CHECK_FALSE(take(promised, request(kPrepare, 4)));
    CHECK_FALSE(take(promised, request(kPropose, 4, "a")));
    CHECK_FALSE(promised.accepted);
    for (int twice = 0; twice < 2; ++twice) CHECK(take(promised, request(kPropose, 5, "a")));
    CHECK(is_in_flight(promised));
    CHECK(take(promised, request(kCommit, 5, "a")));
    CHECK_FALSE(is_in_flight(promised));
    CHECK_EQ(promised.written, Timestamp{7});
  }

  TEST_CASE("a kept promise excludes lower ballots, and a duplicate of its proposal is still confirmed") {
    Request proposal = request(kPropose, 5, "a");
    proposal.keeps_promise = true;
    Acceptor kept = acceptor({proposal, proposal, request(kCommit, 5, "a")});
    CHECK_EQ(kept.promised, Ballot{6, 0});
    CHECK_FALSE(take(kept, request(kPrepare, 5)));
    CHECK(take(kept, request(kPrepare, 9)));
    CHECK(take(kept, proposal));
    CHECK_EQ(kept.promised, Ballot{9, 0});
  }

  TEST_CASE("promises that may both have missed a commit are not in step, although nothing is unfinished") {
    const Acceptor early = acceptor({request(kPropose, 5, "a"), request(kPrepare, 9)});
    const Acceptor late = acceptor({request(kPropose, 7), request(kPrepare, 9)});
    CHECK_EQ(unfinished(std::vector{early, late}).proposal, nullptr);
    CHECK_FALSE(are_in_step(std::vector{early, late}));
    CHECK_FALSE(are_in_step(std::vector{Acceptor{}, late}));
    CHECK(are_in_step(std::vector{late, late}));
  }

  TEST_CASE("what was decided is heard of late, and takes nothing back") {
    Acceptor later = acceptor({request(kPrepare, 9), request(kPropose, 9, "b"), request(kCommit, 5, "a")});
    CHECK(is_in_flight(later));
    CHECK_EQ(later.accepted->update.rows.front().position, "b");
    CHECK_EQ(later.decided.ballot, Ballot{5, 0});
    const Acceptor missed_it = acceptor({request(kCommit, 5, "a")});
    CHECK_EQ(missed_it.promised, Ballot{5, 0});
  }

  TEST_CASE("what one of those who promise has accepted is finished first") {
    const Acceptor fresh, accepted = acceptor({request(kPropose, 5, "a")}),
                          older = acceptor({request(kPropose, 4, "b")}), decided = acceptor({request(kCommit, 5, "a")}),
                          outvoted = acceptor({request(kPropose, 6)});
    const auto left = [](const std::vector<Acceptor>& promised) {
      const Unfinished found = unfinished(promised);
      return found.proposal == nullptr
                 ? std::string("nothing")
                 : found.proposal->update.rows.front().position + (found.is_decided ? " is to be written" : "");
    };
    CHECK_EQ(left({fresh, fresh}), "nothing");
    CHECK_EQ(left({fresh, accepted}), "a");
    CHECK_EQ(left({older, accepted}), "a");
    CHECK_EQ(left({accepted, decided}), "a is to be written");
    CHECK_EQ(left({fresh, decided}), "a is to be written");
    CHECK_EQ(left({decided, decided}), "nothing");
    CHECK_EQ(left({accepted, outvoted}), "nothing");  // somebody has read since, and most know that nothing was there
  }

  TEST_CASE("who takes over from another learns what that one had accepted and decided, and nothing older") {
    Request lesson = request(Request::Kind::learn, 5, "a");
    lesson.decided = {{4, 0}, {3, 0}};
    lesson.written = Timestamp{9};
    Bytes bytes;
    ByteWriter out(bytes);
    encode_request(lesson, out);
    const auto heard = decode_request(bytes);
    REQUIRE(heard);
    const Acceptor pupil = acceptor({*heard});
    CHECK(is_in_flight(pupil));
    CHECK_EQ(pupil.decided.first, Ballot{3, 0});
    CHECK_EQ(pupil.written, Timestamp{9});
    Acceptor later = acceptor({request(kPropose, 6, "b"), *heard});
    CHECK_EQ(later.accepted->update.rows.front().position, "b");
    CHECK_FALSE(take(later, request(kPropose, 5, "c")));
  }

  TEST_CASE("the state of an acceptor, version 1, is frozen") {
    Acceptor state = acceptor({request(kCommit, 5, "a"), request(kPropose, 300, "b")});
    Bytes bytes;
    ByteWriter out(bytes);
    encode_acceptor(state, out);
    CHECK_EQ(to_hex(bytes),
             "01825800000000000000000a00000000000000000a00000000000000000e"
             "8258000000000000000082580000000000000000"
             "013031323334353637383961626364656600016b000001016202010e");
    const auto read = decode_acceptor(bytes);
    REQUIRE(read);
    CHECK_EQ(read->accepted->update.rows.front().position, "b");
    CHECK_EQ(read->decided.first, Ballot{5, 0});
    for (size_t size = 0; size < bytes.size(); ++size) {
      const auto cut = decode_acceptor(BytesView(bytes).substr(0, size));
      if (cut) CHECK_FALSE(cut->accepted);
    }
  }
}

}  // namespace ringlet::paxos::testing
