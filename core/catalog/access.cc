// Answers who may do what, and writes and reads the snapshot.
#include "core/catalog/access.h"

#include <algorithm>

#include "core/base/fields.h"
#include "core/catalog/sites/site_access.h"

namespace ringlet {

// --- questions --------------------------------------------------------------------------------------------------------

const Role* Access::find(std::string_view name) const {
  const auto at = roles.find(std::string(name));
  return at == roles.end() ? nullptr : &at->second;
}

const Role* Access::find(RoleId id) const {
  const auto at = std::ranges::find_if(roles, [id](const auto& named) { return named.second.id == id; });
  return at == roles.end() ? nullptr : &at->second;
}

const Role* Access::bound_to(const std::string& certificate) const {
  const auto at = identities.find(certificate);
  return at == identities.end() ? nullptr : find(at->second);
}

std::set<RoleId> Access::held_by(RoleId id) const {
  std::set<RoleId> held;
  std::vector<RoleId> to_look_at = {id};
  while (!to_look_at.empty()) {
    const RoleId next = to_look_at.back();
    to_look_at.pop_back();
    const Role* role = find(next);
    if (role == nullptr || !held.insert(next).second) continue;
    to_look_at.insert(to_look_at.end(), role->member_of.begin(), role->member_of.end());
  }
  return held;
}

TagLimit Access::limit_of(RoleId id) const {
  const std::set<RoleId> held = held_by(id);
  TagLimit limit;
  for (const auto& [name, role] : roles)
    if (role.only.is_set() && held.contains(role.id)) limit.narrow(role.only);
  return limit;
}

static bool any_superuser(const Access& access, const std::set<RoleId>& held) {
  return std::ranges::any_of(
      access.roles, [&held](const auto& named) { return named.second.superuser && held.contains(named.second.id); });
}

bool Access::is_superuser(RoleId id) const { return any_superuser(*this, held_by(id)); }

bool Access::may(RoleId id, Permission permission, std::string_view resource) const {
  const std::set<RoleId> held = held_by(id);
  if (any_superuser(*this, held)) return true;
  for (std::string at(resource); !at.empty(); at = parent_of(at)) {
    const auto granted = grants.find(at);
    if (granted == grants.end()) continue;
    for (const auto& [role, permissions] : granted->second)
      if (permissions.has(permission) && held.contains(role)) return true;
  }
  return false;
}

bool may(const Schema& schema, RoleId id, Permission permission, std::string_view resource) {
  return !schema.access || id == kNodeItself ||
         (schema.access->may(id, permission, resource) && !is_limited(schema, id));
}

bool is_superuser(const Schema& schema, RoleId id) {
  return !schema.access || id == kNodeItself || (schema.access->is_superuser(id) && !is_limited(schema, id));
}

TagLimit limit_of(const Schema& schema, RoleId id) {
  return schema.access && id != kNodeItself ? schema.access->limit_of(id) : TagLimit{};
}

bool is_limited(const Schema& schema, RoleId id) { return limit_of(schema, id).is_set(); }

bool is_current(const Identity& identity, const Schema& schema) {
  if (!schema.access) return true;
  if (identity.role == kNodeItself) return true;
  if (identity.site) return !identity.site->is_displaced && site_of(schema, *identity.site) != nullptr;
  const Role* role = schema.access->find(identity.role);
  if (!identity.certificate.empty() && schema.access->bound_to(identity.certificate) != role) return false;
  return role != nullptr && role->login && role->login_since <= identity.since;
}

// --- bytes ------------------------------------------------------------------------------------------------------------

namespace {
constexpr uint8_t kAccessVersion = 1, kAccessWithSitesVersion = 2, kAccessWithLimitsVersion = 3;
constexpr uint8_t kLoginBit = 1, kSuperuserBit = 2;
}  // namespace

void encode_role(const Role& role, ByteWriter& out) {
  out.unsigned_vint(role.id.raw);
  out.sized_bytes(role.name);
  out.u8(static_cast<uint8_t>((role.login ? kLoginBit : 0) | (role.superuser ? kSuperuserBit : 0)));
  out.sized_bytes(role.password);
  out.unsigned_vint(role.login_since.raw);
  out.unsigned_vint(role.member_of.size());
  for (const RoleId held : role.member_of) out.unsigned_vint(held.raw);
}

RoleId decode_role_id(ByteReader& in) { return RoleId{static_cast<uint32_t>(in.unsigned_vint())}; }

Role decode_role(ByteReader& in) {
  Role role;
  role.id = decode_role_id(in);
  role.name = in.sized_bytes();
  const uint8_t bits = in.u8();
  role.login = (bits & kLoginBit) != 0;
  role.superuser = (bits & kSuperuserBit) != 0;
  role.password = in.sized_bytes();
  role.login_since = SchemaVersion{in.unsigned_vint()};
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) role.member_of.insert(decode_role_id(in));
  return role;
}

void encode_limit(const TagLimit& limit, ByteWriter& out) {
  encode_fields(limit, [](Fields& f, TagLimit& one) { f(one); }, out);
}

Result<TagLimit> decode_limit(ByteReader& in) {
  TagLimit limit;
  Fields fields(in);
  fields(limit);
  if (!fields.is_valid()) return fail(Errc::corrupt, "a role has an invalid limit");
  return limit;
}

void encode_access(const Access& access, ByteWriter& out) {
  const auto limited = static_cast<uint64_t>(
      std::ranges::count_if(access.roles, [](const auto& named) { return named.second.only.is_set(); }));
  const uint8_t version = limited > 0            ? kAccessWithLimitsVersion
                          : access.sites.empty() ? kAccessVersion
                                                 : kAccessWithSitesVersion;
  out.u8(version);
  out.unsigned_vint(access.next_role.raw);
  out.unsigned_vint(access.roles.size());
  for (const auto& [name, role] : access.roles) encode_role(role, out);
  out.unsigned_vint(access.grants.size());
  for (const auto& [resource, granted] : access.grants) {
    out.sized_bytes(resource);
    out.unsigned_vint(granted.size());
    for (const auto& [role, permissions] : granted) {
      out.unsigned_vint(role.raw);
      out.unsigned_vint(permissions.bits);
    }
  }
  out.unsigned_vint(access.identities.size());
  for (const auto& [identity, role] : access.identities) {
    out.sized_bytes(identity);
    out.unsigned_vint(role.raw);
  }
  if (version != kAccessVersion) out.unsigned_vint(access.sites.size());
  for (const SiteRoleRef& site : access.sites) encode_site_role(*site, out);
  if (limited > 0) out.unsigned_vint(limited);
  for (const auto& [name, role] : access.roles) {
    if (!role.only.is_set()) continue;
    out.unsigned_vint(role.id.raw);
    encode_limit(role.only, out);
  }
}

Result<AccessRef> decode_access(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.u8();
  if (version < kAccessVersion || version > kAccessWithLimitsVersion)
    return fail(Errc::corrupt, "roles of version " + std::to_string(version) + ", this program reads versions 1 to 3");
  auto access = std::make_shared<Access>();
  access->next_role = decode_role_id(in);
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) {
    Role role = decode_role(in);
    std::string name = role.name;
    access->roles.emplace(std::move(name), std::move(role));
  }
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) {
    auto& granted = access->grants[std::string(in.sized_bytes())];
    for (uint64_t roles = in.unsigned_vint(); roles > 0 && !in.bad(); --roles) {
      const RoleId role = decode_role_id(in);
      granted[role] = Permissions(static_cast<uint16_t>(in.unsigned_vint())) & kAllPermissions;
    }
  }
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) {
    std::string identity(in.sized_bytes());
    access->identities[std::move(identity)] = decode_role_id(in);
  }
  for (uint64_t n = version == kAccessVersion ? 0 : in.unsigned_vint(); n > 0 && !in.bad(); --n)
    if (const SiteRoleRef site = decode_site_role(in); !set_site(*access, site->name, site))
      return fail(Errc::corrupt, "the encoded roles hold an invalid site");
  for (uint64_t n = version == kAccessWithLimitsVersion ? in.unsigned_vint() : 0; n > 0 && !in.bad(); --n) {
    const Role* role = access->find(decode_role_id(in));
    if (role == nullptr) return fail(Errc::corrupt, "the encoded roles hold a limit without its role");
    const auto named = access->roles.find(role->name);
    TRY(named->second.only, decode_limit(in));
  }
  if (in.bad() || !in.done()) return fail(Errc::corrupt, "the encoded roles have the wrong length");
  return access;
}

}  // namespace ringlet
