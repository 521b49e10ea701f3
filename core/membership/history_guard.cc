// A node judges only itself: its peers repeat what they have seen of it. Catalogs are judged by the node that has applied more.
#include "core/membership/history_guard.h"

#include "core/base/planted.h"
#include "core/replication/rpc/heartbeat.h"
#include "core/storage/compaction/compaction_budget.h"
#include "core/storage/log/log_progress.h"

namespace ringlet {
namespace {

Progress progress_at(LogPosition log, const Catalog& catalog) {
  return {log.segment.raw, log.offset, catalog.stored_term().raw, catalog.history().newest().applied.index.raw};
}

}  // namespace

Task<Status> HistoryGuard::open(const Epoch& epoch) {
  CO_TRY_STATUS(
      co_await member_.generations.open(parts_.local, progress_at(progress_of(parts_.log).found, parts_.catalog)));
  CO_TRY(split_, co_await load_ring_split(parts_.local, epoch.ids.size()));
  stored_split_ = split_;
  apply_split();
  co_return Status{};
}

void HistoryGuard::start(Replicas& replicas) {
  replicas_ = &replicas;
  const Generations& generations = member_.generations;
  if (parts_.is_declared_copy && generations.has_earlier_run() && replicas.ring()->nodes().size() > 1)
    declare_older_copy(replicas_->context(), generations.own().back(), generations.current().raw != 0);
}

Task<void> HistoryGuard::store() {
  uint64_t seen_by_all = own().progress.applied;
  for (const RingNode& node : replicas_->ring()->nodes())
    if (!replicas_->is_self(node))
      seen_by_all = std::min(seen_by_all, member_.generations.sighting_of(node.id).progress.applied);
  parts_.catalog.forget_history_before(raft::LogIndex{seen_by_all});
  if (split_ == stored_split_ || std::exchange(is_storing_, true)) co_return;
  const RingSplit split = split_;
  if (co_await store_ring_split(parts_.local, split)) stored_split_ = split;
  is_storing_ = false;
}

Sighting HistoryGuard::own() const {
  return {member_.generations.current(), progress_at(progress_of(parts_.log).synced, parts_.catalog)};
}

MemberStatus HistoryGuard::status_for(const NodeId& peer) const {
  return {.own = own(),
          .seen = member_.generations.sighting_of(peer),
          .catalog = parts_.catalog.history().newest(),
          .log_end = parts_.catalog.log_end(),
          .has_compared = has_compared(peer) && member_.generations.is_outcome_stored() && !member_.is_too_old,
          .abstains = abstains_,
          .has_diverged = split_.has_diverged,
          .is_other_side = split_.other_side.contains(peer),
          .rejected_recovery = split_.rejected_recovery,
          .leads = parts_.catalog.leads_and_ticks(),
          .follows = parts_.catalog.leader() == peer,
          .has_failing_log = member_.has_failing_log};
}

bool HistoryGuard::has_compared(const NodeId& peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && found->second.has_compared;
}

void HistoryGuard::compare(const NodeId& peer, const std::optional<MemberStatus>& status) {
  MUST(replicas_ != nullptr);
  peers_[peer] = {true, status && status->abstains, status ? status->log_end : raft::kVoteForAny};
  if (!status) return;
  Generations& generations = member_.generations;
  if (generations.is_behind(status->seen, own().progress))
    declare_older_copy(replicas_->context(), status->seen.generation,
                       lacks(generations.own(), status->seen.generation));
  if (status->has_compared) generations.record(peer, status->own);

  if (status->rejected_recovery && !split_.rejected_recovery) split_.rejected_recovery = status->rejected_recovery;
  const Catalog& catalog = parts_.catalog;
  const bool shares_log = catalog.members().contains(peer) && !PLANTED(catalogs_not_compared);
  const bool is_other_side = status->is_other_side || (shares_log && catalog.history().contradicts(status->catalog));
  if (is_other_side) split_.other_side.insert(peer);
  split_.has_diverged |= is_other_side || status->has_diverged;
  apply_split();
}

void HistoryGuard::note_unreachable(const NodeId& peer) {
  if (peers_.erase(peer) != 0) member_.generations.store_sightings_soon();
}

void HistoryGuard::note_pause() {
  for (auto& [id, peer] : peers_) peer.has_compared = false;
}

void HistoryGuard::note_epoch(const Epoch& epoch) {
  if (split_.recoveries == epoch.ids.size()) return;
  split_ = stored_split_ = {.recoveries = epoch.ids.size()};
  apply_split();
}

void HistoryGuard::apply_split() {
  if (member_.has_diverged.exchange(split_.has_diverged) == split_.has_diverged) return;
  parts_.budget.add_late_writes(split_.has_diverged ? 1 : -1);  // the other side's, which tombstones must outlast
  const std::string reason =
      "the ring's catalogs have diverged, because a node was started from an older copy of its data directory. The "
      "schema, the roles and the membership cannot change: `ringlet status` names the way out";
  parts_.catalog.freeze(split_.has_diverged ? reason : "");
  if (split_.has_diverged) parts_.env.log.error("ring", reason);
}

// Whatever was committed with this node's help is in the log of another member, unless the ring has one voter and nobody else had it.
raft::Position HistoryGuard::floor_for_copy() const {
  raft::Position floor = raft::kVoteForAny;
  for (const RingNode& node : replicas_->ring()->nodes()) {
    if (replicas_->is_self(node) || node.state == RingNode::State::dead || node.state == RingNode::State::left)
      continue;
    const auto found = peers_.find(node.id);
    if (found == peers_.end()) return raft::kVoteForNone;
    if (raft::reaches(found->second.log_end, floor)) floor = found->second.log_end;
  }
  return floor;
}

// Whether an older copy can vote for none of the voters, because this learner's log is ahead of all theirs.
bool HistoryGuard::must_stand_in() const {
  bool has_copy = false;
  for (const NodeId& voter : parts_.catalog.members().voters) {
    const auto found = peers_.find(voter);
    if (found == peers_.end() || raft::reaches(found->second.log_end, parts_.catalog.log_end())) return false;
    has_copy |= found->second.abstains;
  }
  return has_copy;
}

void HistoryGuard::review_votes(bool is_checking) {
  std::erase_if(peers_, [this](const auto& peer) { return !replicas_->ring()->find(peer.first); });
  const bool is_copy = member_.generations.has_to_fetch() || member_.is_too_old;
  const Ring& ring = *replicas_->ring();
  const auto own = ring.find(member_.info.host_id);
  is_catching_up_ = (was_copy_ || is_catching_up_) && own && ring.node(*own).state == RingNode::State::replacing;
  if (!std::exchange(was_copy_, is_copy) && is_copy) {
    abstains_ = true;
    if (!member_.is_too_old)
      parts_.env.log.warning("ring",
                             "this data directory is an older copy: the node neither votes nor counts toward a quorum "
                             "until it has caught up");
  } else if (!member_.is_too_old && (!is_copy || parts_.catalog.is_current())) {
    abstains_ = false;
  }
  const bool may_vote = !abstains_ || PLANTED(older_copy_votes);
  parts_.catalog.set_vote_floor(is_checking ? raft::kVoteForNone : may_vote ? raft::kVoteForAny : floor_for_copy());
  parts_.catalog.set_stands_in(must_stand_in());
}

std::vector<NodeId> HistoryGuard::abstaining_peers() const {
  std::vector<NodeId> abstaining;
  for (const auto& [id, peer] : peers_)
    if (peer.abstains) abstaining.push_back(id);
  return abstaining;
}

}  // namespace ringlet
