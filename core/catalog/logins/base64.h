// Base64, as logins, tokens and certificates use it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ringlet {

std::string to_base64(std::string_view bytes);
// Accepts line breaks, and any amount of padding.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace ringlet
