// What somebody may have meant by a word that is unknown, for "did you mean ...?". Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ringlet {

// Inserted, left out, changed and swapped letters that make one word of the other; case does not count.
size_t typing_distance(std::string_view a, std::string_view b);

// The nearest of `known`, "" where none is near enough to be meant. A beginning of a known word means that word.
std::string nearest(std::string_view word, const std::vector<std::string>& known);

}  // namespace ringlet
