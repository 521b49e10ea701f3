// Diagnosis: one report of a node's health, settings, crashes and recent log, for a person who cannot log in there.
//
// Always holds
//   - it has printable lines of at most kDiagnosisBytesMax in all, and no section can crowd out another
//   - it has no audit line and no statement. Findings and log lines lose their quoted text, their blobs, and all of a URL but its host
// On shard 0's executor; the free functions are pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/env/log.h"
#include "core/node/node.h"
#include "core/peer/node_service.h"

namespace ringlet::fleet {

std::string without_values(std::string_view message);
// The sections on crashes and the log. `lines` has the oldest first. `crash` is a report that the log does not have yet, or empty.
std::string diagnosis_of_log(std::span<const LogLine> lines, std::string_view crash);

class Diagnosis final : public NodeService {
 public:
  Diagnosis(Node& node, std::string settings) : node_(node), settings_(std::move(settings)) {}
  std::string text() const;  // it waits for nothing, so it works while the disk hangs

 private:
  Node& node_;
  const std::string settings_;
};

}  // namespace ringlet::fleet
