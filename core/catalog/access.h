// Access: the roles of the ring, what each may do with what, and to whom certificates belong. One immutable snapshot, a part of the
// schema's, changed by the catalog's commands alone.
//
// Always holds
//   - a role's id is never used again: who holds an id of a dropped role may do nothing, whatever has its name now
//   - a role may do what any role that it is a member of may do, to any depth; SUPERUSER is inherited as well, LOGIN is not
//   - a role that is limited to tag values limits its members too. may() and is_superuser() deny such a role everything, so a path
//     refuses it unless it asks core/query/limited_access.h
//   - grants name roles by id and resources by name; a command that drops something drops the grants on it
// Pure: no question here waits or fails.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/types.h"
#include "core/catalog/access_resource.h"
#include "core/catalog/format_version.h"
#include "core/data/schema.h"
#include "core/data/tag_limit.h"

namespace ringlet {

using RoleId = Strong<uint32_t, struct RoleIdTag>;
inline constexpr RoleId kNobody{0};               // has not logged in
inline constexpr RoleId kNodeItself{UINT32_MAX};  // the node's own statements: may do everything

struct Role {
  RoleId id;
  std::string name;
  bool login = false, superuser = false;
  std::string password;        // core/catalog/logins/password_hash.h; empty: nobody can log in with one
  std::set<RoleId> member_of;  // directly
  // Of the command that last changed the password, or took LOGIN away: who logged in before it has to do so again.
  SchemaVersion login_since;
  TagLimit only = {};  // its own; see Access::limit_of()
};

inline constexpr FormatVersion kTagLimitFormat{5};

struct SiteRole;   // sites/site_role.h
struct SiteLogin;  // sites/site_access.h
using SiteRoleRef = std::shared_ptr<const SiteRole>;

struct Access {
  std::map<std::string, Role> roles;                            // by name
  std::map<std::string, std::map<RoleId, Permissions>> grants;  // by resource; no empty set, no empty map
  std::map<std::string, RoleId> identities;                     // of certificates
  RoleId next_role{1};
  std::vector<SiteRoleRef> sites = {};  // sorted by name

  const Role* find(std::string_view name) const;
  const Role* find(RoleId id) const;
  std::set<RoleId> held_by(RoleId id) const;  // itself and all that it is a member of; empty: there is no such role
  const Role* bound_to(const std::string& certificate) const;  // null: nobody
  TagLimit limit_of(RoleId id) const;                          // what the limits of all roles that it holds allow
  // These two say what was granted, whatever the limit.
  bool is_superuser(RoleId id) const;
  // Does the role, or one that it holds, have the permission on the resource or a parent of it? Always for superusers.
  bool may(RoleId id, Permission permission, std::string_view resource) const;
};
using AccessRef = std::shared_ptr<const Access>;

// Passwords are on from the first administrator on, for ever: `schema.access` is there.
bool may(const Schema& schema, RoleId id, Permission permission, std::string_view resource);
bool is_superuser(const Schema& schema, RoleId id);  // everybody is where passwords are off
TagLimit limit_of(const Schema& schema, RoleId id);
bool is_limited(const Schema& schema, RoleId id);

// Who asks: what a connection knows of its login.
struct Identity {
  RoleId role = kNobody;
  std::string name = "anonymous";
  SchemaVersion since;                              // schema version at the login
  std::string certificate;                          // the identity in it, where one was shown instead of a password
  bool by_token = false;                            // the login was an API token
  std::shared_ptr<const SiteLogin> site = nullptr;  // set for a site or its invitation: authorize_site() then decides
};

// Does the login still hold? Not after the role was dropped, got another password or lost LOGIN; nor, for those that came without a
// password, after passwords were switched on.
bool is_current(const Identity& identity, const Schema& schema);

// Access, version 1: u8 version, vint next role, vint roles (vint id, name, u8 bits: 1 login, 2 superuser; password, vint
// login_since, vint n, n vint ids), vint resources (name, vint n, n times vint id, vint permissions), vint identities (name, vint id).
// Texts are vint length and bytes. Version 2, written only if there are sites, appends vint n and n sites (sites/site_role.h).
// Version 3, written only if a role is limited, appends to that vint n and n times a vint id and a limit (core/data/tag_limit.h).
// Earlier releases reject it, so they cannot open such a role without its limit.
void encode_role(const Role& role, ByteWriter& out);
Role decode_role(ByteReader& in);
RoleId decode_role_id(ByteReader& in);
void encode_limit(const TagLimit& limit, ByteWriter& out);
Result<TagLimit> decode_limit(ByteReader& in);
void encode_access(const Access& access, ByteWriter& out);
Result<AccessRef> decode_access(BytesView bytes);

}  // namespace ringlet
