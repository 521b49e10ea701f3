// CREATE, ALTER and DROP of roles, who holds which, and certificates' identities.
#include <algorithm>

#include "core/base/limits.h"
#include "core/query/ddl/role_plans.h"
#include "core/query/limit_warnings.h"

namespace ringlet {
namespace {

std::unexpected<Error> unauthorized(std::string detail) { return fail(Errc::unauthorized, std::move(detail)); }

// The right over a role, told without saying over which.
Status need_role(const RolePlanning& p, Permission permission, const std::string& resource) {
  if (may(p.schema, p.who.role, permission, resource)) return {};
  return unauthorized("User " + p.who.name + " does not have sufficient privileges to perform the requested operation");
}

bool asked_by_superuser(const RolePlanning& p) { return is_superuser(p.schema, p.who.role); }

const Access& roles_of(const Schema& schema) {
  static const Access kNone;
  return schema.access ? *schema.access : kNone;
}

// What may become of a role must leave somebody who can log in and do everything.
Status check_last_administrator(const Access& access, const std::vector<CatalogChange>& changes) {
  Schema after;
  after.access = std::make_shared<const Access>(access);
  TRY(const SchemaRef changed, apply(after, {after.version, changes}));
  const bool any = std::ranges::any_of(changed->access->roles, [&](const auto& named) {
    return named.second.login && !named.second.password.empty() && is_superuser(*changed, named.second.id);
  });
  if (any) return {};
  return invalid("this would leave no superuser who can log in: create another one first");
}

// A password or certificate that a token had set would keep working after the token is revoked.
Status check_may_set_credentials(const RolePlanning& p) {
  if (!p.who.by_token) return {};
  return unauthorized("an API token cannot set a password or bind a certificate: log in with a password to do this");
}

// The limit that OPTIONS = {'only': ...} gives a role. It is none if the statement has other options.
std::optional<Result<TagLimit>> limit_in(const cql::RoleOptions& options) {
  if (!options.options || options.options->size() != 1 || options.options->front().key != "only") return std::nullopt;
  const cql::Literal& value = options.options->front().value;
  if (value.kind == cql::Literal::Kind::string) return limit_of_text(value.text);
  return Result<TagLimit>(invalid("the option 'only' must be a text, such as 'customer=a'"));
}

// All roles together must fit into one Raft message.
Status take_limit(const cql::RoleOptions& options, const RolePlanning& p, Role& role) {
  constexpr size_t kAllLimitsBytesMax = 512U << 10;
  const auto limit = limit_in(options);
  if (!limit) return {};
  if (!asked_by_superuser(p)) return unauthorized("Only superusers can set or lift the limit of a role");
  TRY(role.only, *limit);
  size_t bytes = role.only.bytes();
  for (const auto& [name, other] : roles_of(p.schema).roles) bytes += other.id == role.id ? 0 : other.only.bytes();
  if (bytes <= kAllLimitsBytesMax) return {};
  return invalid("the limits of all roles would exceed 512 KiB: give series a common tag, and name that");
}

Status check_options(const cql::RoleOptions& options, const RolePlanning& p) {
  if (options.password || options.hashed_password) TRY_STATUS(check_may_set_credentials(p));
  if (options.options && !limit_in(options))
    return invalid("org.apache.cassandra.auth.CassandraRoleManager doesn't support OPTIONS");
  if (options.cidr_groups && !options.cidr_groups->empty())
    return invalid("Invalid CIDR group(s): [" + options.cidr_groups->front() + "]. Available CIDR Groups are: []");
  if (!options.datacenters) return {};
  for (const std::string& center : *options.datacenters)
    if (center != p.data_center)
      return invalid("Invalid value(s) for DATACENTERS '[" + center + "]',All values must be valid datacenters");
  return {};
}

TagLimit limit_after(const Access& access, const Role& changed) {
  TagLimit limit = changed.only;
  for (const RoleId held : changed.member_of) limit.narrow(access.limit_of(held));
  return limit;
}

void warn_of_limits(const Access& access, const Role& changed, RolePlan& plan) {
  const TagLimit limit = limit_after(access, changed);
  if (limit.allows_nothing())
    plan.warnings.push_back(changed.name +
                            " can read no series, because the limits of all its roles apply, and they have no "
                            "value in common: give it one limit that lists the values");
  else if (limit != changed.only)
    plan.warnings.push_back(changed.name + " is limited to " + limit.text() +
                            ", because the limits of all its roles apply");
}

void take_options(const cql::RoleOptions& options, const RolePlanning& p, Role& role) {
  const SchemaVersion next{p.schema.version.raw + 1};
  if (options.login) {
    if (role.login && !*options.login) role.login_since = next;
    role.login = *options.login;
  }
  if (options.superuser) role.superuser = *options.superuser;
  if (!options.password && !options.hashed_password) return;
  role.password = p.password;
  role.login_since = next;
}

}  // namespace

Result<RolePlan> plan_role_statement(const cql::CreateRole& create, const RolePlanning& p) {
  const Access& access = roles_of(p.schema);
  const bool superuser = create.options.superuser.value_or(false);
  TRY_STATUS(need_role(p, Permission::create, std::string(kAllRoles)));
  if (superuser && !asked_by_superuser(p))
    return unauthorized("Only superusers can create a role with superuser status");
  if (create.name.empty()) return invalid("Role name can't be an empty string");
  if (create.name.size() > kRoleNameBytesMax)
    return invalid("a role name can have at most " + std::to_string(kRoleNameBytesMax) + " bytes");
  if (access.find(create.name) != nullptr)
    return create.if_not_exists ? Result<RolePlan>(RolePlan{}) : invalid(create.name + " already exists");
  TRY_STATUS(check_options(create.options, p));
  if (access.roles.size() >= kRolesMax)
    return invalid("there are already " + std::to_string(kRolesMax) + " roles, which is the limit: drop one first");
  PutRole put;
  put.role.id = access.next_role;
  put.role.name = create.name;
  take_options(create.options, p, put.role);
  TRY_STATUS(take_limit(create.options, p, put.role));
  if (!p.schema.access && !(superuser && !put.role.only.is_set() && put.role.login && !put.role.password.empty()))
    return invalid(
        "authentication is off on this node: the first role turns it on and must be an administrator, as in CREATE "
        "ROLE name WITH SUPERUSER = true AND LOGIN = true AND PASSWORD = '...'");
  RolePlan plan{{}, limit_warnings(p.schema, put.role.only)};
  plan.changes.push_back(std::move(put));
  const std::string resource = role_resource(create.name);
  if (access.find(p.who.role) != nullptr)
    plan.changes.push_back(SetPermissions{resource, p.who.role, applicable_to(resource)});
  return plan;
}

static Status check_alter(const cql::AlterRole& alter, const Role* role, const RolePlanning& p) {
  const cql::RoleOptions& options = alter.options;
  const Access& access = *p.schema.access;
  if (options.superuser && role != nullptr && access.held_by(p.who.role).contains(role->id))
    return unauthorized("You aren't allowed to alter your own superuser status or that of a role granted to you");
  if (asked_by_superuser(p)) return {};
  if (options.superuser) return unauthorized("Only superusers are allowed to alter superuser status");
  if (options.datacenters) return unauthorized("Only superusers are allowed to alter access to datacenters.");
  if (options.cidr_groups) return unauthorized("Only superusers are allowed to alter access from CIDR groups.");
  if (role == nullptr || role->id != p.who.role) {
    TRY_STATUS(need_role(p, Permission::alter, role_resource(alter.name)));
    if (role != nullptr && access.is_superuser(role->id))
      return unauthorized("Only superusers are allowed to alter a role with superuser status");
    return {};
  }
  if (options.login) return unauthorized("You aren't allowed to alter LOGIN");
  if (options.options) return unauthorized("You aren't allowed to alter OPTIONS");
  return {};
}

Result<RolePlan> plan_role_statement(const cql::AlterRole& alter, const RolePlanning& p) {
  const Access& access = *p.schema.access;
  const Role* role = access.find(alter.name);
  TRY_STATUS(check_alter(alter, role, p));
  const cql::RoleOptions& o = alter.options;
  if (!o.password && !o.hashed_password && !o.login && !o.superuser && !o.options && !o.datacenters && !o.cidr_groups)
    return invalid("ALTER [ROLE|USER] can't be empty");
  if (role == nullptr)
    return alter.if_exists ? Result<RolePlan>(RolePlan{}) : invalid("Role " + alter.name + " doesn't exist");
  TRY_STATUS(check_options(o, p));
  if (o.datacenters) return invalid("ACCESS TO DATACENTERS operations not supported by AllowAllNetworkAuthorizer");
  PutRole put{*role};
  take_options(o, p, put.role);
  TRY_STATUS(take_limit(o, p, put.role));
  RolePlan plan;
  if (o.options) {
    plan.warnings = limit_warnings(p.schema, put.role.only);
    warn_of_limits(access, put.role, plan);
  }
  plan.changes.push_back(std::move(put));
  TRY_STATUS(check_last_administrator(access, plan.changes));
  return plan;
}

Result<RolePlan> plan_role_statement(const cql::DropRole& drop, const RolePlanning& p) {
  const Access& access = *p.schema.access;
  TRY_STATUS(need_role(p, Permission::drop, role_resource(drop.name)));
  const Role* role = access.find(drop.name);
  if (role == nullptr) return drop.if_exists ? Result<RolePlan>(RolePlan{}) : invalid(drop.name + " doesn't exist");
  if (access.is_superuser(role->id) && !asked_by_superuser(p))
    return unauthorized("Only superusers can drop a role with superuser status");
  if (role->id == p.who.role) return invalid("Cannot DROP primary role for current login");
  const auto is_member = [role](const auto& named) { return named.second.member_of.contains(role->id); };
  if (const auto member = std::ranges::find_if(access.roles, is_member);
      member != access.roles.end() && access.limit_of(role->id).is_set())
    return invalid("dropping " + drop.name + " would lift the limit of its member " + member->first +
                   ": drop that role first, or revoke its membership");
  RolePlan plan;
  plan.changes.push_back(DropRole{role->id});
  TRY_STATUS(check_last_administrator(access, plan.changes));
  return plan;
}

// --- who holds which --------------------------------------------------------------------------------------------------

struct TwoRoles {
  const Role *given, *holder;
};
static Result<TwoRoles> find_both(const std::string& given, const std::string& holder, const RolePlanning& p) {
  const Access& access = *p.schema.access;
  TRY_STATUS(need_role(p, Permission::authorize, role_resource(given)));
  const TwoRoles roles{access.find(given), access.find(holder)};
  if (roles.given == nullptr) return invalid(given + " doesn't exist");
  if (roles.holder == nullptr) return invalid(holder + " doesn't exist");
  if (access.is_superuser(roles.given->id) && !asked_by_superuser(p))
    return unauthorized("Only superusers can grant or revoke a role with superuser status");
  if (access.limit_of(roles.given->id).is_set() && !asked_by_superuser(p))
    return unauthorized("Only superusers can grant or revoke a role that is limited to tag values");
  return roles;
}

Result<RolePlan> plan_role_statement(const cql::GrantRole& grant, const RolePlanning& p) {
  TRY(const TwoRoles roles, find_both(grant.role, grant.to, p));
  const Access& access = *p.schema.access;
  if (access.held_by(roles.holder->id).contains(roles.given->id))
    return invalid(grant.to + " is a member of " + grant.role);
  if (access.held_by(roles.given->id).contains(roles.holder->id))
    return invalid(grant.role + " is a member of " + grant.to);
  PutRole put{*roles.holder};
  put.role.member_of.insert(roles.given->id);
  RolePlan plan{{put}, {}};
  if (!access.limit_of(roles.given->id).is_set()) return plan;
  TRY_STATUS(check_last_administrator(access, plan.changes));
  if (access.limit_of(roles.holder->id).is_set()) warn_of_limits(access, put.role, plan);
  return plan;
}

Result<RolePlan> plan_role_statement(const cql::RevokeRole& revoke, const RolePlanning& p) {
  TRY(const TwoRoles roles, find_both(revoke.role, revoke.from, p));
  PutRole put{*roles.holder};
  if (put.role.member_of.erase(roles.given->id) == 0)
    return invalid(revoke.from + " is not a member of " + revoke.role);
  RolePlan plan;
  const TagLimit before = p.schema.access->limit_of(roles.holder->id), after = limit_after(*p.schema.access, put.role);
  if (after != before)
    plan.warnings.push_back(
        revoke.from +
        (after.is_set() ? " is now limited only to " + after.text() : " is no longer limited to tag values") +
        ", because it had the limit " + p.schema.access->limit_of(roles.given->id).text() + " from " + revoke.role +
        ": if it and its members should not reach other series, limit it with `ringlet role set --only`");
  plan.changes.push_back(std::move(put));
  TRY_STATUS(check_last_administrator(*p.schema.access, plan.changes));
  return plan;
}

// --- identities -------------------------------------------------------------------------------------------------------

// Who binds a certificate of his own to a role has all that the role has: the right to make roles is not enough for that.
Result<RolePlan> plan_role_statement(const cql::AddIdentity& add, const RolePlanning& p) {
  const Access& access = *p.schema.access;
  TRY_STATUS(need_role(p, Permission::create, std::string(kAllRoles)));
  TRY_STATUS(need_role(p, Permission::alter, role_resource(add.role)));
  TRY_STATUS(check_may_set_credentials(p));
  const Role* role = access.find(add.role);
  if (role == nullptr) return invalid("Can not add identity for non-existent role '" + add.role + "'");
  if (access.is_superuser(role->id) && !asked_by_superuser(p))
    return unauthorized("Only superusers can bind identities to a role with superuser status");
  if (add.identity.empty()) return invalid("Identity can't be an empty string");
  if (access.identities.contains(add.identity))
    return add.if_not_exists ? Result<RolePlan>(RolePlan{}) : invalid(add.identity + " already exists");
  if (access.identities.size() >= kRolesMax)
    return invalid("there are already " + std::to_string(kRolesMax) +
                   " identities, which is the limit: drop one first");
  return RolePlan{{SetIdentity{add.identity, role->id}}, {}};
}

Result<RolePlan> plan_role_statement(const cql::DropIdentity& drop, const RolePlanning& p) {
  const Access& access = *p.schema.access;
  const auto bound = access.identities.find(drop.identity);
  const Role* role = bound == access.identities.end() ? nullptr : access.find(bound->second);
  TRY_STATUS(need_role(p, Permission::drop, role == nullptr ? std::string(kAllRoles) : role_resource(role->name)));
  if (role == nullptr)
    return drop.if_exists ? Result<RolePlan>(RolePlan{}) : invalid("identity '" + drop.identity + "' doesn't exist");
  if (access.is_superuser(role->id) && !asked_by_superuser(p))
    return unauthorized("Only superusers can drop identities of a role with superuser status");
  return RolePlan{{SetIdentity{drop.identity, kNobody}}, {}};
}

}  // namespace ringlet
