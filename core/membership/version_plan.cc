// A node that does not respond blocks a finalize whatever it last reported: it may have gone back to an older release since.
#include "core/membership/version_plan.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet {

FinalizePlan plan_finalize(const RingVersions& ring) {
  MUST(!ring.members.empty());
  FinalizePlan plan{.target = ring.active};
  for (const MemberVersion& member : ring.members) {
    if (!member.version || member.version->supported <= ring.active) continue;
    plan.target = plan.is_pending ? std::min(plan.target, member.version->supported) : member.version->supported;
    plan.is_pending = true;
  }
  if (!plan.is_pending) return plan;
  for (const MemberVersion& member : ring.members) {
    using Why = FinalizeBlocker::Why;
    if (!member.responds || !member.version)
      plan.blockers.push_back({member.address, Why::unreachable});
    else if (member.version->supported < plan.target)
      plan.blockers.push_back({member.address, Why::old_release});
    else if (member.version->is_on_trial)
      plan.blockers.push_back({member.address, Why::on_trial});
  }
  return plan;
}

std::string describe(const FinalizeBlocker& blocker, FormatVersion target) {
  const std::string node = "node " + blocker.address;
  switch (blocker.why) {
    case FinalizeBlocker::Why::old_release:
      return node + " runs a release that does not support format version " + to_string(target) + ": upgrade it";
    case FinalizeBlocker::Why::on_trial:
      return node + " has not kept its new firmware slot yet: wait until it has passed its self-test";
    case FinalizeBlocker::Why::unreachable:
      break;
  }
  return node + " does not respond: start it, or replace or remove it if it is permanently down";
}

}  // namespace ringlet
