// The two tasks of an administrator that another role can be granted. Pure.
//
// As in Cassandra, they are permissions on MBeans. Only a grant on the very name counts, so no role of an earlier release has one,
// whatever it may do with ALL MBEANS or ALL KEYSPACES.
#pragma once

#include <string>
#include <string_view>

#include "core/catalog/access.h"
#include "core/data/permission.h"
#include "core/data/schema.h"

namespace ringlet {

struct HelpDeskTask {
  bool is_open_to(const Schema& schema, RoleId role) const;  // always to an administrator
  std::string grant() const;                                 // "SELECT ON MBEAN 'ringlet:type=Sites'"

  Permission permission;
  std::string_view mbean;
};

inline constexpr HelpDeskTask kListingSites{Permission::select, "ringlet:type=Sites"},
    kMutingAlerts{Permission::execute, "ringlet:type=Alerts"};

}  // namespace ringlet
