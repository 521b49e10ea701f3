// Orders: what people ask of a gateway's firmware through its node (net/admin/firmware_requests.h), done by who may do it.
//
// `ringlet gateway` runs as root, and reads what the node left in its data directory: an order, and an update. Those files are wishes of
// whoever writes there: what is installed is signed by whom the gateway trusts, and nothing that was there is written through. How it goes is
// told in the file that the node's clients are answered from.
#pragma once

#include <string>

#include "cli/gateway/gateway.h"

namespace ringlet::cli {

// `doing` in words, while something is under way; else why the last work failed, or nothing.
Status tell(const Firmware& firmware, const std::string& doing, const std::string& trouble = "");

// For ever, one order after the other, but for an error, which has been told.
Status obey_orders();

}  // namespace ringlet::cli
