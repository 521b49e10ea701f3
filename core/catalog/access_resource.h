// What permissions are granted on, by name: "data/ks/table", "roles/app", "functions/ks". These are the names that Cassandra stores
// and shows in system_auth, and that the catalog keeps. Pure text; whether a thing exists is not known here.
//
// Each has a parent, whose permissions hold for it too: table, all tables of its keyspace, the keyspace, all keyspaces. System
// keyspaces are not below all keyspaces, and functions are not below keyspaces.
#pragma once

#include <string>
#include <string_view>

#include "core/data/permission.h"

namespace ringlet {

inline constexpr std::string_view kAllKeyspaces = "data", kAllFunctions = "functions", kAllRoles = "roles",
                                  kAllMbeans = "mbean";

std::string keyspace_resource(std::string_view keyspace);
std::string all_tables_resource(std::string_view keyspace);
std::string table_resource(std::string_view keyspace, std::string_view table);
std::string functions_resource(std::string_view keyspace);
std::string role_resource(std::string_view role);
std::string mbean_resource(std::string_view pattern);

std::string parent_of(std::string_view resource);  // empty: it has none
std::string shown(std::string_view resource);      // "<table ks.table>"
Permissions applicable_to(std::string_view resource);
std::string_view java_class_of(std::string_view resource);  // "DataResource", as messages name its kind

}  // namespace ringlet
