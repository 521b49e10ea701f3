// The objects that several routes take, and the responses for which the console has types (web/responses.d.ts).
#pragma once

#include "net/admin/field.h"

namespace ringlet::http {

extern const Shape kScopeShape, kSitesShape, kRolloutsShape;

}  // namespace ringlet::http
