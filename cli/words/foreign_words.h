// The words of other programs: cqlsh's command line, and the commands that people know from other databases. Pure.
#pragma once

#include <string_view>
#include <vector>

namespace ringlet::cli {

// The words after the program's name, which is the first argument. A program that is named cqlsh is `ringlet cql`.
std::vector<std::string_view> own_words(const std::vector<std::string_view>& arguments);

std::string_view advice_for_command(std::string_view unknown);  // empty: there is none

}  // namespace ringlet::cli
