// The listeners' share of a backup: how devices reached the node that coordinated it.
#pragma once

#include "cli/serve/mqtt_listener.h"
#include "core/features/spec/backup_share.h"

namespace ringlet::cli {

// `listener` becomes null when the node stops. Both outlive the node's services.
BackupShare listener_share(const std::unique_ptr<MqttListener>& listener, const ServeConfig& config);

}  // namespace ringlet::cli
