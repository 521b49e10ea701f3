// What a hub's setup may do only with `serve --hub-setup-admin`. Pure.
//
// Always holds without that consent
//   - it changes no administrator, because one can allow firmware updates, read the node's files and lock out the owner
//   - it sends backups to no new place, because they contain the stored secrets, and create files in any directory
#pragma once

#include "core/base/result.h"
#include "net/admin/setup/setup_plan.h"

namespace ringlet::http {

Status check_hub_limits(const SetupFile& file, const CatalogState& before, const CatalogState& after);

}  // namespace ringlet::http
