// Help as text: the summary, what is typed, flags in one column and their words in another, examples last.
#include "cli/words/usage.h"

#include <algorithm>

namespace ringlet::cli {
namespace {

constexpr size_t kNamesWidthMax = 30;  // longer ones have their help on the next line

std::string names_of(const ArgumentUsage& argument) {
  std::string text;
  for (const std::string& name : argument.names) text += (text.empty() ? "" : ", ") + name;
  if (!argument.positional && !argument.value.empty()) text += " " + argument.value;
  return text;
}

std::string help_of(const ArgumentUsage& argument) {
  std::string text = argument.help;
  if (!argument.preset.empty() && argument.preset != "0") text += " (default: " + argument.preset + ")";
  return text;
}

void append_entry(const std::string& name, const std::string& help, size_t names_width, size_t width,
                  std::string& out) {
  out += "  " + name;
  size_t column = name.size() + 2;
  if (column + 2 > names_width + 4) {
    out += '\n';
    column = 0;
  }
  out.append(names_width + 4 - column, ' ');
  out += wrapped(help, width, names_width + 4, names_width + 4) + "\n";
}

void append_examples(const std::vector<Example>& examples, size_t width, std::string& out) {
  if (examples.empty()) return;
  out += "\nExamples:\n";
  for (const Example& example : examples)
    out += "  " + example.command + "\n      " + wrapped(example.meaning, width, 6, 6) + "\n";
}

// The groups in the order in which they first come.
template <class T>
std::vector<std::string> groups_of(const std::vector<T>& list) {
  std::vector<std::string> groups;
  for (const T& one : list)
    if (std::ranges::find(groups, one.group) == groups.end()) groups.push_back(one.group);
  return groups;
}

void append_actions(const VerbUsage& verb, size_t width, std::string& out) {
  if (verb.actions.empty()) return;
  const size_t prefix = verb.name.size() + 1;
  size_t names_width = 0;
  for (const VerbUsage& action : verb.actions) names_width = std::max(names_width, action.name.size() - prefix);
  out += "\nActions:\n";
  for (const VerbUsage& action : verb.actions) {
    const bool is_default = std::ranges::count(action.aliases, verb.name) > 0;
    append_entry(action.name.substr(prefix), action.help + (is_default ? " (the default)" : ""), names_width, width,
                 out);
  }
}

}  // namespace

std::vector<std::string> split_list(std::string_view text, char between) {
  std::vector<std::string> parts;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find(between, at), text.size());
    parts.emplace_back(text.substr(at, end - at));
    at = end + 1;
  }
  return parts;
}

std::string join_list(const std::vector<std::string>& words, const char* between) {
  std::string out;
  for (const std::string& word : words) out += (out.empty() ? "" : between) + word;
  return out;
}

std::vector<std::string> ArgumentUsage::choices() const {
  return value.contains('|') ? split_list(value, '|') : std::vector<std::string>{};
}

std::string synopsis(const VerbUsage& verb) {
  std::string text = "ringlet " + verb.name;
  for (const ArgumentUsage& argument : verb.arguments)
    if (!argument.positional && argument.required) text += " " + argument.names.back() + " " + argument.value;
  for (const ArgumentUsage& argument : verb.arguments) {
    if (!argument.positional) continue;
    const std::string name = argument.value.empty() ? argument.names.front() : argument.value;
    text += argument.required ? " " + name : " [" + name + "]";
  }
  return text + " [FLAGS]";
}

std::string wrapped(std::string_view text, size_t width, size_t indent, size_t column) {
  std::string out;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find(' ', at), text.size());
    const std::string_view word = text.substr(at, end - at);
    if (column + word.size() > width && column > indent) {
      if (out.ends_with(' ')) out.pop_back();
      out += '\n';
      out.append(indent, ' ');
      column = indent;
    }
    out += word;
    column += word.size();
    if (end < text.size()) out += ' ', ++column;
    at = end + 1;
  }
  return out;
}

std::string help_text(const VerbUsage& verb, size_t width) {
  std::string out =
      wrapped("ringlet " + verb.name + ": " + verb.help, width, 0, 0) + "\n\nUsage: " + synopsis(verb) + "\n";
  append_actions(verb, width, out);
  size_t names_width = 0;
  for (const ArgumentUsage& argument : verb.arguments)
    names_width = std::max(names_width, std::min(names_of(argument).size(), kNamesWidthMax));
  for (const std::string& group : groups_of(verb.arguments)) {
    out += "\n" + group + ":\n";
    for (const ArgumentUsage& argument : verb.arguments)
      if (argument.group == group) append_entry(names_of(argument), help_of(argument), names_width, width, out);
  }
  append_examples(verb.examples, width, out);
  if (!verb.aliases.empty()) out += "\nAlso accepted: ringlet " + join_list(verb.aliases, ", ringlet ") + "\n";
  return out;
}

std::string short_help(const VerbUsage& verb, size_t width) {
  if (verb.actions.empty()) return help_text(verb, width);
  std::string out = wrapped("ringlet " + verb.name + ": " + verb.help, width, 0, 0) + "\n\nUsage: ringlet " +
                    verb.name + " ACTION [ARGUMENTS] [FLAGS]\n";
  append_actions(verb, width, out);
  append_examples(verb.examples, width, out);
  return out + "\nRun `ringlet help " + verb.name + " ACTION` to see an action's arguments and flags.\n";
}

std::string short_help(const Usage& usage, size_t width) {
  std::string out =
      wrapped(usage.help, width, 0, 0) + "\nUsage: ringlet COMMAND [list|add|set|remove|...] [ARGUMENTS] [FLAGS]\n\n";
  size_t names_width = 0;
  for (const Example& verb : usage.everyday) names_width = std::max(names_width, verb.command.size());
  for (const Example& verb : usage.everyday) append_entry(verb.command, verb.meaning, names_width, width, out);
  return out + "\nTry `ringlet help alert add`. Run `ringlet help --all` to see every command.\n";
}

std::string help_text(const Usage& usage, size_t width) {
  std::string out = wrapped(usage.help, width, 0, 0) + "\n\nUsage: ringlet COMMAND [ARGUMENTS]\n";
  size_t names_width = 0;
  for (const VerbUsage& verb : usage.verbs) names_width = std::max(names_width, verb.name.size());
  for (const std::string& group : groups_of(usage.verbs)) {
    out += "\n" + group + ":\n";
    for (const VerbUsage& verb : usage.verbs)
      if (verb.group == group) append_entry(verb.name, verb.help, names_width, width, out);
  }
  append_examples(usage.examples, width, out);
  return out + "\nRun `ringlet help COMMAND` to see a command's flags.\n";
}

}  // namespace ringlet::cli
