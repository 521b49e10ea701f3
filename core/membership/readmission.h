// Readmission: a listed member whose data directory can no longer take part in its ring asks whether the ring would admit it as an empty
// node. Only then does it set the directory aside (core/node/set_aside.h). It needs no running node.
//
// Always holds
//   - the ring applies the conditions of an empty member's return, and the question admits nobody
//   - a ring that has no member of this node's name says so, and the node ends. A decommissioned node therefore never rejoins by itself
//   - the waiting node does not listen, and an empty node with a folder set-aside never reports that it is empty. So neither of them
//     lets a ring be founded
// Used on shard 0's executor.
#pragma once

#include <functional>
#include <string>

#include "core/env/env.h"
#include "core/env/event.h"
#include "core/membership/peer_port.h"
#include "core/membership/ring_entry.h"

namespace ringlet {

struct PolledMember;

inline constexpr const char* kSetAsideFolder = "set-aside";
// How the start of a listed member fails if its metadata is corrupt or the ring has removed it. No other step of a start has this code.
// The message names only the problem.
inline constexpr Errc kMembershipLost = Errc::bad_credentials;

class Readmission {
 public:
  Readmission(Env& env, PeerPort& port, MemberList members, NodeInfo info, FormatVersion supported)
      : env_(env), port_(port), members_(std::move(members)), info_(std::move(info)), supported_(supported) {}

  // Returns when the ring would admit this node. Errc::not_found: it has no member of this name. `on_wait` gets each new reason to wait.
  Task<Status> wait(std::function<void(const std::string&)> on_wait);
  void stop();  // wait() then fails with Errc::cancelled

 private:
  Task<Status> ask_ring();
  Task<Result<bool>> ask_member(const PolledMember& member);

  Env& env_;
  PeerPort& port_;
  const MemberList members_;
  const NodeInfo info_;
  const FormatVersion supported_;
  bool is_stopped_ = false;
  Event stopped_;
};

}  // namespace ringlet
