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
  TEST_CASE(
      "a ring's summary and a request for readmission have these bytes, and release 0.4.0 rejects both requests") {
    const Bytes nonce(kReportNonceBytes, 'n');
    const Bytes asked = encode_summary_request(nonce, "secret");
    CHECK_EQ(to_hex(asked),
             "4d02" + to_hex(nonce) + "d10279cc6ec49320f36955e1b0f3b491c209d7871313ef764a476a2514eef36c");
    CHECK((decode_summary_request(asked, "secret") == nonce));
    CHECK_FALSE(decode_summary_request(asked, "another"));
    const RingSummary summary{{NodeId{}}, 3, 4, 5};
    const Bytes bytes = encode_ring_summary(summary, "secret", nonce);
    CHECK_EQ(to_hex(bytes), "4d0201" + std::string(32, '0') + "030405" +
                                "be8e72895f52c5dee9530be1ea8f41015f341beaa9e272d9b49cb8b90711b1a3");
    CHECK((decode_ring_summary(bytes, "secret", nonce) == summary));
    CHECK_FALSE(decode_ring_summary(bytes, "another", nonce));
    CHECK_FALSE(decode_ring_summary(bytes, "secret", Bytes(kReportNonceBytes, 'm')));
    const AskEntry entry{.secret = Bytes(kInvitationSecretBytes, 's'),
                         .node = {.address = "a", .state = RingNode::State::joining},
                         .format = kNewestFormat,
                         .key = std::string(64, '0'),
                         .name = "db-0"};
    CHECK_EQ(encode_readmission_request(entry), "\x4d\x03" + encode_question(entry));
    CHECK_EQ(decode_readmission_request(encode_readmission_request(entry)).value_or(AskEntry{}).name, "db-0");
    for (const Bytes& request : {asked, encode_readmission_request(entry)}) {
      CHECK_FALSE(decode_report_request(request));
      CHECK_FALSE(decode_question(request));
    }
  }

  TEST_CASE("rings that share no member are rivals even with one CA, and only the smaller side is outnumbered") {
    using enum MemberReport::State;
    MemberPoll poll = poll_of({formed, formed, formed});
    const MemberReport own = *poll[0].report;
    const RingSummary summary{.members = {own.node, random_uuid(2, 1), random_uuid(2, 2)}};
    CHECK(find_split(own, summary, 1, poll).rivals.empty());  // release 0.4.0, with this node's CA
    for (const size_t i : {1, 2}) poll[i].summary = {{poll[1].report->node, poll[2].report->node}, 10 * i, 1, 7};
    const MemberSplit split = find_split(own, summary, 1, poll);
    CHECK((split.rivals.size() == 2 && split.is_outnumbered && split.other->age_seconds == 20));
    CHECK_FALSE(find_split(own, summary, 2, poll).is_outnumbered);
    for (const size_t i : {1, 2}) poll[i].summary->members = {poll[i].report->node};
    CHECK_FALSE(find_split(own, summary, 1, poll).is_outnumbered);  // three rings of one
    for (const size_t i : {1, 2}) poll[i].summary->members.insert(random_uuid(2, 1));
    CHECK(find_split(own, summary, 1, poll).rivals.empty());  // they have replaced members of this ring
  }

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
