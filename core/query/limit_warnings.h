// Finds likely typing mistakes in a new limit to tag values. They are no errors, because a table may follow its limit. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/data/schema.h"
#include "core/data/tag_limit.h"

namespace ringlet {

std::vector<std::string> limit_warnings(const Schema& schema, const TagLimit& limit);

}  // namespace ringlet
