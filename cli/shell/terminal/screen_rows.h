// ScreenRows: how a prompt and the text behind it lie on a terminal of some width, and the bytes that draw them. Pure.
//
// A row that is full goes on in the next without a line end between them, so that the terminal itself knows both as one line: copied
// text stays whole, and a terminal that becomes wider or narrower lays them out anew as we do.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace ringlet::cli {

struct ScreenRows {
  std::vector<std::string> rows;
  std::vector<bool> wraps;  // the row goes on in the next
  size_t cursor_row = 0, cursor_column = 0;
};

// `next_prompt` stands before each line but the first.
ScreenRows lay_out(std::string_view prompt, std::string_view next_prompt, std::string_view text, size_t cursor,
                   size_t width);

// What is drawn of more rows than the terminal has: those around the cursor.
ScreenRows part_that_fits(ScreenRows rows, size_t height);

// From the row of the prompt, wherever in it the cursor is: clears what was below and draws; the cursor ends at its place.
std::string draw(const ScreenRows& rows);

}  // namespace ringlet::cli
