// How many columns text takes on a terminal: none for what joins the letter before it, two for East Asian letters and emoji.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace ringlet::cli {

// The bytes of the character at `at`: at least 1; a byte that begins no character is one of its own.
size_t character_bytes(std::string_view text, size_t at);
size_t character_begin_before(std::string_view text, size_t at);  // where the character that ends at `at` begins

size_t character_width(std::string_view character);
size_t text_width(std::string_view text);

}  // namespace ringlet::cli
