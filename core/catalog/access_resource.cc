// Builds, reads and shows the names of resources.
#include "core/catalog/access_resource.h"

#include "core/data/schema.h"

namespace ringlet {
namespace {

constexpr std::string_view kEveryTable = "*";

// A name taken apart at its first two slashes: what follows the second may hold more of them.
struct Parts {
  std::string_view root, first, second;
  bool has_first = false, has_second = false;
};

Parts parts_of(std::string_view resource) {
  Parts parts;
  const size_t slash = resource.find('/');
  parts.root = resource.substr(0, slash);
  if (slash == std::string_view::npos) return parts;
  parts.has_first = true;
  parts.first = resource.substr(slash + 1);
  if (parts.root == kAllRoles || parts.root == kAllMbeans) return parts;  // such a name may hold anything
  const size_t next = parts.first.find('/');
  if (next == std::string_view::npos) return parts;
  parts.has_second = true;
  parts.second = parts.first.substr(next + 1);
  parts.first = parts.first.substr(0, next);
  return parts;
}

std::string joined(std::string_view root, std::string_view first) {
  std::string name(root);
  name += '/';
  name += first;
  return name;
}

std::string in_brackets(std::string_view kind, std::string_view name) {
  std::string text = "<";
  text += kind;
  text += name;
  text += '>';
  return text;
}

}  // namespace

std::string keyspace_resource(std::string_view keyspace) { return joined(kAllKeyspaces, keyspace); }
std::string all_tables_resource(std::string_view keyspace) { return joined(keyspace_resource(keyspace), kEveryTable); }
std::string table_resource(std::string_view keyspace, std::string_view table) {
  return joined(keyspace_resource(keyspace), table);
}
std::string functions_resource(std::string_view keyspace) { return joined(kAllFunctions, keyspace); }
std::string role_resource(std::string_view role) { return joined(kAllRoles, role); }
std::string mbean_resource(std::string_view pattern) { return joined(kAllMbeans, pattern); }

std::string parent_of(std::string_view resource) {
  const Parts parts = parts_of(resource);
  if (!parts.has_first) return {};
  if (parts.root != kAllKeyspaces) return parts.has_second ? joined(parts.root, parts.first) : std::string(parts.root);
  if (!parts.has_second) return is_system_keyspace(parts.first) ? std::string() : std::string(kAllKeyspaces);
  return parts.second == kEveryTable ? keyspace_resource(parts.first) : all_tables_resource(parts.first);
}

std::string shown(std::string_view resource) {
  const Parts parts = parts_of(resource);
  if (parts.root == kAllRoles) return parts.has_first ? in_brackets("role ", parts.first) : "<all roles>";
  if (parts.root == kAllMbeans) return parts.has_first ? in_brackets("mbean ", parts.first) : "<all mbeans>";
  if (parts.root == kAllFunctions) {
    if (!parts.has_first) return "<all functions>";
    if (!parts.has_second) return in_brackets("all functions in ", parts.first);
    return in_brackets("function ", std::string(parts.first) + "." + std::string(parts.second));
  }
  if (!parts.has_first) return "<all keyspaces>";
  if (!parts.has_second) return in_brackets("keyspace ", parts.first);
  if (parts.second == kEveryTable) return in_brackets("all tables in ", parts.first);
  return in_brackets("table ", std::string(parts.first) + "." + std::string(parts.second));
}

Permissions applicable_to(std::string_view resource) {
  using enum Permission;
  const Parts parts = parts_of(resource);
  if (parts.root == kAllMbeans) return Permissions(select, modify, authorize, describe, execute);
  if (parts.root == kAllRoles)
    return parts.has_first ? Permissions(alter, drop, authorize, describe)
                           : Permissions(create, alter, drop, authorize, describe);
  if (parts.root == kAllFunctions)
    return parts.has_second ? Permissions(alter, drop, authorize, execute)
                            : Permissions(create, alter, drop, authorize, execute);
  constexpr Permissions kTable(alter, drop, select, modify, authorize, unmask, select_masked);
  const bool one_table = parts.has_second && parts.second != kEveryTable;
  return one_table ? kTable : kTable | Permissions(create);
}

std::string_view java_class_of(std::string_view resource) {
  const std::string_view root = parts_of(resource).root;
  if (root == kAllRoles) return "RoleResource";
  if (root == kAllFunctions) return "FunctionResource";
  return root == kAllMbeans ? "JMXResource" : "DataResource";
}

}  // namespace ringlet
