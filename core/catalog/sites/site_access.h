// What a site may do at its hub. authorize_site() decides for every path, and denies whatever it does not list. Pure.
//
// Always holds
//   - the decision uses the site as the given schema has it, and is never cached, so a revocation holds from the next request on
//   - a site's role ID belongs to no role, so a path that checks only permissions denies it everything
//   - a refusal depends on nothing that belongs to another site
#pragma once

#include <atomic>

#include "core/catalog/sites/site_role.h"
#include "core/catalog/sites/site_usage.h"

namespace ringlet {

class SiteShares;

// One connection's login, in Identity::site.
struct SiteLogin {
  std::string name;
  Bytes hash;  // of the secret that it presented
  bool is_invitation = false;
  std::shared_ptr<SiteUsage> usage;
  std::shared_ptr<SiteShares> shares;     // of all sites
  std::atomic<bool> is_newest{true};      // of the site's logins at this node
  std::atomic<bool> is_displaced{false};  // by newer ones, at the site's limit on connections
};

struct SiteRequest {
  enum class Action : uint8_t {
    other,         // any other statement, and any other port
    enrol,         // the only action of an invitation
    call,          // any other call, or planning a statement; each keyspace and partition is asked for again
    use_keyspace,  // `keyspace`: USE, or a list of columns
    read_table,    // `table`, before the keys are known
    write_table,
    partition,  // `table` and `key`, to read or to write
    scan,       // a read by token ranges or through an index
  };
  Action action = Action::other;
  std::string_view keyspace = {};
  const Table* table = nullptr;
  BytesView key = {};
};

// Errc::unauthorized.
Status authorize_site(const Schema& schema, const SiteLogin& login, const SiteRequest& request);

// The site that a login stands for, or null once its secret was revoked or replaced.
SiteRoleRef site_of(const Schema& schema, const SiteLogin& login);

// The schema without roles and without other people's keyspaces. A site's statements are planned against it, and system tables show it.
SchemaRef schema_for_site(const Schema& schema, const SiteLogin& login);

}  // namespace ringlet
