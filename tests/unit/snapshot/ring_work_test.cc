#include "core/snapshot/ring_work.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

RestorePart some_part() {
  RestorePart part{.stage = RestorePart::Stage::commit, .request = {.snapshot = "s", .keyspace = "k"}};
  part.request.of_ring = time_uuid(1, 2);
  part.request.kept_as = "r";
  part.request.incomplete = part.request.replace = true;
  return part;
}

PartState some_state() {
  PartState state{.copied = true, .per_mille = 300, .step = "wait"};
  state.report.tables = {{"k", "t", time_uuid(3, 4), 5, 6, 7, 8}};
  state.report.missing = {"x"};
  return state;
}

std::vector<Bytes> questions() {
  return {encode_ring_question(ListSnapshots{}), encode_ring_question(TakeSnapshot{"s", {"k", "t"}, true}),
          encode_ring_question(DeleteSnapshot{"s"}), encode_ring_question(some_part())};
}

std::vector<Bytes> answers() {
  SnapshotSummary summary{.name = "s", .taken_at = Timestamp{9}, .shards = 2, .whole = true};
  return {encode_ring_answer(Error{Errc::not_found, "no", {}}), encode_ring_answer(std::vector{summary}),
          encode_ring_answer(some_state())};
}

}  // namespace

TEST_SUITE("ring_work") {
  TEST_CASE("every kind of conflict has the one code that version 1 has for it") {
    for (const Errc code : {Errc::busy, Errc::locked, Errc::stale_ring, Errc::schema_conflict, Errc::would_block})
      CHECK_EQ(to_hex(encode_ring_answer(Error{code, "x"}).substr(4)), "0101030178");
  }

  TEST_CASE("questions and answers are these bytes") {
    std::string all;
    for (const auto& messages : {questions(), answers()})
      for (const Bytes& message : messages) all += to_hex(message) + "\n";
    CHECK_EQ(all,
             "149b35940101\n"
             "66a4685601020173016b017401\n"
             "7b49163501030173\n"
             "c9c76103010401000000010000100080000000000000020173016b00000001720a\n"
             "6730055f010101026e6f\n"
             "28f5606f010201017300120201000000\n"
             "ea715cd1010301812c047761697401016b017400000003000010008000000000000004050607080000010178"
             "00\n");
  }

  TEST_CASE("what a node says is what its peer hears") {
    const auto part = std::get<RestorePart>(decode_ring_question(questions()[3]).value());
    CHECK_EQ(part.request.of_ring, some_part().request.of_ring);
    CHECK_EQ(part.request.kept_as, "r");
    CHECK((part.request.incomplete && part.request.replace && !part.request.backups && !part.request.undo_losses));
    const auto state = std::get<PartState>(decode_ring_answer(answers()[2]).value());
    CHECK((state.copied && !state.done));
    CHECK_EQ(state.report.tables.at(0).hidden_rows, 8);
    CHECK_EQ(state.report.missing.at(0), "x");
    CHECK_EQ(std::get<Error>(decode_ring_answer(answers()[0]).value()).code, Errc::not_found);
  }

  TEST_CASE("the time of a restore and the notes of its report follow the older fields") {
    RestorePart part = some_part();
    part.request.until = Timestamp{5};
    const Bytes question = encode_ring_question(part);
    CHECK_EQ(to_hex(question.substr(4)), "010401000000010000100080000000000000020173016b00000001722a0a");
    CHECK_EQ(std::get<RestorePart>(decode_ring_question(question).value()).request.until, Timestamp{5});
    PartState state{.done = true};
    state.report.notes = {"n"};
    const Bytes answer = encode_ring_answer(state);
    CHECK_EQ(to_hex(answer.substr(4)), "0103060000000000000001016e");
    CHECK_EQ(std::get<PartState>(decode_ring_answer(answer).value()).report.notes, state.report.notes);
  }

  TEST_CASE("a flipped bit and a missing end are refused") {
    for (const Bytes& message : questions()) {
      for (size_t bytes = 0; bytes < message.size(); ++bytes)
        CHECK_FALSE(decode_ring_question(BytesView(message).substr(0, bytes)));
      for (size_t bit = 0; bit < message.size() * 8; ++bit) {
        Bytes flipped = message;
        flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
        CHECK_FALSE(decode_ring_question(flipped));
      }
    }
    for (const Bytes& message : answers())
      for (size_t bytes = 0; bytes < message.size(); ++bytes)
        CHECK_FALSE(decode_ring_answer(BytesView(message).substr(0, bytes)));
  }
}

}  // namespace ringlet
