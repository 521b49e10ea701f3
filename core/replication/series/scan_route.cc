// Neighbouring token ranges for which the same replicas are chosen become one segment.
#include "core/replication/series/scan_route.h"

#include <algorithm>

#include "core/catalog/data_set_note.h"
#include "core/data/keys.h"
#include "core/replication/paxos/paxos_turns.h"
#include "core/replication/quorum_page.h"
#include "core/replication/rpc/earlier_releases.h"

namespace ringlet::series {

ScanRoute::ScanRoute(Replicas& replicas, const Placement& placement, const FoldPlan& plan, Consistency level,
                     const NodeSet& failed, const NodeSet& slow)
    : replicas_(replicas), placement_(placement), table_(plan.table.id), level_(level), slow_(slow) {
  const Ring& ring = placement.ring();
  if (const TableRef newest = replicas.table(table_); newest && !is_serial(level))
    usable_ = replicas.health().alive(ring) & ~failed & ~nodes_left_out(*newest, ring);
  if (plan.scan.tests.empty() ? all_fold_series(replicas.context()) : all_test_fields(replicas.context())) return;
  for (size_t i = 0; i < ring.nodes().size(); ++i)
    if (!replicas.is_self(ring.nodes()[i])) usable_.reset(i);
}

void ScanRoute::choose(ReplicaNodes nodes) {
  if (usable_.none() || (nodes.joining.empty() && chosen_for_.joining.empty() &&
                         std::ranges::is_permutation(nodes.owners, chosen_for_.owners)))
    return;
  chosen_for_ = nodes;
  // A future owner lacks rows, so it cannot fold. It can stand in for a slow owner on the path of rows.
  const bool one_more = needs_one_more(replicas_, placement_, nodes, level_, table_);
  Quorum quorum = (one_more ? Quorum::of_write : Quorum::of_read)(level_, placement_, nodes, replicas_.data_center());
  chosen_ = replicas_.in_order(placement_.ring(), nodes.owners);
  std::erase_if(chosen_, [&](NodeIndex node) { return !usable_[node.raw] || !quorum.counts(node); });
  for (const NodeIndex node : nodes.owners)
    if (slow_[node.raw] && std::erase(chosen_, node) != 0 && !one_more) chosen_.push_back(node);
  quorum.put_needed_first(chosen_);
  size_t needed = 0;
  while (needed < chosen_.size() && quorum.verdict() == Quorum::Verdict::wait) quorum.answered(chosen_[needed++]);
  has_spare_ = one_more || needed < chosen_.size();
  chosen_.resize(quorum.verdict() == Quorum::Verdict::done ? needed : 0);
}

void ScanRoute::add(size_t origin, ReadRange range, std::vector<Segment>& out) {
  const Token first = range.first_prefix.empty() ? Token{INT64_MIN} : token_of_prefix(range.first_prefix);
  auto at = std::ranges::lower_bound(placement_.ranges(), first, {}, &Placement::Range::last);
  choose(placement_.replicas_of(*at));
  out.push_back({origin, std::move(range), chosen_, has_spare_});
  if (out.back().range.one_partition) return;
  for (; at + 1 != placement_.ranges().end(); ++at) {
    Bytes edge;
    append_token_prefix(Token{at->last.raw + 1}, edge);
    ReadRange& last = out.back().range;
    if (!last.last_prefix.empty() && edge >= last.last_prefix) return;
    choose(placement_.replicas_of(*(at + 1)));
    if (chosen_ == out.back().nodes) continue;
    ReadRange rest = last;
    rest.first_prefix = last.last_prefix = edge;
    rest.slices_of_first.reset();
    out.push_back({origin, std::move(rest), chosen_, has_spare_});
  }
}

}  // namespace ringlet::series
