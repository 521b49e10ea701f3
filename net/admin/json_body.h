// Members of a request's body. What is there and of another type is refused, not passed over.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "core/base/result.h"

namespace ringlet::http {

using JsonBody = nlohmann::ordered_json;

Result<JsonBody> parse_body(const std::string& body);                   // an object; nothing at all is an empty one
Result<std::string> string_of(const JsonBody& json, const char* name);  // "" where it is missing
Result<std::optional<bool>> flag_of(const JsonBody& json, const char* name);
Result<std::optional<uint64_t>> count_of(const JsonBody& json, const char* name);

}  // namespace ringlet::http
