// The flags and actions of `ringlet alert` for destinations and heartbeats.
#pragma once

#include <memory>

#include "cli/commands/alert_work.h"

namespace ringlet::cli {

void add_destination_actions(Verb& verb, const std::shared_ptr<AlertWork>& work);

}  // namespace ringlet::cli
