// The data directory as a start finds it, before anything is written there.
//
// Always holds
//   - no parent directory is made: where one is missing, a disk may not be mounted
//   - with `must_exist`, a directory without a node in it is an error, never the beginning of a new node
//   - nobody but its owner's group may write there: that is mended, or refused
#pragma once

#include <string>

#include "core/base/result.h"

namespace ringlet::cli {

bool holds_node(const std::string& path);  // or what is left of one

// What was mended, for the log; "": nothing. The directory itself may still be missing: then it is to be made.
Result<std::string> look_at_data_directory(const std::string& path, bool must_exist);

inline std::string crash_file_in(const std::string& path) { return path + "/crash-report"; }

bool is_read_only(const std::string& path);  // the data directory's file system takes no writes

}  // namespace ringlet::cli
