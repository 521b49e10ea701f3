// A value is checked where it is taken; what several arguments mean together, once all were.
#include "cli/words/command_line.h"

#include <algorithm>
#include <limits>

#include "cli/words/nearest.h"
#include "cli/words/value_forms.h"
#include "core/base/ascii.h"
#include "core/base/error_payload.h"
#include "core/base/must.h"

namespace ringlet::cli {
namespace {

std::string upper_name(std::string_view name) {
  std::string shown = upper_case(name);
  std::ranges::replace(shown, '_', '-');
  return shown;
}

// What help shows for a value of that kind.
const char* kind_of(const bool*) { return ""; }
const char* kind_of(const std::string*) { return "TEXT"; }
const char* kind_of(const std::vector<std::string>*) { return "TEXT"; }
const char* kind_of(const std::unsigned_integral auto*) { return "N"; }
template <class T>
const char* kind_of(const std::optional<T>*) {
  return kind_of(static_cast<const T*>(nullptr));
}

// The largest that fits.
uint64_t most_of(const std::unsigned_integral auto* value) {
  return std::numeric_limits<std::decay_t<decltype(*value)>>::max();
}
uint64_t most_of(const auto*) { return UINT64_MAX; }

std::string text_of(const bool*) { return ""; }
std::string text_of(const std::string* value) { return *value; }
std::string text_of(const std::vector<std::string>*) { return ""; }
std::string text_of(const std::unsigned_integral auto* value) { return std::to_string(*value); }
template <class T>
std::string text_of(const std::optional<T>*) {
  return "";
}

bool read(std::string_view text, uint64_t, uint64_t, bool* into) {
  const auto value = read_boolean(text);
  if (value) *into = *value;
  return value.has_value();
}
bool read(std::string_view text, uint64_t, uint64_t, std::string* into) {
  *into = text;
  return true;
}
bool read(std::string_view text, uint64_t, uint64_t, std::vector<std::string>* into) {
  into->emplace_back(text);
  return true;
}
bool read(std::string_view text, uint64_t least, uint64_t most, std::unsigned_integral auto* into) {
  const auto value = read_integer(text);
  if (!value || *value < least || *value > std::min(most, most_of(into))) return false;
  *into = static_cast<std::decay_t<decltype(*into)>>(*value);
  return true;
}
template <class T>
bool read(std::string_view text, uint64_t least, uint64_t most, std::optional<T>* into) {
  return read(text, least, most, &into->emplace());
}

}  // namespace

Argument::Argument(std::string_view names, Target target, std::string help) : target_(target) {
  usage_.help = std::move(help);
  usage_.positional = !names.starts_with('-');
  usage_.group = usage_.positional ? "Arguments" : "Flags";
  usage_.names = split_list(names, ',');
  if (usage_.positional)
    usage_.names = {upper_name(names)};
  else
    usage_.value = std::visit([](const auto* value) { return kind_of(value); }, target);
  usage_.preset = text();
}

Argument* Argument::type_name(std::string name) {
  usage_.value = std::move(name);
  return this;
}
Argument* Argument::one_of(const std::vector<std::string>& words) {
  usage_.value = join_list(words, "|");
  return this;
}
Argument* Argument::between(uint64_t least, uint64_t most) {
  least_ = least, most_ = most;
  return this;
}
Argument* Argument::required() {
  usage_.required = true;
  return this;
}
Argument* Argument::group(std::string heading) {
  usage_.group = std::move(heading);
  return this;
}
Argument* Argument::preset(std::string text) {
  usage_.preset = std::move(text);
  return this;
}
Argument* Argument::excludes(const Argument* other) {
  excluded_.push_back(other);
  return this;
}
Argument* Argument::needs(const Argument* other) {
  needed_.push_back(other);
  return this;
}

std::string Argument::text() const {
  return std::visit([](const auto* value) { return text_of(value); }, target_);
}

bool Argument::is_set() const {
  if (const auto* on = std::get_if<bool*>(&target_)) return **on;
  return std::holds_alternative<std::string*>(target_) ? !text().empty() : given_;
}

Status Argument::take(std::string_view text) {
  given_ = true;
  taken_ = text;
  if (!has_value() && text.empty()) {
    *std::get<bool*>(target_) = true;
    return {};
  }
  const std::vector<std::string> choices = usage_.choices();
  const std::string_view kind = std::visit([](const auto* value) { return kind_of(value); }, target_);
  const bool is_unset = text.empty() && usage_.preset.empty() && !usage_.positional;  // as if the flag were omitted
  const bool is_choice = choices.empty() || is_unset ||
                         std::holds_alternative<bool*>(target_) ||  // true and false, too
                         std::ranges::find(choices, text) != choices.end();
  if (is_choice && std::visit([&](auto* into) { return read(text, least_, most_, into); }, target_)) return {};
  std::string wanted = kind == "N" ? "an integer" : "on or off";
  if (!choices.empty())
    wanted = choices_in_words(usage_.value);
  else if (kind == "N")
    wanted += " from " + std::to_string(least_) + " to " +
              std::to_string(std::visit([&](const auto* into) { return std::min(most_, most_of(into)); }, target_));
  return fail(Errc::config, name() + " is '" + std::string(text) + "': expected " + wanted);
}

Status Argument::take_default(std::string_view text) {
  MUST(!given_);
  Status taken = take(text);
  given_ = false;
  return taken;
}

Status Argument::check() const {
  if (usage_.required && !given_) return fail(Errc::config, name() + " is required");
  if (!given_) return {};
  for (const Argument* other : excluded_)
    if (other->given_) return fail(Errc::config, name() + " and " + other->name() + " cannot be used together");
  for (const Argument* other : needed_)
    if (!other->given_) return fail(Errc::config, name() + " requires " + other->name());
  return {};
}

Verb::Verb(std::string name, std::string help) : name_(std::move(name)), help_(std::move(help)) {}

Argument* Verb::add_option(std::string_view names, Argument::Target into, std::string help) {
  return arguments_.emplace_back(std::make_unique<Argument>(names, into, std::move(help))).get();
}
Argument* Verb::add_flag(std::string_view names, bool& into, std::string help) {
  return add_option(names, &into, std::move(help));
}

const Argument* Verb::find(std::string_view name) const {
  for (const auto& argument : arguments_)
    if (!argument->usage().positional &&
        std::ranges::find(argument->usage().names, name) != argument->usage().names.end())
      return argument.get();
  return nullptr;
}
Argument* Verb::find(std::string_view name) { return const_cast<Argument*>(std::as_const(*this).find(name)); }

Status Verb::parse(std::span<const std::string_view> words) {
  bool flags_end = false;
  std::vector<std::string_view> positional;
  Status flags;
  while (!words.empty() && !help_wanted_ && flags) {
    if (words.front() == "--" && !flags_end) {
      flags_end = true;
      words = words.subspan(1);
    } else if (!flags_end && words.front().size() > 1 && words.front().starts_with('-')) {
      flags = take_flag(words);
    } else {
      positional.push_back(words.front());
      words = words.subspan(1);
    }
  }
  words = positional;
  Status action = actions_.empty() ? Status{} : take_action(words);  // an error in a flag points to its help
  if (!flags) return flags;
  if (!action) return action;
  for (const std::string_view word : words) TRY_STATUS(take_positional(word));
  if (help_wanted_) return {};
  if (action_ != nullptr && !is_ambiguous_) TRY_STATUS(check_action());
  for (const auto& argument : arguments_) TRY_STATUS(argument->check());
  for (const auto& check : checks_) TRY_STATUS(check());
  return {};
}

// Takes the flag at the front, and its value where that is a word of its own.
Status Verb::take_flag(std::span<const std::string_view>& words) {
  const std::string_view word = words.front();
  words = words.subspan(1);
  help_wanted_ = word == "-h" || word == "--help";
  if (help_wanted_) return {};
  const size_t name_size = word.starts_with("--") ? std::min(word.find('='), word.size()) : 2;
  const std::string_view name = word.substr(0, name_size);
  Argument* argument = find(name);
  if (argument == nullptr) {
    std::vector<std::string> names;
    for (const auto& known : arguments_)
      if (!known->usage().positional)
        names.insert(names.end(), known->usage().names.begin(), known->usage().names.end());
    const std::string meant = did_you_mean(std::string(name), names);
    const std::string problem = "unknown flag " + std::string(name);
    return meant.empty() ? fail(Errc::config, problem) : fail(with_advice(Errc::config, problem, meant));
  }
  if (!argument->has_value() && name_size == word.size()) return take_value(*argument, "");
  if (name_size != word.size()) return take_value(*argument, word.substr(name_size + (word[name_size] == '=' ? 1 : 0)));
  if (words.empty()) return fail(Errc::config, std::string(name) + " requires a value: " + argument->usage().value);
  const std::string_view value = words.front();
  words = words.subspan(1);
  return take_value(*argument, value);
}

// Scripts repeat a flag to override it, so the last value counts. The warning quotes no value, because that may be a secret.
Status Verb::take_value(Argument& argument, std::string_view text) {
  for (const auto& earlier : arguments_) {
    if (!argument.has_value() || !earlier->is_synonym(argument) || !earlier->is_replaced_by(text)) continue;
    const std::string problem = earlier.get() == &argument ? " is repeated, and only its last value counts"
                                                           : " replaces the value of " + earlier->name();
    const std::string warning = argument.name() + problem + "; see `ringlet help " + name_ + "`";
    if (std::ranges::count(warnings_, warning) == 0) warnings_.push_back(warning);
  }
  return argument.take(text);
}

Status Verb::take_positional(std::string_view word) {
  for (const auto& argument : arguments_)
    if (argument->usage().positional && (!argument->is_given() || argument->takes_many()))
      return take_value(*argument, word);
  return fail(Errc::config, "too many arguments for " + synopsis(topic_usage()));
}

VerbUsage Verb::usage() const {
  VerbUsage usage{name_, help_, group_, {}, examples_};
  for (const bool positional : {true, false})
    for (const auto& argument : arguments_)
      if (argument->usage().positional == positional) usage.arguments.push_back(argument->usage());
  usage.arguments.push_back({{"-h", "--help"}, "", "show this help", "", "Flags"});
  if (!actions_.empty()) describe_actions(usage);
  return usage;
}

Verb* CommandLine::add_verb(std::string name, std::string help) {
  return verbs_.emplace_back(std::make_unique<Verb>(std::move(name), std::move(help))).get();
}

Verb* CommandLine::find(std::string_view name) const {
  const auto found = std::ranges::find(verbs_, name, [](const auto& verb) -> std::string_view { return verb->name(); });
  return found == verbs_.end() ? nullptr : found->get();
}

}  // namespace ringlet::cli
