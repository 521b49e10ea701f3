// The actions of a verb: finds the one that was typed, checks its arguments, and describes it.
#include <algorithm>

#include "cli/words/command_line.h"
#include "cli/words/nearest.h"
#include "core/base/must.h"

namespace ringlet::cli {
namespace {

std::vector<std::string> spellings_of(const Action& action) {
  std::vector<std::string> names = split_list(action.aliases, ',');
  names.push_back(action.name);
  return names;
}

// `set` keeps the settings that are not given, so the defaults of `add` do not apply to it.
ArgumentUsage without_default(ArgumentUsage usage) {
  usage.preset.clear();
  usage.help = usage.help.substr(0, usage.help.find(" (default: "));
  return usage;
}

// A word such as "destination", with which longer names begin, takes no argument of its own.
Status check_is_no_group(const std::string& word, const std::vector<std::string>& names) {
  std::vector<std::string> next;
  for (const std::string& name : names)
    if (name.starts_with(word + " ")) next.push_back(name.substr(word.size() + 1));
  if (next.empty()) return {};
  return fail(Errc::config, word + " must be followed by " + choices_in_words(join_list(next, "|")));
}

}  // namespace

// The longest match wins, so that "schedule remove" is not taken for "schedule".
Status Verb::take_action(std::span<const std::string_view>& words) {
  size_t longest = 0;
  std::vector<std::string> names;
  for (const Action& action : actions_) {
    names.push_back(action.name);
    if (longest == 0 && action.name == default_action_) action_ = &action;
    for (const std::string& spelling : spellings_of(action)) {
      const std::vector<std::string> parts = split_list(spelling, ' ');
      if (parts.size() <= longest || parts.size() > words.size()) continue;
      if (!std::ranges::equal(parts, words.first(parts.size()))) continue;
      longest = parts.size();
      action_ = &action;
    }
  }
  names_action_ = longest > 0;
  if (longest == 1 && words.size() > 1) TRY_STATUS(check_is_no_group(std::string(words.front()), names));
  words = words.subspan(longest);
  if (!names_action_ && !words.empty() && !is_ambiguous_)
    return fail(Errc::config,
                "ACTION is '" + std::string(words.front()) + "': expected " + choices_in_words(join_list(names, "|")));
  if (action_ != nullptr) *action_name_ = action_->name;
  if (action_ != nullptr || help_wanted_) return {};
  return fail(Errc::config, "ACTION is required: " + choices_in_words(join_list(names, "|")));
}

std::vector<Verb::Taken> Verb::taken_by(const Action& action) const {
  std::vector<Taken> taken;
  auto next = arguments_.begin();
  bool is_required = true;
  for (std::string word : split_list(action.takes, ' ')) {
    is_required = is_required && !word.starts_with('[');
    std::erase_if(word, [](char c) { return c == '[' || c == ']'; });
    const Argument* argument = find(word);
    if (argument == nullptr) {
      next = std::find_if(next, arguments_.end(), [](const auto& one) { return one->usage().positional; });
      MUST(!word.starts_with('-') && next != arguments_.end());
      argument = (next++)->get();
    }
    ArgumentUsage usage = argument->usage();
    usage.required = is_required;
    if (usage.positional) usage.names.front() = usage.value = word;
    if (action.name == "set" || action.name.ends_with(" set")) usage = without_default(std::move(usage));
    taken.push_back({argument, std::move(usage)});
  }
  return taken;
}

std::string Verb::flags_after(std::string_view flag) const {
  std::vector<std::string> names;
  for (const auto& argument : arguments_) {
    names.push_back(argument->name());
    if (names.back() == flag) names.clear();
  }
  return join_list(names, " ");
}

std::vector<const Argument*> Verb::common_flags() const {
  std::vector<const Argument*> flags;
  for (const auto& argument : arguments_)
    if (!argument->usage().positional && argument->usage().group != kOlderFlags) flags.push_back(argument.get());
  for (const Action& action : actions_)
    for (const Taken& taken : taken_by(action)) std::erase(flags, taken.argument);
  return flags;
}

Status Verb::check_action() const {
  const std::string command = name_ + " " + action_->name;
  const std::vector<Taken> taken = taken_by(*action_);
  const std::vector<const Argument*> common = common_flags();
  const std::vector<std::string> tolerated = split_list(tolerated_, ' ');
  for (const auto& argument : arguments_) {
    if (!argument->is_given() || !argument->is_set() || std::ranges::count(common, argument.get()) > 0) continue;
    if (tolerated_ == kEveryArgument || std::ranges::count(tolerated, argument->name()) > 0) continue;
    if (std::ranges::any_of(taken, [&](const Taken& one) { return one.argument->is_synonym(*argument); })) continue;
    return fail(Errc::config, argument->usage().positional ? "too many arguments for " + command
                                                           : argument->name() + " does not apply to " + command);
  }
  for (const auto& [argument, usage] : taken)
    if (usage.required && !argument->is_set())
      return fail(Errc::config,
                  command + " requires " + (usage.positional ? "" : argument->name() + " ") + usage.value);
  return {};
}

void Verb::describe_actions(VerbUsage& verb) const {
  const std::vector<const Argument*> common = common_flags();
  std::vector<std::string> first_words;
  for (const Action& action : actions_) {
    VerbUsage usage{name_ + " " + action.name, action.help, group_, {}, {}};
    for (const bool positional : {true, false})
      for (const Taken& taken : taken_by(action))
        if (taken.usage.positional == positional) usage.arguments.push_back(taken.usage);
    for (const Argument* flag : common) usage.arguments.emplace_back(flag->usage()).group = kCommonFlags;
    usage.arguments.emplace_back(verb.arguments.back()).group = kCommonFlags;  // --help
    for (const Example& example : examples_)
      if ((example.command + " ").starts_with("ringlet " + usage.name + " ")) usage.examples.push_back(example);
    for (const std::string& alias : split_list(action.aliases, ',')) usage.aliases.push_back(name_ + " " + alias);
    if (action.name == default_action_) usage.aliases.push_back(name_);
    verb.actions.push_back(std::move(usage));
    for (const std::string& spelling : spellings_of(action))
      if (std::string word = split_list(spelling, ' ').front(); std::ranges::count(first_words, word) == 0)
        first_words.push_back(std::move(word));
  }
  verb.arguments.insert(verb.arguments.begin(), ArgumentUsage{{"ACTION"},
                                                              join_list(first_words, "|"),
                                                              "what to do",
                                                              default_action_,
                                                              "Arguments",
                                                              true,
                                                              default_action_.empty()});
}

std::string Verb::topic() const { return names_action_ ? name_ + " " + action_->name : name_; }

VerbUsage Verb::topic_usage() const {
  return names_action_ ? usage().actions[static_cast<size_t>(action_ - actions_.data())] : usage();
}

}  // namespace ringlet::cli
