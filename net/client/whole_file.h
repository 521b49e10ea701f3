// Small files of people's making, read and written whole.
#pragma once

#include <string>

#include "core/base/result.h"

namespace ringlet::cli {

std::string with_home(const std::string& path);  // "~/x": in the home folder
// From the root on and without links, for whoever works elsewhere. Errc::not_found with the path and the system's reason.
Result<std::string> whole_path(const std::string& path);

// Errc::not_found or Errc::io, with the path and the system's reason; Errc::invalid for more than `bytes_max`.
Result<std::string> read_whole_file(const std::string& path, size_t bytes_max = 16u << 20);

}  // namespace ringlet::cli
