// Cuts CQL text into statements at each `;` that stands outside of strings, quoted names, $$ blocks and comments. Text may come in
// pieces; BEGIN BATCH ... APPLY BATCH stays one statement. Commands of the shell itself, as cqlsh has them, end with their line.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ringlet::cli {

enum class Language : uint8_t { cql, influxql };  // InfluxQL has backslash escapes and /regular expressions/

class StatementSplitter {
 public:
  Language language = Language::cql;  // of the next statement

  void feed(std::string_view text);
  std::optional<std::string> next();  // a whole statement, without its `;` and the blanks around it
  std::string rest();  // what has no end yet, and forget it; "" when there is nothing but blanks and comments
  std::optional<std::string> next_line();  // of the text behind the last statement, with its end: no part of any other
  bool in_statement() const;
  size_t line() const { return line_; }  // where the last statement began, from 1, counted over all that was fed

 private:
  size_t end_of_statement() const;
  std::string take(size_t end);
  std::string text_;
  size_t begin_ = 0;  // what is before was taken
  size_t line_ = 1, next_line_ = 1;
};

bool is_line_command(std::string_view first_word);  // any case: ends with its line

}  // namespace ringlet::cli
