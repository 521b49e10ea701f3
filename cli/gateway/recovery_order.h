// Reads recover-ring.txt, the file on a gateway's boot partition that runs `ringlet ring recover` once. Pure.
//
// Only `confirm = yes` changes anything, and a line that is not understood rejects the whole file.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace ringlet::cli {

// The command's flags, each after a space. They contain nothing that a shell would execute.
Result<std::string> recovery_flags(std::string_view text);

}  // namespace ringlet::cli
