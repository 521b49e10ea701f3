// The decisions of nodes that share --members: to found, to join, to replace, to start again or to wait. README.md has the reasons. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/catalog/catalog_entries.h"
#include "core/membership/data_safety.h"
#include "core/membership/ring_secret.h"

namespace ringlet {

struct PolledMember {
  std::string name;     // NAME:PORT, as it is listed
  std::string address;  // HOST:PORT at which it responded
  Result<MemberReport> report;
  std::optional<RingSummary> summary = {};  // only the search for rivals asks for it
};
using MemberPoll = std::vector<PolledMember>;  // every listed member, including this node, sorted by name

struct FormationStep {
  enum class Kind : uint8_t { wait, confirm, found, join };  // confirm: poll again at once
  Kind kind = Kind::wait;
  std::string reason = {};  // to wait
  MemberPoll through = {};  // the members to ask for admission
};
// For an empty node. `previous` is a poll that had ended before this one began, or empty.
FormationStep plan_formation(const MemberReport& own, const MemberPoll& poll, const MemberPoll& previous);

// For a node that has, or has set aside, a directory of a ring. It only ever waits or joins.
FormationStep plan_readmission(const MemberPoll& poll);

// Whether a ring that is still forming has lost its majority to erased disks, so that this member must start again as an empty node.
bool must_abandon(const MemberReport& own, const MemberPoll& poll, const std::set<NodeId>& voters);

// Listed members that have data of another ring.
struct MemberSplit {
  std::vector<std::string> rivals;   // NAME:PORT; empty: there is no split
  RingSummary own;                   // of this node
  std::optional<RingSummary> other;  // the highest figures among the rivals; none if they run release 0.4.0
  bool is_outnumbered = false;       // more members respond for one other ring than for this node's
};
// `responding` counts the members of this node's ring that respond, including this node.
MemberSplit find_split(const MemberReport& own, const RingSummary& summary, size_t responding, const MemberPoll& poll);

// The listed members that have not finished joining.
std::vector<std::string> missing_members(const Ring& ring, const CatalogEntries& entries,
                                         const std::vector<std::string>& names);

// The member that an empty node with the ring's secret replaces, or none if it is a new member. An error says why it must wait.
// An operator has agreed to the replacement of the `approved` nodes. `is_empty` is false for a node that asks before it sets its directory aside.
Result<std::optional<NodeId>> plan_return(const RingState& state, const CatalogEntries& entries, const AskEntry& entry,
                                          const std::set<NodeId>& approved, bool is_empty = true);

}  // namespace ringlet
