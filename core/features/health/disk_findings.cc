// core/env/disk_timer.h decides what is slow. A disk that hangs now is reported by peer_disk_fails, and by the node's own probes.
#include "core/features/health/disk_findings.h"

#include "core/base/numbers.h"
#include "core/env/disk_timer.h"

namespace ringlet {
namespace {

std::string span_of(Duration time) { return rough_span(static_cast<double>(time.nanos) / 1e9); }

std::string symptom_of(const DiskPace& pace) {
  if (pace.slow_sync_ms != 0) return "an fsync takes about " + grouped(pace.slow_sync_ms) + " ms";
  return counted(pace.long_pauses, "fsync") + " took over " + span_of(SyncHistory::kLongPause) + " in the last " +
         span_of(SyncHistory::kRemembered);
}

}  // namespace

std::optional<Finding> disk_slow(const HealthFacts& facts) {
  if (!facts.disk_pace.is_slow()) return {};
  return make_finding(HealthLevel::warn, "The disk is slow: " + symptom_of(facts.disk_pace) + ".",
                      "Writes that need this node wait for it. A memory card often slows down before it fails.",
                      "Check whether another program keeps the disk busy. If none does, take a backup and replace the "
                      "disk or memory card.");
}

std::optional<Finding> peer_disk_slow(const HealthFacts& facts) {
  std::vector<std::string> nodes, symptoms;
  for (const auto& [address, pace] : facts.peer_disk_paces) {
    if (!pace.is_slow()) continue;
    nodes.push_back(address);
    symptoms.push_back("on " + address + ", " + symptom_of(pace));
  }
  if (nodes.empty()) return {};
  Finding found = make_finding(
      HealthLevel::warn, "The disk of " + name_list(nodes) + " is slow.",
      "Requests that cannot do without such a node wait for it: " + in_a_row(symptoms) + ".",
      "Check whether another program keeps that disk busy. If none does, replace the disk or memory card.");
  found.is_local = false;
  return found;
}

}  // namespace ringlet
