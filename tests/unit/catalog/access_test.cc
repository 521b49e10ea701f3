// Roles and permissions as the catalog keeps them: who may do what, what a drop takes along, and their bytes.
#include "core/catalog/access.h"

#include <doctest/doctest.h>

#include "core/catalog/catalog_command.h"
#include "core/catalog/sites/site_role.h"
#include "tests/unit/data/random_rows.h"

namespace ringlet {
namespace {

constexpr RoleId kAdmin{1}, kTeam{2}, kAnn{3};

Role role(RoleId id, std::string name, std::set<RoleId> member_of = {}) {
  return {.id = id, .name = std::move(name), .login = true, .password = "hash", .member_of = std::move(member_of)};
}

SchemaRef applied(const Schema& schema, std::vector<CatalogChange> changes) {
  auto next = apply(schema, {schema.version, std::move(changes)});
  REQUIRE_MESSAGE(next.has_value(), next.error().detail);
  return *next;
}

SchemaRef three_roles() {
  Role admin = role(kAdmin, "admin");
  admin.superuser = true;
  return applied(Schema{}, {PutKeyspace{"ks", {}, true}, PutRole{admin}, PutRole{role(kTeam, "team")},
                            PutRole{role(kAnn, "ann", {kTeam})}});
}

Bytes encoded(const Schema& schema) {
  Bytes bytes;
  ByteWriter out(bytes);
  encode_catalog_snapshot({std::make_shared<Schema>(schema)}, out);
  return bytes;
}

}  // namespace

TEST_SUITE("access") {
  TEST_CASE("a permission holds for all below what it was granted on, and for who holds the role") {
    const SchemaRef schema =
        applied(*three_roles(), {SetPermissions{"data/ks", kTeam, Permissions(Permission::select)}});
    const Access& access = *schema->access;
    CHECK(access.may(kAnn, Permission::select, table_resource("ks", "t")));
    CHECK(access.may(kTeam, Permission::select, all_tables_resource("ks")));
    CHECK_FALSE(access.may(kAnn, Permission::modify, table_resource("ks", "t")));
    CHECK_FALSE(access.may(kAnn, Permission::select, table_resource("other", "t")));
    CHECK_FALSE(access.may(kAnn, Permission::select, std::string(kAllKeyspaces)));
    CHECK(access.may(kAdmin, Permission::drop, std::string(kAllKeyspaces)));
    CHECK_FALSE(access.may(kNobody, Permission::select, table_resource("ks", "t")));
    CHECK(may(*schema, kNodeItself, Permission::modify, table_resource("ks", "t")));
  }

  TEST_CASE("a limit binds the members of its role, and denies what any role grants") {
    Role team = role(kTeam, "team", {kAdmin}), ann = role(kAnn, "ann", {kTeam});
    team.only = limit_of_text("customer=a,customer=b").value();
    ann.only = limit_of_text("customer=b,customer=c,site=x\\,y").value();
    const SchemaRef schema = applied(*three_roles(), {PutRole{team}, PutRole{ann}});
    CHECK_EQ(limit_of(*schema, kAnn).text(), "customer=b,site=x\\,y");
    CHECK_FALSE(is_limited(*schema, kAdmin));
    CHECK_FALSE(is_superuser(*schema, kAnn));
    CHECK_FALSE(may(*schema, kAnn, Permission::select, table_resource("ks", "t")));
    for (const char* wrong : {"customer", "customer=", "=a", "a=1,", "a=1,b=1,c=1,d=1,e=1"})
      CHECK_FALSE(limit_of_text(wrong).has_value());
  }

  TEST_CASE("a limited role has frozen bytes that earlier releases reject, and waits for format version 5") {
    const Role limited{.id = RoleId{1}, .name = "r", .only = {{{"c", {"a"}}}}};
    const CatalogCommand command{{}, {PutRole{limited}}};
    Bytes of_command, of_access;
    ByteWriter command_out(of_command), access_out(of_access);
    encode_command(command, command_out);
    CHECK_EQ(to_hex(of_command), "0300011201017200000000010163010161");
    CHECK(std::get<PutRole>(decode_command(of_command).value().changes.at(0)).role.only == limited.only);
    encode_access(*apply(CatalogState{.format = kTagLimitFormat}, command).value().schema->access, access_out);
    CHECK_EQ(to_hex(of_access), "030201010172000000000000000101010163010161");
    CHECK(decode_access(of_access).value()->find("r")->only == limited.only);
    CHECK(apply(CatalogState{.format = FormatVersion{4}}, command).error().detail.contains("finalize"));
  }

  TEST_CASE("system keyspaces are outside of ALL KEYSPACES") {
    const Permissions all(Permission::select, Permission::modify);
    const SchemaRef schema = applied(*three_roles(), {SetPermissions{std::string(kAllKeyspaces), kAnn, all}});
    CHECK(schema->access->may(kAnn, Permission::modify, table_resource("ks", "t")));
    for (const char* keyspace : {"system", "system_auth", "system_schema", "system_traces", "system_views"}) {
      CHECK_FALSE(schema->access->may(kAnn, Permission::modify, table_resource(keyspace, "roles")));
      CHECK_FALSE(schema->access->may(kAnn, Permission::select, table_resource(keyspace, "roles")));
    }
  }

  TEST_CASE("SUPERUSER is inherited at any depth") {
    Role team = role(kTeam, "team", {kAdmin});
    const SchemaRef schema = applied(*three_roles(), {PutRole{team}});
    CHECK(schema->access->is_superuser(kAnn));
    CHECK_FALSE(three_roles()->access->is_superuser(kAnn));
  }

  TEST_CASE("a keyspace that is dropped takes all grants below it along, and nobody else's") {
    const Permissions select(Permission::select);
    SchemaRef schema = applied(*three_roles(), {PutKeyspace{"ks2", {}, true}});
    schema = applied(*schema, {SetPermissions{"data/ks", kAnn, select}, SetPermissions{"data/ks/t", kAnn, select},
                               SetPermissions{"functions/ks", kAnn, select}, SetPermissions{"data/ks2", kAnn, select}});
    schema = applied(*schema, {DropKeyspace{"ks"}});
    CHECK_EQ(schema->access->grants.size(), 1);
    CHECK(schema->access->grants.contains("data/ks2"));
  }

  TEST_CASE("a role that is dropped and made again has another id, and nothing of what the first one had") {
    SchemaRef schema = applied(*three_roles(), {SetPermissions{"data/ks", kTeam, Permissions(Permission::select)},
                                                SetPermissions{"roles/team", kAnn, Permissions(Permission::alter)},
                                                SetIdentity{"spiffe://ring/team", kTeam}});
    const Identity logged_in{kTeam, "team", schema->version};
    CHECK(is_current(logged_in, *schema));
    const Identity by_certificate{kTeam, "team", schema->version, "spiffe://ring/team"};
    CHECK(is_current(by_certificate, *schema));
    CHECK_FALSE(is_current(by_certificate, *applied(*schema, {SetIdentity{"spiffe://ring/team", kNobody}})));
    schema = applied(*schema, {DropRole{kTeam}});
    CHECK(schema->access->grants.empty());
    CHECK(schema->access->identities.empty());
    CHECK(schema->access->find("ann")->member_of.empty());
    CHECK_FALSE(apply(*schema, {schema->version, {PutRole{role(kTeam, "team")}}}).has_value());
    schema = applied(*schema, {PutRole{role(RoleId{4}, "team")}});
    CHECK_FALSE(is_current(logged_in, *schema));
  }

  TEST_CASE("roles are no part of the schema's version that drivers compare") {
    const SchemaRef before = three_roles();
    const SchemaRef after = applied(*before, {PutRole{role(RoleId{4}, "new")}});
    CHECK((after->version_uuid == before->version_uuid));
    CHECK_GT(after->version.raw, before->version.raw);
  }

  TEST_CASE("the bytes of roles are frozen") {
    const SchemaRef schema =
        applied(*three_roles(), {SetPermissions{"data", kAnn, Permissions(Permission::create, Permission::modify)},
                                 SetIdentity{"spiffe://a", kTeam}});
    Bytes bytes;
    ByteWriter out(bytes);
    encode_access(*schema->access, out);
    CHECK_EQ(to_hex(bytes),
             "010403"
             "010561646d696e0304686173680000"
             "0303616e6e01046861736800"
             "0102"
             "02047465616d0104686173680000"
             "010464617461010311"
             "010a7370696666653a2f2f6102");
    const auto again = decode_access(bytes);
    REQUIRE(again);
    Bytes second;
    ByteWriter second_out(second);
    encode_access(**again, second_out);
    CHECK((second == bytes));
  }

  TEST_CASE("a site needs format version 3 and an administrator, and its bytes are frozen") {
    const auto site = std::make_shared<SiteRole>(SiteRole{"n", {"ks"}, Bytes(32, '\x11'), "", 100, 4, "r"});
    const std::string golden = "016e01026b7320" + std::string(64, '1') + "0064040172";
    CatalogState state{.schema = three_roles(), .format = FormatVersion{2}};
    const CatalogCommand command{state.schema->version, {PutSite{site}, DropSite{"n"}, PutSite{site}}};
    CHECK(apply(state, command).error().detail.contains("ring finalize"));
    CHECK(apply(Schema{}, {{}, {PutSite{site}}}).error().detail.contains("administrator"));
    Bytes bytes;
    ByteWriter out(bytes);
    encode_command(command, out);
    CHECK_EQ(to_hex(bytes), "03010310" + golden + "11016e10" + golden);
    state.format = kSiteRolesFormat;
    const SchemaRef with_site = apply(state, decode_command(bytes).value()).value().schema;
    CHECK_FALSE(find_site(*state.schema, "n"));
    bytes.clear();
    encode_access(*with_site->access, out);
    CHECK((bytes.front() == 2 && to_hex(bytes).ends_with("01" + golden)));
    CHECK((*decode_access(bytes).value()->sites.at(0) == *site));
  }

  TEST_CASE("a full hub accepts changes of its sites but no new one, and a change copies no other site") {
    const auto put = [](size_t n) { return PutSite{std::make_shared<SiteRole>(SiteRole{std::to_string(10000 + n)})}; };
    std::vector<CatalogChange> all;
    for (size_t n = 0; n < kSitesMax; ++n) all.emplace_back(put(n));
    const SchemaRef full = applied(*three_roles(), all);
    CHECK(apply(*full, {full->version, {put(kSitesMax)}}).error().detail.contains("at most 4000 sites"));
    CHECK((find_site(*applied(*full, {put(7)}), "10008") == full->access->sites[8]));
  }

  TEST_CASE("a catalog snapshot has the roles, cut short it is corrupt, and damaged it is never read past") {
    const Bytes whole = encoded(*three_roles());
    const auto again = decode_catalog_snapshot(whole);
    REQUIRE(again);
    CHECK(again->schema->access->is_superuser(kAdmin));
    CHECK((encoded(*again->schema) == whole));
    for (size_t bytes = 0; bytes < whole.size(); ++bytes)
      CHECK_FALSE(decode_catalog_snapshot(BytesView(whole).substr(0, bytes)).has_value());
    for (uint64_t seed = 1; seed <= 3000; ++seed) {
      testing::Dice dice(seed);
      Bytes damaged = whole;
      damaged[testing::roll(dice, damaged.size())] = static_cast<char>(dice());
      (void)decode_catalog_snapshot(damaged);
    }
  }
}

}  // namespace ringlet
