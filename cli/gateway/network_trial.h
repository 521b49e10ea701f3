// NetworkTrial: other settings of the gateway's network, kept only where somebody who still reaches it says so.
//
// What is tried lies in memory (/run), and wins there over the settings on the data partition (image/root/etc/setting): a power cut ends the
// trial, too.
#pragma once

#include <string>

#include "core/base/result.h"
#include "net/admin/network_settings.h"

namespace ringlet::cli {

inline constexpr uint32_t kNetworkTrialSeconds = 180;

bool is_network_on_trial();
http::NetworkSettings network_in_use();

Status try_network(const std::string& text);  // Errc::invalid: it makes no sense. From now on these settings hold
Status keep_tried_network();                  // for good
void end_network_trial();                     // those from before hold again; nothing where none is

}  // namespace ringlet::cli
