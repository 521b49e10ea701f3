// SiteShares: keeps one site from taking the space that it shares with others. There is one for each node, and any thread may use it.
//
// A space is one max_bytes of retention, or the disk for tables without one. A site's writes there are its debt. Each byte of another site
// repays two bytes, and time repays three quarters of the space in a week, or in max_age if that is shorter.
//
// Always holds
//   - a write waits if another site has written to the space, the space is half full, and the debt would exceed a quarter of it
//   - a site never waits for long if it writes at most twice as much as the others together
//   - a write's size on disk is estimated generously, and each measurement forgives what the space has not really grown by
//   - time repays nothing on the last fifth of a disk
//   - a max_age states how much history is wanted. So a site that is a quarter of the space ahead of that repayment by others also waits
//     before max_bytes would remove younger rows, unless its daily limit was raised
//   - without a max_age, the week stretches to half of the longest history that the sites have shared, so a flood leaves them a sixth of it
//     or more. That history grows no faster than the monotonic clock, so neither old timestamps nor a wrong wall clock can inflate it
#pragma once

#include <array>
#include <atomic>

#include "core/catalog/sites/site_role.h"
#include "core/data/mutation.h"
#include "core/data/schema.h"
#include "core/env/clock.h"

namespace ringlet {

std::string space_of(const Table& table);  // "KEYSPACE.TABLE", "KEYSPACE", or empty for the disk

struct SpaceUse {
  TableRef table;  // one of its tables
  uint64_t bytes = 0;
  Timestamp horizon = kNoTimestamp;
};

// What a node stores for its next start and for the other nodes. A key is a letter, the space, a blank and the site. The letters are
// w: the bytes written through the node, d: the debt, l: the lead, and h: the wall clock's second when a write last had to wait.
// Two have no site. k: the seconds of the longest history, and m: the max_bytes that held it.
// SiteLogins adds u and a site: the seconds until its daily allowance is complete again, counted from the second in t.
using ShareCounts = std::map<std::string, uint64_t>;

struct ShareTrouble {
  std::string site, text;
  bool is_held_back = false;  // otherwise it shortens the others' history, too slowly to be held back
};

class SiteShares {
 public:
  // Counts the mutation, or returns Errc::overloaded.
  Status charge(const SiteRole& site, const Table& table, const Mutation& mutation, const Clock& clock);

  // Also forgets spaces that are not listed, and sites without access.
  void measured(const std::map<std::string, SpaceUse>& uses, uint64_t free_bytes, const Schema& schema,
                const Clock& clock);
  // The first call restores the debts from `own`. Later ones count what was written through other nodes since.
  void follow(const ShareCounts& own, const ShareCounts& others, const Schema& schema, const Clock& clock);
  static void add_node(const ShareCounts& node, ShareCounts& others);

  ShareCounts counts(const Clock& clock);
  bool take_news();  // whether counts() has changed enough to be stored early
  std::vector<ShareTrouble> troubles(const Clock& clock);

 private:
  using Sample = std::array<char, 64>;
  struct Account {
    double debt = 0;
    double lead = 0;  // a debt that time does not repay
    double pace = 1;  // of repayment by time, which a raised daily limit multiplies
    uint64_t here = 0, elsewhere = 0, held_at = 0;
    uint64_t settled_total = 0;
    Instant settled_at{};
    bool is_held = false;
    Sample key{}, statics{}, position{}, row{};  // of its last write
  };
  struct Space {
    double size = 0, repaid_per_second = 0;
    double bytes = 0, unmeasured = 0, unstored = 0;
    double growth = 0;  // the measured debt of all writers
    uint64_t total = 0;
    Timestamp horizon = kNoTimestamp;
    Instant measured_at = kNever;
    double longest_history = 0;  // in seconds
    uint64_t history_max_bytes = 0;
    bool has_max_age = false;
    bool is_disk = false;  // which is smaller than max_bytes
    std::map<std::string, Account> accounts;
  };
  void resize(Space& space, const Table& table) const;
  static void follow_history(Space& space, const SpaceUse& use, const Clock& clock);
  static void settle(const Space& space, Account& account, Instant now);
  void add(Space& space, Account& account, uint64_t bytes) const;
  // Just after a start, the other sites are not known yet.
  bool is_shared(const Space& space) const { return space.accounts.size() > 1 || !is_restored_; }

  std::atomic_flag busy_;  // guards the rest
  std::map<std::string, Space> spaces_;
  uint64_t free_bytes_ = UINT64_MAX;
  bool is_restored_ = false, has_news_ = false;
};

}  // namespace ringlet
