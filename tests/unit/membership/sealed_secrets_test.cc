// What a witness holds of secrets, and the steps by which data nodes share the key.
#include "core/membership/sealed_secrets.h"

#include <doctest/doctest.h>

#include "core/catalog/applied_commands.h"
#include "core/membership/secrets_plan.h"

namespace ringlet {
namespace {

Bytes sample_secrets_key(char byte = 'k') { return Bytes(kSecretsKeyBytes, byte); }

CatalogCommand command_with_secrets(size_t entry_bytes = 0) {
  const Role role{.id = Access{}.next_role, .name = "app", .login = true, .password = "the-hash"};
  return {SchemaVersion{0},
          {RaiseFormat{kSealedSecretsFormat}, PutRole{role}, SetEntry{"keys/ca", "public"},
           SetEntry{"uplink/a", "the-password" + Bytes(entry_bytes, 'x')}}};
}

Bytes bytes_of_message(const raft::Message& message) {
  Bytes bytes;
  ByteWriter out(bytes);
  encode_message(message, out);
  return bytes;
}

}  // namespace

TEST_CASE("a sealed secret has fixed bytes, and opens only with its key and its name") {
  const Bytes sealed = seal_secret(sample_secrets_key(), "app", "abc");
  CHECK_EQ(to_hex(sealed), "ff0f6c20814a155e823dcc2a5b9cea7f24cbddcd5048c658194869d32fe225185b469e551400c791f9947362");
  CHECK(open_secret(sample_secrets_key(), "app", sealed) == "abc");
  CHECK_FALSE(open_secret(sample_secrets_key('o'), "app", sealed).has_value());
  CHECK_FALSE(open_secret(sample_secrets_key(), "admin", sealed).has_value());
}

TEST_CASE("the record of the key for secrets and its messages have fixed bytes") {
  CHECK_EQ(to_hex(encode_listed_secrets_key({"f", {NodeId{}}, true, false})),
           "010166010000000000000000000000000000000001");
  const SecretsMessage message{SecretsMessage::Kind::ask_password, "a", "b"};
  CHECK_EQ(to_hex(encode_secrets_message(message)).substr(8), "86010101610162");
  CHECK(decode_secrets_message(encode_secrets_message(message)).value() == message);
}

TEST_CASE("every message of Raft that holds secrets is sealed for a witness, and opens to the same bytes") {
  const Bytes proposal = encode_proposal(Uuid{}, command_with_secrets());
  Bytes snapshot;
  ByteWriter out(snapshot);
  encode_catalog_snapshot(apply(CatalogState{}, command_with_secrets()).value(), out);
  const raft::Term term{1};
  const std::vector<raft::Message> messages{{term, raft::Forward{proposal}},
                                            {term, raft::Append{.entries = {{raft::LogIndex{1}, term, proposal}}}},
                                            {term, raft::Snapshot{.state = snapshot}}};
  for (const raft::Message& plain : messages) {
    raft::Message sealed = plain, without_key = plain;
    CHECK_FALSE(seal_secrets("", without_key));
    REQUIRE(seal_secrets(sample_secrets_key(), sealed));
    const Bytes sent = bytes_of_message(sealed);
    CHECK((!sent.contains("the-hash") && !sent.contains("the-password") && sent.contains("public")));
    raft::Message with_other_key = sealed;
    CHECK_FALSE(open_secrets(sample_secrets_key('o'), with_other_key));
    REQUIRE(open_secrets(sample_secrets_key(), sealed));
    CHECK_EQ(to_hex(bytes_of_message(sealed)), to_hex(bytes_of_message(plain)));
  }
}

TEST_CASE("a witness accepts and rejects the same commands as a data node at the limit on entries") {
  int accepted = 0, rejected = 0;
  for (size_t bytes = kCatalogEntriesBytesMax - 40; bytes < kCatalogEntriesBytesMax - 28; ++bytes) {
    raft::Message message{raft::Term{1}, raft::Forward{encode_proposal(Uuid{}, command_with_secrets(bytes))}};
    REQUIRE(seal_secrets(sample_secrets_key(), message));
    const BytesView sealed = BytesView(std::get<raft::Forward>(message.body).command).substr(sizeof(Uuid));
    const bool fits = apply(CatalogState{}, command_with_secrets(bytes)).has_value();
    CHECK_EQ(apply(CatalogState{}, decode_command(sealed).value()).has_value(), fits);
    ++(fits ? accepted : rejected);
  }
  CHECK((accepted > 0 && rejected > 0));
}

}  // namespace ringlet
