#include "core/peer/admission.h"

#include <doctest/doctest.h>

#include "tests/unit/replication/ring_help.h"

using namespace ringlet;

namespace {

AdmissionQuestion entry() { return AskEntry{Bytes(kInvitationSecretBytes, '\7'), ring_node(2, "dc1", "r1", {})}; }

}  // namespace

TEST_SUITE("admission") {
  TEST_CASE("questions and answers are these bytes") {
    CHECK_EQ(to_hex(encode_question(AskAuthority{})), "0201");
    CHECK_EQ(to_hex(encode_question(entry())),
             "0202070707070707070707070707070707070000000000000000000000000000000201"
             "0831302e302e302e329b58a352036463310272310000");
    CHECK_EQ(to_hex(encode_question(TellMissed{"a", "b"})), "020301610162");
    CHECK_EQ(to_hex(encode_answer(Error{Errc::unauthorized, "no", {}})), "0200026e6f");
    CHECK_EQ(to_hex(encode_answer(AuthorityCertificate{"pem"})),
             "020103"
             "70656d");
    CHECK_EQ(to_hex(encode_answer(Admission{"a", "b", "c", "d"})),
             "0202"
             "0161"
             "0162"
             "0163"
             "0164");
  }

  TEST_CASE("what was written is read again, and nothing that is cut short") {
    const Bytes question = encode_question(entry()), answer = encode_answer(Admission{"a", "b", "c", "d"});
    CHECK_EQ(std::get<AskEntry>(decode_question(question).value()).node.address, "10.0.0.2");
    CHECK_EQ(std::get<TellMissed>(decode_question(encode_question(TellMissed{"a", "b"})).value()).there, "b");
    CHECK_EQ(std::get<Admission>(decode_answer(answer).value()).ring, "d");
    for (size_t n = 0; n < question.size(); ++n) CHECK_FALSE(decode_question(BytesView(question).substr(0, n)));
    for (size_t n = 0; n < answer.size(); ++n) CHECK_FALSE(decode_answer(BytesView(answer).substr(0, n)));
  }

  TEST_CASE("who asks to be let in tells its time, in these bytes") {
    AskEntry asked = std::get<AskEntry>(entry());
    asked.wall = Timestamp{5};
    const Bytes question = encode_question(asked);
    CHECK_EQ(to_hex(question), to_hex(encode_question(entry()).substr(0, question.size() - 1)) + "0a");
    CHECK(std::get<AskEntry>(decode_question(question).value()).wall == Timestamp{5});
    CHECK_FALSE(decode_question(BytesView(question).substr(0, question.size() - 1)));
  }

  TEST_CASE("the time is asked for and told in these bytes") {
    CHECK_EQ(to_hex(encode_question(AskTime{})), "0204");
    CHECK(std::holds_alternative<AskTime>(decode_question(encode_question(AskTime{})).value()));
    CHECK_EQ(to_hex(encode_answer(Timestamp{5})), "02030a");
    CHECK(std::get<Timestamp>(decode_answer(encode_answer(Timestamp{5})).value()) == Timestamp{5});
  }

  TEST_CASE("a token holds the beginning of a fingerprint, and the secret") {
    const std::string fingerprint(64, 'a');
    const Bytes secret(kInvitationSecretBytes, '\7');
    const std::string text = join_token_text(fingerprint, secret);
    CHECK_EQ(text.size(), 64);
    const JoinToken token = parse_join_token(text).value();
    CHECK(fingerprint.starts_with(token.fingerprint));
    CHECK_EQ(token.secret, secret);
    for (const std::string& wrong : {std::string(), text.substr(1), text + "0", "x" + text.substr(1)})
      CHECK_FALSE(parse_join_token(wrong));
  }
}
