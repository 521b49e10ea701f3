// Decides, from what each node of a ring has reported, whether the ring's format version can be raised, and to what. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/env/net.h"
#include "core/membership/version_messages.h"

namespace ringlet {

struct MemberVersion {
  NodeId id;
  std::string address;
  bool responds = false;               // to the last request for its version
  std::optional<NodeVersion> version;  // its last report; nullopt: there has been none since this node started
};

struct RingVersions {
  FormatVersion active = kFirstFormat;
  std::vector<MemberVersion> members;  // this node too
};

struct FinalizeBlocker {
  enum class Why : uint8_t { old_release, unreachable, on_trial };
  std::string address;
  Why why = Why::unreachable;
};

struct FinalizePlan {
  FormatVersion target = kFirstFormat;  // the active version if no node supports a newer one
  bool is_pending = false;              // the target is newer than the active version
  std::vector<FinalizeBlocker> blockers;
};

// The target is the newest version that all nodes support. If that is the active one, it is the next version that any node supports, and
// the other nodes block it. REQUIRES: there is a member.
FinalizePlan plan_finalize(const RingVersions& ring);

std::string describe(const FinalizeBlocker& blocker, FormatVersion target);  // what is wrong, and what to do

}  // namespace ringlet
