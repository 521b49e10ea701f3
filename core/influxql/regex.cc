// A list of choices never reaches RE2.
#include "core/influxql/regex.h"

#include <re2/re2.h>

#include "core/influxql/limits.h"

namespace ringlet::influxql {
namespace {

constexpr int64_t kProgramBytesMax = 128 << 10;

std::set<std::string, std::less<>> choices_in(std::string_view pattern) {
  constexpr std::string_view kSpecial = "\\.+*?()|[]{}^$";
  if (!pattern.starts_with('^') || !pattern.ends_with('$')) return {};
  const bool is_list = pattern.starts_with("^(") && pattern.ends_with(")$");
  pattern = is_list ? pattern.substr(2, pattern.size() - 4) : pattern.substr(1, pattern.size() - 2);
  std::set<std::string, std::less<>> choices;
  std::string choice;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const bool is_escaped = pattern[i] == '\\' && i + 1 < pattern.size();
    if (is_escaped) ++i;
    if (is_escaped == kSpecial.contains(pattern[i]) || pattern[i] == '-')
      choice += pattern[i];
    else if (pattern[i] == '|' && is_list && choices.size() < kTokens.most)
      choices.insert(std::exchange(choice, {}));
    else
      return {};
  }
  choices.insert(std::move(choice));
  return choices;
}

}  // namespace

Result<std::shared_ptr<const Regex>> Regex::compile(const std::string& pattern) {
  auto regex = std::make_shared<Regex>();
  regex->choices_ = choices_in(pattern);
  if (!regex->choices_.empty()) return regex;
  if (pattern.size() > kRegexBytes.most) return exceeded(kRegexBytes);
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kProgramBytesMax);
  options.set_never_capture(true);
  regex->program_ = std::make_shared<RE2>(pattern, options);
  if (!regex->program_->ok()) return invalid("error parsing regexp: " + regex->program_->error());
  return regex;
}

bool Regex::matches(std::string_view text) const {
  if (!program_) return choices_.contains(text);
  return program_->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, nullptr, 0);
}

}  // namespace ringlet::influxql
