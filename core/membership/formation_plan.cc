// A report counts only for the name that it states, so a stale or doubled DNS record is the same as silence.
#include "core/membership/formation_plan.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/catalog/member_names.h"
#include "core/replication/rpc/peer_places.h"

namespace ringlet {
namespace {

using Reported = MemberReport::State;
constexpr size_t kWitnessRingSize = 3;

bool has_responded(const PolledMember& member) { return member.report && member.report->name == member.name; }

MemberPoll members_in_state(MemberPoll poll, Reported state) {
  std::erase_if(poll, [state](const PolledMember& one) { return !has_responded(one) || one.report->state != state; });
  return poll;
}

// Empty if the member has confirmed that it is empty.
std::string doubt_about(const PolledMember& member, const MemberReport& own) {
  if (!member.report) return PLANTED(silence_means_empty) ? "" : member.report.error().detail;
  if (!has_responded(member)) return "its name resolves to the member " + member.report->name;
  if (member.report->list != own.list) return "its --members differs from this node's";
  return member.report->state == Reported::empty ? "" : "it is entering a ring";
}

FormationStep plan_join(MemberPoll members) {
  const PolledMember first = members.front();
  for (const PolledMember& member : members)
    if (member.report->authority != first.report->authority)
      return {.reason = first.name + " and " + member.name +
                        " belong to different rings: stop the one that this node must not join"};
  std::erase_if(members, [](const PolledMember& member) { return member.report->is_witness; });
  if (members.empty())
    return {.reason = "of the ring's members only the witness " + first.name +
                      " responds: start a data node that has its data"};
  return {.kind = FormationStep::Kind::join, .through = std::move(members)};
}

bool has_same_reports(const MemberPoll& one, const MemberPoll& other) {
  const auto report = [](const PolledMember& member) { return member.report.value_or(MemberReport{}); };
  return std::ranges::equal(one, other, {}, report, report);
}

// A node that was removed, or has just joined, still shares members with the ring. The CA proves less, because a ring that has taken
// over from another has that ring's CA.
bool are_of_one_ring(const PolledMember& one, const PolledMember& other) {
  if (!one.summary || !other.summary) return one.report->authority == other.report->authority;
  return std::ranges::any_of(one.summary->members,
                             [&](const NodeId& member) { return other.summary->members.contains(member); });
}

// Without its name, a member that is down could be the former self of the node that asks.
Status check_is_new_member(const RingState& state, const CatalogEntries& entries, const AskEntry& entry) {
  for (size_t i = 0; i < state.ring->nodes().size(); ++i) {
    const RingNode& node = state.ring->nodes()[i];
    const std::string name = member_name(entries, node.id);
    if (state.down[i] && (name.empty() || (name == entry.name && node.peer_port == entry.node.peer_port)))
      return fail(Errc::busy, "node " + node.address +
                                  " is down and has no name of its own, so this node may be that member. Start it, or "
                                  "start this node with --join and the --token from `ringlet invite --replace " +
                                  node.address + "`");
  }
  return {};
}

}  // namespace

FormationStep plan_formation(const MemberReport& own, const MemberPoll& poll, const MemberPoll& previous) {
  for (const Reported state : {Reported::formed, Reported::forming})
    if (MemberPoll members = members_in_state(poll, state); !members.empty()) return plan_join(std::move(members));
  std::vector<std::string> doubts;
  for (const PolledMember& member : poll)
    if (const std::string doubt = doubt_about(member, own); !doubt.empty())
      doubts.push_back(member.name + " (" + doubt + ")");
  if (!doubts.empty())
    return {.reason = "start or check " + name_list(doubts) +
                      ". This node needs one member that has a ring, or all to confirm that they are empty"};
  MemberPoll data_nodes = members_in_state(poll, Reported::empty);
  const size_t witnesses = std::erase_if(data_nodes, [](const PolledMember& one) { return one.report->is_witness; });
  if (data_nodes.empty() || witnesses > 1 || (witnesses == 1 && poll.size() != kWitnessRingSize))
    return {.reason =
                "a ring with a witness has exactly two data nodes and one witness: correct --members or --witness"};
  if (data_nodes.front().name != own.name)
    return {.reason = "all members are empty, and " + data_nodes.front().name +
                      " founds the ring. If this lasts, see its log"};
  return {.kind = has_same_reports(poll, previous) ? FormationStep::Kind::found : FormationStep::Kind::confirm};
}

FormationStep plan_readmission(const MemberPoll& poll) {
  if (MemberPoll members = members_in_state(poll, Reported::formed); !members.empty())
    return plan_join(std::move(members));
  return {.reason =
              "no listed member that has a ring responds: start one. This node founds no ring, because it has the data "
              "of one. If that is the last copy, save its rows with `ringlet serve --export-only`"};
}

bool must_abandon(const MemberReport& own, const MemberPoll& poll, const std::set<NodeId>& voters) {
  if (own.state != Reported::forming || voters.empty()) return false;
  size_t surviving = 0;
  for (const PolledMember& member : poll) {
    if (!has_responded(member) || member.report->list != own.list || member.report->state == Reported::formed)
      return false;
    surviving += voters.count(member.report->node);
  }
  return 2 * surviving <= voters.size();
}

MemberSplit find_split(const MemberReport& own, const RingSummary& summary, size_t responding, const MemberPoll& poll) {
  const PolledMember self{own.name, {}, own, summary};
  MemberPoll rivals = members_in_state(poll, Reported::formed);
  std::erase_if(rivals, [&](const PolledMember& member) {
    return summary.members.contains(member.report->node) || are_of_one_ring(self, member);
  });
  MemberSplit split{.own = summary};
  for (const PolledMember& rival : rivals) {
    split.rivals.push_back(rival.name);
    const auto is_ally = [&](const PolledMember& other) { return &other == &rival || are_of_one_ring(rival, other); };
    split.is_outnumbered |= static_cast<size_t>(std::ranges::count_if(rivals, is_ally)) > responding;
    if (!rival.summary) continue;
    RingSummary& other = split.other ? *split.other : split.other.emplace();
    other.members.insert(rival.summary->members.begin(), rival.summary->members.end());
    other.age_seconds = std::max(other.age_seconds, rival.summary->age_seconds);
    other.tables = std::max(other.tables, rival.summary->tables);
    other.bytes = std::max(other.bytes, rival.summary->bytes);
  }
  return split;
}

std::vector<std::string> missing_members(const Ring& ring, const CatalogEntries& entries,
                                         const std::vector<std::string>& names) {
  std::vector<std::string> missing = names;
  for (const RingNode& node : ring.nodes())
    if (node.state == RingNode::State::normal || node.is_witness())
      std::erase(missing, peer_address(member_name(entries, node.id), node.peer_port));
  if (PLANTED(silence_means_empty)) missing.clear();
  return missing;
}

Result<std::optional<NodeId>> plan_return(const RingState& state, const CatalogEntries& entries, const AskEntry& entry,
                                          const std::set<NodeId>& approved, bool is_empty) {
  const Ring& ring = *state.ring;
  const RingNode* const former = find_named(ring, entries, entry.name, entry.node.peer_port);
  if (former == nullptr) {
    TRY_STATUS(check_is_new_member(state, entries, entry));
    return std::nullopt;
  }
  const NodeIndex index = *ring.find(former->id);
  if (!state.down[index.raw])
    return fail(Errc::busy, "the member " + entry.name + " is up at " + former->address +
                                ". If this lasts, give each node a name of its own");
  if (approved.contains(former->id) || entries.contains(kFormingEntry)) return former->id;
  const std::string situation = is_empty ? "this node is empty, but " + entry.name +
                                               " is a member. If its disk is not mounted, mount it and restart. It "
                                               "does not replace that member, because "
                                         : "it cannot replace the member " + entry.name + " yet, because ";
  std::vector<std::string> down;
  for (size_t i = 0; i < ring.nodes().size(); ++i)
    if (state.down[i] && i != index.raw && !ring.nodes()[i].tokens.empty()) down.push_back(ring.nodes()[i].address);
  if (!down.empty())
    return fail(Errc::busy,
                situation + "other replicas are down: " + name_list(down) +
                    ". Start them. If they are permanently lost, follow `ringlet status` on a running member");
  if (const Status lossless = check_removal_is_lossless(state, index, Removal::replace); !lossless)
    return fail(Errc::busy, situation + lossless.error().detail);
  return former->id;
}

}  // namespace ringlet
