// Formation: carries out the decisions of formation_plan.h on a node with --members, and reports this node's state to the others.
//
// Always holds
//   - a node never reports that it is empty while it is founding a ring or asking for admission, or if it has set a directory aside
//   - its waits have no deadline, because a node that gave up would only be started again. They end with stop(), and say their reason
// Used on shard 0's executor, except answer().
#pragma once

#include <functional>
#include <string>

#include "core/env/periodic_task.h"
#include "core/membership/formation_plan.h"
#include "core/membership/membership.h"
#include "core/membership/peer_port.h"

namespace ringlet {

class Formation final : public PeerService {
 public:
  Formation(const Membership::Parts& parts, Membership& membership);

  // Returns when this empty node has founded a ring or has been admitted to one, and its peer port is open.
  Task<Status> enter(PeerPort& port);
  // Returns when the ring has formed, or has rejected this node. Errc::stale_ring: the ring was abandoned; start the node again.
  Task<Status> wait_until_formed(PeerPort& port);
  // A standalone node waits here while another listed member has data too. Afterwards every node keeps looking for such members,
  // and rejects writes while they outnumber its own ring.
  Task<Status> watch_for_rivals(PeerPort& port);
  Task<void> find_rivals_unless_in_majority();  // before the node serves its first write
  const MemberSplit& split() const { return split_; }
  // What ran under the name of this silent member at the last poll: a node of another ring, or an empty one.
  bool is_rival(const RingNode& member) const;
  bool is_empty(const RingNode& member) const;
  void stop();
  Task<void> wait_until_stopped() { return rival_watch_.join(); }

  // The listener gets each new reason to wait.
  void on_wait(std::function<void(const std::string&)> listener) { on_wait_ = std::move(listener); }
  const std::string& reason() const { return reason_; }

  Task<Bytes> answer(PeerRequest request) override;  // passes all other questions to Invitations

 private:
  Task<MemberReport> own_report();
  Task<MemberPoll> poll(GuestNet& net, const std::vector<std::string>& names);
  Task<Status> found(PeerPort& port, const MemberPoll& members);
  Task<Status> join(PeerPort& port, const MemberPoll& members);
  Task<Result<Admission>> ask_member(PeerPort& port, const PolledMember& member);
  Task<void> try_to_finish();
  Task<Status> check_not_abandoned(GuestNet& net);
  void wait_because(std::string reason);
  Task<Status> pause(Duration time);

  // formation_rivals.cc
  Task<void> load_listed_since();
  Task<RingSummary> own_summary();
  std::vector<std::string> names_in_doubt(const Ring& ring) const;
  size_t responding_members() const;
  Task<void> find_rivals();

  const Membership::Parts& parts_;
  Membership& membership_;
  HeldKeys own_keys_;  // until the node has those of its ring
  bool is_entering_ = false, is_stopped_ = false, has_set_aside_ = false;
  std::string reason_, logged_reason_;
  Instant log_from_{INT64_MIN};
  std::function<void(const std::string&)> on_wait_;
  Event stopped_;
  GuestNet* net_ = nullptr;
  Timestamp listed_since_{};  // when this directory first served with --members
  MemberSplit split_;
  std::vector<std::string> empty_members_;
  PeriodicTask rival_watch_;
};

}  // namespace ringlet
