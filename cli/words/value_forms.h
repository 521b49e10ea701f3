// The spellings of booleans and integers in flags. Every spelling that a release accepted stays valid.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace ringlet::cli {

// on, true, yes, enable, t, y, + or a positive number; off, false, no, disable, f, n, -, the empty string or any other number. Case is
// ignored, and so is a fraction.
std::optional<bool> read_boolean(std::string_view text);

// Decimal, or hexadecimal after 0x, with optional leading spaces and +. The empty string is 0.
std::optional<uint64_t> read_integer(std::string_view text);

}  // namespace ringlet::cli
