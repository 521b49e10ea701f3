// SiteRole: the login of one site at its hub, as the catalog stores it. Pure.
//
// Always holds
//   - sites are stored apart from Access::roles, so no grant, membership, token or certificate can name one, and no list of roles shows one
//   - a site is immutable and shared between snapshots, so a change of the catalog copies one pointer per site
//   - only the SHA-256 of a secret is stored. Secrets are random, so a slow hash would add nothing and a witness may hold it unsealed
//
// Encoding: sized name, vint n, n sized keyspaces, sized secret hash, sized invitation hash, vint bytes per day, vint connections,
// sized record.
#pragma once

#include "core/catalog/access.h"
#include "core/catalog/format_version.h"

namespace ringlet {

inline constexpr FormatVersion kSiteRolesFormat{3};
// All sites together fit into one Raft message and one manifest of a backup.
inline constexpr size_t kSitesMax = 4000, kSiteRoleBytesMax = 768;
inline constexpr size_t kSiteRoleNameBytesMax = 64, kSiteHashBytes = 32;
inline constexpr uint32_t kSiteConnectionsMax = 256;
inline constexpr int64_t kSiteAheadSecondsMax = 3600;  // of a write timestamp

struct SiteRole {
  std::string name;
  std::vector<std::string> keyspaces = {};
  Bytes secret_hash = {};      // empty: the site has not enrolled, or is revoked
  Bytes invitation_hash = {};  // empty: there is no open invitation
  // Both limits apply at each node of the hub. The bytes are those of the site's mutations, before compression.
  uint64_t bytes_per_day = uint64_t{256} << 20;
  uint32_t connections_max = 16;
  Bytes record = {};  // what the hub keeps about the site and seldom changes; it holds no secret

  bool operator==(const SiteRole&) const = default;
};

SiteRoleRef find_site(const Schema& schema, std::string_view name);  // null: there is none

// Adds or replaces the site of that name, or removes it if `site` is null. Errc::invalid: it exceeds a limit above.
Status set_site(Access& access, std::string_view name, SiteRoleRef site);

void encode_site_role(const SiteRole& site, ByteWriter& out);
SiteRoleRef decode_site_role(ByteReader& in);  // never null; the caller checks in.bad()

}  // namespace ringlet
