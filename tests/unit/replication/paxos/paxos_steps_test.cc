// The bytes of batched Paxos steps and their answers.
#include <doctest/doctest.h>

#include "core/replication/rpc/messages.h"

namespace ringlet {
namespace {

constexpr KnownVersions kStepVersions{RingVersion{3}, SchemaVersion{4}};

paxos::Request step_of(paxos::Request::Kind kind) {
  Mutation partition;
  partition.table = uuid_from_bytes("0123456789abcdef");
  partition.partition_key = "k";
  return {kind, {{{4, 5}, {2, 3}}, partition}, 6};
}

}  // namespace

TEST_SUITE("paxos_steps") {
  TEST_CASE("a batch of steps has frozen bytes") {
    paxos::Request prepare = step_of(paxos::Request::Kind::prepare), propose = step_of(paxos::Request::Kind::propose);
    prepare.read = {{{"a", "b"}}, true};
    propose.keeps_promise = true;
    const Bytes first = encode_paxos_step(prepare), second = encode_paxos_step(propose);
    const Bytes message = encode_paxos_steps(kStepVersions, std::vector<BytesView>{first, second});
    CHECK_EQ(to_hex(message.substr(4)),
             "0414030431060101610162000c0805000000000000000403000000000000000130313233343536373839616263646566"
             "00016b0000002c01010c080500000000000000040300000000000000013031323334353637383961626364656600016b"
             "000000");
    const auto steps = std::get<PaxosSteps>(decode_message(message)->body).steps;
    REQUIRE_EQ(steps.size(), 2);
    CHECK_EQ(encode_paxos_step(steps[0]), first);
    CHECK_EQ(encode_paxos_step(steps[1]), second);
    CHECK_EQ(encode_lone_paxos_step(kStepVersions, prepare),
             encode_paxos_steps(kStepVersions, std::vector<BytesView>{first}));
  }

  TEST_CASE("a batch of answers has frozen bytes") {
    const paxos::Answer plain{true, Timestamp{9}, {{4, 5}, {}, Timestamp{8}, {}}};
    paxos::Answer with_rows = plain;
    with_rows.rows.emplace();
    const Bytes message = encode_paxos_answers(
        kStepVersions, {{plain, with_rows, fail(Errc::no_space, "x"), fail(Errc::would_block, "")}});
    CHECK_EQ(to_hex(message.substr(4)),
             "04150304001f01120108050000000000000000000000000000000000000000000000000010011f011201080500000000"
             "00000000000000000000000000000000000000000010000202017803");
    CHECK_EQ(encode_paxos_answers(kStepVersions, std::get<PaxosAnswers>(decode_message(message)->body)), message);
  }

  TEST_CASE("an empty or oversized batch and unknown flags are rejected") {
    Bytes step = encode_paxos_step(step_of(paxos::Request::Kind::commit));
    for (const size_t count : {size_t{0}, kPaxosStepsMax, kPaxosStepsMax + 1})
      CHECK_EQ(decode_message(encode_paxos_steps(kStepVersions, std::vector<BytesView>(count, step))).has_value(),
               count == kPaxosStepsMax);
    const PaxosAnswers answers{std::vector<Result<paxos::Answer>>(kPaxosStepsMax + 1)};
    CHECK_FALSE(decode_message(encode_paxos_answers(kStepVersions, answers)));
    for (const char flags : {'\4', '\10'}) {
      step[0] = flags;
      CHECK_FALSE(decode_paxos_step(step));
    }
  }
}

}  // namespace ringlet
