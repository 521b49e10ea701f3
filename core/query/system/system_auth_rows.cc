// One function for each table that has rows; the others stay empty, as in a Cassandra that does not use them.
#include "core/query/system/system_auth_rows.h"

#include <algorithm>

namespace ringlet {
namespace {

void add_roles(SystemRows& rows, const Access& access) {
  for (const auto& [name, role] : access.roles) {
    std::vector<std::string> member_of;
    for (const RoleId held : role.member_of) member_of.push_back(access.find(held)->name);
    std::ranges::sort(member_of);
    SystemRows::Values values = {
        {"role", name}, {"can_login", boolean_bytes(role.login)}, {"is_superuser", boolean_bytes(role.superuser)}};
    if (!member_of.empty()) values.emplace_back("member_of", text_list_bytes(member_of));
    rows.add(std::move(values));
  }
}

void add_members(SystemRows& rows, const Access& access) {
  for (const auto& [name, role] : access.roles)
    for (const RoleId held : role.member_of) rows.add({{"role", access.find(held)->name}, {"member", name}});
}

void add_permissions(SystemRows& rows, const Access& access) {
  for (const auto& [resource, granted] : access.grants)
    for (const auto& [id, permissions] : granted) {
      std::vector<std::string> names;
      for (size_t i = 0; i < kPermissionCount; ++i)
        if (permissions.has(static_cast<Permission>(i))) names.emplace_back(kPermissionNames[i]);
      std::ranges::sort(names);
      rows.add({{"role", access.find(id)->name}, {"resource", resource}, {"permissions", text_list_bytes(names)}});
    }
}

void add_resources(SystemRows& rows, const Access& access) {
  for (const auto& [resource, granted] : access.grants)
    for (const auto& [id, permissions] : granted) rows.add({{"resource", resource}, {"role", access.find(id)->name}});
}

void add_identities(SystemRows& rows, const Access& access) {
  for (const auto& [identity, id] : access.identities)
    rows.add({{"identity", identity}, {"role", access.find(id)->name}});
}

}  // namespace

bool add_access_rows(SystemRows& rows, const Schema& schema) {
  if (rows.table().keyspace != "system_auth") return false;
  if (!schema.access) return true;
  const std::string& table = rows.table().name;
  if (table == "roles")
    add_roles(rows, *schema.access);
  else if (table == "role_members")
    add_members(rows, *schema.access);
  else if (table == "role_permissions")
    add_permissions(rows, *schema.access);
  else if (table == "resource_role_permissons_index")
    add_resources(rows, *schema.access);
  else if (table == "identity_to_role")
    add_identities(rows, *schema.access);
  return true;
}

}  // namespace ringlet
