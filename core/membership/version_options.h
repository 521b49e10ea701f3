// What a node is told about upgrades at its start (version_gate.h).
#pragma once

#include <memory>

#include "core/catalog/format_version.h"

namespace ringlet {

class FirmwareSlots;

inline constexpr uint32_t kFinalizeAfterHours = 7 * 24;

struct VersionOptions {
  FormatVersion supported = kNewestFormat;              // the simulator lowers it to run an older release
  uint32_t finalize_after_hours = kFinalizeAfterHours;  // of a lone node's running time; 0: never by itself
  std::shared_ptr<FirmwareSlots> slots = nullptr;       // null: the machine has none
};

}  // namespace ringlet
