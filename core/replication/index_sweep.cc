// Three steps: choose nodes that together meet the level for every range, collect one page from each, and compare the pages partition by
// partition. A sweep belongs to its tasks, because a slow node may outlive the request.
#include "core/replication/index_sweep.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/must.h"
#include "core/base/planted.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"
#include "core/replication/page_merge.h"

namespace ringlet {
namespace {

constexpr Duration kSweepWaitMax = seconds(1);  // leaves the caller time to read range by range
constexpr Duration kSweepPatienceMin = millis(2);

struct Sweep {
  PlacementRef placement;
  PageCommand command;
  Instant deadline;
  NodeSet asked{}, answered{}, failed{}, slow{};
  std::map<NodeIndex, ReplicaPage> pages{};
  Event progress{};
};

// The quorums that the range needs, one for each distinct set of replicas. Empty while a part of the range is moving.
struct ReplicaSet {
  NodeSet owners;
  Quorum quorum;
};
std::vector<ReplicaSet> replica_sets(const Placement& placement, const ReadRange& range, Consistency level,
                                     const std::string& data_center) {
  const Token first = range.first_prefix.empty() ? Token{INT64_MIN} : token_of_prefix(range.first_prefix);
  const Token last = range.last_prefix.size() < sizeof(Token) ? Token{INT64_MAX} : token_of_prefix(range.last_prefix);
  std::vector<ReplicaSet> sets;
  const auto ranges = placement.ranges();
  for (auto at = std::ranges::lower_bound(ranges, first, {}, &Placement::Range::last); at != ranges.end(); ++at) {
    const ReplicaNodes nodes = placement.replicas_of(*at);
    if (!nodes.joining.empty()) return {};
    NodeSet owners;
    for (const NodeIndex node : nodes.owners) owners.set(node.raw);
    if (std::ranges::find(sets, owners, &ReplicaSet::owners) == sets.end())
      sets.push_back({owners, Quorum::of_read(level, placement, nodes, data_center)});
    if (at->last >= last) break;
  }
  return sets;
}

// The first nodes of `preferred` that meet every quorum, or nullopt if all of them do not.
std::optional<NodeSet> covering_nodes(const std::vector<ReplicaSet>& sets, const std::vector<NodeIndex>& preferred) {
  NodeSet chosen;
  for (const ReplicaSet& set : sets) {
    std::vector<NodeIndex> candidates;
    for (const bool is_chosen : {true, false})
      for (const NodeIndex node : preferred)
        if (chosen[node.raw] == is_chosen && set.owners[node.raw] && set.quorum.counts(node))
          candidates.push_back(node);
    set.quorum.put_needed_first(candidates);
    Quorum quorum = set.quorum;
    for (const NodeIndex node : candidates) {
      if (quorum.verdict() != Quorum::Verdict::wait) break;
      quorum.answered(node);
      chosen.set(node.raw);
    }
    if (quorum.verdict() != Quorum::Verdict::done) return std::nullopt;
  }
  return chosen;
}

Task<void> search_node(Replicas& replicas, std::shared_ptr<Sweep> sweep, NodeIndex node) {
  auto answer = co_await replicas.read(sweep->placement->ring().node(node), sweep->command, sweep->deadline);
  (answer ? sweep->answered : sweep->failed).set(node.raw);
  if (answer) sweep->pages[node] = std::get<ReplicaPage>(*std::move(answer));
  sweep->progress.notify_all();
}

std::vector<NodeIndex> only_those(std::vector<NodeIndex> nodes, const NodeSet& kept) {
  std::erase_if(nodes, [&](NodeIndex node) { return !kept[node.raw]; });
  return nodes;
}

// Returns the nodes whose pages meet the level. A node that fails or is slow is replaced by others, if there are any.
Task<std::optional<NodeSet>> collect_pages(Replicas& replicas, std::shared_ptr<Sweep> sweep,
                                           const std::vector<ReplicaSet>& sets, std::optional<Duration> patience) {
  const Ring& ring = sweep->placement->ring();
  NodeSet owners;
  for (const ReplicaSet& set : sets) owners |= set.owners;
  owners &= replicas.health().alive(ring);
  std::vector<NodeIndex> nodes;
  for (size_t node = 0; node < ring.nodes().size(); ++node)
    if (owners[node]) nodes.push_back(NodeIndex{static_cast<uint16_t>(node)});
  nodes = replicas.in_order(ring, nodes);
  const Instant give_up = std::min(sweep->deadline, replicas.now() + kSweepWaitMax);

  while (replicas.view().is_current(*sweep->placement) && replicas.now() < give_up) {
    auto wanted = covering_nodes(sets, only_those(nodes, ~(sweep->failed | (sweep->slow & ~sweep->answered))));
    const bool has_spare = wanted.has_value();
    if (!wanted && sweep->slow.any()) {
      if (auto enough = covering_nodes(sets, only_those(nodes, sweep->answered))) co_return enough;
      wanted = covering_nodes(sets, only_those(nodes, ~sweep->failed));
    }
    if (!wanted) break;
    const NodeSet failed = sweep->failed;
    if (sweep->asked.none()) {
      const size_t copies = std::max(wanted->count(), ReplicationLoad::kCopiesOfPage);
      sweep->command.bytes_max = sweep->command.bytes_max / copies * ReplicationLoad::kCopiesOfPage;
    }
    // This node searches last, while the requests to the others are under way.
    for (auto node = nodes.rbegin(); node != nodes.rend(); ++node) {
      if (!(*wanted)[node->raw] || sweep->asked[node->raw]) continue;
      sweep->asked.set(node->raw);
      replicas.behind().spawn(search_node(replicas, sweep, *node));
    }
    const auto waits = [&] { return (*wanted & ~sweep->answered).any() && sweep->failed == failed; };
    const Instant until = has_spare && patience ? std::min(give_up, replicas.now() + *patience) : give_up;
    bool is_in_time = true;
    while (waits() && is_in_time) {
      is_in_time = co_await sweep->progress.wait_until(until);
      if (sweep->slow.any()) break;  // any reply may complete another choice of nodes
    }
    if ((*wanted & ~sweep->answered).none()) co_return wanted;
    if (!is_in_time) sweep->slow |= *wanted & ~sweep->answered;
  }
  co_return std::nullopt;
}

// What the replicas of one partition have found in it.
struct Finding {
  FragmentPage fragments;
  NodeSet finders;
  bool differs = false;
};

// Pages end in different places. Partitions from the earliest end on are left for the next sweep.
SweptPage compare_pages(const Sweep& sweep, const NodeSet& chosen) {
  SweptPage swept;
  for (const auto& [node, page] : sweep.pages)
    if (chosen[node.raw] && page.end && (swept.next_prefix.empty() || page.end->prefix < swept.next_prefix))
      swept.next_prefix = page.end->prefix;
  const auto owners_of = [&](BytesView prefix) {
    NodeSet owners;
    for (const NodeIndex node : sweep.placement->replicas_of(token_of_prefix(prefix)).owners) owners.set(node.raw);
    return owners & chosen;
  };

  std::map<Bytes, Finding> findings;
  for (const auto& [node, page] : sweep.pages) {
    Bytes prefix;
    FragmentPage partition;
    const auto end_partition = [&] {
      FragmentPage found = std::exchange(partition, {});
      if (found.empty() || (!swept.next_prefix.empty() && prefix >= swept.next_prefix)) return;
      if (!owners_of(prefix)[node.raw]) return;
      Finding& finding = findings[prefix];
      if (finding.finders.none())
        finding.fragments = std::move(found);
      else
        finding.differs |= found != finding.fragments;
      finding.finders.set(node.raw);
    };
    PageReader reader(page.fragments);
    for (Fragment fragment; !reader.at_end(); partition.add(fragment)) {
      reader.next(fragment);
      if (fragment.kind != Fragment::Kind::partition) continue;
      end_partition();
      prefix = fragment.prefix;
    }
    end_partition();
  }

  for (const auto& [prefix, finding] : findings) {
    swept.replicas_differ = finding.differs || (finding.finders != owners_of(prefix) && !PLANTED(one_finder_is_enough));
    if (swept.replicas_differ || swept.fragments.bytes() >= kPeerPageBytes) {
      swept.next_prefix = prefix;
      break;
    }
    PageReader reader(finding.fragments);
    for (Fragment fragment; !reader.at_end(); swept.fragments.add(fragment)) reader.next(fragment);
  }
  return swept;
}

}  // namespace

Task<std::optional<SweptPage>> sweep_indexes(Replicas& replicas, PlacementRef placement, Consistency level,
                                             PageCommand command, const RequestContext& context) {
  MUST(!command.range.values.empty() && !command.range.one_partition);
  const TableRef table = replicas.table(command.table);
  if (!table || is_data_set(command.table)) co_return std::nullopt;  // some owners of a data set may not hold it
  const std::vector<ReplicaSet> sets = replica_sets(*placement, command.range, level, replicas.data_center());
  if (sets.empty() || placement->has_former_owners()) co_return std::nullopt;
  auto patience = replicas.peers().speculation().patience(table->options.speculative_retry);
  if (patience) patience = std::max(*patience, kSweepPatienceMin);

  const Instant deadline = std::min(context.deadline, replicas.now() + seconds(kPeerSecondsMax));
  const auto sweep = std::make_shared<Sweep>(std::move(placement), std::move(command), deadline);
  const std::optional<NodeSet> chosen = co_await collect_pages(replicas, sweep, sets, patience);
  if (!chosen || !replicas.view().is_current(*sweep->placement)) co_return std::nullopt;
  SweptPage swept = compare_pages(*sweep, *chosen);
  sweep->pages.clear();
  std::vector<ReplicaPage> agreed(1);
  agreed.front().fragments = std::move(swept.fragments);
  swept.fragments = merge_pages(std::move(agreed), table->id, sweep->command.range.reversed).page.fragments;
  co_return swept;
}

}  // namespace ringlet
