// Reads a statement's warnings as an operator does.
#pragma once

#include <string>

namespace ringlet::sim {

// The snapshot in "`ringlet restore NAME`", or "".
inline std::string snapshot_named_in(const std::string& warnings) {
  constexpr std::string_view kCommand = "`ringlet restore ";
  const size_t command = warnings.find(kCommand);
  if (command == std::string::npos) return "";
  const size_t name = command + kCommand.size();
  return warnings.substr(name, warnings.find_first_of("` ", name) - name);
}

}  // namespace ringlet::sim
