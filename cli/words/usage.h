// Usage: what the command line takes, in words. Help, the man page and shell completion are written from it; main.cc fills it in from
// the parser, so that a flag is said in one place.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ringlet::cli {

// Groups of flags: those that every action of a verb takes, and those that an action has replaced.
inline constexpr const char *kCommonFlags = "Common flags", *kOlderFlags = "Older flags";

struct ArgumentUsage {
  std::vector<std::string> names;  // "-e", "--execute"; of an argument without dashes: its one name
  std::string value;               // what stands for the value; "" for a switch
  std::string help, preset, group;
  bool positional = false, required = false;

  std::vector<std::string> choices() const;  // of a value "on|off"
};

struct Example {
  std::string command, meaning;
};

struct VerbUsage {
  std::string name, help, group;
  std::vector<ArgumentUsage> arguments;
  std::vector<Example> examples;
  std::vector<VerbUsage> actions{};  // named in full, such as "token add"
  std::vector<std::string> aliases{};
};

struct Usage {
  std::string help, version;
  std::vector<VerbUsage> verbs;
  std::vector<Example> examples;
  std::vector<Example> everyday{};  // the verbs of the first screen, each with one short line
};

std::vector<std::string> split_list(std::string_view text, char between = ',');  // "": nothing
std::string join_list(const std::vector<std::string>& words, const char* between);

std::string synopsis(const VerbUsage& verb);  // "ringlet export [FLAGS] TABLE FILE"

// `text` in lines of at most `width` columns, each after `indent` blanks; the first goes on behind `column` used ones.
std::string wrapped(std::string_view text, size_t width, size_t indent, size_t column);

std::string help_text(const Usage& usage, size_t width);  // of the whole command: its verbs
std::string help_text(const VerbUsage& verb, size_t width);
// Help without --all: only the everyday verbs, and a verb's actions instead of their flags.
std::string short_help(const Usage& usage, size_t width);
std::string short_help(const VerbUsage& verb, size_t width);
std::string man_page(const Usage& usage);  // ringlet(1), in man's macros

}  // namespace ringlet::cli
