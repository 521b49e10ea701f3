// Decides which token ranges a copy of a table covers, if it is made from some of a ring's nodes. Snapshots, backups, restores, the
// lake, exports and comparisons all use this decision. Pure.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>

#include "core/catalog/ring.h"

namespace ringlet {

struct Coverage {
  double missing = 0;            // the share of all tokens of which the nodes have no current replica
  double thin = 0;               // the share of which they have one, but too few to include a member of every quorum
  std::set<std::string> absent;  // the addresses of the other replicas of those tokens

  bool has_gap() const { return missing > 0; }
  bool is_complete() const { return missing == 0 && thin == 0; }
  // What the copy of `tables` lacks, such as "about 33 % of the rows of k.t, which were only on 10.0.0.3". REQUIRES: !is_complete().
  std::string describe(const std::string& tables) const;
  void add(const Coverage& other);  // keeps the worse of the two
  bool operator==(const Coverage&) const = default;
};

// `replications` are the keyspace's current one, and earlier ones whose replicas may still be the only nodes with some rows.
Coverage coverage_of(const RingRef& ring, std::span<const std::map<std::string, std::string>> replications,
                     const std::set<NodeId>& nodes);

}  // namespace ringlet
