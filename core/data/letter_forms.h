// Forms of a text under which an index finds the text alike, however it was typed. UTF-8 in and out; bytes that are no UTF-8, and letters
// beyond Unicode's basic plane, stay as they are. Pure.
#pragma once

#include <string>
#include <string_view>

namespace ringlet {

// By Unicode's simple mappings, one letter for another. The two forms of a small sigma are one.
std::string lower_letters(std::string_view utf8);
// Normalization form D (Unicode's annex 15): two texts have the same one where they have the same form C.
std::string decomposed_letters(std::string_view utf8);
// Latin letters without their accents and strokes; ligatures, quotes, dashes and wide forms as ASCII writes them. `with_marks`: an accent
// that follows its letter as a character of its own goes too.
std::string ascii_letters(std::string_view utf8, bool with_marks);
// Small letters without marks, in ASCII where it has them, letter by letter. None of the forms above changes a text's plainest form, so
// that texts which are alike by any of them are alike by this one. Indexes keep this form on flash: what it gives must not change.
std::string plainest_letters(std::string_view utf8);

}  // namespace ringlet
