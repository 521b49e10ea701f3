// The roles and tokens of a setup file. Pure.
//
// Always holds
//   - no file gives back what a person has taken away. What a file has taken away needs a higher revision from the same author
//   - a password is replaced only by a file with a new revision
//   - any file may narrow a limit to tag values. Only one that states the wider limit, with a new revision, replaces a limit that its author has set
#pragma once

#include "net/admin/setup/planner.h"

namespace ringlet::http {

// As SetupKind::list, but with a placeholder for each secret.
JsonBody listed_roles(const CatalogState& state);
JsonBody listed_tokens(const CatalogState& state);

Status plan_access(SetupPlanner& planner);  // it also prunes

}  // namespace ringlet::http
