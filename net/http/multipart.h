// Reads the fields of a multipart/form-data body. Pure.
#pragma once

#include <optional>
#include <string_view>

namespace ringlet::http {

// The first field or file of that name. nullopt also if the body is malformed or cut off before the field's end.
std::optional<std::string_view> multipart_value(std::string_view content_type, std::string_view body,
                                                std::string_view name);

}  // namespace ringlet::http
