#include "core/replication/rpc/messages.h"

#include <doctest/doctest.h>

#include "core/data/keys.h"
#include "core/replication/rpc/row_questions.h"
#include "tests/unit/data/random_rows.h"
#include "tests/unit/storage/fragment_kit.h"

namespace ringlet::testing {
namespace {

const KnownVersions kKnown{RingVersion{3}, SchemaVersion{300}};

Bytes prefix_of(BytesView key) {
  Bytes prefix;
  append_partition_prefix(Token{1}, key, prefix);
  return prefix;
}

Bytes marked_row() {
  Bytes row;
  RowBuilder builder(row);
  builder.liveness({.at = Timestamp{5}});
  builder.finish();
  return row;
}

PageCommand some_command() {
  PageCommand command;
  command.table = uuid_from_bytes("0123456789abcdef");
  command.range.first_prefix = prefix_of("k");
  command.range.last_prefix = prefix_of("q");
  command.range.slices = {Slice{"a", "b"}, Slice{"c", kPositionEnd}};
  command.range.slices_of_first = std::vector{Slice{"d", "e"}};
  command.range.reversed = true;
  command.range.values = {{.ranges = {{"1", {}}, {"3", "5"}}},
                          {.ranges = {{"2", {}}}, .of_partition = true, .all_bits = "x"}};
  command.rows_max = 200;
  return command;
}

ReplicaPage some_page() {
  ReplicaPage page;
  page.fragments.add({.kind = Fragment::Kind::partition, .prefix = prefix_of("k")});
  page.fragments.add({.kind = Fragment::Kind::row, .position = "a", .row = marked_row()});
  page.end = end_of(page.fragments);
  page.newest_stamp = Timestamp{9};
  return page;
}

Mutation some_mutation() {
  Mutation mutation;
  mutation.table = uuid_from_bytes("0123456789abcdef");
  mutation.partition_key = "k";
  mutation.rows.push_back({"a", marked_row()});
  return mutation;
}

paxos::Proposal some_proposal() { return {{{4, 5}, {2, 3}}, some_mutation()}; }

std::vector<Bytes> one_of_each() {
  return {encode_write(kKnown, some_mutation()),
          encode_read(kKnown, some_command()),
          encode_done(kKnown),
          encode_page(kKnown, some_page(), false),
          encode_refusal(kKnown, {Errc::overloaded, "full", {}}),
          encode_greeting(kKnown),
          encode_digest(kKnown, {0x1122334455667788}),
          encode_count(kKnown, {7, Consistency::quorum, some_mutation()}),
          encode_batch_message(kKnown, encode_batch(uuid_from_bytes("fedcba9876543210"), {some_mutation()})),
          encode_late(kKnown, {Timestamp{99}}),
          encode_owing(kKnown),
          encode_paxos(kKnown, {paxos::Request::Kind::propose, some_proposal(), 5}),
          encode_greeting(kKnown, {"10.0.0.8:7000"}),
          encode_agreed(kKnown, {true, Timestamp{9}, {{4, 5}, {{1, 2}, {1, 2}}, Timestamp{8}, some_proposal()}})};
}

}  // namespace

TEST_SUITE("messages") {
  TEST_CASE("every kind of conflict has the one code that version 4 has for it") {
    for (const Errc code : {Errc::busy, Errc::locked, Errc::stale_ring, Errc::schema_conflict, Errc::would_block}) {
      const Bytes message = encode_refusal(kKnown, {code, "x"});
      CHECK_EQ(to_hex(message.substr(message.size() - 3)), "060178");
      CHECK((std::get<Error>(decode_message(message)->body).code == Errc::stale_ring));
    }
  }

  TEST_CASE("who is greeted tells the time, in the same bytes for ever") {
    const Bytes message = encode_welcome(kKnown, {Timestamp{5}, Timestamp{9}});
    CHECK_EQ(to_hex(message.substr(4, 2) + message.substr(message.size() - 2)), "040f0a12");
    const auto welcome = std::get<Welcome>(decode_message(message)->body);
    CHECK_EQ(welcome.wall.raw, 5);
    CHECK_EQ(welcome.newest.raw, 9);
  }

  TEST_CASE("a greeting names generations, and its answer one that they lack, in the same bytes for ever") {
    const Bytes greeting = encode_greeting(kKnown, {"", {Timestamp{1}, Timestamp{3}}});
    CHECK_EQ(to_hex(greeting.substr(greeting.size() - 3)), "020206");
    CHECK_EQ(std::get<Greeting>(decode_message(greeting)->body).generations.at(1).raw, 3);
    const Bytes answer = encode_welcome(kKnown, {Timestamp{5}, Timestamp{9}, Timestamp{2}, 100});
    CHECK_EQ(to_hex(answer.substr(answer.size() - 4)), "0a120464");
    const auto welcome = std::get<Welcome>(decode_message(answer)->body);
    CHECK_EQ(welcome.lacking.raw, 2);
    CHECK_EQ(welcome.thousandths, 100);
  }

  TEST_CASE("who is greeted says that it is closed to clients, or that its disk is full, in the same bytes for ever") {
    for (const bool is_full : {false, true}) {
      const Bytes answer = encode_welcome(
          kKnown, {.wall = Timestamp{5}, .newest = Timestamp{9}, .serves_clients = is_full, .is_full = is_full});
      CHECK_EQ(to_hex(answer.substr(answer.size() - 5)), is_full ? "0a12000002" : "0a12000001");
      const auto welcome = std::get<Welcome>(decode_message(answer)->body);
      CHECK_EQ(welcome.serves_clients, is_full);
      CHECK_EQ(welcome.is_full, is_full);
    }
  }

  TEST_CASE("who is greeted says which bound its disk is beyond, in the same bytes for ever") {
    const Bytes answer =
        encode_welcome(kKnown, {.wall = Timestamp{5}, .newest = Timestamp{9}, .disk = DiskLevel::fail});
    CHECK_EQ(to_hex(answer.substr(answer.size() - 5)), "0a12000008");
    CHECK((std::get<Welcome>(decode_message(answer)->body).disk == DiskLevel::fail));
  }

  TEST_CASE("who is greeted says that it holds old writes, in the same bytes for ever") {
    const Bytes answer =
        encode_welcome(kKnown, {.wall = Timestamp{5}, .newest = Timestamp{9}, .holds_old_writes = true});
    CHECK_EQ(to_hex(answer.substr(answer.size() - 5)), "0a12000010");
    CHECK(std::get<Welcome>(decode_message(answer)->body).holds_old_writes);
  }

  TEST_CASE("a heartbeat's reply reports a slow disk, in the same bytes for ever") {
    const DiskPace pace{.stall_ms = 1000, .slow_sync_ms = 400, .long_pauses = 3};
    const Bytes answer = encode_welcome(kKnown, {.wall = Timestamp{5}, .newest = Timestamp{9}, .pace = pace});
    CHECK_EQ(to_hex(answer.substr(answer.size() - 10)), "0a1200002083e8819003");
    CHECK((std::get<Welcome>(decode_message(answer)->body).pace == pace));
  }

  TEST_CASE("a heartbeat's reply reports a cold cache, in the same bytes for ever") {
    const CacheHeat heat{.miss_permille = 500, .is_warming = true};
    const Bytes answer = encode_welcome(kKnown, {.wall = Timestamp{5}, .newest = Timestamp{9}, .heat = heat});
    CHECK_EQ(to_hex(answer.substr(answer.size() - 7)), "0a1200004083e9");
    CHECK((std::get<Welcome>(decode_message(answer)->body).heat == heat));
  }

  TEST_CASE("single rows are asked for and told in the same bytes for ever, and no more of them than a trip takes") {
    RowsAsked asked;
    add_row_question(some_command().table,
                     {.first_prefix = prefix_of("k"), .one_partition = true, .slices = {{"a", "b"}}}, asked.questions);
    const Bytes question = encode_rows_asked(kKnown, asked);
    CHECK_EQ(to_hex(question.substr(4)), "041003812c30313233343536373839616263646566010b80000000000000016b00010161");
    CHECK_EQ(std::get<RowsAsked>(decode_message(question)->body).questions, asked.questions);
    for (const size_t number : {size_t{5}, kTripRequestsMax}) {
      RowsTold told;
      ByteWriter out(told.rows);
      out.u8(static_cast<uint8_t>(number));
      out.sized_bytes(some_page().fragments.packed());
      const Bytes answer = encode_rows_told(kKnown, told);
      CHECK_EQ(decode_message(answer).has_value(), number == 5);
      if (number == 5)
        CHECK_EQ(to_hex(answer.substr(4)), "041103812c051d000b80000000000000016b0001ffffffffffffffffff0002016102010a");
    }
  }

  TEST_CASE("small writes travel together in the same bytes for ever, and no more of them than a trip takes") {
    Bytes one, all;
    ByteWriter out(one);
    encode_mutation(some_mutation(), out);
    ByteWriter(all).sized_bytes(one);
    CHECK_EQ(to_hex(encode_writes(kKnown, all).substr(4)),
             "041203812c1c013031323334353637383961626364656600016b000001016102010a");
    for (size_t count = 1; count < kTripRequestsMax; ++count) ByteWriter(all).sized_bytes(one);
    CHECK_EQ(std::get<Writes>(decode_message(encode_writes(kKnown, all))->body).mutations.size(), kTripRequestsMax);
    CHECK_FALSE(decode_message(encode_writes(kKnown, all.substr(0, all.size() - 1))));
    ByteWriter(all).sized_bytes(one);
    CHECK_FALSE(decode_message(encode_writes(kKnown, all)));
  }

  TEST_CASE("each of several writes has an outcome of its own, in the same bytes for ever") {
    WritesTaken taken{{{0, false, Timestamp{99}}, {2, true, kNoTimestamp}}};
    const Bytes answer = encode_writes_taken(kKnown, taken);
    CHECK_EQ(to_hex(answer.substr(4)), "041303812c000080c60201ffffffffffffffffff");
    const auto heard = std::get<WritesTaken>(decode_message(answer)->body);
    CHECK_EQ(heard.remarks.at(0).above.raw, 99);
    CHECK_EQ(heard.remarks.at(1).number, 2);
    CHECK(heard.remarks.at(1).is_left_out);
    std::swap(taken.remarks[0], taken.remarks[1]);
    CHECK_FALSE(decode_message(encode_writes_taken(kKnown, taken)));
  }

  TEST_CASE("what a node says is what its peer hears") {
    const std::vector<Bytes> messages = one_of_each();
    const auto written = decode_message(messages[0]), read = decode_message(messages[1]),
               page = decode_message(messages[3]), refused = decode_message(messages[4]);
    REQUIRE((written && read && page && refused));
    CHECK((written->known == kKnown));
    CHECK_EQ(std::get<Mutation>(written->body).rows.at(0).row, marked_row());
    const auto& command = std::get<PageCommand>(read->body);
    CHECK((encode_read(kKnown, command) == messages[1]));
    CHECK_EQ(command.range.slices_of_first->at(0).end, "e");
    CHECK_EQ(command.rows_max, 200);
    const auto& answered = std::get<ReplicaPage>(page->body);
    CHECK((answered.fragments == some_page().fragments));
    CHECK_EQ(answered.newest_stamp.raw, 9);
    CHECK_EQ(answered.end->row.value_or("none"), "a");
    CHECK_EQ(std::get<Error>(refused->body).code, Errc::overloaded);
    CHECK_EQ(std::get<Error>(refused->body).detail, "full");
    CHECK(std::holds_alternative<Greeting>(decode_message(messages[5])->body));
    const auto count = std::get<CountCommand>(decode_message(messages[7])->body);
    CHECK_EQ(count.id, 7);
    CHECK_EQ(count.level, Consistency::quorum);
    CHECK_EQ(count.increments.rows.size(), 1);
    CHECK_EQ(std::get<BatchBegun>(decode_message(messages[8])->body).mutations.size(), 1);
    CHECK_EQ(std::get<PageDigest>(decode_message(messages[6])->body).hash, 0x1122334455667788);
    const auto asked = std::get<paxos::Request>(decode_message(messages[11])->body);
    CHECK_EQ(asked.kind, paxos::Request::Kind::propose);
    CHECK_EQ(asked.client_default, 5);
    CHECK_EQ(asked.proposal.id.first, paxos::Ballot{2, 3});
    CHECK_EQ(std::get<Greeting>(decode_message(messages[12])->body).address, "10.0.0.8:7000");
    const auto agreed = std::get<paxos::Answer>(decode_message(messages[13])->body);
    CHECK((agreed.agrees && agreed.acceptor.accepted));
    CHECK_EQ(agreed.acceptor.written, Timestamp{8});
  }

  TEST_CASE("a message of the version before is refused with both numbers") {
    const auto refused = decode_message(Bytes("\x22\x50\x2d\xbe\x03\x03\x03\x81\x2c", 9));
    REQUIRE_FALSE(refused);
    CHECK(refused.error().detail.contains("version 3, this node speaks 4"));
  }

  TEST_CASE("the bytes of version 4 are frozen") {
    std::string all;
    for (const Bytes& message : one_of_each()) all += to_hex(message) + "\n";
    CHECK_EQ(all,
             "1d843601040103812c013031323334353637383961626364656600016b000001016102010a\n"
             "29e0a6fb040203812c303132333435363738396162636465660e0b80000000000000016b00010b8000000000000001710001"
             "0201610162016301ff010164016502000002013100013301350101780101320080c8\n"
             "b7f61e9c040303812c\n"
             "3df2c0c2040403812c0212000b80000000000000016b0001ffffffffffffffffff0002016102010a\n"
             "89ca9e37040503812c040466756c6c\n"
             "c6e57269040603812c\n"
             "2945976e040703812c8877665544332211\n"
             "aede286c040803812c070000000000000004013031323334353637383961626364656600016b000001016102010a\n"
             "17b755c9040903812cb166656463626139383736353433323130011c013031323334353637383961626364656600016b0000"
             "01016102010a\n"
             "be1d57f7040a03812c80c6\n"
             "e42c517e040d03812c\n"
             "33d175b4040b03812c010a080500000000000000040300000000000000013031323334353637383961626364656600016b00"
             "0001016102010a\n"
             "406a3cdf040e03812c0d31302e302e302e383a37303030\n"
             "572a0998040c03812c0112010805000000000000000202000000000000000202000000000000001008050000000000000004"
             "0300000000000000013031323334353637383961626364656600016b000001016102010a\n");
  }

  TEST_CASE("a flipped bit, a missing end and another version are refused") {
    for (const Bytes& message : one_of_each()) {
      for (size_t bytes = 0; bytes < message.size(); ++bytes)
        CHECK_EQ(decode_message(BytesView(message).substr(0, bytes)).error().code, Errc::corrupt);
      for (size_t bit = 0; bit < message.size() * 8; ++bit) {
        Bytes flipped = message;
        flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << (bit % 8)));
        CHECK_FALSE(decode_message(flipped));
      }
    }
  }

  TEST_CASE("a block and its reply have golden bytes, and late series must ascend within a block's limit") {
    const Bytes write = encode_block_write(kKnown, some_command().table, "block");
    CHECK_EQ(to_hex(write), "3f459c86041803812c30313233343536373839616263646566626c6f636b");
    CHECK_EQ(std::get<BlockWrite>(decode_message(write).value().body).block, "block");
    const auto reply = [](uint32_t second) {
      return encode_block_stored(kKnown, {{{1, Timestamp{5}}, {second, Timestamp{6}}}});
    };
    CHECK_EQ(to_hex(reply(300)), "83be47b8041903812c010a812c0c");
    CHECK_EQ(std::get<BlockStored>(decode_message(reply(300)).value().body).late.at(1).needed, Timestamp{6});
    for (const uint32_t second : {0u, 1u, 1u << 20}) CHECK_FALSE(decode_message(reply(second)));
  }

  TEST_CASE("a page of a peer is taken only in the order of its read") {
    Dice dice(7);
    for (int round = 0; round < 200; ++round) {
      ReadRange range;
      range.reversed = round % 2 == 1;
      const auto fragments = select(fragments_of(random_model(dice, {}), false), range);
      FragmentPage page, turned;
      for (const OwnedFragment& fragment : fragments) page.add(fragment.view());
      for (size_t i = fragments.size(); i > 0; --i) turned.add(fragments[i - 1].view());
      CHECK(FragmentPage::checked(page.packed(), range.reversed));
      if (fragments.size() > 1) CHECK_FALSE(FragmentPage::checked(turned.packed(), range.reversed));
    }
  }
}

}  // namespace ringlet::testing
