// Decodes the percent escapes of URLs and forms.
#pragma once

#include <string>
#include <string_view>

#include "core/base/bytes.h"

namespace ringlet {

// A percent sign that is not followed by two hexadecimal digits stands for itself. In a form, `plus` is a space.
inline std::string percent_decoded(std::string_view text, char plus = '+') {
  std::string plain;
  while (!text.empty()) {
    Bytes byte;
    const bool is_escape = text.front() == '%' && from_hex(text.substr(1, 2), byte) && byte.size() == 1;
    plain += is_escape ? byte.front() : text.front() == '+' ? plus : text.front();
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return plain;
}

}  // namespace ringlet
