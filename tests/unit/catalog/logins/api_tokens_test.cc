#include "core/catalog/logins/api_tokens.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

Schema schema_with_role(RoleId id, bool login) {
  auto access = std::make_shared<Access>();
  access->roles["writer"] = {.id = id, .name = "writer", .login = login};
  Schema schema;
  schema.access = std::move(access);
  return schema;
}

Result<SetEntry> device_token(FormatVersion active = kNewestFormat) {
  return plan_new_token(schema_with_role(RoleId{7}, true), {}, {"t", "writer", "abc", Timestamp{3}, true, active});
}

TEST_SUITE("api tokens") {
  TEST_CASE("a device token has a version that release 0.2.0 rejects, and waits for format version 3") {
    CHECK_EQ(to_hex(*device_token().value().value),
             "020706ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    CHECK(device_token(FormatVersion{2}).error().detail.contains("finalize"));
  }
  TEST_CASE("a token logs in only where its kind is accepted") {
    const Schema schema = schema_with_role(RoleId{7}, true);
    const auto device = with_entry({}, device_token().value()).value();
    const auto both = with_entry(*device, plan_new_token(schema, {}, {"u", "writer", "full"}).value()).value();
    CHECK(log_in_by_token(schema, *both, "abc").error().code == Errc::unauthorized);
    CHECK(log_in_by_token(schema, *both, "abc", AcceptedTokens::any));
    CHECK(log_in_by_token(schema, *both, "abc", AcceptedTokens::device));
    CHECK(log_in_by_token(schema, *both, "full", AcceptedTokens::any));
    CHECK(log_in_by_token(schema, *both, "full", AcceptedTokens::device).error().code == Errc::unauthorized);
  }
  TEST_CASE("a restore before format version 3 leaves out a device token and says so") {
    std::vector<CatalogChange> changes;
    std::vector<std::string> notes;
    token_entries().restore({*with_entry({}, device_token().value()).value(),
                             {},
                             FormatVersion{2},
                             {{RoleId{7}, RoleId{9}}},
                             changes,
                             notes});
    CHECK(changes.empty());
    CHECK(notes.at(0).contains("device token t was not restored"));
  }
  TEST_CASE("a token's bytes are frozen, and hold only the secret's hash") {
    const SetEntry entry =
        plan_new_token(schema_with_role(RoleId{7}, true), {}, {"t", "writer", "abc", Timestamp{3}}).value();
    CHECK_EQ(entry.name, "token/t");
    CHECK_EQ(to_hex(*entry.value), "010706ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    CHECK_EQ(decode_token("t", *entry.value).value().role, RoleId{7});
    for (size_t size = 0; size < entry.value->size(); ++size)
      CHECK_FALSE(decode_token("t", entry.value->substr(0, size)));
  }
  TEST_CASE("a token stands for its role only while that role exists and may log in") {
    const Schema schema = schema_with_role(RoleId{7}, true);
    const std::string secret = token_secret(Bytes(kTokenRandomBytes, 'x'));
    CHECK(looks_like_token(secret));
    const CatalogEntriesRef entries =
        with_entry({}, plan_new_token(schema, {}, {"t", "writer", secret}).value()).value();
    CHECK_EQ(log_in_by_token(schema, *entries, secret).value().name, "writer");
    CHECK_FALSE(log_in_by_token(schema, *entries, secret + "0"));
    CHECK_FALSE(log_in_by_token(schema_with_role(RoleId{7}, false), *entries, secret));
    CHECK_FALSE(log_in_by_token(schema_with_role(RoleId{8}, true), *entries, secret));
    CHECK_FALSE(log_in_by_token(schema, *with_entry(*entries, plan_revocation(*entries, "t").value()).value(), secret));
    CHECK_FALSE(plan_new_token(schema, *entries, {"a/b", "writer", secret}));
    CHECK_FALSE(plan_new_token(Schema(), {}, {"t", "writer", secret}));
  }
}

}  // namespace
}  // namespace ringlet
