// A malformed token is an error only when the parser uses it, because the parser may read the same bytes in another way.
#include "core/influxql/lexer.h"

#include <charconv>

#include "core/base/ascii.h"
#include "core/base/utf8.h"

namespace ringlet::influxql {
namespace {

constexpr size_t kShownBytesMax = 100;

// Only the words that would make a statement ambiguous. InfluxDB reserves more.
bool is_reserved(std::string_view word) {
  constexpr std::string_view kReserved =
      " AND AS ASC BY DESC DISTINCT FALSE FROM GROUP INTO LIMIT OFFSET OR ORDER SELECT SLIMIT SOFFSET TRUE WHERE WITH ";
  return kReserved.contains(" " + upper_case(word) + " ");
}

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }
bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_in_word(char c) { return is_digit(c) || to_lower(c) != to_upper(c) || c == '_' || (c & 0x80) != 0; }

}  // namespace

Lexer::Lexer(std::string_view text, const JsonValue& parameters) : text_(text) {
  for (size_t i = 0; i < parameters.names.size(); ++i) parameters_[parameters.names[i]] = &parameters.items[i];
  if (text.size() > kQueryBytes.most) reject(kQueryBytes);
  advance();
}

void Lexer::skip_while(bool (*fits)(char)) {
  while (end_ < text_.size() && fits(text_[end_])) ++end_;
}

void Lexer::skip_blanks() {
  for (;;) {
    skip_while(is_blank);
    const std::string_view rest = text_.substr(end_);
    if (rest.starts_with("--"))
      end_ += std::min(rest.find('\n'), rest.size());
    else if (const size_t close = rest.starts_with("/*") ? rest.find("*/", 2) : rest.npos; close != rest.npos)
      end_ += close + 2;
    else
      return;
  }
}

void Lexer::read_quoted(bool is_loose) {
  const char quote = text_[begin_];
  content_.clear();
  for (end_ = begin_ + 1; end_ < text_.size() && text_[end_] != quote; ++end_) {
    char c = text_[end_];
    if (c == '\\' && end_ + 1 < text_.size()) {
      c = text_[++end_];
      if (!is_loose && !std::string_view("n\\\"'").contains(c)) break;
      if (!is_loose && c == 'n') c = '\n';
    }
    content_ += c;
  }
  if (at(end_) == quote) {
    kind_ = quote == '"' ? Kind::quoted : Kind::string;
    ++end_;
  } else {
    kind_ = Kind::bad;
    content_ = end_ == text_.size() ? "a closing quote is missing" : "bad escape: write a backslash as \\\\";
  }
}

void Lexer::read_number() {
  skip_while(is_digit);
  kind_ = is_in_word(at(end_)) ? Kind::duration : Kind::number;
  if (at(end_) == '.') ++end_;
  skip_while(is_in_word);
}

// A parameter is a JSON value, or an object such as {"identifier": "cpu"}.
void Lexer::read_parameter() {
  ++end_;
  skip_while(is_in_word);
  const std::string_view name = text_.substr(begin_ + 1, end_ - begin_ - 1);
  const auto found = parameters_.find(name);
  kind_ = Kind::bad;
  content_ = (found == parameters_.end() ? "missing parameter: " : "unable to bind parameter: ") + std::string(name);
  if (found == parameters_.end()) return;
  const bool is_typed = found->second->names.size() == 1;
  const std::string type = is_typed ? found->second->names[0] : "string";
  const JsonValue& value = is_typed ? found->second->items[0] : *found->second;
  if (value.kind == JsonValue::Kind::boolean) kind_ = Kind::word;
  if (value.kind == JsonValue::Kind::number) kind_ = Kind::number;
  if (value.kind == JsonValue::Kind::string)
    kind_ = type == "string"            ? Kind::string
            : type.starts_with("ident") ? Kind::quoted
            : type == "regex"           ? Kind::regex
                                        : Kind::bad;
  if (type == "duration") kind_ = Kind::duration;
  if (kind_ != Kind::bad) content_ = value.text;
  if (kind_ == Kind::duration && value.kind == JsonValue::Kind::number) content_ += "ns";
  bound_bytes_ += content_.size();
  if (bound_bytes_ > kQueryBytes.most) reject(kQueryBytes);
}

void Lexer::advance() {
  if (++tokens_ > kTokens.most) reject(kTokens);
  if (!error_.empty()) return;
  skip_blanks();
  begin_ = end_;
  const char first = at(begin_);
  if (first == '"' || first == '\'') return read_quoted(false);
  if (first == '$') return read_parameter();
  if (begin_ == text_.size()) {
    kind_ = Kind::end;
  } else if (is_digit(first) || (first == '.' && is_digit(at(begin_ + 1)))) {
    read_number();
  } else if (is_in_word(first)) {
    kind_ = Kind::word;
    skip_while(is_in_word);
  } else {
    constexpr std::string_view kPairs[] = {"!=", "<>", "<=", ">=", "=~", "!~", "::"};
    kind_ = Kind::symbol;
    end_ += std::ranges::count(kPairs, text_.substr(begin_, 2)) == 0 ? 1 : 2;
  }
  content_ = text_.substr(begin_, end_ - begin_);
}

bool Lexer::is_name() const { return kind_ == Kind::quoted || (kind_ == Kind::word && !is_reserved(content_)); }

bool Lexer::is(std::string_view word) const {
  return (kind_ == Kind::word || kind_ == Kind::symbol) && equal_ignoring_case(content_, word);
}

bool Lexer::accept(std::string_view word) {
  if (!is(word)) return false;
  advance();
  return true;
}

void Lexer::expect(std::string_view word) {
  if (!accept(word)) expected(word);
}

std::string Lexer::take() {
  if (kind_ == Kind::bad) reject(content_);
  std::string content = std::exchange(content_, {});
  advance();
  return content;
}

std::string Lexer::name() {
  if (!is_name()) expected("identifier");
  return take();
}

std::string Lexer::loose_name() {
  if (kind_ == Kind::end || is(";") || (!is_blank(at(begin_ - 1)) && at(begin_) != '"')) {
    expected("identifier");
  } else if (at(begin_) == '"') {
    read_quoted(true);
  } else if (at(begin_) != '$' || kind_ == Kind::bad) {
    end_ = std::min(text_.find_first_of(" \t\r\n;", begin_), text_.size());
    content_ = text_.substr(begin_, end_ - begin_);
    kind_ = Kind::word;
  }
  return take();
}

std::shared_ptr<const Regex> Lexer::accept_regex() {
  if (is("/")) {
    for (content_.clear(); end_ < text_.size() && text_[end_] != '/'; content_ += text_[end_++])
      if (text_[end_] == '\\' && at(end_ + 1) == '/') ++end_;
    kind_ = Kind::regex;
    if (end_++ == text_.size()) reject("the regular expression lacks its closing /");
  }
  if (kind_ == Kind::regex && programs_ > kRegexes.most) reject(kRegexes);
  if (kind_ != Kind::regex) return nullptr;
  auto& known = regexes_[content_];
  if (!known) {
    const auto compiled = Regex::compile(content_);
    if (!compiled) reject(compiled.error().detail);
    known = compiled.value_or(nullptr);
    if (known && known->choices().empty() && ++programs_ > kRegexes.most) reject(kRegexes);
    if (known) tokens_ += known->choices().size();
  }
  advance();
  return known;
}

void Lexer::expected(std::string_view what) {
  if (kind_ == Kind::bad) return reject(content_);
  std::string found = kind_ == Kind::end ? "EOF" : content_.substr(0, kShownBytesMax);
  found.resize(valid_utf8_prefix(found));
  if (kind_ == Kind::word && is_reserved(found)) found = upper_case(found);
  reject("found " + found + ", expected " + std::string(what));
}

void Lexer::reject(std::string_view why) {
  if (!error_.empty()) return;
  const std::string_view before = text_.substr(0, begin_);
  const bool ends_in_word = kind_ == Kind::end && is_in_word(at(begin_ - 1));  // InfluxDB counts one more there
  error_ = std::string(why) + " at line " + std::to_string(std::ranges::count(before, '\n') + 1) + ", char " +
           std::to_string(begin_ - before.rfind('\n') + (ends_in_word ? 1 : 0));
  kind_ = Kind::end;
}

void Lexer::reject(const Limit& limit) {
  if (error_.empty()) error_ = exceeded(limit).error().detail;
  kind_ = Kind::end;
}

std::optional<int64_t> duration_ticks(std::string_view text, uint64_t tick_ns) {
  struct Unit {
    std::string_view name;
    uint64_t ns;
  };
  constexpr uint64_t kSecond = 1'000'000'000, kMost = INT64_MAX;
  static constexpr Unit kUnits[] = {{"ns", 1},
                                    {"u", 1000},
                                    {"µ", 1000},
                                    {"ms", 1'000'000},
                                    {"s", kSecond},
                                    {"m", 60 * kSecond},
                                    {"h", 3600 * kSecond},
                                    {"d", 86400 * kSecond},
                                    {"w", 604800 * kSecond}};
  uint64_t sum = 0;
  do {
    uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    text.remove_prefix(static_cast<size_t>(end - text.data()));
    const Unit* const unit =
        std::ranges::find_if(kUnits, [text](const Unit& one) { return text.starts_with(one.name); });
    if (error != std::errc() || unit == std::end(kUnits)) return std::nullopt;
    text.remove_prefix(unit->name.size());
    if (const uint64_t per_tick = tick_ns / unit->ns; per_tick != 0)
      number = number / per_tick + (number % per_tick == 0 ? 0 : 1);
    else if (__builtin_mul_overflow(number, unit->ns / tick_ns, &number))
      number = kMost;
    sum = std::min(sum + std::min(number, kMost), kMost);
  } while (!text.empty());
  return static_cast<int64_t>(sum);
}

}  // namespace ringlet::influxql
