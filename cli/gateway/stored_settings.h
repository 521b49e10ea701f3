// A gateway's settings on its data partition: /data/NAME, which scripts and the node read, and /data/spare/NAME, which has the same text behind
// its SHA-256 in hexadecimal. The spare is written first, and counts wherever its hash holds.
#pragma once

#include <string>

#include "core/base/result.h"

namespace ringlet::cli {

Status store_setting(const std::string& name, const std::string& text);  // on the card when this returns

// At each start: a copy that is damaged or missing is written again from the other; the console hears of the one in use. Returns the first failure.
Status mend_settings();

}  // namespace ringlet::cli
