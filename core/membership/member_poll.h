// Asks the nodes of --members for their reports (ring_secret.h). It needs no running node, and stores nothing.
//
// Always holds
//   - every request has a new nonce and a time limit, and all members are asked concurrently
#pragma once

#include "core/env/env.h"
#include "core/membership/formation_plan.h"
#include "core/membership/peer_port.h"

namespace ringlet {

struct MemberPoller {
  Env& env;
  GuestNet& net;
  const Bytes& secret;
  const bool& is_stopped;

  // The entry of this node's name gets `own`.
  Task<MemberPoll> poll(std::vector<std::string> names, MemberReport own) const;
  Task<void> add_summaries(MemberPoll& members) const;  // of those that have reported a ring
};

// Sets an untrusted clock from that member, if the machine can.
Task<void> take_time_from(PeerPort& port, const PolledMember& member);

}  // namespace ringlet
