// Counts by sets of nodes: a part is met when enough of it answered, and impossible when too many of it failed.
#include "core/replication/rules/quorum.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/base/must.h"
#include "core/base/planted.h"

namespace ringlet {
namespace {

NodeSet set_of(std::span<const NodeIndex> nodes) {
  NodeSet set;
  for (const NodeIndex node : nodes) set.set(node.raw);
  return set;
}

uint32_t count(const NodeSet& set) { return static_cast<uint32_t>(set.count()); }

bool is_local(Consistency level) {
  return level == Consistency::local_one || level == Consistency::local_quorum || level == Consistency::local_serial;
}

bool is_majority(Consistency level) {
  return level == Consistency::quorum || (level >= Consistency::local_quorum && level <= Consistency::local_serial);
}

std::string addresses_of(const Ring& ring, const NodeSet& nodes) {
  std::string addresses;
  for (size_t i = 0; i < ring.nodes().size(); ++i)
    if (nodes.test(i)) addresses += (addresses.empty() ? "" : ", ") + ring.nodes()[i].address;
  return addresses;
}

// Follows Cassandra's text, which stays the beginning of the message.
std::string down_replicas(const Ring& ring, const NodeSet& down) {
  const std::string addresses = addresses_of(ring, down);
  if (addresses.empty()) return {};
  return down.count() == 1 ? ": replica " + addresses + " is down" : ": replicas " + addresses + " are down";
}

}  // namespace

Quorum::Quorum(Consistency level, const Placement& placement, const ReplicaNodes& replicas, const std::string& own)
    : level_(level), ring_(&placement.ring()) {
  const ReplicationFactors& factors = placement.factors();
  const NodeSet all = set_of(replicas.owners) | set_of(replicas.joining);
  MUST(
      (set_of(replicas.owners) & set_of(replicas.joining)).none());  // a node would raise the count that it has to meet
  if (!placement.has_former_owners()) {
    add_parts(factors, all, own, is_local(level));
    return;
  }
  // The level must work although it names more replicas than the former ones, or a data centre that has none of them.
  add_parts(factors, all, own, is_local(level) && (set_of(replicas.owners) & ring_->in_data_center(own)).any());
  for (Part& part : parts_) part.needed = std::min(part.needed, std::max(factors.total, 1u));
}

void Quorum::add_parts(const ReplicationFactors& factors, const NodeSet& all, const std::string& own,
                       bool in_own_center) {
  const Consistency level = level_;
  const auto add_part = [&](NodeSet nodes, uint32_t factor, std::string center) {
    uint32_t needed = replicas_needed(level, factor);
    if (const auto stale = ring_->stale_node(); stale && factor == 2 && is_majority(level)) {
      if (!PLANTED(stale_copy_counts) || level == Consistency::serial) nodes.reset(stale->raw);
      needed = 1;
    }
    parts_.push_back({nodes, needed, std::move(center)});
  };
  if (level == Consistency::each_quorum && factors.by_data_center) {
    for (const auto& [center, factor] : factors.of_center)
      add_part(all & ring_->in_data_center(center), factor, center);
  } else if (in_own_center) {
    add_part(all & ring_->in_data_center(own), factors.in(own), {});
  } else {
    add_part(all, factors.total, {});
  }
}

// `all` may have former replicas that are no future ones. Each of those raises the number by one, because its answer may be among them.
void Quorum::add_future_parts(const ReplicationFactors& factors, const NodeSet& all, const std::string& own) {
  const size_t first = parts_.size();
  add_parts(factors, all, own, is_local(level_));
  for (Part& part : std::span(parts_).subspan(first)) {
    const uint32_t factor = !part.data_center.empty() ? factors.in(part.data_center)
                            : is_local(level_)        ? factors.in(own)
                                                      : factors.total;
    const uint32_t nodes = count(part.replicas);
    part.needed = factor == 0 ? 0 : std::min(nodes, part.needed + nodes - std::min(nodes, factor));
    part.is_future = true;
  }
}

Quorum Quorum::of_read(Consistency level, const Placement& placement, const ReplicaNodes& replicas,
                       const std::string& own_data_center) {
  if (PLANTED(quorum_read_from_one)) level = Consistency::one;
  return Quorum(level, placement, {replicas.owners, {}}, own_data_center);
}

static bool is_replaced(const Placement& placement, const ReplicaNodes& replicas) {
  return !replicas.joining.empty() &&
         placement.ring().node(replicas.joining.front()).state == RingNode::State::replacing;
}

Quorum Quorum::of_acceptors(Consistency level, const Placement& placement, const ReplicaNodes& replicas,
                            const std::string& own_data_center) {
  Quorum quorum = is_replaced(placement, replicas) ? Quorum(level, placement, {replicas.owners, {}}, own_data_center)
                                                   : of_write(level, placement, replicas, own_data_center);
  MUST(quorum.parts_.size() == 1 || quorum.parts_[1].is_future);
  const Part& first = quorum.parts_.front();
  MUST(2 * first.needed > count(first.replicas));  // any two quorums share an acceptor
  return quorum;
}

Quorum Quorum::of_write(Consistency level, const Placement& placement, const ReplicaNodes& replicas,
                        const std::string& own_data_center) {
  if (const ReplicationFactors* future = placement.future_factors(); future != nullptr && level != Consistency::any) {
    Quorum both(level, placement, {replicas.owners, {}}, own_data_center);
    if (!replicas.joining.empty())
      both.add_future_parts(*future, set_of(replicas.owners) | set_of(replicas.joining), own_data_center);
    return both;
  }
  Quorum quorum(level, placement, replicas, own_data_center);
  // The node may have handed this partition over already, so its answer alone would leave the ring with it.
  if (const auto leaving = placement.leaves_without_heir(); leaving && level != Consistency::any)
    for (Part& part : quorum.parts_)
      if (part.needed == 1 && part.replicas.count() > 1) part.replicas.reset(leaving->raw);
  if (level == Consistency::any || replicas.joining.empty() || is_replaced(placement, replicas)) return quorum;
  if (PLANTED(newcomer_not_waited_for)) return quorum;
  const NodeSet joining = set_of(replicas.joining);
  for (Part& part : quorum.parts_) part.needed += count(part.replicas & joining);
  return quorum;
}

Status Quorum::check_alive(const NodeSet& alive) const {
  if (level_ == Consistency::any) return {};
  for (const Part& part : parts_) {
    const uint32_t there = count(part.replicas & alive);
    if (there >= part.needed) continue;
    auto error = unavailable(level_, part.needed, there, part.data_center);
    error.error().detail += down_replicas(*ring_, part.replicas & ~alive);
    if (const auto stale = ring_->stale_node();
        stale && alive.test(stale->raw) && !counts(*stale) && is_majority(level_))
      error.error().detail += ", and node " + ring_->node(*stale).address + " has missed writes";
    return error;
  }
  return {};
}

void Quorum::put_needed_first(std::vector<NodeIndex>& replicas) const {
  if (parts_.size() == 1) return;
  std::vector<NodeIndex> needed;
  for (const Part& part : parts_) {
    uint32_t left = part.needed;
    for (const NodeIndex replica : replicas)
      if (left > 0 && part.replicas.test(replica.raw)) {
        if (std::ranges::count(needed, replica) == 0) needed.push_back(replica);
        --left;
      }
  }
  const auto is_needed = [&needed](NodeIndex replica) { return std::ranges::find(needed, replica) != needed.end(); };
  std::erase_if(replicas, is_needed);
  replicas.insert(replicas.begin(), needed.begin(), needed.end());
}

bool Quorum::counts(NodeIndex replica) const {
  return std::ranges::any_of(parts_, [&](const Part& part) { return part.replicas.test(replica.raw); });
}

Quorum::Verdict Quorum::answered(NodeIndex replica) {
  answered_.set(replica.raw);
  return verdict();
}

Quorum::Verdict Quorum::failed(NodeIndex replica, Errc why) {
  failed_.set(replica.raw);
  if (why != Errc::timeout && why != Errc::unavailable) refused_.set(replica.raw);
  if (why == Errc::no_space || why == Errc::io || why == Errc::corrupt) broken_.set(replica.raw);
  return verdict();
}

Quorum::Verdict Quorum::hinted(NodeIndex replica) {
  return level_ == Consistency::any ? answered(replica) : failed(replica);
}

Quorum::Verdict Quorum::verdict() const {
  Verdict worst = Verdict::done;
  for (const Part& part : parts_) {
    if (count(part.replicas & answered_) >= part.needed) continue;
    const NodeSet hopeful = part.replicas & (answered_ | ~failed_);
    if (count(hopeful) < part.needed) return Verdict::impossible;
    worst = Verdict::wait;
  }
  return worst;
}

uint32_t Quorum::required() const {
  uint32_t present = 0, future = 0;
  for (const Part& part : parts_) (part.is_future ? future : present) += part.needed;
  return std::max(present, future);
}

uint32_t Quorum::received() const {
  uint32_t present = 0, future = 0;  // answers that are missing
  for (const Part& part : parts_)
    (part.is_future ? future : present) += part.needed - std::min(part.needed, count(part.replicas & answered_));
  return required() - std::max(present, future);
}

std::unexpected<Error> Quorum::timed_out(const Ring& ring, std::string what, const std::string& problem) const {
  const NodeSet waited_for = verdict() == Verdict::impossible ? failed_ : asked_;  // the others have had no time yet
  std::string late = addresses_of(ring, waited_for & ~answered_ & ~refused_);
  std::string why = problem;
  if (!late.empty()) {
    why = "no response in time from " + late;
    if (const NodeSet broken = broken_ & ~answered_; broken.any())
      why += "; full disk, corrupt file or storage error on " + addresses_of(ring, broken) +
             " (run `ringlet status` there)";
    if (const NodeSet others = refused_ & ~broken_ & ~answered_; others.any())
      why += "; refused by " + addresses_of(ring, others);
  }
  auto error = ringlet::timed_out(received(), required(), what + (why.empty() ? "" : ": " + why));
  blame(error.error(), std::move(late));
  const auto is_lost = [this](const Part& part) { return count(part.replicas & (answered_ | ~broken_)) < part.needed; };
  if (std::ranges::any_of(parts_, is_lost))
    for (size_t i = 0; i < ring.nodes().size(); ++i)
      if ((broken_ & ~answered_).test(i)) timeout_of(error.error()).broken_replicas.push_back(ring.nodes()[i].address);
  return error;
}

void blame(Error& timeout, std::string nodes) { timeout_of(timeout).late_nodes = std::move(nodes); }

std::string late_nodes(const Error& error) {
  const auto* timeout = error.payload.get<Timeout>();
  return error.code == Errc::timeout && timeout != nullptr ? timeout->late_nodes : std::string();
}

}  // namespace ringlet
