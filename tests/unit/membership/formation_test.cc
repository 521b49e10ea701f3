// The formats and the pure decisions of --members.
#include <doctest/doctest.h>

#include "core/catalog/member_names.h"
#include "core/membership/formation_plan.h"

namespace ringlet {
namespace {

MemberPoll poll_of(const std::vector<MemberReport::State>& states) {
  MemberPoll poll;
  for (const MemberReport::State state : states) {
    const std::string name = "db-" + std::to_string(poll.size());
    poll.push_back({name, name, MemberReport{.name = name, .node = random_uuid(1, poll.size()), .state = state}});
  }
  return poll;
}

}  // namespace

TEST_SUITE("formation") {
  TEST_CASE("a member's report has these bytes, and counts only with its secret and its nonce") {
    const MemberReport report{"a:1", {}, MemberReport::State::formed, true, FormatVersion{4}, "l", "k", "c"};
    const Bytes nonce(kReportNonceBytes, 'n');
    CHECK_EQ(encode_report_request(nonce), "\x4d\x01" + nonce);
    const Bytes bytes = encode_member_report(report, "secret", nonce);
    CHECK_EQ(to_hex(bytes),
             "4d0103613a3100000000000000000000000000000000030104016c016b0163"
             "c58fe683fcc6d8a60b101228d9c4d347775bc75d65e97017766635b42dbcb28e");
    CHECK((decode_member_report(bytes, "secret", nonce) == report));
    CHECK_FALSE(decode_member_report(bytes, "another", nonce));
    CHECK_FALSE(decode_member_report(bytes, "secret", Bytes(kReportNonceBytes, 'm')));
    for (size_t i = 0; i < bytes.size(); ++i) {
      Bytes changed = bytes;
      changed[i] ^= 1;
      CHECK_FALSE(decode_member_report(changed, "secret", nonce));
    }
    const Bytes earlier_release = encode_answer(decode_question(encode_report_request(nonce)).error());
    CHECK(decode_member_report(earlier_release, "secret", nonce).error().detail.contains("earlier release"));
  }

  TEST_CASE("a join proof has these bytes, and is bound to both keys") {
    AskEntry entry{.node = {.peer_port = 1, .cql_port = 2}, .format = FormatVersion{4}, .key = "k", .name = "a"};
    entry.secret = join_proof("secret", "m", entry);
    CHECK_EQ(to_hex(encode_question(entry)),
             "0206564494535c391807f2b9a35777f1fa1200000000000000000000000000000000010001020000000004016b0161");
    CHECK_EQ(std::get<AskEntry>(decode_question(encode_question(entry)).value()).name, "a");
    CHECK_NE(join_proof("secret", "a relay", entry), entry.secret);
    entry.key = "a relay";
    CHECK_NE(join_proof("secret", "m", entry), entry.secret);
    entry.format = FormatVersion{3};
    CHECK(encode_question(entry).ends_with("a relay"));
  }

  TEST_CASE("the question of a closed node and its answer have these bytes") {
    CHECK_EQ(to_hex(encode_question(AskMissed{"a", "b", "c"})), "0207016101620163");
    CHECK_EQ(to_hex(encode_answer(StillMissed{false})), "020500");
  }

  TEST_CASE("removing a dead member retires its secret, but not one that the others have had since") {
    CHECK_EQ(to_hex(secret_fingerprint("secret")), "bfcc81a81d00ccc292cc9d625b31ce3f");
    const RingNode dead{.id = random_uuid(1, 1)}, unlisted{.id = random_uuid(1, 2)};
    const SetEntry first = member_entry(dead.id, {"a", {"o"}}), second = member_entry({}, {"b", {"o", "n"}});
    CHECK_EQ(to_hex(*first.value), "01016101016f");
    CatalogEntries entries{{first.name, *first.value}, {second.name, *second.value}};
    const auto remove = [&entries](const RingNode& node) {
      CatalogCommand command;
      retire_secrets_of({node}, entries, command);
      const auto& change = std::get<SetEntry>(command.changes.at(0));
      return entries[change.name] = *change.value;
    };
    CHECK_EQ(to_hex(remove(dead)), "0101016f");
    CHECK_FALSE(is_retired_secret(entries, "n"));
    remove(unlisted);
    CHECK(is_retired_secret(entries, "n"));
  }

  TEST_CASE("a ring is founded only after two polls that found the same empty nodes") {
    using enum MemberReport::State;
    const MemberPoll poll = poll_of({empty, empty, empty});
    MemberPoll erased = poll;
    erased[2].report->node = random_uuid(2, 2);
    CHECK((plan_formation(*poll[0].report, poll, {}).kind == FormationStep::Kind::confirm));
    CHECK((plan_formation(*poll[0].report, erased, poll).kind == FormationStep::Kind::confirm));
    CHECK((plan_formation(*poll[0].report, poll, poll).kind == FormationStep::Kind::found));
    CHECK((plan_formation(*poll[1].report, poll, poll).kind == FormationStep::Kind::wait));
    const MemberPoll busy = poll_of({empty, entering, empty});
    CHECK((plan_formation(*busy[0].report, busy, busy).kind == FormationStep::Kind::wait));
  }

  TEST_CASE("an empty node joins neither of two rings, and founds none beside a witness that has one") {
    using enum MemberReport::State;
    MemberPoll poll = poll_of({empty, formed, formed});
    poll[2].report->authority = "another";
    CHECK(plan_formation(*poll[0].report, poll, poll).reason.contains("different rings"));
    poll = poll_of({empty, empty, formed});
    poll[2].report->is_witness = true;
    CHECK(plan_formation(*poll[0].report, poll, poll).reason.contains("only the witness"));
  }

  TEST_CASE("a ring is abandoned only if its voters are gone and no member may have served") {
    using enum MemberReport::State;
    const std::set<NodeId> gone{random_uuid(9, 9)};
    MemberPoll poll = poll_of({empty, forming, forming});
    CHECK(must_abandon(*poll[1].report, poll, gone));
    CHECK_FALSE(must_abandon(*poll[1].report, poll, {poll[2].report->node}));
    poll[2].report->state = formed;
    CHECK_FALSE(must_abandon(*poll[1].report, poll, gone));
    poll[2].report = fail(Errc::unavailable, "silent");
    CHECK_FALSE(must_abandon(*poll[1].report, poll, gone));
  }

  TEST_CASE("a short or repetitive ring secret is rejected") {
    CHECK_FALSE(check_ring_secret("correct horse battery staple"));
    CHECK_FALSE(check_ring_secret(std::string(64, 'a')));
    CHECK(check_ring_secret("0123456789abcdef0123456789abcdef"));
  }
}

}  // namespace ringlet
