// Only a successful login leaves any state behind, apart from a short list of unknown names.
#include "core/catalog/logins/site_logins.h"

#include <algorithm>

#include "core/catalog/logins/password_hash.h"
#include "core/catalog/logins/sha256.h"

namespace ringlet {
namespace {

constexpr size_t kInvitationConnectionsMax = 2, kUnknownSitesMax = 64;
constexpr Duration kUnknownSiteShownFor = seconds(21600);

// Far above the IDs of roles. It only gives each site its own share of the prepared statements, so a collision does no harm.
RoleId role_id_of(const SiteLogin& login) {
  return RoleId{0x80000000u | load_big<uint32_t>(site_secret_hash(login.name).data()) >> 2};
}

}  // namespace

Bytes site_secret_hash(std::string_view secret) {
  Sha256 hash;
  Sha256Digest digest;
  hash.add(secret);
  hash.finish(digest);
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

std::shared_ptr<SiteLogin> SiteLogins::check(const Schema& schema, std::string_view name, std::string_view secret) {
  auto login = std::make_shared<SiteLogin>();
  login->name = name;
  login->hash = site_secret_hash(secret);
  const SiteRoleRef site = find_site(schema, name);
  if (!site) return nullptr;
  login->is_invitation = !same_bytes(site->secret_hash, login->hash);
  if (login->is_invitation && !same_bytes(site->invitation_hash, login->hash)) return nullptr;
  return login;
}

Identity SiteLogins::admit(const Schema& schema, std::shared_ptr<SiteLogin> login) {
  if (sites_.size() > kSitesMax)
    std::erase_if(sites_, [&schema](const auto& named) { return !find_site(schema, named.first); });
  const SiteRoleRef role = find_site(schema, login->name);
  Site& site = sites_[login->name];
  login->usage = site.usage;
  login->shares = shares_;
  auto& logins = login->is_invitation ? site.invited : site.enrolled;
  const size_t most = login->is_invitation ? kInvitationConnectionsMax : role->connections_max;
  std::erase_if(logins, [](const std::weak_ptr<SiteLogin>& other) { return other.expired(); });
  const size_t excess = logins.size() < most ? 0 : logins.size() + 1 - most;
  for (size_t i = 0; i < logins.size(); ++i)
    if (const auto older = logins[i].lock()) {
      older->is_newest = false;
      older->is_displaced = i < excess;
    }
  logins.erase(logins.begin(), logins.begin() + static_cast<ptrdiff_t>(excess));
  logins.emplace_back(login);
  if (excess > 0 && displaced_) displaced_();
  Identity who{role_id_of(*login), std::string(kSiteLoginPrefix) + login->name, schema.version};
  who.site = std::move(login);
  return who;
}

void SiteLogins::note_unknown(const std::string& name, Instant now) {
  if (name.size() <= kSiteRoleNameBytesMax) unknown_[name] = now;
  if (unknown_.size() > kUnknownSitesMax)
    unknown_.erase(std::ranges::min_element(unknown_, {}, [](const auto& one) { return one.second; }));
}

std::vector<std::string> SiteLogins::unknown_names(Instant now) const {
  std::vector<std::string> names;
  for (const auto& [name, at] : unknown_)
    if (now < at + kUnknownSiteShownFor) names.push_back(name);
  return names;
}

ShareCounts SiteLogins::counts(const Clock& clock) {
  if (!is_usage_restored_) return {};
  ShareCounts counts = shares_->counts(clock);
  counts["t"] = static_cast<uint64_t>(to_seconds(clock.wall()).raw);
  for (auto& [name, site] : sites_) {
    const Duration debt = site.usage->debt(clock.now());
    site.stored_full_at = clock.now() + debt;
    if (debt >= seconds(1)) counts["u" + name] = static_cast<uint64_t>(debt.nanos / seconds(1).nanos);
  }
  return counts;
}

bool SiteLogins::follow_usage(const ShareCounts& stored, const Schema& schema, const Clock& clock) {
  constexpr Duration kUnstoredMax = seconds(1800);
  const Instant now = clock.now();
  if (!std::exchange(is_usage_restored_, true) && stored.contains("t")) {
    const auto wall = static_cast<uint64_t>(to_seconds(clock.wall()).raw);
    const uint64_t passed = wall - std::min(wall, stored.at("t"));
    for (const auto& [key, debt] : stored) {
      const SiteRoleRef role = key.starts_with('u') ? find_site(schema, key.substr(1)) : nullptr;
      if (!role || debt <= passed) continue;
      SiteUsage& usage = *sites_[role->name].usage;
      usage.set_limit(role->bytes_per_day);
      usage.add_debt(seconds(static_cast<int64_t>(std::min<uint64_t>(debt - passed, INT32_MAX))), now);
    }
  }
  bool has_changed = false;
  for (const auto& [name, site] : sites_) {
    if (const SiteRoleRef role = find_site(schema, name)) site.usage->set_limit(role->bytes_per_day);
    has_changed |=
        std::abs((now + site.usage->debt(now) - std::max(now, site.stored_full_at)).nanos) > kUnstoredMax.nanos;
  }
  return has_changed;
}

std::vector<SiteTraffic> SiteLogins::take_traffic() {
  std::vector<SiteTraffic> taken;
  for (const auto& [name, site] : sites_) {
    SiteTraffic traffic{name, site.usage->take_traffic(), site.usage->take_held_back()};
    if (traffic.bytes != 0 || traffic.was_held_back) taken.push_back(std::move(traffic));
  }
  return taken;
}

}  // namespace ringlet
