// Reads booleans and integers from flag values.
#include "cli/words/value_forms.h"

#include <algorithm>
#include <charconv>

#include "core/base/ascii.h"

namespace ringlet::cli {

std::optional<bool> read_boolean(std::string_view text) {
  constexpr std::string_view kTrue[] = {"on", "true", "yes", "enable", "t", "y", "+"};
  constexpr std::string_view kFalse[] = {"off", "false", "no", "disable", "f", "n", "-", ""};
  const auto matches = [text](std::string_view word) { return equal_ignoring_case(text, word); };
  if (std::ranges::any_of(kTrue, matches)) return true;
  if (std::ranges::any_of(kFalse, matches)) return false;
  const bool negative = text.starts_with('-');
  if (negative) text.remove_prefix(1);
  const std::string_view whole = text.substr(0, text.find('.'));
  const auto number = whole.empty() ? std::nullopt : read_integer(whole);
  if (!number) return std::nullopt;
  return !negative && *number > 0;
}

std::optional<uint64_t> read_integer(std::string_view text) {
  if (text.empty()) return 0;
  while (text.starts_with(' ')) text.remove_prefix(1);
  if (text.starts_with('+')) text.remove_prefix(1);
  const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
  if (is_hex) text.remove_prefix(2);
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, is_hex ? 16 : 10);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace ringlet::cli
