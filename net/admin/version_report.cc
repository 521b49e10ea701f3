// The summary is written here once, so that the command line and the console say the same.
#include "net/admin/version_report.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

const char* name_of(FinalizeBlocker::Why why) {
  constexpr const char* kNames[] = {"old_release", "unreachable", "on_trial"};
  return kNames[static_cast<size_t>(why)];
}

std::string summary(const RingVersions& ring, const FinalizePlan& plan, std::optional<Duration> automatic_in) {
  std::string text = "Format version " + to_string(ring.active) + " is active.";
  if (!plan.is_pending) return text;
  if (!plan.blockers.empty())
    return text + " The upgrade to version " + to_string(plan.target) + " cannot be finalized yet.";
  text += " Run `ringlet ring finalize` to raise it to " + to_string(plan.target) +
          ", which ends the way back to the previous release.";
  if (!automatic_in) return text;
  const int64_t hour = seconds(3600).nanos;
  const auto hours = static_cast<uint64_t>((automatic_in->nanos + hour - 1) / hour);
  return text + " This node finalizes by itself within " + counted(std::max<uint64_t>(hours, 1), "hour") +
         " of running time.";
}

}  // namespace

Json format_json(const VersionGate& gate) {
  const RingVersions ring = gate.versions();
  const FinalizePlan plan = plan_finalize(ring);
  const std::optional<Duration> automatic_in = gate.finalizes_in();
  Json blockers = Json::array();
  for (const FinalizeBlocker& blocker : plan.blockers)
    blockers.push_back(
        {{"address", blocker.address}, {"why", name_of(blocker.why)}, {"message", describe(blocker, plan.target)}});
  return {{"active", ring.active.raw},
          {"target", plan.target.raw},
          {"pending", plan.is_pending},
          {"blockers", std::move(blockers)},
          {"automatic_in_seconds", automatic_in ? Json(automatic_in->nanos / seconds(1).nanos) : Json()},
          {"summary", summary(ring, plan, automatic_in)}};
}

void add_node_version(const RingVersions& ring, const NodeId& node, Json& entry) {
  const auto member = std::ranges::find(ring.members, node, &MemberVersion::id);
  if (member == ring.members.end()) return;
  const std::optional<NodeVersion>& version = member->version;
  if (!version) return;
  entry["version"] = version->release;
  entry["format_supported"] = version->supported.raw;
}

}  // namespace ringlet::http
