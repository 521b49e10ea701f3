// Text for a CSV file that a spreadsheet will open. Pure.
#pragma once

#include <string>
#include <string_view>

namespace ringlet {

// Puts an apostrophe before a text that a spreadsheet would run as a formula.
inline std::string without_formula(std::string text) {
  const size_t first = text.find_first_not_of(' ');
  if (first != std::string::npos && std::string_view("=+-@\t\r\n").contains(text[first])) text.insert(0, 1, '\'');
  return text;
}

}  // namespace ringlet
