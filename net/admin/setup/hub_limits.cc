// It compares two states of the catalog, so it does not matter how a file arrives at a change.
#include "net/admin/setup/hub_limits.h"

#include <algorithm>
#include <map>
#include <string>

#include "core/base/json.h"
#include "core/catalog/access.h"
#include "core/catalog/logins/api_tokens.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/access_plan.h"

namespace ringlet::http {
namespace {

using GuardedItems = std::map<std::string, std::string>;  // by title: what must not change

// A role that may alter or grant other roles can become one of them.
bool can_administer(const Access& access, RoleId id) {
  for (const RoleId held : access.held_by(id))
    for (const auto& [resource, granted] : access.grants)
      if (resource.starts_with(kAllRoles) && granted.contains(held)) return true;
  return access.is_superuser(id);
}

GuardedItems guarded_logins(const CatalogState& state) {
  GuardedItems all;
  const AccessRef access = state.schema->access;
  if (!access) return all;
  for (const JsonBody& listed : listed_roles(state))
    if (const Role& role = *access->find(string_of(listed, "name")); can_administer(*access, role.id))
      all["role " + role.name] = listed.dump() + role.password + access->limit_of(role.id).text();
  for (const ApiToken& token : tokens_in(*state.entries))
    if (can_administer(*access, token.role)) all["token " + token.name] = encode_token(token);
  return all;
}

GuardedItems guarded_destinations(const CatalogState& state) {
  GuardedItems all;
  const SetupKind kind = backup_schedule_kind();
  for (const JsonBody& listed : kind.list(state)) all[title_of(kind, listed)] = member_of(listed, "store").dump();
  return all;
}

Status check_all_among(const GuardedItems& items, const GuardedItems& known, const SetupFile& file, const char* what) {
  for (const auto& [title, content] : items) {
    if (known.contains(title) && known.at(title) == content) continue;
    const auto item = std::ranges::find(file.items, title, [](const SetupItem& one) {
      return one.kind->key.empty() ? "" : title_of(*one.kind, *one.body);
    });
    return SetupItem{.line = item == file.items.end() ? 1 : item->line}.error(
        std::string("the site must run with --hub-setup-admin to let a hub's setup ") + what + ": " + title);
  }
  return {};
}

}  // namespace

Status check_hub_limits(const SetupFile& file, const CatalogState& before, const CatalogState& after) {
  const GuardedItems had = guarded_logins(before), has = guarded_logins(after);
  TRY_STATUS(check_all_among(has, had, file, "add or change an administrator"));
  TRY_STATUS(check_all_among(had, has, file, "remove an administrator"));
  return check_all_among(guarded_destinations(after), guarded_destinations(before), file, "choose where backups go");
}

}  // namespace ringlet::http
