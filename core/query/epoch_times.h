// Warnings for numbers that stand for a timestamp and were probably counted in another unit than CQL's milliseconds. Pure.
//
// A warning never changes what a statement does: January 1970 is a valid time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/data/schema.h"

namespace ringlet {

// `name` is the column or field that has the value `ms`.
std::optional<std::string> epoch_unit_warning(std::string_view name, int64_t ms);

// The warning for the first such literal that the statement writes to a timestamp column or compares with one.
std::optional<std::string> epoch_unit_warning(std::string_view statement, const std::string& keyspace,
                                              const Schema& schema);

}  // namespace ringlet
