// The bytes that releases exchange about their versions, and the decision to finalize.
#include <doctest/doctest.h>

#include "core/catalog/catalog_command.h"
#include "core/membership/version_plan.h"
#include "core/peer/admission.h"
#include "core/replication/rpc/messages.h"

namespace ringlet {
namespace {

constexpr FormatVersion kSecond{2}, kThird{3};

MemberVersion member(const char* address, FormatVersion supported) {
  return {NodeId{}, address, true, NodeVersion{.supported = supported}};
}

Bytes snapshot_of(const CatalogState& state) {
  Bytes bytes;
  ByteWriter out(bytes);
  encode_catalog_snapshot(state, out);
  return bytes;
}

}  // namespace

TEST_SUITE("version") {
  TEST_CASE("version messages keep their bytes, and a changed or missing byte is an error") {
    const std::pair<VersionMessage, const char*> golden[] = {
        {DescribeVersion{}, "8001"},
        {PrepareFormat{kSecond}, "800202"},
        {NodeVersion{"0.2.0", kSecond, kFirstFormat, true}, "800305302e322e30020101"},
        {VersionRejection{"no"}, "8004026e6f"}};
    for (const auto& [message, hex] : golden) {
      const Bytes bytes = encode_version_message(message);
      CHECK_EQ(to_hex(bytes.substr(4)), hex);
      CHECK(decode_version_message(bytes).value() == message);
      for (size_t at = 0; at < bytes.size(); ++at) {
        Bytes changed = bytes;
        changed[at] ^= 1;
        CHECK_FALSE(decode_version_message(changed));
        CHECK_FALSE(decode_version_message(bytes.substr(0, at)));
      }
    }
  }

  TEST_CASE("a peer that cannot decode the question is release 0.1.0, and one that rejects it otherwise is unknown") {
    const auto undecodable = decode_message(encode_version_message(DescribeVersion{}));
    REQUIRE_FALSE(undecodable);
    CHECK(decode_version_response(encode_refusal({}, undecodable.error())).value() == VersionMessage(NodeVersion{}));
    const Error busy{Errc::overloaded, "later"};
    CHECK(decode_version_response(encode_refusal({}, busy)).value() == VersionMessage(VersionRejection{"later"}));
    CHECK_FALSE(decode_version_response(encode_done({})));
  }

  TEST_CASE("a catalog keeps the bytes of release 0.1.0 until its version is raised, and the version never falls") {
    const CatalogState first;
    CHECK_EQ(snapshot_of(first).front(), 2);
    const CatalogCommand raise{first.schema->version, {RaiseFormat{kSecond}}};
    Bytes command;
    ByteWriter out(command);
    encode_command(raise, out);
    CHECK_EQ(to_hex(command), "0300010d02");
    const CatalogState second = apply(first, decode_command(command).value()).value();
    CHECK(second.schema->version_uuid == first.schema->version_uuid);
    const Bytes snapshot = snapshot_of(second);
    CHECK_EQ(to_hex(Bytes{snapshot.front(), snapshot.back()}), "0302");
    CHECK(decode_catalog_snapshot(snapshot)->format == kSecond);
    CHECK(decode_catalog_snapshot(snapshot_of(first))->format == kFirstFormat);
    CHECK_FALSE(apply(second, CatalogCommand{second.schema->version, {RaiseFormat{kSecond}}}));
  }

  TEST_CASE("a joining node states its version only to a ring that knows versions") {
    CHECK_EQ(to_hex(encode_question(AskFormat{})), "0205");
    CHECK_EQ(to_hex(encode_answer(kSecond)), "020402");
    CHECK(std::get<FormatVersion>(decode_answer(encode_answer(kSecond)).value()) == kSecond);
    AskEntry entry{Bytes(kInvitationSecretBytes, 's'), {}};
    const Bytes old_question = encode_question(entry);
    entry.format = kSecond;
    const Bytes question = encode_question(entry);
    CHECK_EQ(to_hex(old_question.substr(0, 2)), "0202");
    CHECK_EQ(to_hex(question), "0206" + to_hex(old_question.substr(2)) + "02");
    CHECK(std::get<AskEntry>(decode_question(question).value()).format == kSecond);
    CHECK(std::get<AskEntry>(decode_question(old_question).value()).format == kFirstFormat);
  }

  TEST_CASE("a finalize aims at the newest version that all upgraded nodes support") {
    CHECK_FALSE(plan_finalize({kSecond, {member("a", kSecond), {NodeId{}, "down"}}}).is_pending);
    FinalizePlan plan = plan_finalize({kFirstFormat, {member("a", kThird), member("b", kSecond)}});
    CHECK((plan.is_pending && plan.target == kSecond && plan.blockers.empty()));
    plan = plan_finalize({kSecond, {member("a", kSecond), member("b", kThird)}});
    CHECK((plan.is_pending && plan.target == kThird));
    REQUIRE_EQ(plan.blockers.size(), 1);
    CHECK_EQ(plan.blockers.front().address, "a");
  }

  TEST_CASE("a node that has stopped responding blocks a finalize, whatever it last reported") {
    MemberVersion silent = member("b", kSecond);
    silent.responds = false;
    const FinalizePlan plan = plan_finalize({kFirstFormat, {member("a", kSecond), silent}});
    REQUIRE_EQ(plan.blockers.size(), 1);
    CHECK(plan.blockers.front().why == FinalizeBlocker::Why::unreachable);
  }

  TEST_CASE("a feature of a newer version names the command that enables it") {
    CHECK(require_format(kSecond, kSecond, "a feature"));
    CHECK_EQ(require_format(kFirstFormat, kSecond, "a feature").error().detail,
             "a feature needs format version 2, but the active version is 1: upgrade every node, then run `ringlet "
             "ring finalize`");
  }
}

}  // namespace ringlet
