// The formats of the ring's keys, and what follows from the list.
#include "core/catalog/node_keys.h"

#include <doctest/doctest.h>

#include "core/features/backup/backup_job.h"
#include "core/features/dataset/data_set_entries.h"
#include "core/features/features.h"
#include "core/features/uplink/records.h"
#include "core/membership/key_message.h"
#include "core/peer/admission.h"
#include "tests/unit/replication/ring_help.h"

namespace ringlet {
namespace {

RingNode keyed_node(uint8_t number) { return ring_node(number, "dc1", "r1", {}); }

KeyList list_of(std::vector<RingNode> nodes) { return {.ring = Ring::make(RingVersion{1}, std::move(nodes)).value()}; }

}  // namespace

TEST_SUITE("node_keys") {
  TEST_CASE("key entries and key messages are these bytes, and truncated ones are rejected") {
    const NodeKey key{"k", "a", true, 3};
    const ListedAuthority authority{2, "c", "n", {keyed_node(2).id}};
    const Bytes of_key = key_entry({}, key).value.value_or(""), of_ca = authority_entry(authority).value.value_or("");
    const Bytes message = encode_key_message("c");
    CHECK_EQ(to_hex(of_key), "01016b01610103");
    CHECK_EQ(to_hex(of_ca), "01020163016e0100000000000000000000000000000002");
    CHECK_EQ(to_hex(message), "a2856d9b8a010163");
    CHECK(decode_node_key(of_key).value() == key);
    CHECK(decode_listed_authority(of_ca).value() == authority);
    CHECK_EQ(decode_key_message(message).value(), "c");
    for (size_t n = 0; n < of_key.size(); ++n) CHECK_FALSE(decode_node_key(of_key.substr(0, n)));
    for (size_t n = 0; n < of_ca.size(); ++n) CHECK_FALSE(decode_listed_authority(of_ca.substr(0, n)));
    for (size_t n = 0; n < message.size(); ++n) CHECK_FALSE(decode_key_message(message.substr(0, n)));
  }

  TEST_CASE("a joining node sends its key only from format version 2 on") {
    const auto question = [](FormatVersion format, const char* key) {
      return encode_question(AskEntry{Bytes(kInvitationSecretBytes, 's'), keyed_node(2), Timestamp{0}, format, key});
    };
    CHECK_EQ(question(kFirstFormat, "k"), question(kFirstFormat, ""));
    CHECK_EQ(to_hex(question(kNewestFormat, "k")), to_hex(question(kNewestFormat, "")) + "016b");
    CHECK_EQ(to_hex(encode_answer(Admission{"a", "", "c", "d", "e"})), "0202016100016301640165");
  }

  TEST_CASE("the CA's signature identifies a member only until keys are listed") {
    KeyList list = list_of({keyed_node(1), keyed_node(2)});
    const NodeId one = keyed_node(1).id, two = keyed_node(2).id;
    list.nodes[one].key = "one";
    CHECK(list.standing_of({one, "one", false}) == PeerStanding::member);
    CHECK(list.standing_of({one, "other", true}) == PeerStanding::impostor);
    CHECK(list.standing_of({two, "other", true}) == PeerStanding::member);
    CHECK(list.standing_of({two, "other", false}) == PeerStanding::impostor);
    list.authority = ListedAuthority{};
    CHECK(list.standing_of({two, "other", true}) == PeerStanding::unlisted);
  }

  TEST_CASE("the CA does not change while a member could be locked out or is being removed") {
    RingNode node = keyed_node(1);
    KeyList list = list_of({node});
    CHECK(list.check_authority_can_change().error().detail.contains("10.0.0.1 has exchanged keys"));
    list.nodes[node.id].key = "one";
    list.authority = ListedAuthority{};
    CHECK_FALSE(list.check_authority_can_change());
    list.nodes[node.id].step = 1;
    CHECK(list.check_authority_can_change());
    CHECK(list.may_receive_signing_key(node.id));
    node.state = RingNode::State::dead;
    list.ring = list_of({node}).ring;
    CHECK(list.check_authority_can_change().error().detail.contains("being removed"));
    CHECK_FALSE(list.may_receive_signing_key(node.id));
  }

  TEST_CASE("the secrets of uplinks, backups and data sets are named without their values") {
    const UplinkSettings uplink{.name = "cloud",
                                .to = {{"host"}},
                                .password = "secret",
                                .tables = {{"k", "t", {"k", "t"}}},
                                .id = 1,
                                .key = "secret"};
    const BackupSchedule schedule{
        .id = "a", .target = {{.url = "s3://b", .password = "secret"}, Bytes(32, 's')}, .every_seconds = 60, .keep = 1};
    const DataSetFollow follow{
        .keyspace = "k", .table = "t", .source = {.url = "s3://d", .token = "secret"}, .every_seconds = 60};
    const DataSetFollow open{.keyspace = "k", .table = "u", .source = {.url = "/open"}, .every_seconds = 60};
    const CatalogEntries entries{{"uplink/cloud", encode_uplink_entry(uplink)},
                                 {"backup/schedule/a", encode_backup_schedule(schedule)},
                                 {follow.entry_name(), encode_follow(follow)},
                                 {open.entry_name(), encode_follow(open)}};
    std::string names;
    for (const std::string& name : stored_secrets(entry_kinds(), entries)) names += name + ";";
    CHECK_EQ(names,
             "the client key of uplink cloud;the credentials for backups to s3://b;the credentials for data sets from "
             "s3://d;the encryption key of backups to s3://b;the password of uplink cloud;");
  }
}

}  // namespace ringlet
