// The tokens of InfluxQL, read one at a time because a slash means different things in different places. Pure.
//
// Always holds
//   - the first error stays, and after it the only token is the end
#pragma once

#include <map>

#include "core/data/json.h"
#include "core/influxql/limits.h"
#include "core/influxql/syntax.h"

namespace ringlet::influxql {

class Lexer {
 public:
  enum class Kind : uint8_t { end, word, quoted, string, number, duration, regex, symbol, bad };

  Lexer(std::string_view text, const JsonValue& parameters);

  Kind kind() const { return kind_; }
  bool is_name() const;
  bool is(std::string_view word) const;  // an unquoted word in any case, or a symbol
  bool accept(std::string_view word);
  void expect(std::string_view word);
  std::string take();  // returns the token's content
  std::string name();
  std::string
  loose_name();  // quoted, or anything up to a blank or a semicolon, as exports write the names of databases
  std::shared_ptr<const Regex> accept_regex();
  void forbid_regexes() { programs_ = SIZE_MAX; }

  void expected(std::string_view what);
  void reject(std::string_view why);  // adds the token's position
  void reject(const Limit& limit);
  const std::string& error() const { return error_; }

 private:
  void advance();
  void skip_blanks();
  void skip_while(bool (*fits)(char));
  void read_quoted(bool is_loose);
  void read_number();
  void read_parameter();
  char at(size_t index) const { return index < text_.size() ? text_[index] : '\0'; }

  std::string_view text_;
  std::map<std::string_view, const JsonValue*> parameters_;
  size_t begin_ = 0, end_ = 0, tokens_ = 0, bound_bytes_ = 0, programs_ = 0;
  Kind kind_ = Kind::end;
  std::string content_;  // of a bad token: what is wrong
  std::string error_;
  std::map<std::string, std::shared_ptr<const Regex>> regexes_;
};

// Such as 1h30m, in ticks of `tick_ns`. Each part is rounded up, and the sum stops at INT64_MAX.
std::optional<int64_t> duration_ticks(std::string_view text, uint64_t tick_ns);

}  // namespace ringlet::influxql
