// What somebody may have meant by a word that is unknown, for "did you mean ...?". Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/nearest.h"

namespace ringlet::cli {

// ": did you mean status?", or "".
std::string did_you_mean(std::string_view word, const std::vector<std::string>& known);

std::string choices_in_words(std::string_view choices);  // "on|off" -> "on or off"

}  // namespace ringlet::cli
