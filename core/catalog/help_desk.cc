// Access::may() is not used, because it also accepts a grant on ALL MBEANS.
#include "core/catalog/help_desk.h"

#include <algorithm>

#include "core/catalog/access_resource.h"

namespace ringlet {

bool HelpDeskTask::is_open_to(const Schema& schema, RoleId role) const {
  if (is_superuser(schema, role)) return true;
  if (limit_of(schema, role).is_set()) return false;
  const auto granted = schema.access->grants.find(mbean_resource(mbean));
  if (granted == schema.access->grants.end()) return false;
  return std::ranges::any_of(schema.access->held_by(role), [&](RoleId held) {
    const auto own = granted->second.find(held);
    return own != granted->second.end() && own->second.has(permission);
  });
}

std::string HelpDeskTask::grant() const {
  return std::string(name_of(permission)) + " ON MBEAN '" + std::string(mbean) + "'";
}

}  // namespace ringlet
