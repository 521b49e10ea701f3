// An account is settled only when it is used, so a write costs the same with any number of sites.
#include "core/catalog/sites/site_shares.h"

#include <algorithm>

#include "core/data/retention_limits.h"

namespace ringlet {
namespace {

// As fractions of a space. A site that waits resumes with some room, because each partial attempt wastes bytes of a metered link.
constexpr double kFreeForAll = 0.5, kDebtMax = 0.25, kResumeDebt = 0.235, kUnflushed = 0.125, kNews = 1.0 / 64;
constexpr double kFull = 0.8, kNearEviction = 0.875, kLeadShown = 0.5;
constexpr double kRepaidPerByte = 2, kRepaidInHistory = 0.5;
constexpr uint64_t kWeekSeconds = uint64_t{7} * 86400, kHeldShownSeconds = 1200, kHeldNewsSeconds = 300;
constexpr size_t kCountsMax = 16384;

class Locked {
 public:
  explicit Locked(std::atomic_flag& busy) : busy_(busy) {
    while (busy_.test_and_set(std::memory_order_acquire)) continue;
  }
  Locked(const Locked&) = delete;
  ~Locked() { busy_.clear(std::memory_order_release); }

 private:
  std::atomic_flag& busy_;
};

// Bytes that repeat those of the write before are taken to compress to an eighth.
size_t stored_size(BytesView bytes, std::span<char> before) {
  size_t repeated = 0;
  for (size_t i = 0; i < std::min(bytes.size(), before.size()); ++i)
    repeated += std::exchange(before[i], bytes[i]) == bytes[i] ? 1 : 0;
  return bytes.size() - repeated * 7 / 8;
}

double seconds_between(Instant from, Instant to) { return static_cast<double>((to - from).nanos) / 1e9; }
uint64_t wall_second(const Clock& clock) { return static_cast<uint64_t>(to_seconds(clock.wall()).raw); }

bool has_access(const Schema& schema, std::string_view name) {
  const SiteRoleRef site = find_site(schema, name);
  return site && !site->secret_hash.empty();
}

std::string why_held(const std::string& space, bool is_disk) {
  return "has used its share of " + (is_disk ? "the hub's disk" : "the max_bytes of " + space) +
         ", so its rows wait: add space at the hub, or raise the site's --daily-limit";
}

}  // namespace

std::string space_of(const Table& table) {
  const RetentionLimits limits = retention_limits(table.options);
  if (limits.max_bytes == 0) return "";
  return limits.is_shared ? table.keyspace : table.keyspace + "." + table.name;
}

void SiteShares::resize(Space& space, const Table& table) const {
  const RetentionLimits limits = retention_limits(table.options);
  const double disk = space.bytes + static_cast<double>(free_bytes_), limit = static_cast<double>(limits.max_bytes);
  space.is_disk = limits.max_bytes == 0 || disk < limit;
  space.has_max_age = limits.max_age_seconds != 0 && limits.max_bytes != 0;
  space.size = space.is_disk ? disk : limit;
  uint64_t period = kWeekSeconds;
  if (!space.is_disk)
    period = space.has_max_age ? std::min(period, limits.max_age_seconds)
                               : std::max(period, static_cast<uint64_t>(kRepaidInHistory * space.longest_history));
  const bool is_disk_full = space.is_disk && space.bytes > kFull * space.size;
  space.repaid_per_second = is_disk_full ? 0 : (1 - kDebtMax) * space.size / static_cast<double>(period);
}

// REQUIRES: measured_at is still that of the previous measurement
void SiteShares::follow_history(Space& space, const SpaceUse& use, const Clock& clock) {
  const uint64_t max_bytes = retention_limits(use.table->options).max_bytes;
  if (const uint64_t before = std::exchange(space.history_max_bytes, max_bytes); max_bytes < before)
    space.longest_history *= static_cast<double>(max_bytes) / static_cast<double>(before);
  if (max_bytes == 0 || space.measured_at == kNever) return;
  double history = space.longest_history + seconds_between(space.measured_at, clock.now());
  if (use.horizon.raw > 0) history = std::min(history, static_cast<double>(clock.wall().raw - use.horizon.raw) / 1e6);
  space.longest_history = space.accounts.size() > 1 ? std::max(space.longest_history, history) : 0;
}

void SiteShares::settle(const Space& space, Account& account, Instant now) {
  const double by_others = kRepaidPerByte * static_cast<double>(space.total - account.settled_total);
  const double by_time = account.pace * space.repaid_per_second * seconds_between(account.settled_at, now);
  account.debt = std::max(0.0, account.debt - by_others - by_time);
  account.lead = std::max(0.0, account.lead - by_others);
  account.settled_total = space.total;
  account.settled_at = now;
}

// REQUIRES: the account is settled
void SiteShares::add(Space& space, Account& account, uint64_t bytes) const {
  account.settled_total = space.total += bytes;
  if (!is_shared(space)) return;
  account.debt = std::min(account.debt + static_cast<double>(bytes), kDebtMax * space.size);
  account.lead = std::min(account.lead + static_cast<double>(bytes), space.size);
}

Status SiteShares::charge(const SiteRole& site, const Table& table, const Mutation& mutation, const Clock& clock) {
  const std::string name = space_of(table);
  const Locked locked(busy_);
  Space& space = spaces_[name];
  Account& account = space.accounts[site.name];
  resize(space, table);
  account.pace = std::max(1.0, static_cast<double>(site.bytes_per_day) / static_cast<double>(SiteRole{}.bytes_per_day));
  settle(space, account, clock.now());

  size_t bytes = stored_size(mutation.partition_key, account.key) + stored_size(mutation.static_row, account.statics);
  for (const RangeWrite& range : mutation.ranges) bytes += sizeof(Deletion) + range.start.size() + range.end.size();
  for (const RowWrite& row : mutation.rows)
    bytes += stored_size(row.position, account.position) + stored_size(row.row, account.row);
  const auto cost = static_cast<double>(bytes);
  const bool is_scarce =
      space.measured_at == kNever || space.bytes + space.unmeasured + cost > kFreeForAll * space.size;
  const bool would_evict = space.has_max_age && account.pace <= 1 && account.lead > kDebtMax * space.size &&
                           space.bytes + space.unmeasured + cost > kNearEviction * space.size;
  account.is_held = is_shared(space) && is_scarce &&
                    (would_evict || account.debt + cost > kDebtMax * space.size ||
                     (account.is_held && account.debt > kResumeDebt * space.size));
  if (account.is_held) {
    if (wall_second(clock) - account.held_at > kHeldNewsSeconds) {
      account.held_at = wall_second(clock);
      has_news_ = true;
    }
    return fail(Errc::overloaded, "site " + site.name + " " + why_held(name, space.is_disk));
  }
  add(space, account, bytes);
  space.unmeasured += cost;
  space.unstored += cost;
  has_news_ |= account.here == 0 || space.unstored > kNews * space.size;
  account.here += bytes;
  return {};
}

void SiteShares::measured(const std::map<std::string, SpaceUse>& uses, uint64_t free_bytes, const Schema& schema,
                          const Clock& clock) {
  const Locked locked(busy_);
  const Instant now = clock.now();
  free_bytes_ = free_bytes;
  std::erase_if(spaces_, [&uses](const auto& named) { return !uses.contains(named.first); });
  for (const auto& [name, use] : uses) {
    Space& space = spaces_[name];
    const auto bytes = static_cast<double>(use.bytes);
    double grown = space.unmeasured;
    if (space.measured_at != kNever) {
      // Retention has removed about the fraction of the history that the horizon has passed.
      double removed = name.empty() || use.horizon <= space.horizon ? 0 : space.unmeasured;
      if (!name.empty() && space.horizon.raw > 0 && use.horizon > space.horizon)
        removed = space.bytes * static_cast<double>(use.horizon.raw - space.horizon.raw) /
                  static_cast<double>(std::max(clock.wall(), use.horizon).raw - space.horizon.raw);
      grown = bytes - space.bytes + removed - space.repaid_per_second * seconds_between(space.measured_at, now);
    }
    follow_history(space, use, clock);
    space.bytes = bytes;
    space.horizon = use.horizon;
    space.measured_at = now;
    space.unmeasured = 0;
    resize(space, *use.table);
    space.growth = std::clamp(space.growth + grown, 0.0, 2 * kDebtMax * space.size);
    std::erase_if(space.accounts, [&schema](const auto& named) { return !has_access(schema, named.first); });
    for (auto& [site, account] : space.accounts) {
      settle(space, account, now);
      account.debt = std::min({account.debt, space.growth + kUnflushed * space.size, kDebtMax * space.size});
    }
  }
}

void SiteShares::add_node(const ShareCounts& node, ShareCounts& others) {
  for (const auto& [key, count] : node) {
    if (key.starts_with('w')) others[key] += count;
    if (key.find_first_of("hkm") == 0) others[key] = std::max(others[key], count);
  }
}

void SiteShares::follow(const ShareCounts& own, const ShareCounts& others, const Schema& schema, const Clock& clock) {
  const Locked locked(busy_);
  const bool is_first = !std::exchange(is_restored_, true);
  for (const ShareCounts* counts : {&own, &others})
    for (const auto& [key, count] : *counts) {
      const size_t blank = key.find(' ', 1);
      if (blank == std::string::npos || (counts == &own && !is_first)) continue;
      const std::string site = key.substr(blank + 1);
      const auto found = spaces_.find(key.substr(1, blank - 1));
      if (found == spaces_.end()) continue;
      Space& space = found->second;
      // The row of a node that has left is never updated, so only a node without a history takes that of the others.
      if (is_first && (counts == &own || !own.contains(key))) {
        if (key[0] == 'k') space.longest_history = static_cast<double>(count);
        if (key[0] == 'm') space.history_max_bytes = count;
      }
      if (!has_access(schema, site)) continue;
      Account& account = space.accounts[site];
      settle(space, account, clock.now());
      if (key[0] == 'h') {
        account.held_at = std::max(account.held_at, count);
      } else if (key[0] == 'l') {
        account.lead += static_cast<double>(count);
      } else if (key[0] == 'd') {
        account.debt += static_cast<double>(count);
        space.growth = std::max(space.growth, account.debt - kUnflushed * space.size);
      } else if (counts == &own) {
        account.here += count;
      } else if (const uint64_t before = std::exchange(account.elsewhere, count); !is_first && count > before) {
        add(space, account, count - before);
      }
    }
}

ShareCounts SiteShares::counts(const Clock& clock) {
  const Locked locked(busy_);
  ShareCounts counts;
  if (!is_restored_) return counts;
  for (auto& [name, space] : spaces_) {
    space.unstored = 0;
    if (space.history_max_bytes != 0 && !space.accounts.empty() && counts.size() + 2 <= kCountsMax) {
      counts["k" + name + " "] = static_cast<uint64_t>(space.longest_history);
      counts["m" + name + " "] = space.history_max_bytes;
    }
    for (auto& [site, account] : space.accounts) {
      settle(space, account, clock.now());
      const uint64_t values[] = {account.here, static_cast<uint64_t>(account.debt), static_cast<uint64_t>(account.lead),
                                 account.held_at};
      for (size_t i = 0; i < std::size(values) && counts.size() < kCountsMax; ++i)
        if (values[i] != 0) counts[("wdlh"[i] + name).append(" ").append(site)] = values[i];
    }
  }
  return counts;
}

bool SiteShares::take_news() {
  const Locked locked(busy_);
  return std::exchange(has_news_, false);
}

std::vector<ShareTrouble> SiteShares::troubles(const Clock& clock) {
  const Locked locked(busy_);
  std::vector<ShareTrouble> all;
  for (const auto& [name, space] : spaces_)
    for (const auto& [site, account] : space.accounts) {
      if (space.accounts.size() == 1 || space.bytes + space.unmeasured < kDebtMax * space.size) break;
      if (account.held_at != 0 && wall_second(clock) - account.held_at < kHeldShownSeconds)
        all.push_back({site, "It " + why_held(name, space.is_disk) + ".", true});
      else if (!space.is_disk && space.bytes > kFull * space.size && account.lead > kLeadShown * space.size)
        all.push_back({site, "It writes most of " + name +
                                 ", which shortens the other sites' history: raise max_bytes, or set a max_age."});
    }
  return all;
}

}  // namespace ringlet
