// The records of setup files, and the list of their sections. tests/compat/setup_file has their behavior.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>

#include "core/features/features.h"
#include "core/features/setup/record.h"
#include "net/admin/setup/setup_export.h"

namespace ringlet::http {

TEST_SUITE("setup_file") {
  TEST_CASE("every kind of catalog entry is a section of setup files, or says why not") {
    const std::map<std::string_view, const char*> left_out{{"backup/job", "work in progress"},
                                                           {"dataset-source/", "a data set brings its own table"},
                                                           {"dataset-follow/", "a data set brings its own table"},
                                                           {"display/", "a credential that the node generates"},
                                                           {"fleet/hub", "a site's identity"},
                                                           {"fleet/setup", "state"},
                                                           {"setup/", "state"}};
    for (const EntryKind& kind : entry_kinds())
      CHECK_MESSAGE(
          (std::ranges::count(setup_kinds(), kind.prefix, &SetupKind::prefix) == 1) != left_out.contains(kind.prefix),
          std::string(kind.prefix) << " needs a SetupKind in net/admin/setup/kinds.cc, or a reason here");
  }

  TEST_CASE("a field that is named like a secret is declared as one") {
    for (const SetupKind& kind : setup_kinds())
      for (const Field& field : kind.fields)
        for (const char* word : {"password", "secret", "token", "authorization", "key"})
          if (field.name.ends_with(word) && !field.type.is(FieldType::kList))
            CHECK_MESSAGE(std::ranges::count(kind.secrets, field.name) == 1, std::string(field.name));
  }

  TEST_CASE("the records of setup files keep their bytes") {
    const Bytes record = setup::encode_setup_record({{2, {3}}, {4, {5}}, {{6, "a"}}, {7}});
    CHECK(to_hex(record) == "01020103040105010601610107");
    CHECK(setup::encode_setup_record(*setup::decode_setup_record(record)) == record);
    CHECK(to_hex(setup::encode_content({2, {3}})) == "01020103");
    const Bytes revoked = encode_revocations({{fact_of({"role", "ann"}), SetupAuthor::hub, 9}});
    CHECK(to_hex(revoked) == "0101f2fa0950e3bc4ecc020900");
    CHECK(encode_revocations(*decode_revocations(revoked)) == revoked);
    CHECK(!decode_revocations(revoked.substr(0, 5)));
  }

  TEST_CASE("a revocation succeeds in a full catalog, and the newest one is recorded") {
    CatalogState state{.format = kSetupFormat};
    const Bytes old = encode_revocations(Revocations(100));
    const Bytes filler(kCatalogEntriesBytesMax - old.size() - 20, 'x');
    state = *ringlet::apply(
        state, {{}, {PutRole{{RoleId{1}, "ann"}}, SetEntry{kRevocationsEntry, old}, SetEntry{"a/b", filler}}});
    CatalogCommand command{state.schema->version, {DropRole{RoleId{1}}}};
    record_revocations(state, command.changes);
    const auto after = ringlet::apply(state, command);
    REQUIRE(after);
    CHECK(std::ranges::count(*revocations_in(*after->entries), fact_of({"role", "ann"}), &Revocation::fact) == 1);
  }

  TEST_CASE("the grants of a dropped role do not push an older revocation out") {
    CatalogCommand command{{}, {PutRole{{RoleId{1}, "ann"}}}};
    for (int i = 0; i < 500; ++i)
      command.changes.emplace_back(SetPermissions{"data/k" + std::to_string(i), RoleId{1}, kAllPermissions});
    Revocations all{{.fact = 7}};
    add_revocations(all, *ringlet::apply(CatalogState{}, command), {}, SetupAuthor::person, 0);
    CHECK((all.size() == kRevocationsMax && all.front().fact == 7));
  }

  TEST_CASE("dots in strings and comments are no parts of a key") {
    const std::string dots = std::string(99, '.') + "=";
    for (const std::string quote : {"'", "\"", "'''", R"(""")"})
      CHECK(read_setup_file("# it's " + dots + "\n[[role]]\nname = " + quote + "\\\"" + dots + quote));
  }

  TEST_CASE("a changed secret file is new content, and a removed one is not") {
    const setup::Content applied{1, {10, 11}};
    const setup::Record ring{.texts = {3, 1, 2}};
    CHECK(setup::is_new_content({1, {10, 12}}, applied, ring));
    CHECK(!setup::is_new_content({1, {10}}, applied, ring));
    CHECK(!setup::is_new_content({2, {10, 11}}, applied, ring));  // another node has applied it
    CHECK(setup::is_new_content({3, {10, 11}}, applied, ring));   // the owner has gone back to it
    CHECK(!setup::is_new_content({3, {}}, std::nullopt, ring));
  }
}

}  // namespace ringlet::http
