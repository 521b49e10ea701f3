// What a statement needs to be allowed, asked of who runs it. Pure. Statements about roles have rules of their own: role_statements.h.
#pragma once

#include "core/catalog/access.h"
#include "core/query/prepared.h"

namespace ringlet {

// Errc::unauthorized names the permission that is missing.
Status authorize(const PreparedStatement& statement, const Schema& schema, const Identity& who);

// A site's read, once its keys are bound. Its writes pass WriteAdmission.
Status authorize_site_read(const cql::BoundSelect& read, const Schema& schema, const SiteLogin& login);

// The parts that statements about roles ask for, too.
Status need(const Schema& schema, const Identity& who, Permission permission, const std::string& resource);

}  // namespace ringlet
