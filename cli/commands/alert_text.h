// What `ringlet alert` prints, from the responses of the admin API. Names from devices cannot control the terminal.
#pragma once

#include "cli/commands/answer.h"

namespace ringlet::cli {

std::string alert_rules_text(const Json& overview);  // with the firing alerts
std::string alert_destinations_text(const Json& overview);
std::string alert_attempts_text(const Json& destination);
std::string alert_history_text(const Json& response);

}  // namespace ringlet::cli
