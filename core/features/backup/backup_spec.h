// The descriptor of backups in a directory or a bucket.
#pragma once

#include "core/features/backup/remote_backups.h"
#include "core/features/spec/feature_spec.h"

namespace ringlet {

FeatureSpec backup_spec();

// The texts of the findings. Pure.
std::optional<Finding> backups_failing(const std::vector<std::string>& problems);
HealthCheck backups_check(const RemoteBackupStatus& status, bool shares_disk);

}  // namespace ringlet
