// Rows of system_auth: the catalog's roles as tools expect to read them. Passwords are not among them. Private to core/query.
#pragma once

#include "core/catalog/access.h"
#include "core/query/system/system_rows.h"

namespace ringlet {

bool add_access_rows(SystemRows& rows, const Schema& schema);  // false: the table is not of system_auth

}  // namespace ringlet
