// A statement's text as words, for what the shell must know of it without parsing it. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/ascii.h"
#include "core/base/blanks.h"

namespace ringlet::cli {

std::string first_word(std::string_view statement);  // in upper case; comments before it do not count

// Words, 'strings' and "names" (without their quotes, a doubled one is one), and marks of one letter each.
struct CqlWord {
  enum class Kind : uint8_t { word, string, name, mark };
  Kind kind;
  std::string text;
  size_t begin, end;  // bytes of the statement

  bool is(std::string_view upper) const { return kind == Kind::word && upper_case(text) == upper; }
  bool is_mark(char c) const { return kind == Kind::mark && text[0] == c; }
};
std::vector<CqlWord> cql_words(std::string_view text);  // one that has no end yet goes to the end

}  // namespace ringlet::cli
