// SiteLogins: the logins of sites at this node, and what each site has used. On the executor of Logins.
//
// Always holds
//   - a login costs one SHA-256 and takes no part in the limits on passwords, so sites behind one address cannot delay each other
//   - an unknown name, a revoked site and a wrong secret are refused alike
//   - a login with the right secret is never refused. At the site's limit it displaces the oldest one, which is dead after a reboot.
//     Invitations are counted apart, so they displace no connection of the enrolled site
#pragma once

#include <functional>

#include "core/catalog/sites/site_access.h"
#include "core/catalog/sites/site_shares.h"

namespace ringlet {

// A site and its invitation log in as "site/NAME", with their secret as the password.
inline constexpr std::string_view kSiteLoginPrefix = "site/";
Bytes site_secret_hash(std::string_view secret);

struct SiteTraffic {
  std::string site;
  uint64_t bytes = 0;          // on the wire
  bool was_held_back = false;  // by its limit on bytes
};

class SiteLogins {
 public:
  // Null for a wrong name or secret.
  static std::shared_ptr<SiteLogin> check(const Schema& schema, std::string_view name, std::string_view secret);
  // Counts a login that check() returned, for as long as a copy of the result exists.
  Identity admit(const Schema& schema, std::shared_ptr<SiteLogin> login);
  void on_displaced(std::function<void()> close_connections) { displaced_ = std::move(close_connections); }

  // The last few names that were refused because no site has them, for as long as a rejected site waits between attempts.
  void note_unknown(const std::string& name, Instant now);
  std::vector<std::string> unknown_names(Instant now) const;

  std::vector<SiteTraffic> take_traffic();  // since the last call, of the sites that had any
  SiteShares& shares() { return *shares_; }
  // The shares' counts, and each site's use of its daily limit. Empty before follow_usage().
  ShareCounts counts(const Clock& clock);
  // The first call restores that use from the stored counts. Returns whether it has changed enough to be stored again.
  bool follow_usage(const ShareCounts& stored, const Schema& schema, const Clock& clock);

 private:
  struct Site {
    std::shared_ptr<SiteUsage> usage = std::make_shared<SiteUsage>();
    std::vector<std::weak_ptr<SiteLogin>> enrolled, invited;  // oldest first
    Instant stored_full_at{};  // when its allowance is complete again, according to counts()
  };
  std::map<std::string, Site> sites_;
  std::shared_ptr<SiteShares> shares_ = std::make_shared<SiteShares>();
  std::map<std::string, Instant> unknown_;
  std::function<void()> displaced_;
  bool is_usage_restored_ = false;
};

}  // namespace ringlet
