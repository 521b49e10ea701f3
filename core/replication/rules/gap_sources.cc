// A write that this node has lost is still on the rest of its quorum, so the sound replicas must share a node with any such rest.
#include "core/replication/rules/gap_sources.h"

#include <algorithm>

#include "core/base/planted.h"

namespace ringlet {
namespace {

// Of the replicas in `among`. A node that is being replaced was a replica when the write was made, and has lost it too.
bool meets_every_quorum(const Ring& ring, const ReplicaNodes& nodes, const NodeSet& among, uint32_t factor,
                        const NodeSet& sound) {
  NodeSet holders;
  for (const NodeIndex node : nodes.owners) holders.set(node.raw);
  for (const NodeIndex node : nodes.joining) holders[node.raw] = ring.node(node).state == RingNode::State::replacing;
  const size_t quorum = (factor / 2) + 1;
  return (sound & among).count() + quorum > (holders & among).count();
}

}  // namespace

std::vector<NodeIndex> gap_sources(const Placement& placement, const ReplicaNodes& nodes, NodeIndex self) {
  std::vector<NodeIndex> sources;
  for (const NodeIndex node : nodes.owners)
    if (node != self && placement.ring().node(node).state != RingNode::State::dead) sources.push_back(node);
  return sources;
}

GapVerdict judge_gap_answers(const Placement& placement, const ReplicaNodes& nodes, NodeIndex self,
                             const GapAnswers& answers, const LostWrites& lost) {
  const Ring& ring = placement.ring();
  if (answers.sound.any() && (lost.were_repaired || PLANTED(gap_filled_from_one))) return GapVerdict::complete;
  // Beside a witness, quorums have gone on without the stale node.
  NodeSet sound = answers.sound;
  if (const auto stale = ring.stale_node()) sound.reset(stale->raw);
  const ReplicationFactors& factors = placement.factors();
  bool suffices = sound.any() && meets_every_quorum(ring, nodes, NodeSet().set(), factors.total, sound);
  // A replica that was removed without a successor has taken its part of those quorums with it.
  if (nodes.owners.size() + nodes.joining.size() < lost.replicas)
    suffices = suffices && sound.count() + (lost.replicas / 2) + 1 > lost.replicas;
  const std::string& center = ring.node(self).data_center;
  if (factors.by_data_center && factors.in(center) > 1)  // for writes at LOCAL_QUORUM
    suffices = suffices && meets_every_quorum(ring, nodes, ring.in_data_center(center), factors.in(center), sound);
  if (suffices) return GapVerdict::complete;
  const auto has_answered = [&answers](NodeIndex node) { return answers.answered.test(node.raw); };
  return std::ranges::all_of(gap_sources(placement, nodes, self), has_answered) ? GapVerdict::doubtful
                                                                                : GapVerdict::wait;
}

std::optional<NodeIndex> replica_to_excuse(const Quorum& quorum, const ReplicaNodes& nodes, const NodeSet& gapped) {
  if (quorum.level() != Consistency::quorum && quorum.level() != Consistency::local_quorum) return std::nullopt;
  const auto counted = std::ranges::count_if(nodes.owners, [&](NodeIndex node) { return quorum.counts(node); });
  if (!nodes.joining.empty() || 2 * int64_t{quorum.required()} < counted + 2) return std::nullopt;
  const auto found = std::ranges::find_if(nodes.owners, [&](NodeIndex node) { return gapped.test(node.raw); });
  return found == nodes.owners.end() ? std::nullopt : std::optional(*found);
}

Error too_few_intact(const Quorum& quorum, const Ring& ring, const NodeSet& gapped) {
  std::string addresses;
  for (size_t i = 0; i < ring.nodes().size(); ++i)
    if (gapped.test(i)) addresses += (addresses.empty() ? "" : ", ") + ring.nodes()[i].address;
  Error error = unavailable(quorum.level(), quorum.required(), quorum.received()).error();
  error.detail += ": the copy on " + addresses +
                  " is recovering from corruption, and too few other replicas responded. It needs the other nodes for "
                  "that, so start any that are down, and try again";
  return error;
}

}  // namespace ringlet
