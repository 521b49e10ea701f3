#include "core/os/local_name.h"

#include <doctest/doctest.h>

#include "net/client/io/dns_message.h"

namespace ringlet {
namespace {

const LocalName kOwn{.name = "press-7", .address = "\x0A\x01\x02\x0F"};

TEST_SUITE("local name") {
  TEST_CASE("a plain resolver that asks for the machine's name gets its address") {
    const Bytes question = encode_dns_question(7, "Press-7.local", DnsType::a).value();
    const auto addresses = decode_dns_answer(7, DnsType::a, answer_local_question(question, kOwn, true));
    REQUIRE(addresses.has_value());
    CHECK_EQ(*addresses, std::vector<Bytes>{Bytes(kOwn.address)});
  }
  TEST_CASE("who asks for an address of version 6 as well is told at once that there is none") {
    const Bytes question = encode_dns_question(7, "press-7.local", DnsType::aaaa).value();
    const Bytes answer = answer_local_question(question, kOwn, true);
    CHECK_FALSE(answer.empty());
    CHECK_EQ(decode_dns_answer(7, DnsType::aaaa, answer).value(), std::vector<Bytes>{});
    Bytes both = encode_dns_question(0, "press-7.local", DnsType::a).value();
    both[2] = 0;
    both[5] = 2;
    both += Bytes("\xC0\x0C\0\x1C\0\1", 6);  // the same name again
    CHECK_EQ(answer_local_question(both, kOwn, false)[7], 2);
  }
  TEST_CASE("everybody hears the same as in an announcement, which takes the place of what they knew") {
    const Bytes question = encode_dns_question(0, "press-7.local", DnsType::a).value();
    const Bytes told = answer_local_question(question, kOwn, false);
    CHECK_EQ(told, announce_local_name(kOwn));
    CHECK_EQ(to_hex(told),
             "00008400000000010000000007"
             "70726573732d37056c6f63616c0000018001000000780004"
             "0a01020f");
  }
  TEST_CASE("other names, answers of others and pointers that lead nowhere are no questions") {
    for (const char* other : {"press-8.local", "press-7.lan", "x.press-7.local", "press-7"})
      CHECK_EQ(answer_local_question(encode_dns_question(7, other, DnsType::a).value(), kOwn, true), "");
    CHECK_EQ(answer_local_question(announce_local_name(kOwn), kOwn, false), "");
    const Bytes question = encode_dns_question(7, "press-7.local", DnsType::a).value();
    for (size_t bytes = 0; bytes < question.size(); ++bytes)
      CHECK_EQ(answer_local_question(question.substr(0, bytes), kOwn, true), "");
    CHECK_EQ(answer_local_question(question.substr(0, 12) + Bytes("\xC0\x0C\0\1\0\1", 6), kOwn, true), "");
  }
}

}  // namespace
}  // namespace ringlet
