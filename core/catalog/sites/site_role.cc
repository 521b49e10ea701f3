// Access::sites is searched by bisection.
#include "core/catalog/sites/site_role.h"

#include <algorithm>

namespace ringlet {
namespace {

std::vector<SiteRoleRef>::const_iterator place_of(const Access& access, std::string_view name) {
  return std::ranges::partition_point(access.sites, [name](const SiteRoleRef& site) { return site->name < name; });
}

Status check(const SiteRole& site) {
  if (site.name.empty() || site.name.size() > kSiteRoleNameBytesMax)
    return fail(Errc::invalid, "a site's name must have 1 to " + std::to_string(kSiteRoleNameBytesMax) + " bytes");
  for (const Bytes* hash : {&site.secret_hash, &site.invitation_hash})
    if (!hash->empty() && hash->size() != kSiteHashBytes)
      return fail(Errc::invalid, "the hash of a site's secret must be a SHA-256");
  for (const std::string& keyspace : site.keyspaces)
    if (is_system_keyspace(keyspace))
      return fail(Errc::invalid, "a site cannot write to the system keyspace " + keyspace);
  if (site.bytes_per_day == 0 || site.connections_max == 0 || site.connections_max > kSiteConnectionsMax)
    return fail(Errc::invalid, "a site needs a limit of at least one byte a day, and of 1 to " +
                                   std::to_string(kSiteConnectionsMax) + " connections");
  Bytes encoded;
  ByteWriter out(encoded);
  encode_site_role(site, out);
  if (encoded.size() <= kSiteRoleBytesMax) return {};
  return fail(Errc::invalid, "the settings of site " + site.name + " exceed " + std::to_string(kSiteRoleBytesMax) +
                                 " bytes: give it fewer keyspaces");
}

}  // namespace

SiteRoleRef find_site(const Schema& schema, std::string_view name) {
  if (!schema.access) return nullptr;
  const auto at = place_of(*schema.access, name);
  return at != schema.access->sites.end() && (*at)->name == name ? *at : nullptr;
}

Status set_site(Access& access, std::string_view name, SiteRoleRef site) {
  if (site) TRY_STATUS(check(*site));
  auto at = place_of(access, name);
  if (at != access.sites.end() && (*at)->name == name) at = access.sites.erase(at);
  if (!site) return {};
  if (access.sites.size() >= kSitesMax)
    return fail(Errc::invalid,
                "a hub can have at most " + std::to_string(kSitesMax) + " sites: remove one, or use a second hub");
  access.sites.insert(at, std::move(site));
  return {};
}

void encode_site_role(const SiteRole& site, ByteWriter& out) {
  out.sized_bytes(site.name);
  out.unsigned_vint(site.keyspaces.size());
  for (const std::string& keyspace : site.keyspaces) out.sized_bytes(keyspace);
  out.sized_bytes(site.secret_hash);
  out.sized_bytes(site.invitation_hash);
  out.unsigned_vint(site.bytes_per_day);
  out.unsigned_vint(site.connections_max);
  out.sized_bytes(site.record);
}

SiteRoleRef decode_site_role(ByteReader& in) {
  auto site = std::make_shared<SiteRole>();
  site->name = in.sized_bytes();
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) site->keyspaces.emplace_back(in.sized_bytes());
  site->secret_hash = in.sized_bytes();
  site->invitation_hash = in.sized_bytes();
  site->bytes_per_day = in.unsigned_vint();
  site->connections_max = static_cast<uint32_t>(std::min<uint64_t>(in.unsigned_vint(), UINT32_MAX));
  site->record = in.sized_bytes();
  return site;
}

}  // namespace ringlet
