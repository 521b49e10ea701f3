// What is known of the terminal, and a question on it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace ringlet::cli {

size_t terminal_width();   // of stdout in columns; 80 where it is no terminal or does not say
size_t terminal_height();  // in rows; 24 where it does not say
bool can_edit();           // stdin and stdout are a terminal that can do more than print

// A line that is typed and not shown; nullopt where there is no terminal to ask.
std::optional<std::string> ask_secret(const std::string& prompt);

}  // namespace ringlet::cli
