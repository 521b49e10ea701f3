// Each kind of finding: its code, and the function that finds it in the facts. Private to core/features/health.
#pragma once

#include <span>

#include "core/features/health/verdict.h"

namespace ringlet {

struct FindingKind {
  const char* code;
  std::optional<Finding> (*find)(const HealthFacts& facts);  // its code is filled in by who asks
  bool to_log = false;                                       // nobody else tells the node's log of it
  const char* over = nullptr;                                // what the log says at its end; null: nothing
};

// Within a level, the findings of features rank between these two lists.
std::span<const FindingKind> urgent_findings();
std::span<const FindingKind> lesser_findings();

}  // namespace ringlet
