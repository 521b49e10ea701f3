// The rules for sites. Limits that depend on time are checked by WriteAdmission.
#include "core/catalog/sites/site_access.h"

#include <algorithm>

#include "core/data/change_log.h"
#include "core/data/keys.h"

namespace ringlet {
namespace {

bool has_keyspace(const SiteRole& site, std::string_view keyspace) {
  return std::ranges::find(site.keyspaces, keyspace) != site.keyspaces.end();
}

// Drivers and uplinks read these when they connect. A site sees only its own keyspaces in them, and no uplink.
bool describes_the_hub(const Table& table) {
  if (table.keyspace == "system") return table.name == "local" || table.name == "peers" || table.name == "peers_v2";
  if (table.keyspace == "system_views") return table.name == "uplinks";
  return table.keyspace == "system_schema" || table.keyspace == "system_virtual_schema";
}

bool is_keyed_by_site(const Table& table) {
  const Column& first = table.partition_key.front();
  return first.name == "site" && first.type->kind == TypeKind::text && !is_change_log(table.id);
}

// Null if the request is allowed.
const char* objection(const SiteRole& site, bool is_invitation, const SiteRequest& request) {
  using enum SiteRequest::Action;
  constexpr const char* kOtherKeyspace = "can use only the keyspaces of its invitation";
  if (request.action == enrol) return nullptr;
  if (is_invitation) return "has not enrolled: an invitation can only be used by `ringlet hub join`";
  if (request.action == call) return nullptr;
  if (request.action == use_keyspace) return has_keyspace(site, request.keyspace) ? nullptr : kOtherKeyspace;
  if (request.action == other || request.table == nullptr)
    return "can only read and write its own partitions, on the CQL port";
  const Table& table = *request.table;
  if (describes_the_hub(table) && request.action != write_table) return nullptr;
  if (!has_keyspace(site, table.keyspace)) return kOtherKeyspace;
  if (!is_keyed_by_site(table)) return "can use only tables whose partition key begins with the column `site text`";
  if (request.action == read_table || request.action == write_table) return nullptr;
  if (request.action != partition) return "cannot scan a table or use an index: name whole partition keys";
  const bool is_own = split_partition_key(table, request.key).front() == site.name;
  return is_own ? nullptr : "can use only partitions that have its own name in the column `site`";
}

}  // namespace

Status authorize_site(const Schema& schema, const SiteLogin& login, const SiteRequest& request) {
  const SiteRoleRef site = site_of(schema, login);
  const char* why = site ? objection(*site, login.is_invitation, request)
                         : "was revoked or replaced: ask the hub's administrator for a new invitation";
  if (why == nullptr) return {};
  return fail(Errc::unauthorized, "site " + login.name + " " + why);
}

SiteRoleRef site_of(const Schema& schema, const SiteLogin& login) {
  SiteRoleRef site = find_site(schema, login.name);
  if (!site || login.hash != (login.is_invitation ? site->invitation_hash : site->secret_hash)) return nullptr;
  return site;
}

SchemaRef schema_for_site(const Schema& schema, const SiteLogin& login) {
  const SiteRoleRef site = login.is_invitation ? nullptr : site_of(schema, login);
  auto visible = std::make_shared<Schema>();
  visible->version = schema.version;
  visible->version_uuid = schema.version_uuid;
  visible->access = std::make_shared<Access>();
  for (const auto& [name, keyspace] : schema.keyspaces)
    if (is_system_keyspace(name) || (site && has_keyspace(*site, name))) visible->keyspaces[name] = keyspace;
  return visible;
}

}  // namespace ringlet
